import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildRecordBatch } from './build.ts';
import { RecordBatchBuilder } from './record-batch-builder.ts';

const arbitraryText = fc.oneof(fc.string({ unit: 'binary', maxLength: 100 }), fc.string({ minLength: 60, maxLength: 70 }));

test('a string and a buffer with the same UTF-8 bytes are encoded identically', async () => {
  await fc.assert(
    fc.property(fc.option(arbitraryText), fc.option(arbitraryText), arbitraryText, (key, value, header) => {
      const bytes = (text: string | null) => (text === null ? null : Buffer.from(text));

      const fromText = buildRecordBatch({ records: [{ key, value, headers: [{ key: header, value: header }] }, { value }] });
      const fromBytes = buildRecordBatch({
        records: [{ key: bytes(key), value: bytes(value), headers: [{ key: header, value: bytes(header) }] }, { value: bytes(value) }],
      });

      expect(fromText.equals(fromBytes)).toBe(true);
    }),
  );
});

test('a batch that is built record by record has the same bytes as a batch that is built at once', async () => {
  const bytes = fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array));
  const header = { timestamp: 1_790_000_000_000, producerId: 7n, producerEpoch: 2, isTransactional: true };
  await fc.assert(
    fc.property(fc.array(fc.record({ key: fc.option(bytes), value: fc.option(bytes) }), { minLength: 1, maxLength: 100 }), (records) => {
      const builder = new RecordBatchBuilder(header);
      for (const record of records) builder.add(record);

      expect(builder.finish().equals(buildRecordBatch({ records, ...header }))).toBe(true);
    }),
  );
});

test.each(['none', 'lz4'] as const)(
  'a builder keeps the timestamps of its records, also after a split, with the codec %s',
  async (compression) => {
    const record = fc.record({ value: fc.string(), timestamp: fc.option(fc.integer({ min: -1, max: 2 ** 42 }), { nil: undefined }) });
    const header = { producerId: 7n, producerEpoch: 2, baseSequence: 5, compression };
    await fc.assert(
      fc.property(fc.array(record, { minLength: 2, maxLength: 20 }), (records) => {
        const builder = new RecordBatchBuilder({ timestamp: 1_000 });
        for (const each of records) builder.add(each);
        const middle = Math.ceil(records.length / 2);
        const expected = [records, records.slice(0, middle), records.slice(middle)];

        const built = [Buffer.from(builder.finish(header)), ...builder.split().map((half) => half.finish(header))];

        expect(built).toEqual(expected.map((own) => buildRecordBatch({ records: own, timestamp: 1_000, ...header })));
      }),
    );
  },
);
