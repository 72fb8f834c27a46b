import { committedBatches, type RecordBatch, readEndTransactionMarker } from '#protocol';
import type { Cluster } from '../cluster.ts';
import type { ReadBatch } from '../committed-records.ts';
import type { Isolation } from '../list-offsets.ts';
import { type FetchedPartition, type LogPosition, readPartition, storedBatchesOf } from '../reader/partition-reader.ts';
import { findOpenTransactions } from './open-transactions.ts';

/** States of a record. `unknown` means that the record's transaction has ended, but its marker is too far ahead in the log to find. */
export const recordStates = ['committed', 'open', 'aborted', 'unknown', 'commitMarker', 'abortMarker'] as const;
type RecordState = (typeof recordStates)[number];

/** The transaction of a record, or the transaction that a marker ends. */
interface RecordTransaction {
  readonly state: RecordState;
  readonly producerId: bigint;
}

/** A batch with its transaction. `transaction` is null if the batch is not transactional. */
export type LabelledBatch = ReadBatch & { readonly transaction?: RecordTransaction | null };

/** Maximum number of bytes to read beyond the fetched batches when searching for transaction markers. */
const maxLookAheadBytes = 16 * 1024 * 1024;
const fetchBytes = 512 * 1024;

/** Batches of one transaction. */
interface Transaction {
  readonly producerId: bigint;
  /** Base offsets of the first and the last fetched batch. */
  readonly first: bigint;
  last: bigint;
  state: RecordState | undefined;
  /**
   * Offset at which the transaction ends. `state` applies only to the producer's batches before this offset. Set only if the transaction
   * marker was found by reading ahead.
   */
  end?: bigint;
}

/**
 * Determines whether the records that a read_uncommitted reader has fetched from one partition are committed, aborted or in an open
 * transaction. A read_uncommitted Fetch response does not list the aborted transactions. So this class sends further requests to the
 * leader, using only standard Kafka APIs.
 */
export class RecordStates {
  readonly #cluster: Cluster;
  /**
   * Transactions whose markers were found by reading ahead. They are cached, because the next fetches often return more records of the same
   * transactions.
   */
  #foundAhead: Transaction[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Labels decoded batches with their transaction. Removes the key and value of markers.
   * @param batches decoded from `fetched`
   * @throws KafkaError if the partition is unavailable
   */
  async label(position: LogPosition, fetched: FetchedPartition, batches: readonly ReadBatch[]): Promise<LabelledBatch[]> {
    const stored = storedBatchesOf(fetched);
    const transactions = groupByTransaction(stored);
    let index = 0;
    const sources = batches.map(({ records: [first] }) => {
      while (first !== undefined && stored[index]!.lastOffset < first.offset) index++;
      return first && stored[index];
    });
    const needed = new Set(sources.flatMap((source) => (source && transactions.get(source)) ?? []));
    await this.#resolve(position, fetched, [...needed], (stored.at(-1)?.lastOffset ?? 0n) + 1n);
    return batches.map((batch, at) => {
      const source = sources[at];
      if (source === undefined || !source.isTransactional) return { ...batch, transaction: null };
      const { producerId } = source;
      if (!source.isControl) return { ...batch, transaction: { state: transactions.get(source)!.state!, producerId } };
      const records = batch.records.map((record) => ({ ...record, key: null, value: null }));
      return { ...batch, records, transaction: { state: outcomeOf(source) === 'aborted' ? 'abortMarker' : 'commitMarker', producerId } };
    });
  }

  /** Sets the state of transactions whose markers were not fetched. @param end the offset after the fetched batches */
  async #resolve(position: LogPosition, fetched: FetchedPartition, transactions: readonly Transaction[], end: bigint): Promise<void> {
    const unresolved = () => transactions.filter(({ state }) => state === undefined);
    this.#foundAhead = this.#foundAhead.filter((found) => found.end! > position.offset);
    for (const each of unresolved())
      each.state = this.#foundAhead.find(
        (found) => found.producerId === each.producerId && found.first <= each.first && each.last < found.end!,
      )?.state;

    // For transactions that start below the last stable offset, fetch again with read_committed. That response lists the aborted
    // transactions.
    const stable = unresolved().filter(({ first }) => first < fetched.lastStableOffset);
    if (stable.length > 0) {
      const again = await this.#fetch(position, position.offset, 'read_committed', fetched.records!.length);
      const byFirstOffset = new Map(stable.map((each) => [each.first, each]));
      for (const { batch, isReadable } of committedBatches(again ? storedBatchesOf(again) : [], again?.abortedTransactions ?? [])) {
        const transaction = byFirstOffset.get(batch.baseOffset);
        if (transaction !== undefined) transaction.state = isReadable ? 'committed' : 'aborted';
      }
    }
    if (unresolved().length === 0) return;

    const [open] = await findOpenTransactions(this.#cluster, [position]);
    if ('error' in open!) throw open.error;
    const firstOffsets = new Map(open!.value.map(({ producerId, firstOffset }) => [producerId, firstOffset]));
    for (const each of unresolved()) if ((firstOffsets.get(each.producerId) ?? end) <= each.last) each.state = 'open';

    // The remaining transactions have ended, but an older open transaction keeps the last stable offset below them. So only their markers
    // show whether they were committed.
    await this.#findMarkers(position, unresolved(), end);
  }

  async #findMarkers(position: LogPosition, transactions: readonly Transaction[], from: bigint): Promise<void> {
    const byProducer = new Map(transactions.map((each) => [each.producerId, each]));
    let offset = from;
    const finish = (transaction: Transaction, state: RecordState) => {
      this.#foundAhead.push(Object.assign(transaction, { state, end: offset }));
      byProducer.delete(transaction.producerId);
    };
    for (let bytes = 0; byProducer.size > 0 && bytes < maxLookAheadBytes;) {
      const fetched = await this.#fetch(position, offset, 'read_uncommitted', fetchBytes);
      const batches = fetched ? storedBatchesOf(fetched) : [];
      if (batches.length === 0) {
        // Report these transactions as open. Their markers are on the leader, but are not replicated to the followers yet.
        for (const each of byProducer.values()) each.state = 'open';
        return;
      }
      for (const batch of batches) {
        offset = batch.lastOffset + 1n;
        bytes += batch.sizeInBytes;
        const transaction = byProducer.get(batch.producerId);
        if (transaction !== undefined && batch.isControl) finish(transaction, outcomeOf(batch));
      }
    }
    for (const each of byProducer.values()) finish(each, 'unknown');
  }

  /** Fetches the batches at an offset. Returns undefined if the offset no longer exists. */
  async #fetch(position: LogPosition, offset: bigint, isolation: Isolation, maxBytes: number): Promise<FetchedPartition | undefined> {
    const outcome = await readPartition(this.#cluster, { ...position, offset, leaderEpoch: -1 }, { isolation, maxBytes });
    return outcome.type === 'batches' ? outcome.fetched : undefined;
  }
}

/** Finds the transaction of each transactional batch. A transaction gets a state only if its marker is among the batches. */
function groupByTransaction(batches: readonly RecordBatch[]): Map<RecordBatch, Transaction> {
  const transactions = new Map<RecordBatch, Transaction>();
  const byProducer = new Map<bigint, Transaction>();
  for (const batch of batches) {
    if (!batch.isTransactional) continue;
    const { producerId, baseOffset } = batch;
    const transaction = byProducer.get(producerId) ?? { producerId, first: baseOffset, last: baseOffset, state: undefined };
    if (batch.isControl) {
      transaction.state = outcomeOf(batch);
      byProducer.delete(producerId);
    } else {
      transaction.last = baseOffset;
      byProducer.set(producerId, transaction);
      transactions.set(batch, transaction);
    }
  }
  return transactions;
}

function outcomeOf(marker: RecordBatch): RecordState {
  for (const record of marker.records()) return readEndTransactionMarker(record)?.type === 'ABORT' ? 'aborted' : 'committed';
  // Compaction has emptied this marker. That happens only after all records of its transaction were removed.
  return 'unknown';
}
