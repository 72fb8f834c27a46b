import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { decodeBucketKey } from './key.ts';

const key = createHash('sha512').update('key').digest().subarray(0, 40);
const hex = key.toString('hex');
const base64 = key.toString('base64');

test.each([
  { form: 'CRLF and spaces', bytes: Buffer.from(`\r\n${hex.slice(0, 60)} \r\n${hex.slice(60)} \r\n\r\n`) },
  { form: 'upper case', bytes: Buffer.from(hex.toUpperCase()) },
  { form: 'a byte order mark', bytes: Buffer.from(`\uFEFF${base64}\r`) },
  { form: 'UTF-16', bytes: Buffer.from(`\uFEFF${hex}\r\n`, 'utf16le') },
  { form: 'base64 without padding', bytes: Buffer.from(key.toString('base64url')) },
])('a key with $form is the same key', ({ bytes }) => {
  expect(decodeBucketKey(bytes)).toEqual(key);
});

const uuids = '123e4567-e89b-42d3-a456-426614174000\n923e4567-e89b-42d3-a456-426614174abc\n';

test('a key of two UUIDs is read as base64', () => {
  expect(decodeBucketKey(Buffer.from(uuids))).toEqual(Buffer.from(uuids, 'base64'));
});

test.each([
  { mistake: 'a missing digit of a UUID', bytes: Buffer.from(uuids.slice(1)) },
  { mistake: 'a missing hex digit', bytes: Buffer.from(hex.slice(1)) },
  { mistake: 'the letter O in hex', bytes: Buffer.from(`O${hex.slice(1)}`) },
  { mistake: 'a missing character of base64', bytes: Buffer.from(base64.slice(1)) },
  { mistake: 'a zero-width space', bytes: Buffer.from(`${hex}\u200B\n`) },
  { mistake: 'a no-break space in Windows-1252', bytes: Buffer.from(`${base64}\u00A0`, 'latin1') },
  { mistake: 'UTF-16 without a byte order mark', bytes: Buffer.from(hex, 'utf16le') },
])('a key with $mistake is refused, and does not become another key', ({ bytes }) => {
  expect(decodeBucketKey(bytes)).toBeUndefined();
});

test('random keys are read in each form, also if they start like a byte order mark', () => {
  for (let index = 0; index < 2000; index++) {
    const random = createHash('sha256').update(String(index)).digest();
    if (index === 0) random.set([0xff, 0xfe]);

    for (const file of [random, random.toString('hex'), random.toString('base64')])
      expect(decodeBucketKey(Buffer.from(file))).toEqual(random);
  }
});
