import type { Address } from '#platform';
import { batchesIn, type ErrorName } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import type { OffsetAndValue, RecordHistory } from '../checkers/record-history.ts';
import { Violation } from '../violation.ts';
import type { SimulatedClient } from './simulated-client.ts';

export interface FetchResult {
  readonly errorCode: ErrorName;
  readonly records: readonly OffsetAndValue[];
  /** The offset to fetch next. In a compacted log, the last batch can end after its last record. */
  readonly nextOffset: bigint;
  readonly highWatermark: bigint;
  readonly logStartOffset: bigint;
  readonly diverging: boolean;
  /** The leader epoch of the last record, or -1 if there are no records. */
  readonly lastEpoch: number;
}

export interface FetchPosition {
  readonly topicId: string;
  readonly partition: number;
  readonly fetchOffset: bigint;
  readonly currentLeaderEpoch?: number;
  readonly lastFetchedEpoch?: number;
  /** The consumer's rack. With a rack, the consumer may also fetch from followers (KIP-392). */
  readonly rackId?: string;
  /** Default: 64 KiB */
  readonly maxBytes?: number;
}

/**
 * Fetches records from one partition. Their offsets must lie below the high watermark (P10). `history` checks gaps between them (P2).
 * Returns undefined if there is no response.
 */
export async function fetchRecords(
  client: SimulatedClient,
  history: RecordHistory,
  from: Address,
  at: FetchPosition,
): Promise<FetchResult | undefined> {
  const { topicId, partition, fetchOffset, currentLeaderEpoch = -1, lastFetchedEpoch = -1, rackId = '', maxBytes = 1 << 16 } = at;
  const response = await client.send(from, fetch, {
    maxWaitMs: client.random.below(100),
    minBytes: 1,
    maxBytes: 1 << 20,
    rackId,
    topics: [{ topicId, partitions: [{ partition, fetchOffset, currentLeaderEpoch, lastFetchedEpoch, partitionMaxBytes: maxBytes }] }],
  });
  const result = response?.responses[0]?.partitions[0];
  if (result === undefined) return undefined;
  const records: OffsetAndValue[] = [];
  let lastEpoch = -1;
  let nextOffset = fetchOffset;
  for (const batch of batchesIn(result.records ?? Buffer.alloc(0))) {
    lastEpoch = batch.partitionLeaderEpoch;
    nextOffset = batch.lastOffset + 1n;
    for (const { offset, value } of batch.records()) if (offset >= fetchOffset) records.push({ offset, value: value!.toString() });
  }
  const where = `${from.host}: ${topicId}-${partition}`;
  let expected = fetchOffset;
  for (const offset of [...records.map((record) => record.offset), nextOffset]) {
    if (offset < expected) throw new Violation('P2', `${where} returns offset ${offset}, expected ${expected}`);
    if (offset > expected) history.recordGap(topicId, partition, expected, offset);
    expected = offset + 1n;
  }
  const last = records.at(-1)?.offset;
  if (last !== undefined && last >= result.highWatermark)
    throw new Violation('P10', `${where} returns offset ${last}, but its high watermark is ${result.highWatermark}`);
  return {
    errorCode: result.errorCode,
    records,
    nextOffset,
    highWatermark: result.highWatermark,
    logStartOffset: result.logStartOffset,
    diverging: result.divergingEpoch.epoch >= 0,
    lastEpoch,
  };
}
