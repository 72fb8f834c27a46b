import type { KafkaError } from '#protocol';
import { streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkMayDescribeTopics, describeEachGroup, failedGroup } from './describe-each-group.ts';
import { checkGroupProtocol } from './group-features.ts';

/** Why a response has no topology description. Apache Kafka stores descriptions only with a plugin (KIP-1331). */
const descriptionStatusCodes = { notRequested: 0, notStored: 1 } as const;

/** StreamsGroupDescribe: returns the state, topology and members of streams groups (KIP-1071). */
export const handleStreamsGroupDescribe = handler(
  streamsGroupDescribe,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => failedStreamsGroup(groupId, error)) }),
  },
  (request, { caller }, { clock, configs, groups, image }: GroupDependencies) => {
    checkGroupProtocol('streams', image(), configs);
    const describe = async (groupId: string) => {
      const found = await groups.run('describe', groupId, caller, (coordinator) => coordinator.streams.describe(groupId));
      for (const { sourceTopics, repartitionSinkTopics, ...subtopology } of found.topology?.subtopologies ?? []) {
        const internal = [...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics].map(({ name }) => name);
        checkMayDescribeTopics([...sourceTopics, ...repartitionSinkTopics, ...internal], caller);
      }
      const topologyDescriptionStatus = descriptionStatusCodes[request.includeTopologyDescription ? 'notStored' : 'notRequested'];
      return { ...found, topologyDescriptionStatus };
    };
    return describeEachGroup(request, caller, clock, describe, failedStreamsGroup);
  },
);

function failedStreamsGroup(groupId: string, error: KafkaError) {
  return { ...failedGroup(groupId, error), assignorName: null, topology: null };
}
