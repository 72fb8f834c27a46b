import type { MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { AuditLog } from '#security';
import type { ShareGroups } from '../share/share-groups.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { GroupService } from './group-service.ts';

export interface GroupDependencies {
  readonly clock: Clock;
  readonly log: Logger;
  readonly audit: AuditLog;
  readonly image: () => MetadataImage;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly topicCreator: TopicCreator;
}
