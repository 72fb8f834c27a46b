import { KafkaError } from '#protocol';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { handler } from '../../requests/handler.ts';
import { readBeforeWaiting } from '../../requests/only-waits.ts';
import type { GroupDependencies } from './dependencies.ts';

/** The first SyncGroup version in which members must send their protocol type and protocol name. */
const firstVersionWithProtocol = 5;

/** SyncGroup: returns a member's assignment in a classic group. The group leader sends the assignments of all members. */
export const handleSyncGroup = handler(
  syncGroup,
  {
    versions: '0-5',
    access: 'per resource',
    cannotPause: true,
    failed: (_, error) => ({ errorCode: error.errorName, assignment: Buffer.alloc(0) }),
  },
  (request, context, dependencies: GroupDependencies) => {
    const { apiVersion, caller } = context;
    if (apiVersion >= firstVersionWithProtocol && (request.protocolType === null || request.protocolName === null))
      throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', 'the protocol type or the protocol name is missing in the SyncGroup request');
    return dependencies.groups.run('read', request.groupId, caller, (groups, scope) =>
      readBeforeWaiting(request, 'assignments', context, () => groups.members.sync(request, scope)),
    );
  },
);
