import { expect, test } from 'vitest';
import { ProtocolError } from './protocol-error.ts';
import { Reader } from './reader.ts';

function createReader(hex: string): Reader {
  return new Reader(Buffer.from(hex, 'hex'));
}

test.each([
  { hex: '00', value: 0 },
  { hex: '7f', value: 127 },
  { hex: '8001', value: 128 },
  { hex: 'ffff7f', value: 0x1f_ffff },
  { hex: 'ffffffff0f', value: 0xffff_ffff },
])('the unsigned varint $hex is decoded as $value', ({ hex, value }) => {
  expect(createReader(hex).unsignedVarint()).toBe(value);
});

test.each([
  { hex: '80', reason: 'it is truncated' },
  { hex: 'ffffffff10', reason: 'it needs 33 bits' },
  { hex: 'ffffffffffff01', reason: 'it has more than five bytes' },
])('the unsigned varint $hex is malformed: $reason', ({ hex }) => {
  expect(() => createReader(hex).unsignedVarint()).toThrow(ProtocolError);
});

test.each([
  { hex: '0002c328', reason: 'the second byte of a character is missing' },
  { hex: '0002c0af', reason: 'the encoding is overlong' },
  { hex: '0003eda080', reason: 'it is half of a surrogate pair' },
  { hex: '0001ff', reason: 'the first byte is invalid' },
])('the string $hex is not UTF-8: $reason', ({ hex }) => {
  expect(() => createReader(hex).string()).toThrow(/not valid UTF-8/);
});

test('the reader accepts a string that contains the character U+FFFD', () => {
  expect(createReader('0003efbfbd').string()).toBe('\uFFFD');
});

test.each([
  { hex: '00056f6e65', reason: 'it ends early' },
  { hex: 'ffff', reason: 'null is not allowed' },
  { hex: '8000', reason: 'its length is negative' },
])('the string $hex is malformed: $reason', ({ hex }) => {
  expect(() => createReader(hex).string()).toThrow(ProtocolError);
});

test('reading a compact string of more than 32,767 bytes fails', () => {
  const bytes = Buffer.concat([Buffer.from('818002', 'hex'), Buffer.alloc(32_768, 'a')]);

  expect(() => new Reader(bytes).compactString()).toThrow(/invalid length 32768/);
});

test('nullable strings and bytes distinguish null from an empty value', () => {
  expect(createReader('ffff').nullableString()).toBeNull();
  expect(createReader('0000').nullableString()).toBe('');
  expect(createReader('00').compactNullableString()).toBeNull();
  expect(createReader('01').compactNullableString()).toBe('');
  expect(createReader('00').compactNullableBytes()).toBeNull();
  expect(createReader('ffffffff').nullableBytes()).toBeNull();
});

test('Reader.bytes() returns a view of the buffer, not a copy', () => {
  const buffer = Buffer.from('00000002aabb', 'hex');

  const bytes = new Reader(buffer).bytes();
  buffer[4] = 0xcc;

  expect(bytes.toString('hex')).toBe('ccbb');
});

test.each(['int8', 'int16', 'int32', 'int64', 'uint16', 'float64', 'bool', 'uuid'] as const)(
  'reading a value of the type %s fails if the value is truncated',
  (type) => {
    const within = new Reader(Buffer.alloc(40), 0, 20);

    expect(() => {
      for (let i = 0; i < 30; i++) within[type]();
    }).toThrow(ProtocolError);
    expect(within.position).toBeLessThanOrEqual(20);
  },
);
