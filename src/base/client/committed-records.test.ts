import { afterEach, expect, test, vi } from 'vitest';
import { NodeClock } from '#platform';
import { buildEndTransactionMarker, buildRecordBatch, RecordBatch } from '#protocol';
import { MemoryBudget } from '#transport';
import { type DecodeOptions, decodeBatches } from './committed-records.ts';
import { recordReaderPrototype } from './testing.ts';

const producer = { producerId: 7n, producerEpoch: 0 };
const record = (text: string) => ({ value: Buffer.from(text) });
const inTransaction = (baseOffset: bigint, ...texts: string[]) =>
  buildRecordBatch({ ...producer, isTransactional: true, baseSequence: 0, baseOffset, records: texts.map(record) });
const marker = (type: 'COMMIT' | 'ABORT', baseOffset: bigint) =>
  buildEndTransactionMarker({ ...producer, type, coordinatorEpoch: 0, timestamp: 0, baseOffset });

const server = { clock: new NodeClock(), decompression: new MemoryBudget(0).decompression };

afterEach(() => void vi.restoreAllMocks());

async function read(bytes: Buffer, aborted: { producerId: bigint; firstOffset: bigint }[], from = 0n, options?: DecodeOptions) {
  return (await decodeBatches(server, { records: bytes, abortedTransactions: aborted }, from, options)).map(({ records, nextOffset }) => ({
    texts: records.map(({ value }) => value!.toString()),
    nextOffset,
  }));
}

test('a read_committed reader skips the records of an aborted transaction (T2)', async () => {
  const bytes = Buffer.concat([
    inTransaction(0n, 'aborted', 'too'),
    marker('ABORT', 2n),
    inTransaction(3n, 'committed'),
    marker('COMMIT', 4n),
    buildRecordBatch({ baseOffset: 5n, records: [record('plain')] }),
  ]);

  expect(await read(bytes, [{ producerId: 7n, firstOffset: 0n }])).toEqual([
    { texts: [], nextOffset: 2n },
    { texts: [], nextOffset: 3n },
    { texts: ['committed'], nextOffset: 4n },
    { texts: [], nextOffset: 5n },
    { texts: ['plain'], nextOffset: 6n },
  ]);
});

test('a read_committed reader returns a committed transaction between two aborted transactions of the same producer (T2)', async () => {
  const bytes = Buffer.concat([inTransaction(0n, 'a'), marker('COMMIT', 1n), inTransaction(2n, 'b'), marker('ABORT', 3n)]);

  expect((await read(bytes, [{ producerId: 7n, firstOffset: 2n }])).flatMap(({ texts }) => texts)).toEqual(['a']);
  expect(
    (
      await read(bytes, [
        { producerId: 7n, firstOffset: 2n },
        { producerId: 9n, firstOffset: 0n },
      ])
    ).flatMap(({ texts }) => texts),
  ).toEqual(['a']);
});

test('a reader skips the records of a fetched batch that are before the fetch offset', async () => {
  const bytes = buildRecordBatch({ baseOffset: 4n, records: [record('four'), record('five'), record('six')] });

  expect(await read(bytes, [], 5n)).toEqual([{ texts: ['five', 'six'], nextOffset: 7n }]);
});

test('a batch with a huge number of records is returned in parts', async () => {
  const records = Array.from({ length: 25_000 }, (_, index) => record(String(index)));
  const bytes = buildRecordBatch({ baseOffset: 100n, records, compression: 'zstd' });

  const texts: string[] = [];
  let parts = 0;
  for (let offset = 102n; offset < 25_100n; parts++) {
    const [part] = await read(bytes, [], offset, { maxBytes: 3_000_000 });
    texts.push(...part!.texts);
    offset = part!.nextOffset;
  }

  expect(parts).toBe(3);
  expect(texts).toEqual(records.slice(2).map((each) => each.value.toString()));
  expect(server.decompression.usedBytes).toBe(0);
});

test('a reader decodes only the wanted records, and stops at its end offset', async () => {
  const batchAt = (baseOffset: bigint) => buildRecordBatch({ baseOffset, records: ['a', 'b', 'c'].map(record), compression: 'lz4' });
  const wanted = [{ firstOffset: 1n, lastOffset: 1n }];

  expect(await read(Buffer.concat([0n, 3n, 6n].map(batchAt)), [], 0n, { wanted, end: 5n })).toEqual([
    { texts: ['b'], nextOffset: 3n },
    { texts: [], nextOffset: 5n },
  ]);
});

test.each([
  { what: 'a value of 17 MiB', record: { value: Buffer.alloc(17 * 1024 * 1024) } },
  { what: 'an uncompressed value of 5 MiB', record: { value: Buffer.alloc(5 * 1024 * 1024) }, compression: 'none' as const },
  { what: '200,000 empty headers', record: { value: null, headers: Array(200_000).fill({ key: '', value: null }) } },
])(
  'a batch with $what is too large to decode in a server with little memory, but not in the CLI',
  async ({ record, compression = 'zstd' as const }) => {
    const fetched = { records: buildRecordBatch({ records: [record], compression }) };

    expect(await decodeBatches(server, fetched, 0n)).toMatchObject([{ records: [], nextOffset: 1n, isTooLarge: true }]);
    expect((await decodeBatches({ ...server, decompression: undefined }, fetched, 0n))[0]!.records).toHaveLength(1);
    expect(server.decompression.usedBytes).toBe(0);
  },
);

test.each([
  { accountMiB: 40, records: 1, isTooLarge: undefined },
  { accountMiB: 40, records: 2, isTooLarge: true },
  { accountMiB: 80, records: 3, isTooLarge: undefined },
])('with $accountMiB MiB for decompression, a batch of $records records of 4 MiB each has isTooLarge = $isTooLarge', async (row) => {
  const { decompression } = new MemoryBudget(0, undefined, row.accountMiB * 1024 * 1024);
  const records = Array(row.records).fill({ value: Buffer.alloc(4 * 1024 * 1024) });
  const fetched = { records: buildRecordBatch({ records, compression: 'gzip' }) };

  const [batch] = await decodeBatches({ ...server, decompression }, fetched, BigInt(row.records - 1));

  expect(batch!.isTooLarge).toBe(row.isTooLarge);
});

const numbers = (prefix: string, length = 5_000) => Array.from({ length }, (_, index) => record(`${prefix}${index}`));

/** Returns a function that tells how many batches were decompressed since this call. */
function countDecompressions(): () => number {
  const { mock } = vi.spyOn(RecordBatch.prototype, 'decompress');
  return () => mock.contexts.filter((batch) => (batch as RecordBatch).compression !== 'none').length;
}

test.each([
  { what: 'an offset', from: 4_000n, options: { maxRecords: 1 } },
  { what: 'a wanted offset', from: 0n, options: { wanted: [{ firstOffset: 4_000n, lastOffset: 4_000n }] } },
])('a read of $what in a large batch does not parse the records before it', async ({ from, options }) => {
  const bytes = buildRecordBatch({ records: numbers('') });
  const parsed = vi.spyOn(recordReaderPrototype(), 'next');

  const [batch] = await read(bytes, [], from, options);

  expect(batch!.texts).toEqual(['4000']);
  expect(parsed.mock.calls.length).toBeLessThan(10);
});

test('a server decompresses a batch once for many reads inside it', async () => {
  const bytes = buildRecordBatch({ records: numbers('once '), compression: 'zstd' });
  const decompressions = countDecompressions();

  for (let offset = 1; offset < 5_000; offset += 500)
    expect(await read(bytes, [], BigInt(offset), { maxRecords: 1 })).toEqual([
      { texts: [`once ${offset}`], nextOffset: BigInt(offset + 1) },
    ]);

  expect(decompressions()).toBe(1);
  expect(server.decompression.usedBytes).toBe(0);
});

test('a cached batch is not returned for another batch with the same header and checksum', async () => {
  const [cached, other] = ['a', 'b'].map((prefix) => buildRecordBatch({ records: numbers(prefix), compression: 'lz4' }));
  cached!.copy(other!, 17, 17, 21);
  await read(cached!, [], 1n, { maxRecords: 1 });

  expect((await read(other!, [], 1n, { maxRecords: 1 }))[0]!.texts).toEqual(['b1']);
});

test('the cache of decompressed batches evicts the least recently used batch', async () => {
  const batches = Array.from({ length: 20 }, (_, index) =>
    buildRecordBatch({ records: numbers(`${index}`.repeat(1_000).slice(0, 1_000) + index, 1_000), compression: 'zstd' }),
  );
  const readInside = (index: number) => read(batches[index]!, [], 1n, { maxRecords: 1 });
  for (const index of batches.keys()) await readInside(index);
  const decompressions = countDecompressions();

  await readInside(19);
  expect(decompressions()).toBe(0);
  await readInside(0);
  expect(decompressions()).toBe(1);
});
