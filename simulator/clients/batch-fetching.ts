import type { Address } from '#platform';
import { batchesIn, type EndTransactionMarker, type ErrorName, readEndTransactionMarker } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import type { OffsetAndValue } from '../checkers/record-history.ts';
import { Violation } from '../violation.ts';
import type { FetchPosition } from './fetching.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** A record batch in a Fetch response, with the state of its transaction. */
export interface FetchedBatch {
  readonly baseOffset: bigint;
  readonly lastOffset: bigint;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isTransactional: boolean;
  /** The transaction marker of a control batch, whose `records` is empty. Undefined for other batches. */
  readonly marker: EndTransactionMarker | undefined;
  readonly records: readonly OffsetAndValue[];
  /** True if the response lists the batch's transaction as aborted. Brokers list aborted transactions only for read_committed consumers. */
  readonly isAborted: boolean;
}

export interface FetchedBatches {
  readonly errorCode: ErrorName;
  readonly batches: readonly FetchedBatch[];
  readonly highWatermark: bigint;
  readonly lastStableOffset: bigint;
  readonly logStartOffset: bigint;
  /** The offset to fetch next. */
  readonly nextOffset: bigint;
}

export type IsolationLevel = 'read_uncommitted' | 'read_committed';

/**
 * Fetches batches from one partition. The offsets in the response must have no gaps, unless the topic is compacted (P2). They must lie
 * below the high watermark or last stable offset (P10). Returns undefined if there is no response.
 */
export async function fetchBatches(
  client: SimulatedClient,
  from: Address,
  isolation: IsolationLevel,
  at: FetchPosition & { readonly maxWaitMs?: number; readonly isCompacted?: boolean },
): Promise<FetchedBatches | undefined> {
  const { topicId, partition, fetchOffset, currentLeaderEpoch = -1, lastFetchedEpoch = -1 } = at;
  const response = await client.send(from, fetch, {
    maxWaitMs: at.maxWaitMs ?? client.random.below(200),
    minBytes: 1,
    maxBytes: 1 << 20,
    isolationLevel: isolation === 'read_committed' ? 1 : 0,
    topics: [{ topicId, partitions: [{ partition, fetchOffset, currentLeaderEpoch, lastFetchedEpoch, partitionMaxBytes: 1 << 16 }] }],
  });
  const result = response?.responses[0]?.partitions[0];
  if (result === undefined) return undefined;
  const { errorCode, highWatermark, lastStableOffset, logStartOffset } = result;
  const aborted = new AbortedTransactionFilter(result.abortedTransactions ?? []);
  const batches: FetchedBatch[] = [];
  let nextOffset = fetchOffset;
  for (const batch of batchesIn(result.records ?? Buffer.alloc(0))) {
    const { baseOffset, lastOffset, producerId, producerEpoch, isTransactional, isControl } = batch;
    const all = [...batch.records()];
    const marker = isControl ? readEndTransactionMarker(all[0]!) : undefined;
    const isAborted = aborted.isAborted({ lastOffset, producerId, isTransactional }, marker);
    const records = isControl ? [] : all.map(({ offset, value }) => ({ offset, value: value!.toString() }));
    const where = `${from.host}: ${topicId}-${partition}`;
    if (batches.length > 0 && (at.isCompacted ? baseOffset < nextOffset : baseOffset !== nextOffset))
      throw new Violation('P2', `${where} returns a batch at offset ${baseOffset}, expected ${nextOffset}`);
    const end = isolation === 'read_committed' ? lastStableOffset : highWatermark;
    if (lastOffset >= end)
      throw new Violation('P10', `${where} returns offset ${lastOffset} to ${isolation} consumers, but they may only read below ${end}`);
    nextOffset = lastOffset + 1n;
    batches.push({
      baseOffset,
      lastOffset,
      producerId,
      producerEpoch,
      isTransactional,
      marker,
      isAborted,
      records: records.filter(({ offset }) => offset >= fetchOffset),
    });
  }
  if (errorCode === 'NONE' && lastStableOffset > highWatermark)
    throw new Violation(
      'T7',
      `${from.host}: ${topicId}-${partition}: the last stable offset ${lastStableOffset} is beyond the high watermark ${highWatermark}`,
    );
  return { errorCode, batches, highWatermark, lastStableOffset, logStartOffset, nextOffset };
}

/**
 * Finds the batches of aborted transactions in a Fetch response. The response lists the first offset of each aborted transaction. The
 * transaction ends at its abort marker.
 */
class AbortedTransactionFilter {
  readonly #laterTransactions: { producerId: bigint; firstOffset: bigint }[];
  readonly #abortedProducerIds = new Set<bigint>();

  constructor(transactions: readonly { producerId: bigint; firstOffset: bigint }[]) {
    this.#laterTransactions = [...transactions].sort((a, b) => Number(a.firstOffset - b.firstOffset));
  }

  isAborted(
    { lastOffset, producerId, isTransactional }: { lastOffset: bigint; producerId: bigint; isTransactional: boolean },
    marker: EndTransactionMarker | undefined,
  ): boolean {
    while (this.#laterTransactions.length > 0 && this.#laterTransactions[0]!.firstOffset <= lastOffset)
      this.#abortedProducerIds.add(this.#laterTransactions.shift()!.producerId);
    if (marker?.type === 'ABORT') this.#abortedProducerIds.delete(producerId);
    return marker === undefined && isTransactional && this.#abortedProducerIds.has(producerId);
  }
}
