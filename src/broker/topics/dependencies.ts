import type { EffectiveConfigs } from '#metadata';
import type { Clock } from '#platform';
import type { LocalPartitions } from '#replication';
import type { AdvertisedCluster } from '../membership/advertised-controller.ts';
import type { DeadBrokerDetector } from '../membership/dead-broker-detector.ts';
import type { TopicCreator } from './topic-creator.ts';

export interface TopicDependencies extends AdvertisedCluster {
  readonly clock: Clock;
  readonly configs: EffectiveConfigs;
  readonly partitions: Pick<LocalPartitions, 'hasLostLease'>;
  readonly deadBrokerDetector: Pick<DeadBrokerDetector, 'isKnownToBeDead'>;
  readonly topicCreator: TopicCreator;
}
