import { expect, test } from 'vitest';
import { batchesIn, buildEndTransactionMarker } from '#protocol';
import { LogDirectory } from '#storage';
import type { Partition } from './partition.ts';
import type { ReadOptions } from './read-log.ts';
import { appendTo, batchOf, Host, readOptions } from './testing.ts';

const batchBytes = batchOf(['x'.repeat(1000)]).length;

/** Creates a partition with 40 batches in segments of five batches. The tail cache contains only the latest batches. */
async function createPartitionWithManySegments(): Promise<{ host: Host; partition: Partition }> {
  const host = await Host.start();
  host.directory = await host.finish(LogDirectory.open({ platform: host.platform, path: '/small-cache', tailCacheBytes: 16_384 }));
  const partition = await host.leader({ segmentBytes: 5 * batchBytes });
  for (let i = 0; i < 40; i++) await host.finish(appendTo(partition, batchOf(['x'.repeat(1000)]), -1, 60_000).committed!);
  return { host, partition };
}

test.each([
  { minBytes: 1, from: 0n, atLeast: 1 },
  { minBytes: 12 * batchBytes, from: 0n, atLeast: 12 },
  { minBytes: 12 * batchBytes, from: 22n, atLeast: 12 },
  { minBytes: 1_000_000, from: 0n, atLeast: 40 },
])(
  'a read of at least $minBytes bytes from offset $from continues across segments and the tail cache',
  async ({ minBytes, from, atLeast }) => {
    const { host, partition } = await createPartitionWithManySegments();

    const { records } = await host.finish(partition.read({ ...readOptions(from), minBytes }));

    const offsets = Array.from(batchesIn(records), ({ baseOffset }) => baseOffset);
    expect(offsets.length).toBeGreaterThanOrEqual(atLeast);
    expect(offsets).toEqual(offsets.map((_, i) => from + BigInt(i)));
  },
);

test.each([
  { options: { maxBytes: 7 * batchBytes }, batches: 7, isLimited: true },
  { options: { maxBytes: 1 }, batches: 1, isLimited: true },
  { options: { maxBytes: 0, atLeastOne: false }, batches: 0, isLimited: true },
  { options: { fetchOffset: 30n }, batches: 10, isLimited: false },
  { options: { fetchOffset: 40n }, batches: 0, isLimited: false },
] satisfies {
  options: Partial<ReadOptions>;
  batches: number;
  isLimited: boolean;
}[])('a read of $options returns $batches batches, limited by maxBytes: $isLimited', async ({ options, batches, isLimited }) => {
  const { host, partition } = await createPartitionWithManySegments();

  const result = await host.finish(partition.read({ ...readOptions(0n), minBytes: 1_000_000, ...options }));

  expect([[...batchesIn(result.records)].length, result.isLimited]).toEqual([batches, isLimited]);
});

test.each([0n, 17n, 33n])('a consumer gets all batches that fit from offset %i, across segments and cache blocks', async (from) => {
  const { host, partition } = await createPartitionWithManySegments();

  const { records } = await host.finish(partition.read({ ...readOptions(from), isolationLevel: 'read_uncommitted', minBytes: 1 }));

  expect([...batchesIn(records)]).toHaveLength(40 - Number(from));
});

test('a read_committed read returns all records below the last stable offset, and the aborted transactions among them', async () => {
  const host = await Host.start();
  const partition = await host.leader({ segmentBytes: 5 * batchBytes });
  const producer = { producerId: 7n, producerEpoch: 0 };
  const write = (records: Buffer) => {
    partition.appendAsCoordinator(records);
    return host.finish(partition.waitUntilLogIsCommitted(60_000));
  };
  for (let i = 0; i < 12; i++) {
    await write(batchOf(['x'.repeat(1000)], { ...producer, baseSequence: i, isTransactional: true }));
    if (i === 9) await write(buildEndTransactionMarker({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 0 }));
  }

  const result = await host.finish(partition.read({ ...readOptions(0n, 'read_committed'), minBytes: 1_000_000 }));

  expect([[...batchesIn(result.records)].length, result.isLimited]).toEqual([11, false]);
  expect(result.abortedTransactions).toEqual([{ producerId: 7n, firstOffset: 0n }]);
});
