import type { Address } from '#platform';
import type { OffsetAndValue, RecordHistory } from '../checkers/record-history.ts';
import { fetchRecords } from './fetching.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** A consumer that fetches from random offsets during the run, and reads whole partitions at the end. */
export class RandomReader {
  readonly #client: SimulatedClient;
  readonly #history: RecordHistory;

  constructor(client: SimulatedClient, history: RecordHistory) {
    this.#client = client;
    this.#history = history;
  }

  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length > 0) await this.#readRandomOffset(this.#client.chooseOne(names));
      await this.#client.pauseRandomly();
    }
  }

  async #readRandomOffset(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    if (found === undefined) return;
    const partition = this.#client.random.below(found.partitions.length);
    const { leader, replicas } = found.partitions[partition]!;
    // Sometimes fetch from a follower. A follower returns only records below its own high watermark.
    const broker = this.#client.random.below(3) === 0 && replicas.length > 0 ? this.#client.chooseOne(replicas) : leader;
    if (broker === undefined) return;
    const known = await this.#fetch(broker, found.topicId, partition, 0n);
    if (known === undefined) return;
    const span = known.highWatermark - known.logStartOffset;
    if (span < 0n) return;
    await this.#fetch(broker, found.topicId, partition, known.logStartOffset + BigInt(this.#client.random.below(Number(span) + 1)));
  }

  /** Reads a whole partition, from its log start offset to its high watermark. Returns undefined if a fetch fails. */
  async readAll(
    replica: Address,
    topicId: string,
    partition: number,
  ): Promise<{ logStartOffset: bigint; records: OffsetAndValue[] } | undefined> {
    const at = { topicId, partition, rackId: 'elsewhere' };
    const first = await fetchRecords(this.#client, this.#history, replica, { ...at, fetchOffset: 0n });
    if (first === undefined || (first.errorCode !== 'NONE' && first.errorCode !== 'OFFSET_OUT_OF_RANGE')) return undefined;
    const { logStartOffset } = first;
    const records: OffsetAndValue[] = [];
    for (let next = logStartOffset; ;) {
      const found = await fetchRecords(this.#client, this.#history, replica, { ...at, fetchOffset: next });
      if (found === undefined || found.errorCode !== 'NONE') return undefined;
      records.push(...found.records);
      next = found.nextOffset;
      if (next >= found.highWatermark) return { logStartOffset, records };
    }
  }

  async #fetch(from: Address, topicId: string, partition: number, fetchOffset: bigint) {
    const found = await fetchRecords(this.#client, this.#history, from, { topicId, partition, fetchOffset, rackId: 'elsewhere' });
    if (found === undefined || (found.errorCode !== 'NONE' && found.errorCode !== 'OFFSET_OUT_OF_RANGE')) return undefined;
    for (const { offset, value } of found.records) this.#history.recordRead(topicId, partition, offset, value);
    return found;
  }
}
