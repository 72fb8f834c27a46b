import { allocateProducerIdsApi } from './allocate-producer-ids.ts';
import { createAclsApi, deleteAclsApi } from './alter-acls.ts';
import { alterClientQuotasApi } from './alter-client-quotas.ts';
import { alterConfigsApi, incrementalAlterConfigsApi } from './alter-configs.ts';
import { alterPartitionApi } from './alter-partition.ts';
import { alterPartitionReassignmentsApi } from './alter-partition-reassignments.ts';
import { alterUserScramCredentialsApi } from './alter-user-scram-credentials.ts';
import { assignReplicasToDirsApi } from './assign-replicas-to-dirs.ts';
import { awaitTopicsApi } from './await-topics.ts';
import { brokerHeartbeatApi } from './broker-heartbeat.ts';
import type { ControllerApi } from './controller-api.ts';
import { createPartitionsApi } from './create-partitions.ts';
import { createTopicsApi } from './create-topics.ts';
import { deleteTopicsApi } from './delete-topics.ts';
import { electDesignatedLeadersApi } from './elect-designated-leaders.ts';
import { electLeadersApi } from './elect-leaders.ts';
import { listPartitionReassignmentsApi } from './list-partition-reassignments.ts';
import { brokerRegistrationApi } from './register-broker.ts';
import { raiseTieredStartApi } from './tiered-start.ts';
import { unregisterBrokerApi } from './unregister-broker.ts';
import { unregisterControllerApi } from './unregister-controller.ts';
import { updateFeaturesApi } from './update-features.ts';

/** Definitions of all APIs that the controller serves. */
export const controllerApis = [
  allocateProducerIdsApi,
  alterClientQuotasApi,
  alterConfigsApi,
  alterPartitionApi,
  alterPartitionReassignmentsApi,
  alterUserScramCredentialsApi,
  assignReplicasToDirsApi,
  awaitTopicsApi,
  brokerHeartbeatApi,
  brokerRegistrationApi,
  createAclsApi,
  createPartitionsApi,
  createTopicsApi,
  deleteAclsApi,
  deleteTopicsApi,
  electDesignatedLeadersApi,
  electLeadersApi,
  incrementalAlterConfigsApi,
  listPartitionReassignmentsApi,
  raiseTieredStartApi,
  unregisterBrokerApi,
  unregisterControllerApi,
  updateFeaturesApi,
] as unknown as readonly ControllerApi[];
