import { handleDescribeAcls } from './acls.ts';
import { handleAlterReplicaLogDirs } from './alter-replica-log-dirs.ts';
import { controllerHandlers } from './controller.ts';
import { handleDeleteRecords } from './delete-records.ts';
import { handleDescribeClientQuotas } from './describe-client-quotas.ts';
import { handleDescribeConfigs } from './describe-configs.ts';
import { handleDescribeLogDirs } from './describe-log-dirs.ts';
import { handleDescribeProducers } from './describe-producers.ts';
import { handleDescribeUserScramCredentials } from './describe-user-scram-credentials.ts';
import { handleListConfigResources } from './list-config-resources.ts';
import { handleDescribeReplicas, handleSalvageReplica } from './offline-partitions.ts';

/** Handlers of admin requests, and of the other requests for the controller. */
export const adminHandlers = [
  handleDescribeAcls,
  handleAlterReplicaLogDirs,
  ...controllerHandlers,
  handleDeleteRecords,
  handleDescribeClientQuotas,
  handleDescribeConfigs,
  handleDescribeLogDirs,
  handleDescribeProducers,
  handleDescribeUserScramCredentials,
  handleListConfigResources,
  handleDescribeReplicas,
  handleSalvageReplica,
];
