import { expect, onTestFinished, test, vi } from 'vitest';
import { performance } from './node/optimizations/real-timers.ts';
import { type PoolWork, ThreadPool } from './thread-pool.ts';

test.each<{ threads: number; kinds: PoolWork[]; expected: number }>([
  { threads: 4, kinds: ['read'], expected: 2 },
  { threads: 4, kinds: ['read', 'bucket', 'lookup'], expected: 3 },
  { threads: 16, kinds: ['read'], expected: 8 },
  { threads: 2, kinds: ['read', 'bucket'], expected: 1 },
  { threads: 1, kinds: ['read'], expected: 1 },
])('if jobs of the kinds $kinds never end, they occupy $expected of the $threads threads in the pool', ({ threads, kinds, expected }) => {
  const pool = new ThreadPool(threads);
  let running = 0;

  for (const kind of kinds) for (let count = 0; count < 20; count++) void pool.run(kind, () => new Promise(() => running++));

  expect(running).toBe(expected);
});

test('a read from the page cache does not wait for reads from the disk', async () => {
  const pool = new ThreadPool(4);
  for (let count = 0; count < 20; count++) void pool.run('read', () => new Promise(() => {}));

  expect(await pool.run('cached read', async () => 'bytes')).toBe('bytes');
});

test.each([
  { after: 'a fast one', readsMs: [1], pauseMs: 0, expected: 10 },
  { after: 'a pause', readsMs: [1], pauseMs: 10, expected: 2 },
  { after: 'a slow and a fast one', readsMs: [80, 1], pauseMs: 0, expected: 2 },
])('$expected of 20 reads from the page cache start immediately after $after', async ({ readsMs, pauseMs, expected }) => {
  let [now, running] = [1000, 0];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const pool = new ThreadPool(4);
  for (const ms of readsMs) await pool.run('cached read', async () => (now += ms));
  now += pauseMs;

  for (let count = 0; count < 20; count++) void pool.run('cached read', () => new Promise(() => running++));

  expect(running).toBe(expected);
});
