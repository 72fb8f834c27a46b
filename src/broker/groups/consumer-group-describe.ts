import { asKafkaError, KafkaError } from '#protocol';
import { type ConsumerGroupDescribeResponseInput, consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { authorizedGroupOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import type { Context } from '../requests/handler.ts';
import { handler } from '../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkGroupFeature } from './group-features.ts';

type DescribedGroup = ConsumerGroupDescribeResponseInput['groups'][number];

/** ConsumerGroupDescribe: returns the state and members of consumer groups (KIP-848). */
export const handleConsumerGroupDescribe = handler(
  consumerGroupDescribe,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => groupErrorResponse(groupId, error)) }),
  },
  async (request, context, dependencies: GroupDependencies) => {
    checkGroupFeature('consumer', dependencies.image());
    const groups = await dependencies.clock.scheduler.map(request.groupIds, (groupId) => describeGroup(groupId, context, dependencies));
    const operationsOf = ({ groupId, errorCode }: DescribedGroup) =>
      request.includeAuthorizedOperations && errorCode !== 'GROUP_AUTHORIZATION_FAILED'
        ? authorizedGroupOperations(groupId, context.caller)
        : operationsNotRequested;
    return { throttleTimeMs: 0, groups: groups.map((group) => ({ ...group, authorizedOperations: operationsOf(group) })) };
  },
);

async function describeGroup(groupId: string, { caller }: Context, dependencies: GroupDependencies): Promise<DescribedGroup> {
  try {
    const found = await dependencies.groups.run('describe', groupId, caller, (groups) => groups.describeConsumerGroup(groupId));
    const assigned = found.members.flatMap(({ assignment, targetAssignment }) => [
      ...assignment.topicPartitions,
      ...targetAssignment.topicPartitions,
    ]);
    if (assigned.some(({ topicName }) => !caller.may('describe', { topic: topicName })))
      throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the group reads topics that the client is not authorized to describe');
    return { errorCode: 'NONE', errorMessage: null, groupId, ...found };
  } catch (error) {
    return groupErrorResponse(groupId, asKafkaError(error));
  }
}

function groupErrorResponse(groupId: string, { errorName, message }: KafkaError): DescribedGroup {
  return {
    errorCode: errorName,
    errorMessage: message,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
  };
}
