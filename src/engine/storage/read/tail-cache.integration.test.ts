import { expect, test } from 'vitest';
import { isCollected } from '#platform/node/optimizations/testing.ts';
import { RecordBatch } from '#protocol';
import { batchOf, textsOf } from '../testing.ts';
import { type PartitionTail, TailCache } from './tail-cache.ts';

function add(tail: PartitionTail, offset: bigint, text: string): void {
  const batch = new RecordBatch(tail.stage(batchOf([text]), 1));
  batch.assignOffsets(offset, 0);
  tail.publish([batch]);
}

test('a read returns several cached batches as one buffer, without copying them', () => {
  const tail = new TailCache(1_000_000).tail();
  for (let i = 0; i < 10; i++) add(tail, BigInt(i), `${i}`);

  const first = tail.read(2n, 10_000, 10n, true)!;
  const second = tail.read(2n, 10_000, 10n, true)!;

  expect(textsOf(first)).toEqual(['2:2', '3:3', '4:4', '5:5', '6:6', '7:7', '8:8', '9:9']);
  expect(second.buffer).toBe(first.buffer);
});

test('the tail cache evicts batches of the least recently used partition first', () => {
  const cache = new TailCache(20_000);
  const [a, b, c] = [cache.tail(), cache.tail(), cache.tail()];
  for (const tail of [a, b, c]) add(tail, 0n, 'x'.repeat(6000));
  expect(a.read(0n, 1, 1n, true)).toBeDefined();

  add(c, 1n, 'y'.repeat(6000));

  expect(b.read(0n, 1, 1n, true)).toBeUndefined();
  expect(a.read(0n, 1, 1n, true)).toBeDefined();
  expect(c.read(1n, 1, 2n, true)).toBeDefined();
  expect(cache.usedBytes).toBeLessThanOrEqual(20_000);
});

test('a single partition can use the whole tail cache, and its oldest batches are evicted first', () => {
  const cache = new TailCache(20_000);
  const tail = cache.tail();

  for (let i = 0; i < 100; i++) add(tail, BigInt(i), 'x'.repeat(1000));

  expect(cache.usedBytes).toBeLessThanOrEqual(20_000);
  expect(tail.read(99n, 1, 100n, true)).toBeDefined();
  expect(tail.read(0n, 1, 100n, true)).toBeUndefined();
});

test('a buffer that a read has returned does not change after a truncation and new appends', () => {
  const tail = new TailCache(1_000_000).tail();
  for (let i = 0; i < 4; i++) add(tail, BigInt(i), `old ${i}`);
  const view = tail.read(0n, 10_000, 4n, true)!;

  tail.truncateTo(2n);
  add(tail, 2n, 'new 2');

  expect(textsOf(view)).toEqual(['0:old 0', '1:old 1', '2:old 2', '3:old 3']);
  expect(textsOf(tail.read(0n, 10_000, 3n, true)!)).toEqual(['0:old 0', '1:old 1']);
  expect(textsOf(tail.read(2n, 10_000, 3n, true)!)).toEqual(['2:new 2']);
});

test('a buffer that a read has returned does not change if the first append after a truncation has failed', () => {
  const tail = new TailCache(1_000_000).tail();
  for (let i = 0; i < 4; i++) add(tail, BigInt(i), `old ${i}`);
  const view = tail.read(0n, 10_000, 4n, true)!;
  tail.truncateTo(2n);
  tail.stage(batchOf(['no']), 1);
  tail.discard();

  add(tail, 2n, 'new 2');

  expect(textsOf(view)).toEqual(['0:old 0', '1:old 1', '2:old 2', '3:old 3']);
});

test('a read never returns batches whose append has failed', () => {
  const tail = new TailCache(1_000_000).tail();
  tail.stage(batchOf(['no']), 1);
  tail.discard();
  expect(tail.firstOffset).toBeUndefined();

  add(tail, 0n, 'a');
  tail.stage(batchOf(['no']), 1);
  tail.discard();
  add(tail, 1n, 'b');

  expect(textsOf(tail.read(0n, 10_000, 2n, true)!)).toEqual(['0:a', '1:b']);
});

test('the memory of evicted batches is freed immediately, unless a read has returned some of these batches', () => {
  const tail = new TailCache(20_000).tail();
  const unread = tail.stage(batchOf(['unread']), 1);
  const batch = new RecordBatch(unread);
  batch.assignOffsets(0n, 0);
  tail.publish([batch]);
  const other = new TailCache(20_000).tail();
  add(other, 0n, 'read');
  const read = other.read(0n, 10_000, 1n, true)!;

  tail.clear();
  other.clear();

  expect(unread.length).toBe(0);
  expect(textsOf(read)).toEqual(['0:read']);
});

test("a cache block is evicted after it has been full for a whole expiry interval, but a partition's last block stays", () => {
  const cache = new TailCache(1_000_000);
  const tail = cache.tail();
  add(tail, 0n, 'x'.repeat(4000));
  add(tail, 1n, 'y'.repeat(8000));
  cache.expire();
  add(tail, 2n, 'z'.repeat(16_000));
  expect(tail.firstOffset).toBe(0n);

  const firstOffsets = [1, 2, 3].map(() => {
    cache.expire();
    return tail.firstOffset;
  });

  expect(firstOffsets).toEqual([1n, 2n, 2n]);
  expect(cache.usedBytes).toBe(16 * 1024);
});

test('the cache memory of a partition with few records per minute does not grow over time', () => {
  const cache = new TailCache(50_000_000);
  const tail = cache.tail();
  let maxUsedBytes = 0;

  for (let offset = 0n; offset < 1000n; offset++) {
    add(tail, offset, 'x'.repeat(1000));
    cache.expire();
    maxUsedBytes = Math.max(maxUsedBytes, cache.usedBytes);
  }

  expect(maxUsedBytes).toBeLessThan(32 * 1024);
});

test('the tail cache drops a deleted partition, even if it is not the least recently used partition', async () => {
  const cache = new TailCache(1_000_000);
  add(cache.tail(), 0n, 'idle');
  const deleted = new WeakRef(cache.tail());
  add(deleted.deref()!, 0n, 'deleted');

  deleted.deref()!.clear();
  add(cache.tail(), 0n, 'new');

  expect(await isCollected(deleted)).toBe(true);
  expect(cache.usedBytes).toBe(8192);
});
