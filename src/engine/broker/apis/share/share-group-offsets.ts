import type { MetadataImage } from '#metadata';
import { asKafkaError, KafkaError, zeroUuid } from '#protocol';
import { alterShareGroupOffsets } from '#protocol/apis/alter-share-group-offsets.ts';
import { deleteShareGroupOffsets } from '#protocol/apis/delete-share-group-offsets.ts';
import { type DescribeShareGroupOffsetsResponseInput, describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import type { Caller } from '../../requests/caller.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { shareKeyType } from '../coordination/coordinators.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import type { ShareDependencies } from './dependencies.ts';

type DescribedGroup = DescribeShareGroupOffsetsResponseInput['groups'][number];

/** Handlers that describe, alter and delete the offsets of share groups (KIP-932). */
export const shareGroupOffsetHandlers = [
  handler(
    describeShareGroupOffsets,
    {
      versions: '0-1',
      access: 'per resource',
      afterCatchUp: true,
      failed: ({ groups }, { errorName, message }) => ({
        throttleTimeMs: 0,
        groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode: errorName, errorMessage: message })),
      }),
    },
    async ({ groups }, context, dependencies: ShareDependencies) => {
      const { clock, image } = dependencies;
      checkGroupFeature('share', image());
      const startedAt = clock.monotonic();
      return {
        throttleTimeMs: 0,
        groups: await clock.scheduler.map(groups, (group) => describeOffsets(group, startedAt, context, dependencies), {
          parallel: 8,
        }),
      };
    },
  ),
  handler(
    alterShareGroupOffsets,
    {
      versions: '0',
      access: 'per resource',
      afterCatchUp: true,
    },
    async ({ groupId, topics }, context, { clock, groups, image, share, topicCreator }: ShareDependencies) => {
      checkGroupFeature('share', image());
      context.caller.authorize('read', { group: groupId });
      const found = await clock.scheduler.map(topics, ({ topicName, partitions }) => ({
        ...findTopic('read', topicName, context.caller, image()),
        topicName,
        partitions,
      }));
      if (found.some(isReadable)) {
        await groups.run('read', groupId, context.caller, (coordinator) => coordinator.share.checkOffsetsCanChange(groupId));
        await topicCreator.waitForCoordinatorTopic(shareKeyType, context.caller);
      }
      const startedAt = clock.monotonic();
      // Finish any pending deletion first, because it would later delete the new offsets.
      if (found.some(isReadable)) await share.deleteStates(groupId, 'read', startedAt, context.caller);
      const responses = await clock.scheduler.map(
        found,
        async ({ topicName, partitions, ...topic }) => ({
          topicName,
          topicId: topic.topicId,
          partitions: await clock.scheduler.map(
            partitions,
            async ({ partitionIndex, startOffset }) => ({
              partitionIndex,
              ...(await errorOf(async () => {
                const key = { groupId, topicId: topic.topicId, partition: findPartition(topic, partitionIndex) };
                const { stateEpoch } = await share.states.summarize(key, startedAt);
                await share.states.initialize(key, { stateEpoch: stateEpoch + 1, startOffset }, startedAt);
              })),
            }),
            { parallel: 8 },
          ),
        }),
        { parallel: 8 },
      );
      const changed = responses.flatMap(({ topicId, topicName, partitions }) => {
        const indexes = partitions.flatMap(({ partitionIndex, errorCode }) => (errorCode === 'NONE' ? [partitionIndex] : []));
        return indexes.length === 0 ? [] : [{ topicId, topicName, partitions: indexes }];
      });
      if (changed.length > 0)
        await groups.run('read', groupId, context.caller, (coordinator, scope) =>
          coordinator.share.addInitialized(groupId, changed, scope, { mayCreate: true }),
        );
      return { throttleTimeMs: 0, errorCode: 'NONE' as const, errorMessage: null, responses };
    },
  ),
  handler(
    deleteShareGroupOffsets,
    {
      versions: '0',
      access: 'per resource',
      afterCatchUp: true,
    },
    async ({ groupId, topics }, context, dependencies: ShareDependencies) => {
      const { caller } = context;
      const { clock, groups, image, share } = dependencies;
      checkGroupFeature('share', image());
      caller.authorize('delete', { group: groupId });
      const found = await clock.scheduler.map(topics, ({ topicName }) => ({ ...findTopic('read', topicName, caller, image()), topicName }));
      if (found.some(isReadable)) await groups.run('delete', groupId, caller, (coordinator) => coordinator.share.checkIsEmpty(groupId));
      const startedAt = clock.monotonic();
      const names = new Set(found.flatMap(({ topicName, error }) => (error === undefined ? [topicName] : [])));
      const deleted =
        names.size === 0
          ? names
          : await groups.run('delete', groupId, caller, (coordinator, scope) =>
              coordinator.share.startDeletingStates(groupId, names, scope),
            );
      const result = await errorOf(async () => {
        if (deleted.size > 0) await share.deleteStates(groupId, 'delete', startedAt, caller);
      });
      const responses = await clock.scheduler.map(found, ({ topicName, topicId, error }) => {
        const missing = new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `share group ${groupId} has no offsets for topic ${topicName}`);
        return { topicName, topicId, ...(deleted.has(topicName) ? result : errorResult(error ?? missing)) };
      });
      return { throttleTimeMs: 0, errorCode: 'NONE' as const, errorMessage: null, responses };
    },
  ),
];

async function describeOffsets(
  {
    groupId,
    topics: requested,
  }: {
    readonly groupId: string;
    readonly topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[] | null;
  },
  startedAt: number,
  context: Context,
  dependencies: ShareDependencies,
): Promise<DescribedGroup> {
  const { caller } = context;
  const { clock, groups, image } = dependencies;
  try {
    const known = await groups.run('describe', groupId, caller, (coordinator) => coordinator.share.listInitialized(groupId));
    const initialized = new Map(known.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
    const wanted = requested ?? known.map(({ topicName, partitions }) => ({ topicName, partitions }));
    const visible = wanted.filter(({ topicName }) => requested !== null || caller.mayAsFilter('describe', { topic: topicName }));
    const topics = await clock.scheduler.map(
      visible,
      async ({ topicName, partitions }) => {
        const topic = findTopic('describe', topicName, caller, image());
        return {
          topicName,
          topicId: topic.topicId,
          partitions: await clock.scheduler.map(
            partitions,
            (partition) =>
              describePartition(groupId, { ...topic, initialized: initialized.get(topic.topicId) }, partition, startedAt, dependencies),
            { parallel: 8 },
          ),
        };
      },
      { parallel: 8 },
    );
    return { groupId, topics, errorCode: 'NONE', errorMessage: null };
  } catch (thrown) {
    const { errorName, message } = asKafkaError(thrown);
    return { groupId, topics: [], errorCode: errorName, errorMessage: message };
  }
}

async function describePartition(
  groupId: string,
  topic: FoundTopic & { readonly initialized: ReadonlySet<number> | undefined },
  partition: number,
  startedAt: number,
  { share }: ShareDependencies,
) {
  const unknown = { partitionIndex: partition, startOffset: -1n, leaderEpoch: 0, lag: -1n };
  try {
    // Return no error for a topic that does not exist. As in Kafka, such a topic just has no offsets.
    if (topic.error !== undefined && !isReadable(topic)) throw topic.error;
    if (!topic.initialized?.has(partition)) return { ...unknown, errorCode: 'NONE' as const, errorMessage: null };
    const key = { groupId, topicId: topic.topicId, partition };
    const { startOffset, leaderEpoch, deliveryCompleteCount } = await share.states.summarize(key, startedAt);
    const end = startOffset < 0n ? undefined : await share.endOffsetOf(topic.topicId, partition, startedAt);
    const lag = end === undefined ? -1n : end - startOffset - BigInt(Math.max(0, deliveryCompleteCount));
    return { partitionIndex: partition, startOffset, leaderEpoch, lag, errorCode: 'NONE' as const, errorMessage: null };
  } catch (thrown) {
    const { errorName, message } = asKafkaError(thrown);
    return { ...unknown, errorCode: errorName, errorMessage: message };
  }
}

interface FoundTopic {
  readonly topicId: string;
  readonly partitionCount: number;
  /** Why the caller cannot use the topic. */
  readonly error?: KafkaError;
}

function findTopic(operation: 'read' | 'describe', topic: string, caller: Caller, image: MetadataImage): FoundTopic {
  const unknown = { topicId: zeroUuid, partitionCount: 0 };
  // Do not reveal whether the topic exists.
  if (!caller.may(operation, { topic })) return { ...unknown, error: new KafkaError('TOPIC_AUTHORIZATION_FAILED') };
  const found = image.topics.byName(topic);
  if (found === undefined) return { ...unknown, error: new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} does not exist`) };
  return { topicId: found.id, partitionCount: found.partitions.length };
}

/**
 * Whether the client is authorized for the topic. If all requested topics are denied, the handlers ignore group errors, as in Apache Kafka.
 */
function isReadable({ error }: FoundTopic): boolean {
  return error?.errorName !== 'TOPIC_AUTHORIZATION_FAILED';
}

/**
 * Checks that a partition exists, and returns its index. The check keeps clients from flooding the share coordinator with requests for
 * nonexistent partitions.
 * @throws KafkaError the error of the topic, or UNKNOWN_TOPIC_OR_PARTITION
 */
function findPartition({ error, partitionCount }: FoundTopic, partition: number): number {
  if (error !== undefined) throw error;
  if (partition < 0 || partition >= partitionCount)
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `the topic has no partition ${partition}`);
  return partition;
}

async function errorOf(run: () => Promise<void>) {
  try {
    await run();
    return { errorCode: 'NONE' as const, errorMessage: null };
  } catch (thrown) {
    return errorResult(thrown);
  }
}

function errorResult(thrown: unknown) {
  const { errorName, message } = asKafkaError(thrown);
  return { errorCode: errorName, errorMessage: message };
}
