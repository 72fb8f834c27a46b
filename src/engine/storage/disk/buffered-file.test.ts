import { expect, test } from 'vitest';
import { type PlatformFile, SeededRandom } from '#platform';
import { SimulatedDisk } from '#simulated';
import { ManualClock, waitForDisk } from '../testing.ts';
import { BackgroundWrites } from './background-writes.ts';
import { BlockMemory } from './block-memory.ts';
import { BufferedFile } from './buffered-file.ts';
import { VerifiedParts } from './verified-parts.ts';

/** A log file whose background writes complete only when a test calls the functions in `pending`. */
function startFile() {
  const disk = new SimulatedDisk({ random: new SeededRandom('1') });
  disk.makeDirectory('/data');
  const inner = disk.open('/data/log', 'create');
  const pending: (() => void)[] = [];
  const slow: PlatformFile = Object.create(inner, {
    size: { get: () => inner.size },
    write: { value: (buffers: Uint8Array[], position: number) => inner.write(buffers, position) },
    truncate: { value: (size: number) => inner.truncate(size) },
    writeInBackground: {
      value: async (buffers: Uint8Array[], position: number) => {
        await new Promise<void>((resolve) => pending.push(resolve));
        inner.write(buffers, position);
      },
    },
  });
  const writes = new BackgroundWrites({
    clock: new ManualClock(),
    maxBytes: 1_000_000,
    hasSpace: () => true,
    hasSpaceFor: () => true,
    failed: () => {},
  });
  const file = new BufferedFile(slow, new VerifiedParts());
  const append = (bytes: number) => {
    const memory = new BlockMemory(bytes);
    file.append(memory.buffer.fill('a'), memory, writes);
  };
  return { disk, file, pending, append, writes };
}

test('two callers that wait for the same appended bytes share one background write', async () => {
  const { file, pending, append } = startFile();
  append(100);

  const both = Promise.all([file.settle(), file.settle()]);
  await waitForDisk();

  expect(pending).toHaveLength(1);
  pending[0]!();
  await both;
  expect(file.unwrittenBytes).toBe(0);
});

test('settle waits for a background write even if its bytes were also written synchronously, so truncating afterwards is safe', async () => {
  const { disk, file, pending, append } = startFile();
  // This is enough for a background write to start immediately.
  append(300_000);
  const first = file.settle();
  file.writeNow();
  let isSettled = false;

  const settled = file.settle().then(() => (isSettled = true));
  await waitForDisk();
  expect(isSettled).toBe(false);
  for (const complete of pending) complete();
  await Promise.all([first, settled]);
  file.truncate(10);
  await waitForDisk();

  expect(disk.stat('/data/log')!.size).toBe(10);
});

test('a write that fails on a full disk frees the space that it has used, and the next write succeeds', async () => {
  const { disk, file, pending, append } = startFile();
  append(1000);
  disk.setFreeBytes(600);

  expect(() => file.writeNow()).toThrow('ENOSPC');
  expect(disk.freeBytes('/data')).toBe(600);
  const settled = file.settle();
  pending[0]!();
  await expect(settled).rejects.toThrow('ENOSPC');
  expect(disk.freeBytes('/data')).toBe(600);

  disk.setFreeBytes(undefined);
  file.writeNow();
  expect(disk.readFile('/data/log')).toEqual(Buffer.alloc(1000, 'a'));
});

test('the memory of an evicted block is freed when its background write has completed, and not before', async () => {
  const { disk, file, pending, writes } = startFile();
  const memory = new BlockMemory(100);
  file.append(memory.buffer.fill('a'), memory, writes);
  const settled = file.settle();

  memory.release();
  file.writeNow();
  expect(memory.buffer.length).toBe(100);
  pending.shift()!();
  await settled;

  expect(memory.buffer.length).toBe(0);
  expect(file.unwrittenBytes).toBe(0);
  expect(disk.readFile('/data/log').toString()).toBe('a'.repeat(100));
});
