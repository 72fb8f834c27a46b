import type { MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { AuditLog } from '#security';
import type { Caller } from '../requests/caller.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { GroupService } from './group-service.ts';

export interface GroupDependencies {
  readonly clock: Clock;
  readonly log: Logger;
  readonly audit: AuditLog;
  readonly image: () => MetadataImage;
  readonly groups: GroupService;
  /** Deletes the states of a share group's partitions, before the group itself can be deleted. */
  readonly share: { deleteStates(groupId: string, access: 'delete', startedAt: number, caller: Caller): Promise<void> };
  readonly topicCreator: TopicCreator;
}
