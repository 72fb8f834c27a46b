import type { AuditLog } from '#security';
import type { Caller } from '../../requests/caller.ts';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { GroupService } from './group-service.ts';

export interface GroupDependencies extends CommonDependencies {
  readonly audit: AuditLog;
  readonly groups: GroupService;
  readonly share: { deleteStates(groupId: string, access: 'delete', startedAt: number, caller: Caller): Promise<void> };
  readonly topicCreator: TopicCreator;
}
