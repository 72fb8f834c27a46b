import * as fc from 'fast-check';
import { crc32c } from '../crc32c.ts';
import { type ErrorName, KafkaError } from '../errors.ts';
import type { RecordInput } from './build.ts';
import { layout } from './layout.ts';

/** Returns the name of the KafkaError that `action` throws, or 'NONE' if it throws nothing. Other exceptions are rethrown. */
export function errorNameOf(action: () => unknown): ErrorName {
  try {
    action();
    return 'NONE';
  } catch (error) {
    if (error instanceof KafkaError) return error.errorName;
    throw error;
  }
}

/** Returns a modified copy of a batch with a correct checksum. */
export function withModifiedBytes(batch: Buffer, alter: (copy: Buffer) => void): Buffer {
  const copy = Buffer.from(batch);
  alter(copy);
  copy.writeUInt32BE(crc32c(copy, layout.attributes), layout.crc);
  return copy;
}

/** Returns a copy of a batch with different record data, and with a correct length and checksum. */
export function withRecordData(batch: Buffer, records: Uint8Array): Buffer {
  return withModifiedBytes(Buffer.concat([batch.subarray(0, layout.records), records]), (copy) =>
    copy.writeInt32BE(copy.length - 12, layout.batchLength),
  );
}

const arbitraryBytes = fc.uint8Array({ maxLength: 60 }).map((array) => Buffer.from(array));
const arbitraryNullableBytes = fc.option(arbitraryBytes);

/** Generates random valid records for property tests. */
export const arbitraryRecord: fc.Arbitrary<RecordInput & { timestamp: bigint; key: Buffer | null; value: Buffer | null }> = fc.record({
  key: arbitraryNullableBytes,
  value: arbitraryNullableBytes,
  headers: fc.array(fc.record({ key: fc.string({ unit: 'grapheme', maxLength: 10 }), value: arbitraryNullableBytes }), { maxLength: 3 }),
  timestamp: fc.oneof(
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    fc.bigInt({ min: 1_700_000_000_000n, max: 1_700_000_100_000n }),
  ),
});
