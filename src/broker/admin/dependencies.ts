import type { ControllerService, EffectiveConfigs, MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { LocalLogs, LocalPartitions } from '#replication';
import type { LogDirectory } from '#storage';
import type { DeadBrokerDetector } from '../membership/dead-broker-detector.ts';
import type { ClientQuotas } from '../quotas/client-quotas.ts';

export interface AdminDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
  readonly controller: Pick<ControllerService, 'handle'>;
  readonly partitions: LocalPartitions;
  readonly localLogs: Pick<LocalLogs, 'summarize' | 'salvage'>;
  readonly logDirectory: LogDirectory;
  readonly quotas: ClientQuotas;
  readonly deadBrokerDetector: Pick<DeadBrokerDetector, 'heartbeatReceived'>;
}
