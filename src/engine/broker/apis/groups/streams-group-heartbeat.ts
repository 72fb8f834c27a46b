import { type StreamsHeartbeatResult, streamsStatusCodes } from '#coordinators';
import { isInternalTopic, isValidTopicName } from '#metadata';
import { KafkaError } from '#protocol';
import { type StreamsGroupHeartbeatRequest, streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkGroupProtocol } from './group-features.ts';
import { groupClientOf } from './join-group.ts';

/** StreamsGroupHeartbeat: keeps a member of a streams group alive, and returns the tasks that it should run (KIP-1071). */
export const handleStreamsGroupHeartbeat = handler(
  streamsGroupHeartbeat,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
  },
  async (request, context, dependencies: GroupDependencies) => {
    const { configs, image, topicCreator } = dependencies;
    checkGroupProtocol('streams', image(), configs);
    const { groupId, memberEpoch } = request;
    context.caller.authorize('read', { group: groupId });
    if (request.topology !== null) checkTopics(request.topology, context);
    const caller = groupClientOf(context.caller);
    const run = () =>
      dependencies.groups.run('read', groupId, context.caller, (groups, scope) => groups.streams.heartbeat(request, caller, scope));
    const result = await run();
    if (result.topicsToCreate.length === 0) return result.response;
    const problem = await topicCreator.createStreamsTopics(result.topicsToCreate, context.caller);
    if (problem !== undefined) return withDetail(result, problem);
    // If this was a join, run it again now that the topics exist. Otherwise, the member would get its tasks only with its next heartbeat.
    return memberEpoch === 0 ? (await run()).response : result.response;
  },
);

/** @throws KafkaError STREAMS_INVALID_TOPOLOGY, TOPIC_AUTHORIZATION_FAILED */
function checkTopics({ subtopologies }: NonNullable<StreamsGroupHeartbeatRequest['topology']>, { caller }: Context): void {
  const names = new Set<string>();
  for (const { sourceTopics, repartitionSinkTopics, repartitionSourceTopics, stateChangelogTopics } of subtopologies) {
    for (const name of [...sourceTopics, ...repartitionSinkTopics]) names.add(name);
    for (const { name } of [...repartitionSourceTopics, ...stateChangelogTopics]) names.add(name);
  }
  for (const name of names) {
    if (isInternalTopic(name)) throw new KafkaError('STREAMS_INVALID_TOPOLOGY', `a topology must not use the internal topic ${name}`);
    if (!isValidTopicName(name)) throw new KafkaError('STREAMS_INVALID_TOPOLOGY', 'the topology contains an invalid topic name');
  }
  for (const topic of names) caller.authorize('describe', { topic });
}

/** Adds a detail to the response: the reason why the missing topics could not be created. */
function withDetail({ response }: StreamsHeartbeatResult, problem: string): StreamsHeartbeatResult['response'] {
  const status = response.status?.map((each) =>
    each.statusCode === streamsStatusCodes.missingInternalTopics ? { ...each, statusDetail: `${each.statusDetail}; ${problem}` } : each,
  );
  return { ...response, status: status ?? null };
}
