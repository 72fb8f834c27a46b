import type { EffectiveConfigs } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import type { LocalPartitions } from '#replication';
import type { MemoryAccount } from '#transport';
import type { GroupService } from '../groups/group-service.ts';
import type { AdvertisedBrokers } from '../requests/leader-hints.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { ShareGroups } from './share-groups.ts';

export interface ShareDependencies extends AdvertisedBrokers {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly partitions: LocalPartitions;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly topicCreator: TopicCreator;
  /** Memory for responses. */
  readonly responses: MemoryAccount;
  /** Whether this broker's session with the controller is still active. */
  readonly hasBrokerSession: () => boolean;
}
