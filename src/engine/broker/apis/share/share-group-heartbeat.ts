import type { InitializedTopic, UninitializedTopic } from '#coordinators';
import { waitUpTo } from '#platform';
import { asKafkaError } from '#protocol';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { rotate } from '#text';
import { type Context, handler } from '../../requests/handler.ts';
import { shareKeyType } from '../coordination/coordinators.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import { groupClientOf } from '../groups/join-group.ts';
import type { ShareDependencies } from './dependencies.ts';

/** Maximum time that a heartbeat waits for share coordinators. Without a limit, the session of the member could time out. */
const maxInitializationMs = 3_000;

/** ShareGroupHeartbeat: keeps a member of a share group alive, updates its subscription and returns its assignment (KIP-932). */
export const handleShareGroupHeartbeat = handler(
  shareGroupHeartbeat,
  {
    versions: '1',
    access: 'per resource',
    cannotPause: true,
    afterCatchUp: true,
  },
  async (request, context, dependencies: ShareDependencies) => {
    const { image } = dependencies;
    checkGroupFeature('share', image());
    const { groupId } = request;
    context.caller.authorize('read', { group: groupId });
    for (const topic of request.subscribedTopicNames ?? []) context.caller.authorize('describe', { topic });
    const caller = groupClientOf(context.caller);
    const run = (memberEpoch: number) =>
      dependencies.groups.run('read', groupId, context.caller, (groups, scope) =>
        groups.share.heartbeat({ ...request, memberEpoch }, caller, scope),
      );
    let result = await run(request.memberEpoch);
    const runAgain = async (): Promise<void> => {
      const { assignment, memberEpoch = 0 } = result.response;
      result = await run(memberEpoch);
      // Keep the assignment of the earlier result, because the member has not received it yet.
      result = { ...result, response: { ...result.response, assignment: result.response.assignment ?? assignment ?? null } };
    };
    if (result.isDeletingStates) {
      await finishDeletion(groupId, context, dependencies);
      await runAgain();
    }
    if (result.uninitialized.length === 0) return result.response;
    // Initialize the partitions now. Otherwise, the member would get them only with its next heartbeat.
    const attempted = result.uninitialized;
    const initialized = await initializePartitions(groupId, attempted, context, dependencies);
    if (initialized.length === 0) return result.response;
    await dependencies.groups.run('read', groupId, context.caller, (groups, scope) =>
      groups.share.addInitialized(groupId, initialized, scope, { attempted }),
    );
    await runAgain();
    return result.response;
  },
);

/**
 * Finishes the pending deletion of the group's old share partition states. Waits at most {@link maxInitializationMs}. Later heartbeats
 * retry an unfinished deletion.
 */
async function finishDeletion(groupId: string, { caller }: Context, { clock, share }: ShareDependencies): Promise<void> {
  const work = share.deleteStates(groupId, 'read', clock.monotonic(), caller);
  await waitUpTo(clock, maxInitializationMs, work, caller.connection?.signal);
}

/**
 * Creates the state of partitions in the share coordinator. Returns the partitions that were initialized within {@link
 * maxInitializationMs}. Later heartbeats retry the other partitions.
 */
async function initializePartitions(
  groupId: string,
  topics: readonly UninitializedTopic[],
  { caller }: Context,
  { clock, log, random, share, topicCreator }: ShareDependencies,
): Promise<InitializedTopic[]> {
  await topicCreator.waitForCoordinatorTopic(shareKeyType, caller);
  const created = new Map(topics.map((topic): [InitializedTopic, number[]] => [topic, []]));
  let isDue = false;
  const initialize = async ([topic, partition]: readonly [UninitializedTopic, number]): Promise<void> => {
    if (isDue) return;
    // With -1, the partition's leader applies share.auto.offset.reset at the first fetch.
    const startOffset = topic.added.has(partition) ? 0n : -1n;
    try {
      await share.states.initialize({ groupId, topicId: topic.topicId, partition }, { stateEpoch: 0, startOffset });
      created.get(topic)!.push(partition);
    } catch (thrown) {
      const { errorName, message } = asKafkaError(thrown);
      // Treat the state as created. This error means that AlterShareGroupOffsets has already set the start offset, but the group
      // coordinator crashed before it recorded the new state.
      if (errorName === 'FENCED_STATE_EPOCH') created.get(topic)!.push(partition);
      else
        log.warn(
          { group: groupId, topic: topic.topicName, partition, error: message },
          'could not initialize a partition for a share group; will retry',
        );
    }
  };
  const partitions = topics.flatMap((topic) => topic.partitions.map((partition) => [topic, partition] as const));
  // Start at a random partition, so that partitions without a coordinator cannot always block the others.
  const first = random.below(partitions.length);
  const work = clock.scheduler.forEach(rotate(partitions, first), initialize);
  await waitUpTo(clock, maxInitializationMs, work, caller.connection?.signal);
  isDue = true;
  return [...created].flatMap(([topic, found]) => (found.length === 0 ? [] : [{ ...topic, partitions: [...found] }]));
}
