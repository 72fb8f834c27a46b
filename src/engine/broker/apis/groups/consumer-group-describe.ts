import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkMayDescribeTopics, describeEachGroup, failedGroup } from './describe-each-group.ts';
import { checkGroupProtocol } from './group-features.ts';

/** ConsumerGroupDescribe: returns the state and members of consumer groups (KIP-848). */
export const handleConsumerGroupDescribe = handler(
  consumerGroupDescribe,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => failedGroup(groupId, error)) }),
  },
  (request, { caller }, { clock, configs, groups, image }: GroupDependencies) => {
    checkGroupProtocol('consumer', image(), configs);
    const describe = async (groupId: string) => {
      const found = await groups.run('describe', groupId, caller, (coordinator) => coordinator.describeConsumerGroup(groupId));
      const assigned = found.members.flatMap(({ assignment, targetAssignment }) => [
        ...assignment.topicPartitions,
        ...targetAssignment.topicPartitions,
      ]);
      const topics = assigned.map(({ topicName }) => topicName);
      checkMayDescribeTopics(topics, caller);
      return found;
    };
    return describeEachGroup(request, caller, clock, describe, failedGroup);
  },
);
