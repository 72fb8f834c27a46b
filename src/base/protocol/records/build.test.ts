import fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildRecordBatch } from './build.ts';
import { RecordBatchBuilder } from './record-batch-builder.ts';

const arbitraryText = fc.oneof(fc.string({ unit: 'binary', maxLength: 100 }), fc.string({ minLength: 60, maxLength: 70 }));

test('a string and a buffer with the same UTF-8 bytes are encoded identically', () => {
  fc.assert(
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

test('a batch that is built record by record has the same bytes as a batch that is built at once', () => {
  const bytes = fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array));
  const header = { timestamp: 1_790_000_000_000, producerId: 7n, producerEpoch: 2, isTransactional: true };
  fc.assert(
    fc.property(fc.array(fc.record({ key: fc.option(bytes), value: fc.option(bytes) }), { minLength: 1, maxLength: 100 }), (records) => {
      const builder = new RecordBatchBuilder(header);
      for (const record of records) builder.add(record);

      expect(builder.finish().equals(buildRecordBatch({ records, ...header }))).toBe(true);
    }),
  );
});
