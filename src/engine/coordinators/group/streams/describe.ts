import type { StreamsGroupDescribeResponseInput } from '#protocol/apis/streams-group-describe.ts';
import type { TopicsImage } from '../decision-builder.ts';
import { emptyAssignment } from '../modern/assignment.ts';
import type { StreamsGroup } from './streams-group.ts';
import { toTaskLists } from './tasks.ts';
import type { InternalTopic } from './topology/topology.ts';

export type DescribedStreamsGroup = Omit<
  StreamsGroupDescribeResponseInput['groups'][number],
  'groupId' | 'errorCode' | 'errorMessage' | 'authorizedOperations'
>;

/** Builds the StreamsGroupDescribe response, with the topology and the current and target tasks of each member. */
export function describeStreamsGroup(group: StreamsGroup, topics: TopicsImage): DescribedStreamsGroup {
  return {
    groupState: group.stateName,
    groupEpoch: group.groupEpoch,
    // Report the group epoch for an empty group, because no assignment is computed for such a group.
    assignmentEpoch: group.isEmpty ? group.groupEpoch : group.targetEpoch,
    assignorName: 'sticky',
    topology: describeTopology(group, topics),
    members: [...group.members.values()].map(({ memberId, memberEpoch, assigned, metadata }) => {
      const { rebalanceTimeoutMs: _, ...described } = metadata;
      return {
        memberId,
        memberEpoch,
        ...described,
        ...(group.taskOffsets.get(memberId) ?? { taskOffsets: [], taskEndOffsets: [] }),
        assignment: toTaskLists(assigned),
        targetAssignment: toTaskLists(group.targetAssignments.get(memberId) ?? emptyAssignment),
        isClassic: false,
      };
    }),
  };
}

function describeTopology(group: StreamsGroup, topics: TopicsImage): DescribedStreamsGroup['topology'] {
  if (group.topology === undefined) return null;
  const { partitionCounts } = group.configure(topics);
  const describeTopics = (internal: readonly InternalTopic[]) =>
    internal
      .map((topic) => ({ ...topic, partitions: partitionCounts.get(topic.name) ?? topic.partitions }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    epoch: group.topology.epoch,
    subtopologies: group.topology.subtopologies
      .map(({ subtopologyId, sourceTopics, repartitionSinkTopics, stateChangelogTopics, repartitionSourceTopics }) => ({
        subtopologyId,
        sourceTopics: sourceTopics.toSorted(),
        repartitionSinkTopics: repartitionSinkTopics.toSorted(),
        stateChangelogTopics: describeTopics(stateChangelogTopics),
        repartitionSourceTopics: describeTopics(repartitionSourceTopics),
      }))
      .sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1)),
  };
}
