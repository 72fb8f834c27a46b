import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { SimulatedDisk } from '#simulated';
import { ManualClock, waitForDisk } from '../testing.ts';
import { BackgroundWrites, maxWriteDelayMs } from './background-writes.ts';
import { BlockMemory } from './block-memory.ts';
import { BufferedFile } from './buffered-file.ts';
import { VerifiedParts } from './verified-parts.ts';

/** Ten files that may keep 10,000 bytes in memory together. */
function startFiles(hasSpaceFor = () => true) {
  const disk = new SimulatedDisk({ random: new SeededRandom('1') });
  disk.makeDirectory('/data');
  const clock = new ManualClock();
  const errors: unknown[] = [];
  const writes = new BackgroundWrites({
    clock,
    maxBytes: 10_000,
    hasSpace: () => true,
    hasSpaceFor,
    failed: (error) => errors.push(error),
  });
  const files = Array.from({ length: 10 }, (_, index) => new BufferedFile(disk.open(`/data/${index}`, 'create'), new VerifiedParts()));
  return {
    disk,
    clock,
    errors,
    /** Appends 1,000 bytes to each of these files. */
    async append(...indexes: number[]) {
      for (const index of indexes) {
        const memory = new BlockMemory(1000);
        files[index]!.append(memory.buffer.fill(0), memory, writes);
      }
      await waitForDisk();
    },
    writtenFiles: () => files.flatMap(({ path }, index) => (disk.stat(path)!.size > 0 ? [index] : [])),
  };
}

test('small appends stay in memory until the maximum delay has passed', async () => {
  const { clock, append, writtenFiles } = startFiles();
  await append(0, 1);

  await clock.advance(maxWriteDelayMs - 1);
  expect(writtenFiles()).toEqual([]);
  await clock.advance(1);
  expect(writtenFiles()).toEqual([0, 1]);
});

test('when buffer memory runs low, only the files with the oldest buffered appends are written before their delay ends', async () => {
  const { append, writtenFiles } = startFiles();

  await append(8, 7, 6, 5, 4, 3, 2, 1, 0);

  expect(writtenFiles()).toEqual([7, 8]);
});

test('if an early write of buffered appends fails, it is retried only after the maximum delay', async () => {
  const { disk, clock, errors, append, writtenFiles } = startFiles();
  disk.failNext('write', 'ENOSPC', { path: '/data/0' });

  await append(0, 0, 0, 0, 0, 0, 0, 0);
  expect(errors).toHaveLength(1);
  expect(writtenFiles()).toEqual([]);

  await clock.advance(maxWriteDelayMs);
  expect(writtenFiles()).toEqual([0]);
});

test('on a full disk with low buffer memory, the disk space is checked once per file, and writes resume when there is space', async () => {
  let isFull = true;
  let checks = 0;
  const { clock, append, writtenFiles } = startFiles(() => ++checks > 100 || !isFull);

  await append(0, 1, 2, 3, 4, 5, 6, 7, 8);
  expect(checks).toBe(9);

  isFull = false;
  await clock.advance(maxWriteDelayMs);
  expect(writtenFiles()).toHaveLength(9);
});
