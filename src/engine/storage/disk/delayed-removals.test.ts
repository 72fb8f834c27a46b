import { expect, test } from 'vitest';
import { DiskError } from '#platform';
import { startWorld, waitForDisk } from '../testing.ts';
import { DelayedRemovals } from './delayed-removals.ts';

/** Creates DelayedRemovals on a disk that counts how many files are being removed at the same time. */
function createRemovals({ failing = '', busy = new Set<string>() } = {}) {
  const { clock } = startWorld();
  const removed: string[] = [];
  const failures: string[] = [];
  const progress = { active: 0, maxActive: 0 };
  const disk = {
    removeInBackground: async (path: string) => {
      progress.maxActive = Math.max(progress.maxActive, ++progress.active);
      await Promise.resolve();
      progress.active--;
      if (path === failing) throw new Error(`cannot remove ${path}`);
      if (busy.has(path)) throw new DiskError('EBUSY', path, 'busy');
      removed.push(path);
    },
  };
  const delayed = new DelayedRemovals({ disk, clock });
  const add = (path: string, delayMs: number, isWanted?: () => boolean) =>
    delayed.add({ path, delayMs, ...(isWanted && { isWanted }), failed: (error) => failures.push(String(error)) });
  return { clock, delayed, add, removed, failures, progress };
}

test('files are removed after their delay, the earliest first', async () => {
  const { clock, add, removed } = createRemovals();
  add('late', 60_000);
  add('early', 1000);

  await clock.advance(1000);
  expect(removed).toEqual(['early']);
  await clock.advance(59_000);
  expect(removed).toEqual(['early', 'late']);
});

test('a file that another program keeps open is removed later, without a failure', async () => {
  const busy = new Set(['open']);
  const { clock, add, removed, failures } = createRemovals({ busy });
  add('open', 0);
  await clock.advance(1000);

  busy.clear();
  await clock.advance(300_000);

  expect({ removed, failures }).toEqual({ removed: ['open'], failures: [] });
});

test('thousands of files whose delay ends at the same time are removed one after another', async () => {
  const { clock, add, removed, progress } = createRemovals();
  for (let index = 0; index < 2000; index++) add(`orders-${index}`, 60_000);

  await clock.advance(60_000);
  for (let turn = 0; turn < 100 && removed.length < 2000; turn++) await waitForDisk();

  expect(removed).toHaveLength(2000);
  expect(progress.maxActive).toBe(1);
});

test('files are removed even if the removal of an earlier file has failed', async () => {
  const { clock, add, removed, failures } = createRemovals({ failing: 'failing' });
  add('failing', 10);
  add('next', 10);

  await clock.advance(10);

  expect(failures).toEqual(['Error: cannot remove failing']);
  expect(removed).toEqual(['next']);
});

test('a file is not removed if isWanted returns false, or after stop()', async () => {
  const { clock, delayed, add, removed } = createRemovals();
  add('kept', 10, () => false);
  add('later', 1000);

  await clock.advance(10);
  await delayed.stop();
  await clock.advance(1000);

  expect(removed).toEqual([]);
});
