import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { summarize } from '../testing.ts';
import { buildRecordBatch } from './build.ts';
import { layout } from './layout.ts';
import { RecordBatch } from './record-batch.ts';
import { RecordScan } from './scan-records.ts';
import { errorNameOf, withRecordData } from './testing.ts';

/** A varint, or bytes that are copied as they are. */
type Field = number | Buffer;

/** Encodes a signed varint. @param padding number of needless bytes, which decoders accept */
function encodeVarint(value: number, padding = 0): Buffer {
  const groups: number[] = [];
  for (let rest = value < 0 ? -2 * value - 1 : 2 * value; rest > 0 || groups.length === 0; rest = Math.floor(rest / 128))
    groups.push(rest % 128);
  groups.push(...Array<number>(padding).fill(0));
  return Buffer.from(groups.map((group, index) => (index < groups.length - 1 ? group | 0x80 : group)));
}

/** Changes one varint of a batch. Varints are numbered in the order in which they are encoded. */
interface Damage {
  readonly varint: number;
  readonly add: number;
  readonly padding: number;
}

/** Numbers on both sides of the limits at which a varint gets longer. */
const nearVarintLimit = (...limits: number[]) =>
  fc.tuple(fc.constantFrom(...limits), fc.integer({ min: -2, max: 1 })).map(([limit, distance]) => limit + distance);
/** Length of a key or value; -1 for null. */
const arbitraryLength = fc.oneof({ arbitrary: fc.integer({ min: -1, max: 3 }), weight: 4 }, nearVarintLimit(64, 8192));
const arbitraryRecords = fc.array(
  fc.record({
    timestampDelta: fc.oneof(fc.integer({ min: -3, max: 3 }), nearVarintLimit(64, -64, 2 ** 13, 2 ** 20, -(2 ** 20), 2 ** 27 - 2)),
    key: arbitraryLength,
    value: arbitraryLength,
    headers: fc.array(fc.tuple(fc.nat(3), arbitraryLength), { maxLength: 2 }),
    filler: fc.constantFrom(0, 1, 2, 0x80),
  }),
  { minLength: 1, maxLength: 3 },
);
type Records = typeof arbitraryRecords extends fc.Arbitrary<infer Value> ? Value : never;

/** Encodes records. The length of a record matches its fields even if one of them is damaged. */
function encode(records: Records, damage?: Damage): { bytes: Buffer; recordBytes: number[] } {
  let varints = 0;
  const encodeField = (field: Field) => {
    if (typeof field !== 'number') return field;
    return varints++ === damage?.varint ? encodeVarint(field + damage.add, damage.padding) : encodeVarint(field);
  };
  const bodies = records.map(({ timestampDelta, key, value, headers, filler }, offsetDelta) => {
    const sized = (length: number) => [length, Buffer.alloc(Math.max(length, 0), filler)];
    const fields = [timestampDelta, offsetDelta, ...sized(key), ...sized(value), headers.length, ...headers.flat().flatMap(sized)];
    return Buffer.concat([Buffer.of(0), ...fields.map(encodeField)]);
  });
  return {
    bytes: Buffer.concat(bodies.flatMap((body) => [encodeField(body.length), body])),
    recordBytes: bodies.map(({ length }) => length),
  };
}

function scansAll(bytes: Buffer, count: number): boolean {
  const content = { bytes, at: 0 };
  return new RecordScan().scan(content, 0, count) === count && content.at === bytes.length;
}

test('the fast scan accepts ordinary records without falling back to the slower RecordReader', async () => {
  await fc.assert(fc.property(arbitraryRecords, (records) => scansAll(encode(records).bytes, records.length)));
});

test('the scan accepts a value of 128 KiB and offset deltas of three bytes', () => {
  const small: Records[number] = { timestampDelta: 0, key: -1, value: 0, headers: [], filler: 0 };
  const records = [{ ...small, value: 2 ** 17 }, ...Array<typeof small>(8200).fill(small)];

  expect(scansAll(encode(records).bytes, records.length)).toBe(true);
});

test.each([
  { padded: 'key length', record: [0, 0, 0, 0x80, 0, 0] },
  { padded: 'offset delta', record: [0, 0, 0x80, 0, 0, 0] },
])('if the $padded is a varint with a padding byte, the fast scan does not read that byte as the next field', ({ record }) => {
  expect(scansAll(Buffer.of(2 * record.length, ...record), 1)).toBe(false);
});

test('for records with a wrong or overlong varint, the batch summary agrees with the decoded records', async () => {
  const arbitraryDamage = fc.record({
    varint: fc.nat(16),
    add: fc.integer({ min: -3, max: 3 }),
    padding: fc.constantFrom(0, 0, 0, 1, 2, 5),
  });
  await fc.assert(
    fc.property(arbitraryRecords, arbitraryDamage, fc.constantFrom(0, 0, 0, 0, 1), (records, damage, cutBytes) => {
      const { bytes, recordBytes } = encode(records, damage);
      const header = buildRecordBatch({ records: [{ value: null }], lastOffsetDelta: records.length, timestamp: 1_700_000_000_000n });
      header.writeInt32BE(records.length, layout.recordCount);
      const batch = new RecordBatch(withRecordData(header, bytes.subarray(0, bytes.length - cutBytes)));

      const error = errorNameOf(() => [...batch.records()]);

      expect(errorNameOf(() => summarize(batch))).toBe(error);
      if (error !== 'NONE') return;
      const decoded = [...batch.records()];
      const timestamps = decoded.map(({ timestamp }) => Number(timestamp));
      expect(summarize(batch)).toEqual({
        minTimestamp: BigInt(Math.min(...timestamps)),
        maxTimestamp: BigInt(Math.max(...timestamps)),
        hasNullKey: decoded.some(({ key }) => key === null),
        hasOffsetGaps: decoded.some(({ offset }, index) => offset !== BigInt(index)),
        maxRecordBytes: Math.max(...recordBytes),
      });
    }),
    { numRuns: 5000 },
  );
});
