import { expect, test } from 'vitest';
import type { KafkaHttp } from '#http/client/index.ts';
import { emptyQuery, type RecordQuery } from '../record-query.ts';
import type { RecordSink } from '../record-source.ts';
import { LatestReader } from './latest-reader.ts';

type Log = readonly (readonly [key: string | null, value: string | null])[];

interface Input {
  readonly partition: number;
  readonly offset: string;
  readonly until: string;
  readonly key?: string;
  readonly contains?: string;
}

function createReader(logs: readonly Log[], query: Partial<RecordQuery> = {}, maxBytes?: number, sink?: RecordSink) {
  const server = { sent: 0, failsAt: -1 };
  const api = {
    listPartitions: async () => ({
      partitions: logs.map((log, partition) => ({ partition, earliestOffset: 0, lastStableOffset: log.length })),
    }),
    async *readRecords({ partition, offset: from, until, key: wanted, contains }: Input): AsyncGenerator<object, void, void> {
      for (let offset = Number(from); offset < Number(until); offset++) {
        const [key, value] = logs[partition]![offset]!;
        if ((wanted !== undefined && key !== wanted) || (contains !== undefined && !value?.includes(contains))) continue;
        if (server.sent++ === server.failsAt) throw new Error('connection lost');
        yield { partition, offset, timestamp: offset, key, value, headers: [] };
      }
    },
  };
  const reader = new LatestReader(api as unknown as KafkaHttp, 'prices', { ...emptyQuery, ...query }, sink, maxBytes);
  const readAll = async () => {
    while (!(await reader.readMore(new AbortController().signal, () => {})));
    return reader.records.map(({ key, value }) => `${key}=${value}`);
  };
  return { reader, server, readAll };
}

const versions = (count: number, keys: number): Log => Array.from({ length: count }, (_, index) => [`k${index % keys}`, `v${index}`]);

test('each key appears once with its latest value or tombstone, even if a request has failed', async () => {
  const { server, readAll } = createReader([
    [['old', 'a'], ['gone', 'b'], ...versions(1_000, 2), ['gone', null], [null, 'c']],
    [['other', 'd']],
  ]);
  server.failsAt = 150;

  await expect(readAll()).rejects.toThrow('connection lost');

  expect(await readAll()).toEqual(['gone=null', 'k1=v999', 'k0=v998', 'other=d', 'old=a']);
});

test('a filter does not find a value that a later record has replaced', async () => {
  const log: Log = [['a', 'open'], ['b', 'open'], ...versions(300, 1), ['c', 'open'], ['c', 'paid'], ['a', 'paid']];

  expect(await createReader([log], { text: 'open' }).readAll()).toEqual(['b=open']);
});

test('a search for a key finds its latest record in each partition, and stops there', async () => {
  const { server, readAll } = createReader([[['k7', null]], versions(5, 5), versions(10_000, 100)], { key: 'k7' });

  expect(await readAll()).toEqual(['k7=v9907', 'k7=null']);
  expect(server.sent).toBe(2);
});

test('an export gets every key, although the list would be full', async () => {
  const exported: unknown[] = [];

  await createReader([versions(100, 50)], {}, 700, async ({ value }) => void exported.push(value)).readAll();

  expect(exported).toEqual(Array.from({ length: 50 }, (_, index) => `v${99 - index}`));
});

test('at the memory limit, the list keeps the most recently changed keys', async () => {
  const { reader, readAll } = createReader([versions(1_000, 500)], {}, 700);

  expect(await readAll()).toEqual(['k499=v999', 'k498=v998', 'k497=v997']);
  expect(reader.isFull).toBe(true);
});
