import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

function encodeWith(write: (writer: Writer) => void): string {
  const writer = new Writer();
  write(writer);
  return Buffer.concat(writer.finish()).toString('hex');
}

test('values are read back unchanged, even if the writer has split them between two chunks', async () => {
  const value = fc.oneof(
    fc.record({ type: fc.constant('int8' as const), value: fc.integer({ min: -128, max: 127 }) }),
    fc.record({ type: fc.constant('int32' as const), value: fc.integer() }),
    fc.record({ type: fc.constant('int64' as const), value: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }) }),
    fc.record({ type: fc.constant('float64' as const), value: fc.double({ noNaN: true }) }),
    fc.record({ type: fc.constant('bool' as const), value: fc.boolean() }),
    fc.record({ type: fc.constant('unsignedVarint' as const), value: fc.nat(0xffff_ffff) }),
    fc.record({ type: fc.constantFrom('string' as const, 'compactString' as const), value: fc.string({ unit: 'binary', maxLength: 300 }) }),
    fc.record({ type: fc.constantFrom('string' as const, 'compactString' as const), value: fc.string({ maxLength: 50 }) }),
    fc.record({ type: fc.constant('bytes' as const), value: fc.nat(3000).map((size) => Buffer.alloc(size, size)) }),
  );
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 300, size: 'max' }), (values) => {
      const writer = new Writer();

      for (const { type, value } of values) writer[type](value as never);

      const { size } = writer;
      const bytes = Buffer.concat(writer.finish());
      expect(bytes.length).toBe(size);
      const reader = new Reader(bytes);
      for (const { type, value } of values) expect(reader[type]()).toEqual(value);
    }),
    { numRuns: 50, endOnFailure: true },
  );
});

test.each([3, 2_000, 100_000])('moveFrom moves %i bytes from another writer, which can then be used again', (size) => {
  const [writer, other] = [new Writer(), new Writer()];
  other.raw(Buffer.from('sent'));
  other.finish();

  for (const text of ['a', 'b']) {
    for (let written = 0; written < size; written++) other.raw(Buffer.from(text));
    writer.moveFrom(other);
  }

  expect(other.size).toBe(0);
  expect(Buffer.concat(writer.finish()).toString()).toBe('a'.repeat(size) + 'b'.repeat(size));
});

test('the writer does not copy large byte fields', () => {
  const large = Buffer.alloc(5_000, 7);
  const writer = new Writer();
  writer.int32(1);
  writer.bytes(large);
  writer.int32(2);

  const buffers = writer.finish();

  expect(buffers.map((buffer) => buffer.length)).toEqual([8, 5_000, 4]);
  expect(buffers[1]).toBe(large);
});

test.each([
  { type: 'int8', value: 128 },
  { type: 'int16', value: -32_769 },
  { type: 'int32', value: 2 ** 31 },
  { type: 'int32', value: 1.5 },
  { type: 'int32', value: Number.NaN },
  { type: 'int32', value: undefined },
  { type: 'int64', value: 2n ** 63n },
  { type: 'uint16', value: -1 },
  { type: 'unsignedVarint', value: -1 },
  { type: 'uuid', value: 'AAAA' },
  { type: 'uuid', value: '!AAAAAAAAAAAAAAAAAAAAA' },
] as const)('writing $value as $type throws a RangeError', ({ type, value }) => {
  expect(() => encodeWith((writer) => writer[type](value as never))).toThrow(RangeError);
});

test('the writer encodes non-ASCII characters as UTF-8', () => {
  expect(encodeWith((writer) => writer.string('Grüße'))).toBe('00074772c3bcc39f65');
  expect(encodeWith((writer) => writer.compactString('日本'))).toBe('07e697a5e69cac');
});

test('writing a string above 32,767 bytes throws INVALID_REQUEST, because the string comes from a client', () => {
  for (const type of ['string', 'nullableString', 'compactString', 'compactNullableString'] as const) {
    expect(() => encodeWith((writer) => writer[type]('é'.repeat(16_384)))).toThrow(
      expect.objectContaining({ errorName: 'INVALID_REQUEST', message: expect.stringContaining('32768 bytes') }),
    );
  }
});
