import type { ControllerService } from '#metadata';
import type { LocalPartitions, ReplicaManager } from '#replication';
import type { LogDirectory } from '#storage';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { ClientQuotas } from '../../requests/quotas/client-quotas.ts';
import type { DeadBrokerDetector } from '../../services/membership/dead-broker-detector.ts';

export interface AdminDependencies extends CommonDependencies {
  readonly controller: Pick<ControllerService, 'handle'>;
  readonly partitions: LocalPartitions;
  readonly replicaManager: ReplicaManager;
  readonly logDirectory: LogDirectory;
  readonly quotas: ClientQuotas;
  readonly deadBrokerDetector: Pick<DeadBrokerDetector, 'heartbeatReceived'>;
}
