import type { Address } from '#platform';
import type { OffsetAndValue } from '../checkers/record-history.ts';
import { partitionKeyOf, type TransactionHistory } from '../checkers/transaction-history.ts';
import { checkTransactionLog } from '../checkers/transaction-log.ts';
import { type FetchedBatch, fetchBatches, type IsolationLevel } from './batch-fetching.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** Reads whole partitions with both isolation levels, and compares the records with the transaction outcomes that clients know. */
export class TransactionVerifier {
  readonly #client: SimulatedClient;
  readonly #history: TransactionHistory;
  #lastReadFailure = '';

  constructor(client: SimulatedClient, history: TransactionHistory) {
    this.#client = client;
    this.#history = history;
  }

  /** Why the last read of a partition failed. */
  get lastReadFailure(): string {
    return this.#lastReadFailure;
  }

  /** Reads a whole partition, checks it, and returns its committed records. Call this only when no transaction is open. */
  async verifyPartition(topic: string, topicId: string, partition: number): Promise<OffsetAndValue[]> {
    const partitionKey = partitionKeyOf(topicId, partition);
    const raw = await this.#readAll(topic, topicId, partition, 'read_uncommitted');
    const { all, visible } = checkTransactionLog(`${topic}-${partition}`, raw, (value) => this.#history.findTransactionOf(value));
    this.#history.checkOrder(partitionKey, all);
    const committed = await this.#readAll(topic, topicId, partition, 'read_committed');
    for (const { records, isAborted } of committed) {
      for (const { offset, value } of records) {
        if (isAborted) this.#history.recordSkippedRecord(partitionKey, offset, value);
        else this.#history.recordCommittedRead(partitionKey, offset, value);
      }
    }
    // The records that the broker returns as committed must match the transaction markers in the log.
    const returned = committed.flatMap(({ records, isAborted }) => (isAborted ? [] : records));
    this.#history.checkReadCommittedResult(
      partitionKey,
      new Set(visible.map(({ value }) => value)),
      new Set(returned.map(({ value }) => value)),
    );
    return returned;
  }

  async #readAll(topic: string, topicId: string, partition: number, isolation: IsolationLevel): Promise<FetchedBatch[]> {
    for (;;) {
      const leader = (await this.#client.findTopic(topic))?.partitions[partition]?.leader;
      this.#lastReadFailure = leader === undefined ? 'no leader' : `the leader ${leader.host} returns no records`;
      const found = leader === undefined ? undefined : await this.#readFrom(leader, topicId, partition, isolation);
      if (found !== undefined) return found;
      await this.#client.pauseRandomly();
    }
  }

  async #readFrom(leader: Address, topicId: string, partition: number, isolation: IsolationLevel): Promise<FetchedBatch[] | undefined> {
    const batches: FetchedBatch[] = [];
    for (let next = 0n; ;) {
      const read = await fetchBatches(this.#client, leader, isolation, { topicId, partition, fetchOffset: next, maxWaitMs: 0 });
      if (read?.errorCode !== 'NONE') return undefined;
      batches.push(...read.batches);
      next = read.nextOffset;
      if (next >= read.highWatermark) return batches;
    }
  }
}
