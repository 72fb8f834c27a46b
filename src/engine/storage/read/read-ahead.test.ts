import { expect, test } from 'vitest';
import type { PartitionLog } from '../index.ts';
import { batchOf, createLog, openDirectory, readBatches, startWorld, textsOf, waitForDisk } from '../testing.ts';

const maxBytes = 100_000;

/** Creates a log of large batches with one record each, and restarts it, so that no records are in memory. */
async function coldLog() {
  const world = startWorld();
  const { directory, log: written } = await createLog(world);
  for (let offset = 0; offset < 20; offset++)
    written.append(batchOf([`${offset} ${'x'.repeat(30_000)}`]), { leaderEpoch: 0, origin: 'client' });
  await directory.close();
  const log = (await openDirectory(world)).partition('orders', 0)!;
  let reads = 0;
  const { open } = world.disk;
  world.disk.open = (path, mode) => {
    const file = open.call(world.disk, path, mode);
    const read = file.read.bind(file);
    file.read = (...args) => {
      reads++;
      return read(...args);
    };
    return file;
  };
  return { world, log, countReads: () => reads };
}

async function offsetsOf(log: PartitionLog, from: bigint, upTo = log.logEndOffset): Promise<number[]> {
  return textsOf(await readBatches(log, from, maxBytes, upTo)).map((text) => Number.parseInt(text, 10));
}

test('the next records of a sequential reader are read before it requests them', async () => {
  const { log, countReads } = await coldLog();
  expect(await offsetsOf(log, 0n)).toEqual([0, 1, 2]);
  await waitForDisk();
  const before = countReads();

  const next = offsetsOf(log, 3n);

  expect(countReads()).toBe(before);
  expect(await next).toEqual([3, 4, 5]);
});

test('a reader that wants no read-ahead causes no read besides its own', async () => {
  const { log, countReads } = await coldLog();
  await log.read({ fetchOffset: 0n, upTo: log.logEndOffset, maxBytes, readsAhead: false });
  const before = countReads();

  await waitForDisk();

  expect(countReads()).toBe(before);
});

test('a read returns no records above its offset limit, even if the read-ahead has loaded them', async () => {
  const { log } = await coldLog();
  await offsetsOf(log, 0n);
  await waitForDisk();

  expect(await offsetsOf(log, 3n, 4n)).toEqual([3]);
});

test('records that were read ahead are forgotten after a truncation', async () => {
  const { log } = await coldLog();
  await offsetsOf(log, 0n);
  await waitForDisk();
  await log.truncateTo(4n);
  for (let offset = 4; offset < 30; offset++) log.append(batchOf(['new']), { leaderEpoch: 1, origin: 'client' });

  const found = textsOf(await readBatches(log, 3n, maxBytes, log.logEndOffset)).map((text) => text.slice(0, 5));

  // The new records are in a new segment.
  expect(found).toEqual(['3:3 x']);
});

test('a read-ahead does not read the files of a log that was closed before the read-ahead started', async () => {
  const { world, log, countReads } = await coldLog();
  const nextTurn = Promise.withResolvers<void>();
  world.clock.nextTurn = () => nextTurn.promise;
  await offsetsOf(log, 0n);
  const before = countReads();

  log.halt();
  nextTurn.resolve();
  await waitForDisk();

  expect(countReads()).toBe(before);
});

test('a fetch that arrives before the scheduled read-ahead has started does not wait for that start', async () => {
  const { world, log } = await coldLog();
  world.clock.nextTurn = () => new Promise(() => {});
  await offsetsOf(log, 0n);

  expect(await offsetsOf(log, 3n)).toEqual([3, 4, 5]);
});
