import { describe, expect, test } from 'vitest';
import { readEpochCheckpoint, readOffsetCheckpoint, writeEpochCheckpoint, writeOffsetCheckpoint } from '../format/checkpoint-files.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import { deletedPartitionDirectoryName, parsePartitionDirectoryName } from '../format/file-names.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from '../format/producer-snapshot.ts';
import { batchOf, contentOf, createLog, openDirectory, segmentOffsetsOf, startWorld } from '../testing.ts';

test('reading a checkpoint file returns the written entries, or undefined if the file is incomplete', async () => {
  const { disk } = startWorld();
  const offsets = [{ topic: 'a-b.c', partition: 12, offset: 9_007_199_254_740_993n }];
  const epochs = [{ epoch: 3, startOffset: 0n }];
  await writeOffsetCheckpoint(disk, '/offsets', offsets);
  await writeEpochCheckpoint(disk, '/epochs', epochs);
  expect(readOffsetCheckpoint(disk, '/offsets')).toEqual(offsets);
  expect(readEpochCheckpoint(disk, '/epochs')).toEqual(epochs);

  await disk.replace('/epochs', Buffer.from('0\n2\n3 0\n'));

  expect(readEpochCheckpoint(disk, '/epochs')).toBeUndefined();
  expect(readEpochCheckpoint(disk, '/missing')).toBeUndefined();
});

test('decoding a producer snapshot returns the encoded entries, or undefined if a bit has flipped', () => {
  const entry = {
    producerId: 5n,
    producerEpoch: 2,
    lastSequence: 8,
    lastOffset: 77n,
    offsetDelta: 3,
    timestamp: 9n,
    coordinatorEpoch: -1,
    currentTxnFirstOffset: -1n,
  };
  const bytes = encodeProducerSnapshot([entry]);
  expect(decodeProducerSnapshot(bytes)).toEqual([entry]);

  for (let at = 0; at < bytes.length; at++) {
    const flipped = Buffer.from(bytes);
    flipped[at]! ^= 1;
    expect(decodeProducerSnapshot(flipped)).toBeUndefined();
  }
});

test.each([
  { epoch: -1, expected: undefined },
  { epoch: 0, expected: { leaderEpoch: 0, endOffset: 10n } },
  { epoch: 2, expected: { leaderEpoch: 2, endOffset: 20n } },
  { epoch: 3, expected: { leaderEpoch: 2, endOffset: 20n } },
  { epoch: 5, expected: { leaderEpoch: 5, endOffset: 30n } },
  { epoch: 6, expected: undefined },
])('the end offset of leader epoch $epoch is $expected', ({ epoch, expected }) => {
  const cache = new EpochCache([
    { epoch: 2, startOffset: 10n },
    { epoch: 5, startOffset: 20n },
  ]);

  expect(cache.endOffsetFor(epoch, 30n)).toEqual(expected);
});

test('invalid names of partition directories are rejected, and long topic names are shortened to fit into a file name', () => {
  expect(parsePartitionDirectoryName('a-b-12')).toEqual({ topic: 'a-b', partition: 12 });
  for (const name of ['orders', 'orders-', 'orders-01', 'orders-0.abc-delete', '../x-1', 'orders-99999999999'])
    expect(parsePartitionDirectoryName(name)).toBeUndefined();
  expect(deletedPartitionDirectoryName('x'.repeat(249), 7, 'f'.repeat(32))).toHaveLength(255);
});

describe("files that Kafka's log cleaner leaves after a crash (S9)", () => {
  async function withFiles(files: Record<string, string>): Promise<string[]> {
    const world = startWorld();
    const { directory, log } = await createLog(world, { segmentBytes: 200 });
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(50)]), { leaderEpoch: 0, origin: 'client' });
    await directory.close();
    for (const [to, from] of Object.entries(files))
      await world.disk.replace(`/data/orders-0/${to}`, world.disk.readFile(`/data/orders-0/${from}`));
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect(world.disk.list('/data/orders-0').filter((name) => /cleaned|swap/.test(name))).toEqual([]);
    return (await contentOf(restarted)).map((text) => text.slice(0, 3));
  }

  test('recovery deletes an incomplete compacted segment (.cleaned)', async () => {
    expect(await withFiles({ '00000000000000000001.log.cleaned': '00000000000000000000.log' })).toEqual(['0:a', '1:b', '2:c']);
  });

  test('recovery replaces the original segment with its complete compacted copy (.swap)', async () => {
    expect(await withFiles({ '00000000000000000001.log.swap': '00000000000000000001.log' })).toEqual(['0:a', '1:b', '2:c']);
  });

  test('if a segment has both a .swap and a .cleaned file, recovery deletes them and keeps the original segment', async () => {
    const files = {
      '00000000000000000001.log.swap': '00000000000000000002.log',
      '00000000000000000001.log.cleaned': '00000000000000000001.log',
    };
    expect(await withFiles(files)).toEqual(['0:a', '1:b', '2:c']);
  });
});

test('a segment is rolled when segment.ms has passed, according to the record timestamps or the clock', async () => {
  const world = startWorld();
  const { log } = await createLog(world, { segmentMs: 1000 });
  const append = (timestamp: number) => log.append(batchOf(['a'], { timestamp }), { leaderEpoch: 0, origin: 'client' });
  const start = world.clock.now();
  append(start);
  append(start + 1000);
  append(start + 1001);
  expect(segmentOffsetsOf(log)).toEqual([0n, 2n]);

  expect(log.rollIfDue(start + 1500)).toBe(false);
  expect(log.rollIfDue(start + 2100)).toBe(true);

  expect(segmentOffsetsOf(log)).toEqual([0n, 2n, 3n]);
  expect(log.rollIfDue(start + 9000)).toBe(false);
});
