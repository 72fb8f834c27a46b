import { expect, test } from 'vitest';
import { PayloadError } from '../../model/errors.ts';
import { decodeWithoutSchema } from './without-schema.ts';

const decode = (hex: string) => decodeWithoutSchema(Buffer.from(hex.replaceAll(' ', ''), 'hex'));

test.each([
  ['text and a number', '0a03746561 1002', '{"1":"tea","2":2}'],
  ['a repeated field', '0801 1005 0802', '{"1":[1,2],"2":5}'],
  [
    'all digits of 64 bits',
    '08ffffffffffffffffff01 11feffffffffffffff 1d01000000',
    '{"1":18446744073709551615,"2":18446744073709551614,"3":1}',
  ],
  ['a nested message', '0a020807', '{"1":{"1":7}}'],
  ['a group', '0b 1007 0c', '{"1":{"2":7}}'],
  ['bytes', '0a02ff00', '{"1":"0xff00"}'],
])('decoding a message without a schema shows %s', (_, hex, json) => {
  expect(decode(hex)).toBe(json);
});

test.each([
  ['a field with the number 0', '0001'],
  ['a length beyond the end', '0a05ff'],
  ['endless groups', '0b'.repeat(100_000)],
])('decoding a message without a schema fails for %s', (_, hex) => {
  expect(() => decode(hex)).toThrow(PayloadError);
});
