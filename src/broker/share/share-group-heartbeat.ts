import type { InitializedTopic, UninitializedTopic } from '#coordinators';
import { asKafkaError } from '#protocol';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import { groupClientOf } from '../groups/join-group.ts';
import { waitWithTimeout } from '../requests/client-waits.ts';
import type { Context } from '../requests/context.ts';
import { handler } from '../requests/handler.ts';
import { shareKeyType, waitForCoordinatorTopic } from '../topics/usable-topics.ts';
import { deleteShareStates } from './delete-share-states.ts';

/** Maximum time that a heartbeat waits for share coordinators. Without a limit, the session of the member could time out. */
const maxInitializationMs = 3_000;

/** ShareGroupHeartbeat: keeps a member of a share group alive, updates its subscription and returns its assignment (KIP-932). */
export const handleShareGroupHeartbeat = handler(
  shareGroupHeartbeat,
  {
    versions: '1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (_, error) => ({
      throttleTimeMs: 0,
      errorCode: error.errorName,
      errorMessage: error.message,
      memberId: null,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
      assignment: null,
    }),
  },
  async (request, context) => {
    checkGroupFeature('share', context);
    const { groupId } = request;
    context.caller.authorize('read', { group: groupId });
    for (const topic of request.subscribedTopicNames ?? []) context.caller.authorize('describe', { topic });
    const caller = groupClientOf(context);
    const run = (memberEpoch: number) =>
      context.groups.run('read', groupId, context, (groups, scope) => groups.share.heartbeat({ ...request, memberEpoch }, caller, scope));
    let result = await run(request.memberEpoch);
    const runAgain = async (): Promise<void> => {
      const { assignment, memberEpoch = 0 } = result.response;
      result = await run(memberEpoch);
      // The member has not received the earlier assignment yet.
      result = { ...result, response: { ...result.response, assignment: result.response.assignment ?? assignment ?? null } };
    };
    if (result.isDeletingStates) {
      await finishDeletion(groupId, context);
      await runAgain();
    }
    if (result.uninitialized.length === 0) return result.response;
    // Initialize the partitions now. Otherwise, the member would get them only with its next heartbeat.
    const attempted = result.uninitialized;
    const initialized = await initializePartitions(groupId, attempted, context);
    if (initialized.length === 0) return result.response;
    await context.groups.run('read', groupId, context, (groups, scope) =>
      groups.share.addInitialized(groupId, initialized, scope, { attempted }),
    );
    await runAgain();
    return result.response;
  },
);

/** Completes the deletion of the group's earlier states, at most for {@link maxInitializationMs}. Later heartbeats try it again. */
async function finishDeletion(groupId: string, context: Context): Promise<void> {
  const { clock, caller } = context;
  const work = deleteShareStates(groupId, 'read', clock.monotonic(), context);
  await waitWithTimeout(maxInitializationMs, work, { clock, connection: caller.connection });
}

/**
 * Creates the state of partitions in the share coordinator. Returns those for which this succeeded within {@link maxInitializationMs}; later
 * heartbeats try the others again.
 */
async function initializePartitions(groupId: string, topics: readonly UninitializedTopic[], context: Context): Promise<InitializedTopic[]> {
  const { clock, random, caller, log, share } = context;
  await waitForCoordinatorTopic(shareKeyType, context);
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
      // AlterShareGroupOffsets has set the start offset, but the coordinator crashed before it was recorded in the group.
      if (errorName === 'FENCED_STATE_EPOCH') created.get(topic)!.push(partition);
      else
        log.warn(
          { group: groupId, topic: topic.topicName, partition, error: message },
          'could not initialize a partition for a share group; will retry',
        );
    }
  };
  const partitions = topics.flatMap((topic) => topic.partitions.map((partition) => [topic, partition] as const));
  // Start with a different partition each time, so that partitions without a coordinator do not block the others.
  const first = random.below(partitions.length);
  const work = clock.scheduler.forEach([...partitions.slice(first), ...partitions.slice(0, first)], initialize);
  await waitWithTimeout(maxInitializationMs, work, { clock, connection: caller.connection });
  isDue = true;
  return [...created].flatMap(([topic, found]) => (found.length === 0 ? [] : [{ ...topic, partitions: [...found] }]));
}
