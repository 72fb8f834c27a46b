import type { KafkaClient } from '../../../support/kafka-client.ts';

/** The missing, duplicated and reordered records of one topic, by key. */
export interface TopicFaults {
  readonly missing: number[];
  readonly twice: number[];
  /** Keys that come after a higher key in the same partition, although they were written in ascending order. */
  readonly outOfOrder: number[];
}

/** Reads one topic with read_committed, and counts how often each key occurs. */
export class TopicReader {
  readonly topic: string;
  readonly #client: KafkaClient;
  readonly #next: bigint[];
  readonly #last: number[];
  readonly #times = new Map<number, number>();
  readonly #outOfOrder: number[] = [];

  constructor(client: KafkaClient, topic: string, partitions: number) {
    this.#client = client;
    this.topic = topic;
    this.#next = Array.from({ length: partitions }, () => 0n);
    this.#last = Array.from({ length: partitions }, () => -1);
  }

  /** The number of distinct keys so far. */
  get count(): number {
    return this.#times.size;
  }

  /** Reads all new records. If a partition cannot be read now, the next call reads it. */
  async read(): Promise<void> {
    await Promise.all(
      this.#next.map(async (from, partition) => {
        try {
          const { records } = await this.#client.readCommitted(this.topic, partition, from);
          for (const { key } of records) this.add(partition, Number(key));
          if (records.length > 0) this.#next[partition] = records.at(-1)!.offset + 1n;
        } catch {
          await this.#client.refresh().catch(() => {});
        }
      }),
    );
  }

  add(partition: number, key: number): void {
    this.#times.set(key, (this.#times.get(key) ?? 0) + 1);
    if (key < this.#last[partition]!) this.#outOfOrder.push(key);
    this.#last[partition] = key;
  }

  faults(records: number): TopicFaults {
    const missing = Array.from({ length: records }, (_, key) => key).filter((key) => !this.#times.has(key));
    const twice = [...this.#times].filter(([, times]) => times > 1).map(([key]) => key);
    return { missing, twice, outOfOrder: this.#outOfOrder };
  }
}
