import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { crc32c } from '#protocol';
import { Seal } from './seal.ts';

const place = { object: 'packs/1-ab', position: 40 };
const content = Buffer.from('a secret record');
const [key, otherKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const sealOf = (sealKey: Buffer | undefined) => new Seal(sealKey, new SeededRandom(1));
const blockOf = (sealKey: Buffer | undefined) => Buffer.concat(sealOf(sealKey).seal(content, place));
const modes = [
  { mode: 'plain', key: undefined },
  { mode: 'encrypted', key },
];

test.each(modes)(
  'a $mode block decodes to its original content, and stores the content as plaintext only if there is no key',
  ({ key }) => {
    expect(sealOf(key).open(blockOf(key), place)).toEqual(content);
    expect(blockOf(key).includes(content)).toBe(key === undefined);
  },
);

test.each(modes)(
  'a $mode block counts as damaged if any byte changes, if it is truncated, or if it moves to another position or object',
  ({ key }) => {
    const [seal, block] = [sealOf(key), blockOf(key)];

    for (let at = 0; at < block.length; at++) {
      expect(seal.open(Buffer.from(block.with(at, block[at]! ^ 4)), place)).toBeUndefined();
      expect(seal.open(block.subarray(0, at), place)).toBeUndefined();
    }
    expect(seal.open(block, { ...place, position: 41 })).toBeUndefined();
    expect(seal.open(block, { ...place, object: 'packs/2-ab' })).toBeUndefined();
  },
);

test('an attacker who corrects the checksum can neither change nor move an encrypted block', () => {
  const forge = (block: Buffer, to: typeof place) => {
    const placed = Buffer.concat([block.subarray(0, 8), Buffer.from(`${to.object}@${to.position}`)]);
    block.writeInt32BE(crc32c(block.subarray(8, -4)) ^ crc32c(placed), block.length - 4);
    return sealOf(key).open(block, to);
  };

  expect(forge(blockOf(key), place)).toEqual(content);
  expect(forge(blockOf(key).fill(0, 22, 24), place)).toBeUndefined();
  expect(forge(blockOf(key), { ...place, position: 0 })).toBeUndefined();
  expect(forge(blockOf(key), { ...place, object: 'packs/2-ab' })).toBeUndefined();
});

test('equal content is encrypted differently each time, and each object is read with its own key', () => {
  const seal = sealOf(key);
  const other = { object: 'packs/2-ab', position: 0 };

  const [first, second, third] = [place, place, other].map((at) => Buffer.concat(seal.seal(content, at)));

  expect(first).not.toEqual(second);
  expect([seal.open(first!, place), sealOf(key).open(third!, other)]).toEqual([content, content]);
});

test.each([
  { written: key, read: otherKey, message: 'is encrypted with another key' },
  { written: key, read: undefined, message: 'is encrypted. Pass its key' },
  { written: undefined, read: key, message: 'is not encrypted' },
])('a wrong or missing key causes an error that says the backup $message', ({ written, read, message }) => {
  expect(() => sealOf(read).open(blockOf(written), place)).toThrow(message);
});
