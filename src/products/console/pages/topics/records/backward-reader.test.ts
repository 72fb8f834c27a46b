import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KafkaHttp, KafkaRecord, StreamOptions } from '#http/client/index.ts';
import { BackwardReader } from './backward-reader.ts';
import { emptyQuery } from './record-query.ts';

const now = Date.now();
const yearMs = 365 * 86_400_000;
const never = new AbortController().signal;

/** A topic as the HTTP API reads it: forwards, between two positions. */
class Topic {
  readonly #partitions: readonly (readonly number[])[];
  requests = 0;

  /** @param partitions timestamps of the records in each partition */
  constructor(partitions: readonly (readonly number[])[]) {
    this.#partitions = partitions;
  }

  readonly api = {
    listPartitions: async () => ({
      partitions: this.#partitions.map((times, partition) => ({ partition, earliestOffset: 0, latestOffset: times.length })),
    }),
    readRecords: (input: { from: string; until: string; limit?: number }, options: StreamOptions) => this.#read(input, options),
  } as unknown as KafkaHttp;

  async *#read({ from, until, limit = Number.POSITIVE_INFINITY }: { from: string; until: string; limit?: number }, options: StreamOptions) {
    this.requests++;
    const starts = this.#find(from);
    const ends = this.#find(until);
    options.onPosition?.(JSON.stringify(starts));
    let count = 0;
    for (const [partition, times] of this.#partitions.entries())
      for (let offset = starts[partition]!; offset < ends[partition]! && count < limit; offset++, count++)
        yield { topic: 'orders', partition, offset, timestamp: times[offset]!, key: null, value: '', headers: [], cursor: '' };
  }

  #find(position: string): number[] {
    if (position === 'latest') return this.#partitions.map((times) => times.length);
    if (position === 'earliest') return this.#partitions.map(() => 0);
    if (position.startsWith('[')) return JSON.parse(position) as number[];
    if (position.startsWith('newest:')) return this.#findNewest(Number(position.slice('newest:'.length)));
    const time = Date.parse(position);
    return this.#partitions.map((times) => {
      const offset = times.findIndex((each) => each >= time);
      return offset < 0 ? times.length : offset;
    });
  }

  /** Like the broker, treats a record as old if a later one in its partition is older. */
  #findNewest(count: number): number[] {
    const records = this.#partitions.flatMap((times, partition) =>
      times.map((_, offset) => ({ partition, offset, time: Math.min(...times.slice(offset)) })),
    );
    const newest = records.sort((a, b) => b.time - a.time || b.offset - a.offset).slice(0, count);
    return this.#partitions.map((times, partition) =>
      Math.min(times.length, ...newest.filter((each) => each.partition === partition).map(({ offset }) => offset)),
    );
  }
}

async function readPage(topic: Topic, text: string): Promise<BackwardReader> {
  const reader = new BackwardReader(topic.api, 'orders', { ...emptyQuery, text });
  await reader.readMore(never, () => {});
  return reader;
}

async function readAll(topic: Topic, text: string): Promise<readonly KafkaRecord[]> {
  const reader = new BackwardReader(topic.api, 'orders', { ...emptyQuery, text });
  while (!(await reader.readMore(never, () => {})));
  return reader.records;
}

test.each(['', 'all records match'])('reading backwards finds each record once, with the filter "%s"', async (text) => {
  const ages = fc.oneof(fc.integer({ min: 0, max: 2_000 }), fc.integer({ min: 0, max: 3 * yearMs }));
  const partition = fc.array(ages, { maxLength: 300, size: 'max' }).map((each) => each.map((age) => now - age));
  await fc.assert(
    fc.property(fc.array(partition, { minLength: 1, maxLength: 3 }), async (partitions) => {
      const records = await readAll(new Topic(partitions), text);
      const found = records.map((record) => `${record.partition}/${record.offset}`);
      const expected = partitions.flatMap((times, index) => times.map((_, offset) => `${index}/${offset}`));
      expect(found.toSorted()).toEqual(expected.toSorted());
    }),
    { numRuns: 50 },
  );
});

test('a search with many matches in the last minute shows the newest ones first', async () => {
  const times = Array.from({ length: 20_000 }, (_, index) => now - 20_000 + index);

  const { records } = await readPage(new Topic([times]), 'a');

  expect(records.length).toBeLessThan(5_000);
  expect(records.slice(0, 100).map(({ offset }) => offset)).toEqual(Array.from({ length: 100 }, (_, index) => 19_999 - index));
});

test('a search needs only a few requests to find a burst of matching records that was written long ago', async () => {
  const topic = new Topic([Array.from({ length: 5_000 }, (_, index) => now - 7 * 3_600_000 + Math.floor(index / 50))]);

  const { records } = await readPage(topic, 'a');

  expect(records[0]!.offset).toBe(4_999);
  expect(topic.requests).toBeLessThan(30);
});
