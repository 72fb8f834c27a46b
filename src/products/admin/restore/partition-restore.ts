import type { RestoredPartition, RestorePoint } from '#bucket';
import { type Cluster, findLeader, type KnownTopic, refreshLeaders, withRetry } from '#client';
import { batchesIn, buildEmptyBatch, errorSentence, KafkaError, maxOffset, minOffset, RecordBatch, type ResponseOf } from '#protocol';
import { restoreLimits, restoreRecords } from '#protocol/extensions/restore-records.ts';

const commitTimeoutMs = 10_000;
const responseTimeoutMs = 30_000;

/** A partition of a topic that is reserved for a restore. */
export interface RestoreTarget {
  readonly cluster: Cluster;
  readonly topic: Pick<KnownTopic, 'name' | 'id'>;
  readonly partition: number;
  readonly restoreId: string;
}

export interface PartitionRestoreOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called with the number of bytes restored since the last call. */
  onBytes(bytes: number): void;
}

/**
 * Sends RestoreRecords to the leader, with retries. The response contains the log end offset, even if this request has appended nothing.
 */
export function sendRestoredRecords(target: RestoreTarget, records: Buffer | null): Promise<ResponseOf<typeof restoreRecords>> {
  const { cluster, topic, partition, restoreId } = target;
  const request = { topicId: topic.id, partition, restoreId, timeoutMs: commitTimeoutMs, records };
  let attempts = 0;
  return withRetry(cluster, 'read', async () => {
    if (attempts++ > 0 || cluster.metadata.topics.byId(topic.id) === undefined) await refreshLeaders(cluster, [topic.name]);
    const current = findLeader(cluster, topic, partition);
    if (current instanceof KafkaError) throw current;
    const response = await cluster.send(current.leader, restoreRecords, request, { timeoutMs: responseTimeoutMs });
    const { errorCode, errorMessage } = response;
    if (errorCode === 'NONE' || errorCode === 'OFFSET_OUT_OF_RANGE') return response;
    throw new KafkaError(errorCode, `cannot restore ${topic.name}-${partition}: ${errorMessage ?? errorSentence(errorCode)}`);
  });
}

/** Appends the batches of a restore point that the partition lacks. */
export async function restorePartition(
  target: RestoreTarget,
  point: Pick<RestorePoint, 'read'>,
  stored: RestoredPartition,
  { signal, onBytes }: PartitionRestoreOptions,
): Promise<void> {
  const state = await sendRestoredRecords(target, null);
  let end = state.endOffset;
  const send = async (batches: readonly RecordBatch[]) => {
    for (let request = nextRequest(batches, end); request.length > 0; request = nextRequest(batches, end)) {
      signal?.throwIfAborted();
      const { endOffset } = await sendRestoredRecords(target, Buffer.concat(request.map(({ buffer }) => buffer)));
      // Accept a higher end offset than expected. It results from a retry, or from a second process that runs the same restore.
      if (endOffset <= end || request[0]!.baseOffset !== end) throw unexpectedEnd(target, endOffset);
      end = endOffset;
    }
  };
  // Start reading early enough to include all open transactions, because `point.read` adds the markers that end them. If the partition
  // already has some of these markers, read from the beginning. The offsets of the remaining markers depend on the earlier markers.
  const isWithinMarkers = end > stored.endOffset && state.lastStableOffset < end;
  const startOffset = isWithinMarkers ? stored.startOffset : maxOffset(stored.startOffset, state.lastStableOffset);
  let doneBytes = Math.floor(stored.bytes * shareBelow(stored, startOffset));
  onBytes(doneBytes);
  for await (const records of point.read({ ...stored, startOffset })) {
    await send([...batchesIn(records)]);
    const bytes = Math.min(records.length, stored.bytes - doneBytes);
    doneBytes += bytes;
    onBytes(bytes);
  }
  // Append an empty batch to reach the end offset in the backup. Compaction or retention may have removed the last records.
  if (end < stored.endOffset) await send([emptyBatch(stored.endOffset - 1n, stored.endOffset)]);
  onBytes(stored.bytes - doneBytes);
}

/**
 * Returns as many batches as fit into one request, starting at offset `end`. Fills gaps with empty batches, because a log cannot skip
 * offsets.
 */
function nextRequest(batches: readonly RecordBatch[], end: bigint): RecordBatch[] {
  const request: RecordBatch[] = [];
  let [next, bytes] = [end, 0];
  for (let index = batches.findIndex(({ lastOffset }) => lastOffset >= end); batches[index] !== undefined;) {
    const { baseOffset } = batches[index]!;
    const batch = baseOffset > next ? emptyBatch(next, minOffset(baseOffset, next + restoreLimits.offsets)) : batches[index++]!;
    bytes += batch.sizeInBytes;
    const isFull = bytes > restoreLimits.bytes || batch.lastOffset - end >= restoreLimits.offsets;
    if (request.length === restoreLimits.batches || (isFull && request.length > 0)) break;
    request.push(batch);
    next = batch.lastOffset + 1n;
  }
  return request;
}

function emptyBatch(baseOffset: bigint, endOffset: bigint): RecordBatch {
  return new RecordBatch(buildEmptyBatch({ baseOffset, endOffset, leaderEpoch: -1, timestamp: -1n }));
}

function shareBelow({ startOffset, endOffset }: RestoredPartition, offset: bigint): number {
  return offset >= endOffset ? 1 : Number(offset - startOffset) / Number(endOffset - startOffset);
}

function unexpectedEnd({ topic, partition }: RestoreTarget, endOffset: bigint): KafkaError {
  const message = `${topic.name}-${partition} unexpectedly ends at offset ${endOffset}, for example after an unclean election`;
  return new KafkaError('OFFSET_OUT_OF_RANGE', message);
}
