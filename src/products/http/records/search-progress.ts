import { nameOf } from '#client';
import type { EndOffsets } from './read-position.ts';
import type { RecordReader } from './record-reader.ts';

const intervalMs = 500;

/** Reports how many records a reader has read, including those that do not match its filter. */
export class SearchProgress {
  readonly #reader: RecordReader;
  readonly #total: number;
  /** Sum of the reader's initial offsets in all partitions. */
  readonly #start: bigint;
  #reportedAt = Number.NEGATIVE_INFINITY;

  /**
   * @param ends the end offset of each partition. If the reader continues past these offsets, the reported number of records exceeds the
   * total
   */
  constructor(reader: RecordReader, ends: EndOffsets) {
    this.#reader = reader;
    this.#start = this.#position;
    const remaining = reader.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition, offset }) => Math.max(0, Number((ends.get(nameOf({ topic, partition })) ?? 0n) - offset))),
    );
    this.#total = remaining.reduce((sum, count) => sum + count, 0);
  }

  isDue(now: number): boolean {
    return now >= this.#reportedAt + intervalMs;
  }

  /** Returns the progress as JSON. */
  report(now: number): string {
    this.#reportedAt = now;
    const { readBytes: bytes, timestamp } = this.#reader;
    return JSON.stringify({ scanned: Number(this.#position - this.#start), total: this.#total, bytes, timestamp: Number(timestamp) });
  }

  get #position(): bigint {
    return this.#reader.topics.reduce((sum, { partitions }) => partitions.reduce((inner, { offset }) => inner + offset, sum), 0n);
  }
}
