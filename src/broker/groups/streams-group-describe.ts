import { asKafkaError, KafkaError } from '#protocol';
import { type StreamsGroupDescribeResponseInput, streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { authorizedGroupOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import type { Context } from '../requests/handler.ts';
import { handler } from '../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkGroupFeature } from './group-features.ts';

type DescribedGroup = StreamsGroupDescribeResponseInput['groups'][number];

/** Why a response has no topology description. Apache Kafka stores descriptions only with a plugin (KIP-1331). */
const descriptionStatusCodes = { notRequested: 0, notStored: 1 } as const;

/** StreamsGroupDescribe: returns the state, topology and members of streams groups (KIP-1071). */
export const handleStreamsGroupDescribe = handler(
  streamsGroupDescribe,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => errorResponse(groupId, error)) }),
  },
  async ({ groupIds, includeAuthorizedOperations, includeTopologyDescription }, context, dependencies: GroupDependencies) => {
    checkGroupFeature('streams', dependencies.image());
    const groups = await dependencies.clock.scheduler.map(groupIds, (groupId) =>
      describeGroup(groupId, includeTopologyDescription, context, dependencies),
    );
    const operationsOf = ({ groupId, errorCode }: DescribedGroup) =>
      includeAuthorizedOperations && errorCode === 'NONE' ? authorizedGroupOperations(groupId, context.caller) : operationsNotRequested;
    return { throttleTimeMs: 0, groups: groups.map((group) => ({ ...group, authorizedOperations: operationsOf(group) })) };
  },
);

async function describeGroup(
  groupId: string,
  includeTopologyDescription: boolean,
  { caller }: Context,
  dependencies: GroupDependencies,
): Promise<DescribedGroup> {
  try {
    const found = await dependencies.groups.run('describe', groupId, caller, (groups) => groups.streams.describe(groupId));
    for (const { sourceTopics, repartitionSinkTopics, ...subtopology } of found.topology?.subtopologies ?? []) {
      const internal = [...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics].map(({ name }) => name);
      if ([...sourceTopics, ...repartitionSinkTopics, ...internal].some((topic) => !caller.may('describe', { topic })))
        throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the group uses topics that the client is not authorized to describe');
    }
    const topologyDescriptionStatus = descriptionStatusCodes[includeTopologyDescription ? 'notStored' : 'notRequested'];
    return { errorCode: 'NONE', errorMessage: null, groupId, ...found, topologyDescriptionStatus };
  } catch (error) {
    return errorResponse(groupId, asKafkaError(error));
  }
}

function errorResponse(groupId: string, { errorName, message }: KafkaError): DescribedGroup {
  const unknown = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, topology: null, members: [] };
  return { errorCode: errorName, errorMessage: message, groupId, ...unknown };
}
