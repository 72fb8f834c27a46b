import { describe, expect, test, vi } from 'vitest';
import type { Disk } from '#platform';
import { type LogDirectory, NoSpaceError } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, readBatches, startWorld, topicId, type World, waitForDisk } from '../testing.ts';

/** Counts the disk operations of a simulated disk. Listing a directory counts as one operation per file name. */
function countDiskOperations(world: World): { work: number } {
  const counter = { work: 0 };
  const { disk } = world;
  world.disk = new Proxy(disk, {
    get: (_, name) => {
      const member = Reflect.get(disk, name, disk);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => {
        const result = member.apply(disk, args);
        counter.work += name === ('list' satisfies keyof Disk) ? 1 + result.length : 1;
        return result;
      };
    },
  });
  return counter;
}

async function countOperationsDuring(counter: { work: number }, act: () => Promise<unknown>): Promise<number> {
  const before = counter.work;
  await act();
  return counter.work - before;
}

test('the number of disk operations to create and delete a partition does not depend on the number of other partitions', async () => {
  const world = startWorld();
  const counter = countDiskOperations(world);
  const directory = await openDirectory(world);
  const createAndDelete = async () => {
    await directory.createPartition('orders', 0, topicId);
    await directory.deletePartition('orders', 0);
  };

  const alone = await countOperationsDuring(counter, createAndDelete);
  for (let partition = 0; partition < 1000; partition++) await directory.createPartition('many', partition, topicId);
  const amongMany = await countOperationsDuring(counter, createAndDelete);

  expect(amongMany).toBeLessThanOrEqual(alone);
});

test('after a clean shutdown, opening a log lists its directory once, and opens only files that exist', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  log.append(batchOf(['a']), { leaderEpoch: 1, origin: 'client' });
  await directory.close();
  const disk = world.disk.restart();
  const lists = vi.spyOn(disk, 'list');
  const reads = vi.spyOn(disk, 'readFile');

  await openDirectory({ ...world, disk });

  const count = (calls: readonly (readonly unknown[])[]) => calls.filter(([path]) => String(path).startsWith('/data/orders-0')).length;
  expect(count(lists.mock.calls)).toBe(1);
  expect(reads.mock.results.filter(({ type }, index) => type === 'throw' && count([reads.mock.calls[index]!]) > 0)).toEqual([]);
});

test('after the broker was killed, opening a log with a recovery point needs only one fsync', async () => {
  const world = startWorld();
  const directory = await openDirectory(world);
  for (let partition = 0; partition < 100; partition++) {
    const log = await directory.createPartition('many', partition, topicId);
    log.append(batchOf(['a']), { leaderEpoch: 1, origin: 'client' });
    await log.syncFiles();
  }
  await directory.checkpoint();
  const disk = world.disk.restart();
  const syncs = vi.spyOn(disk, 'syncDirectory');
  const replacements = vi.spyOn(disk, 'replace');
  const opened = vi.spyOn(disk, 'open');

  await openDirectory({ ...world, disk });

  const count = (calls: readonly (readonly unknown[])[], pattern: RegExp) => calls.filter((call) => pattern.test(call.join(' '))).length;
  expect(count(syncs.mock.calls, /many/)).toBe(100);
  expect(count(replacements.mock.calls, /many-/)).toBe(0);
  expect(count(opened.mock.calls, /partition.metadata write/)).toBe(0);
});

describe('an unused partition', () => {
  test('an unused partition has no files, so thousands of partitions can be created, closed, opened and deleted quickly', async () => {
    const world = startWorld();
    const counter = countDiskOperations(world);
    const directory = await openDirectory(world);
    const createMany = async (to: LogDirectory) => {
      for (let partition = 0; partition < 1000; partition++) await to.createPartition('many', partition, topicId);
    };

    const creating = await countOperationsDuring(counter, () => createMany(directory));
    const closing = await countOperationsDuring(counter, () => directory.close());
    const opening = await countOperationsDuring(counter, async () => createMany(await openDirectory(world)));
    const reopened = await openDirectory({ ...world, disk: world.disk.restart() });
    await createMany(reopened);
    const deleting = await countOperationsDuring(counter, async () => {
      for (let partition = 0; partition < 1000; partition++) await reopened.deletePartition('many', partition);
    });

    expect(creating).toBeLessThan(100);
    expect(closing).toBeLessThan(100);
    expect(opening).toBeLessThan(100);
    expect(deleting).toBeLessThan(100);
  });

  test('an unused partition needs little memory, because reads and periodic tasks do not create the objects of a used log', async () => {
    const { directory, log } = await createLog(startWorld());

    await log.flush();
    await log.truncateTo(0n);
    await directory.applyRetention();
    await directory.clean();
    await directory.checkpoint();

    expect(await readBatches(log, 0n, 1000, 0n)).toEqual(Buffer.alloc(0));
    expect(log).toMatchObject({ logEndOffset: 0n, flushedOffset: 0n, lastStableOffset: 0n, lastEpoch: undefined });
    expect(log.segments).toBe((await directory.createPartition('orders', 1, topicId)).segments);
  });

  test('an unused partition gets its files with its first records, which survive a power failure after the first flush', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    expect(world.disk.stat('/data/orders-0')).toBeUndefined();

    log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
    await log.flush();

    expect(world.disk.list('/data/orders-0')).toEqual(['00000000000000000000.log', 'partition.metadata']);
    world.disk = world.disk.crash('strict');
    expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:a']);
  });

  test('an unused partition never overwrites a directory that another program has created', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    world.disk.makeDirectory('/data/orders-0');

    expect(() => log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' })).toThrow('/data/orders-0 already exists');

    expect(world.disk.list('/data/orders-0')).toEqual([]);
  });

  test('an unused partition gets no files while the disk is full, and accepts records when there is space again', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    const append = () => log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
    world.disk.setFreeBytes(0);

    expect(append).toThrow(NoSpaceError);
    expect(world.disk.stat('/data/orders-0')).toBeUndefined();
    world.disk.setFreeBytes(undefined);
    append();
    await log.flush();

    expect(await contentOf(log)).toEqual(['0:a']);
  });

  test('a new partition is durable soon after its first append, even if flush.mode=os never flushes the records', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { flush: 'os' });

    log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
    await waitForDisk();

    expect(world.disk.crash('strict').list('/data/orders-0')).toContain('partition.metadata');
  });

  test('an unused partition can start at a higher offset if the leader has deleted its first records', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);

    await log.truncateFullyAndStartAt(5n);
    await directory.close();

    expect((await openDirectory(world)).partition('orders', 0)).toMatchObject({ logStartOffset: 5n, logEndOffset: 5n });
  });
});
