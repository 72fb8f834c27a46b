import type { KafkaError } from '#protocol';
import { type DescribeGroupsResponseInput, describeGroups } from '#protocol/apis/describe-groups.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { describeEachGroup } from './describe-each-group.ts';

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
  ({ groups: groupIds, includeAuthorizedOperations }, { apiVersion, caller }, { clock, groups }: GroupDependencies) =>
    describeEachGroup(
      { groupIds, includeAuthorizedOperations },
      caller,
      clock,
      (groupId) => groups.run('describe', groupId, caller, (coordinator) => coordinator.describeGroup(groupId)),
      (groupId, error): DescribedGroup => {
        const group = groupErrorResponse(groupId, error, apiVersion);
        // In versions below 6, a missing group has the state Dead instead of an error.
        return group.groupState === 'Dead' && apiVersion < 6 ? { ...group, errorCode: 'NONE' } : group;
      },
    ),
);

function groupErrorResponse(groupId: string, { errorName, message }: KafkaError, apiVersion: number): DescribedGroup {
  const errorMessage = apiVersion >= 6 ? message : null;
  const groupState = errorName === 'GROUP_ID_NOT_FOUND' ? 'Dead' : '';
  return { errorCode: errorName, errorMessage, groupId, groupState, protocolType: '', protocolData: '', members: [] };
}
