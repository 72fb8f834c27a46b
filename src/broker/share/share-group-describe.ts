import { asKafkaError, KafkaError } from '#protocol';
import { type ShareGroupDescribeResponseInput, shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import { authorizedGroupOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import type { Context } from '../requests/handler.ts';
import { handler } from '../requests/handler.ts';
import type { ShareDependencies } from './dependencies.ts';

type DescribedGroup = ShareGroupDescribeResponseInput['groups'][number];

/** ShareGroupDescribe: returns the state and members of share groups (KIP-932). */
export const handleShareGroupDescribe = handler(
  shareGroupDescribe,
  {
    versions: '1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => errorResponse(groupId, error)) }),
  },
  async ({ groupIds, includeAuthorizedOperations }, context, dependencies: ShareDependencies) => {
    checkGroupFeature('share', dependencies.image());
    const groups = await dependencies.clock.scheduler.map(groupIds, (groupId) => describeGroup(groupId, context, dependencies));
    const operationsOf = ({ groupId, errorCode }: DescribedGroup) =>
      includeAuthorizedOperations && errorCode === 'NONE' ? authorizedGroupOperations(groupId, context.caller) : operationsNotRequested;
    return { throttleTimeMs: 0, groups: groups.map((group) => ({ ...group, authorizedOperations: operationsOf(group) })) };
  },
);

async function describeGroup(groupId: string, { caller }: Context, dependencies: ShareDependencies): Promise<DescribedGroup> {
  try {
    const found = await dependencies.groups.run('describe', groupId, caller, (groups) => groups.share.describe(groupId));
    const assigned = found.members.flatMap(({ assignment }) => assignment.topicPartitions);
    if (assigned.some(({ topicName }) => !caller.may('describe', { topic: topicName })))
      throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the group reads topics that the client is not authorized to describe');
    return { errorCode: 'NONE', errorMessage: null, groupId, ...found };
  } catch (error) {
    return errorResponse(groupId, asKafkaError(error));
  }
}

function errorResponse(groupId: string, { errorName, message }: KafkaError): DescribedGroup {
  const unknown = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
  return { errorCode: errorName, errorMessage: message, groupId, ...unknown };
}
