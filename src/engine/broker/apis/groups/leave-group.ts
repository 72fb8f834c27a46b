import type { ErrorName } from '#protocol';
import { type LeaveGroupRequest, type LeaveGroupResponseInput, leaveGroup } from '#protocol/apis/leave-group.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

/** LeaveGroup: removes members from a classic group. */
export const handleLeaveGroup = handler(
  leaveGroup,
  {
    versions: '0-5',
    access: 'per resource',
    cannotPause: true,
    failed: (request, error, apiVersion) =>
      apiVersion >= 3 && error.errorName === 'UNKNOWN_MEMBER_ID'
        ? buildResponse(request, () => 'UNKNOWN_MEMBER_ID')
        : { throttleTimeMs: 0, errorCode: error.errorName, members: [] },
  },
  async (request, { apiVersion, caller }, dependencies: GroupDependencies) => {
    const leavers = apiVersion >= 3 ? request.members : [{ memberId: request.memberId, groupInstanceId: null }];
    const errors = await dependencies.groups.run('read', request.groupId, caller, (groups, scope) =>
      groups.members.leave(request.groupId, leavers, scope),
    );
    return apiVersion >= 3 ? buildResponse(request, (index) => errors[index]!) : { throttleTimeMs: 0, errorCode: errors[0]!, members: [] };
  },
);

function buildResponse({ members }: LeaveGroupRequest, errorOf: (index: number) => ErrorName): LeaveGroupResponseInput {
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    members: members.map(({ memberId, groupInstanceId }, index) => ({ memberId, groupInstanceId, errorCode: errorOf(index) })),
  };
}
