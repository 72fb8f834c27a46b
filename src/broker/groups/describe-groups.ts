import { asKafkaError, type KafkaError } from '#protocol';
import { type DescribeGroupsResponseInput, describeGroups } from '#protocol/apis/describe-groups.ts';
import { authorizedGroupOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import type { Context } from '../requests/handler.ts';
import { handler } from '../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

type DescribedGroup = DescribeGroupsResponseInput['groups'][number];

/** DescribeGroups: returns the state and members of classic groups. */
export const handleDescribeGroups = handler(
  describeGroups,
  {
    versions: '0-6',
    access: 'per resource',
    failed: (request, error, apiVersion) => ({
      throttleTimeMs: 0,
      groups: request.groups.map((groupId) => groupErrorResponse(groupId, error, apiVersion)),
    }),
  },
  async (request, context, dependencies: GroupDependencies) => {
    const groups = await dependencies.clock.scheduler.map(request.groups, (groupId) => describeGroup(groupId, context, dependencies));
    const operationsOf = ({ groupId, errorCode }: DescribedGroup) =>
      request.includeAuthorizedOperations && errorCode !== 'GROUP_AUTHORIZATION_FAILED'
        ? authorizedGroupOperations(groupId, context.caller)
        : operationsNotRequested;
    return { throttleTimeMs: 0, groups: groups.map((group) => ({ ...group, authorizedOperations: operationsOf(group) })) };
  },
);

async function describeGroup(groupId: string, { apiVersion, caller }: Context, dependencies: GroupDependencies): Promise<DescribedGroup> {
  try {
    const { members, ...found } = await dependencies.groups.run('describe', groupId, caller, (groups) => groups.describeGroup(groupId));
    return { errorCode: 'NONE', errorMessage: null, groupId, ...found, members: [...members] };
  } catch (thrown) {
    const error = asKafkaError(thrown);
    // In versions below 6, a missing group has the state Dead instead of an error.
    if (error.errorName === 'GROUP_ID_NOT_FOUND' && apiVersion < 6)
      return { ...groupErrorResponse(groupId, error, apiVersion), errorCode: 'NONE', groupState: 'Dead' };
    return groupErrorResponse(groupId, error, apiVersion);
  }
}

function groupErrorResponse(groupId: string, { errorName, message }: KafkaError, apiVersion: number): DescribedGroup {
  const errorMessage = apiVersion >= 6 ? message : null;
  const groupState = errorName === 'GROUP_ID_NOT_FOUND' ? 'Dead' : '';
  return { errorCode: errorName, errorMessage, groupId, groupState, protocolType: '', protocolData: '', members: [] };
}
