import type { Random } from '#platform';
import type { LocalPartitions } from '#replication';
import type { MemoryAccount } from '#transport';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { AdvertisedBrokers } from '../../requests/leader-hints.ts';
import type { TestOverrides } from '../fetch/test-overrides.ts';
import type { GroupService } from '../groups/group-service.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { ShareGroups } from './share-groups.ts';

export interface ShareDependencies extends CommonDependencies, AdvertisedBrokers {
  readonly random: Random;
  readonly partitions: LocalPartitions;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly topicCreator: TopicCreator;
  readonly responses: MemoryAccount;
  readonly testOverrides: TestOverrides;
  /** Whether this broker's session with the controller is still active. */
  readonly hasBrokerSession: () => boolean;
}
