import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CursorWriter, checksumOf, decodeCursor, isCursor } from './cursor.ts';
import type { TopicPositions } from './positions.ts';
import { maxPartitions } from './serve-records.ts';

const offset = fc.oneof(fc.bigInt({ min: 0n, max: 100_000n }), fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }));
const leaderEpoch = fc.oneof(fc.constantFrom(-1, 0, 7), fc.integer({ min: -1, max: 2 ** 31 - 1 }));
const topic: fc.Arbitrary<TopicPositions> = fc.record({
  name: fc.string({ minLength: 1 }),
  id: fc.uint8Array({ minLength: 16, maxLength: 16 }).map((bytes) => Buffer.from(bytes).toString('base64url')),
  partitions: fc.oneof(
    fc
      .array(fc.record({ offset, leaderEpoch }), { minLength: 1, maxLength: 20 })
      .map((positions) => positions.map((position, partition) => ({ partition, ...position }))),
    fc.uniqueArray(fc.record({ partition: fc.nat(), offset, leaderEpoch }), {
      minLength: 1,
      maxLength: 20,
      selector: ({ partition }) => partition,
    }),
  ),
});

test('a cursor contains the current positions in all partitions', async () => {
  await fc.assert(
    fc.property(fc.array(topic, { minLength: 1, maxLength: 3 }), fc.array(fc.nat()), (topics, moves) => {
      const writer = new CursorWriter(topics);
      const positions = topics.flatMap(({ partitions }) => partitions);
      let cursor = writer.current();
      for (const move of moves) {
        const moved = positions[move % positions.length]!;
        moved.offset = BigInt.asUintN(63, moved.offset + BigInt(move));
        cursor = writer.after(moved);
      }

      expect(isCursor(cursor)).toBe(true);
      expect(decodeCursor(cursor).map(({ lastRead: _, ...topic }) => topic)).toEqual(
        topics.map(({ id, name, partitions }) => ({ id, nameChecksum: checksumOf(name), partitions })),
      );
    }),
  );
});

test('a cursor for 300 partitions has about 1,000 characters', () => {
  const partitions = Array.from({ length: 300 }, (_, partition) => ({
    partition,
    offset: 5_000_000n + BigInt((partition * 7919) % 16_000),
    leaderEpoch: 12,
  }));

  const cursor = new CursorWriter([{ name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAA', partitions }]).current();

  expect(cursor.length).toBeLessThan(1_300);
});

test('a cursor fits into a header, even with the maximum number of partitions, large offsets and many leader epochs', () => {
  const partitions = Array.from({ length: maxPartitions }, (_, partition) => ({
    partition,
    offset: BigInt((partition * 7_919_000_000_003) % 1_000_000_000_000),
    leaderEpoch: partition % 60,
  }));

  const cursor = new CursorWriter([{ name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAA', partitions }]).current();

  expect(cursor.length).toBeLessThan(12 * 1024);
});

test('an incomplete or modified cursor is rejected with status 400', async () => {
  const cursor = new CursorWriter([
    { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAA', partitions: [{ partition: 0, offset: 7n, leaderEpoch: 0 }] },
  ]).current();

  for (let length = 3; length < cursor.length - 1; length++)
    expect(() => decodeCursor(cursor.slice(0, length)), cursor.slice(0, length)).toThrow('The cursor is invalid or incomplete');
  expect(() => decodeCursor(`zzzzzzzzzzzzz${cursor.slice(1)}`)).toThrow('The cursor is invalid or incomplete');
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        decodeCursor(`7.${Buffer.from([1, ...bytes]).toString('base64url')}`);
      } catch (error) {
        expect(error).toMatchObject({ status: 400 });
      }
    }),
  );
});
