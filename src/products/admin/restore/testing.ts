import type { RestoredPartition } from '#bucket';
import { applyRecords, configResourceCodes } from '#metadata';
import { configRecord, createUuid, topicRecords } from '#metadata/testing.ts';
import { buildRecordBatch, encodeWithPrefix, RecordBatch, type RecordBatchInput } from '#protocol';
import { offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';

export const storedTopicId = createUuid(77);

export interface FakeLog {
  readonly batches: readonly Buffer[];
  /** Default: 0 */
  readonly startOffset?: bigint;
  /** Default: the end of the last batch */
  readonly endOffset?: bigint;
}

/** A restore point with the topic `orders`, which has four replicas. Each read returns one batch. */
export function fakePoint(logs: readonly FakeLog[], more: { settings?: Record<string, string>; commits?: readonly Buffer[] } = {}) {
  const { settings = {}, commits = [] } = more;
  const all = [...logs, ...(commits.length > 0 ? [{ batches: commits }] : [])] as FakeLog[];
  const partitions = all.map(({ batches, startOffset = 0n, endOffset = new RecordBatch(batches.at(-1)!).lastOffset + 1n }, logId) => ({
    ...(logId < logs.length
      ? { topic: 'orders', topicId: storedTopicId, partition: logId }
      : { topic: '__consumer_offsets', topicId: createUuid(78), partition: 0 }),
    logId,
    startOffset,
    endOffset,
    bytes: Buffer.concat(batches).length,
  }));
  const records = [
    ...topicRecords('orders', storedTopicId, Array(logs.length).fill(1)).map((record) =>
      record.name === 'PartitionRecord' ? { ...record, value: { ...record.value, replicas: [1, 2, 3, 4] } } : record,
    ),
    ...Object.entries(settings).map(([name, value]) => configRecord(configResourceCodes.topic, 'orders', name, value)),
  ];
  return {
    sequence: 5,
    topicDefaults: new Map<string, string>(),
    timeMs: 1_000_000,
    partitions: () => partitions,
    readMetadata: async () => ({ records, image: applyRecords(records) }),
    readTimeline: async ({ logId }: RestoredPartition) =>
      all[logId]!.batches.map((batch) => ({ maxTimestamp: new RecordBatch(batch).maxTimestamp, bytes: batch.length })),
    async *read({ logId, startOffset }: RestoredPartition) {
      yield* all[logId]!.batches.filter((batch) => new RecordBatch(batch).lastOffset >= startOffset);
    },
  };
}

/** A batch of `__consumer_offsets` with an offset for partition 0; a tombstone if `offset` is null. */
export function commitBatch(
  commit: { group: string; offset: bigint | null; topic?: string; topicId?: string },
  header: Omit<RecordBatchInput, 'records'>,
): Buffer {
  const { group, offset, topic = 'orders', topicId = storedTopicId } = commit;
  const key = encodeWithPrefix(1, offsetCommitKey, 0, { group, topic, partition: 0 });
  const value =
    offset === null
      ? null
      : encodeWithPrefix(4, offsetCommitValue, 4, { offset, leaderEpoch: 9, metadata: 'note', commitTimestamp: 1n, topicId });
  return buildRecordBatch({ ...header, records: [{ key, value }] });
}
