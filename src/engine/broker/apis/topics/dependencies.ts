import type { LocalPartitions } from '#replication';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { AdvertisedCluster } from '../../services/membership/advertised-controller.ts';
import type { TopicCreator } from './topic-creator.ts';

export interface TopicDependencies extends CommonDependencies, AdvertisedCluster {
  readonly partitions: LocalPartitions;
  readonly topicCreator: TopicCreator;
}
