import type { Caller as GroupClient } from '#coordinators';
import { type JoinGroupResponseInput, joinGroup } from '#protocol/apis/join-group.ts';
import type { Caller } from '../../requests/caller.ts';
import { handler } from '../../requests/handler.ts';
import { readBeforeWaiting } from '../../requests/only-waits.ts';
import type { GroupDependencies } from './dependencies.ts';

/** JoinGroup: adds a member to the next generation of a classic group. Responds when all members have joined. */
export const handleJoinGroup = handler(
  joinGroup,
  {
    versions: '0-9',
    access: 'per resource',
    cannotPause: true,
    failed: (request, error, apiVersion) =>
      convertProtocolName(
        {
          throttleTimeMs: 0,
          errorCode: error.errorName,
          generationId: -1,
          protocolName: null,
          leader: '',
          memberId: request.memberId,
          members: [],
        },
        apiVersion,
      ),
  },
  async (request, context, dependencies: GroupDependencies) => {
    const { apiVersion } = context;
    const caller = groupClientOf(context.caller);
    const response = await dependencies.groups.run('read', request.groupId, context.caller, (groups, scope) =>
      readBeforeWaiting(request, 'protocols', context, () => groups.members.join(request, caller, apiVersion, scope)),
    );
    return convertProtocolName(response, apiVersion);
  },
);

/** Replaces a null `protocolName` with '' for request versions below 7, whose responses cannot contain null. */
function convertProtocolName(response: JoinGroupResponseInput, apiVersion: number): JoinGroupResponseInput {
  return apiVersion >= 7 ? response : { ...response, protocolName: response.protocolName ?? '' };
}

/** Client id and address of a group member, as DescribeGroups returns them. */
export function groupClientOf({ clientId, remote }: Caller): GroupClient {
  return { clientId: clientId ?? '', clientHost: `/${remote?.host ?? ''}` };
}
