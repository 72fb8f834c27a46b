import { AssertionError } from 'node:assert/strict';
import { expect, test, vi } from 'vitest';
import { SimulatedWorld } from '#simulated';
import { Semaphore } from '#util';
import { Backoff, background, backoffMs, ignoreError, resultWithin, retry, silentLogger, sleep } from './index.ts';

const world = new SimulatedWorld({ seed: 'toolkit' });
const { clock } = world.node('host').platform;

test('a semaphore starts waiting work in order, skips aborted work, and gets its permit back after an error', async () => {
  const semaphore = new Semaphore(1);
  const started: string[] = [];
  const abort = new AbortController();
  const run = (name: string, signal?: AbortSignal) =>
    semaphore.run(async () => {
      started.push(name);
      await sleep(clock, 5);
      throw new Error(name);
    }, signal);

  const all = Promise.allSettled([run('a'), run('b', abort.signal), run('c'), run('d')]);
  expect(started).toEqual(['a']);
  abort.abort();
  await world.finish(all);

  expect(started).toEqual(['a', 'c', 'd']);
  expect(semaphore.acquire()).toBeUndefined();
});

test('backoff doubles up to its maximum, and starts again after a reset', () => {
  const backoff = new Backoff({ initialMs: 10, maxMs: 50 });

  expect(Array.from({ length: 2000 }, () => backoff.nextDelayMs()).slice(0, 5)).toEqual([10, 20, 40, 50, 50]);
  expect(backoff.nextDelayMs()).toBe(50);
  backoff.reset();
  expect(backoff.nextDelayMs()).toBe(10);
});

test.each([
  { until: 'its timeout', options: () => ({ timeoutMs: 100 }), error: 'attempt 4' },
  { until: 'an error is final', options: () => ({ isRetriable: (error: unknown) => !`${error}`.endsWith('2') }), error: 'attempt 2' },
  { until: 'it is aborted', options: (signal: AbortSignal) => ({ signal }), error: 'stopped' },
])('retry() repeats an attempt until $until', async ({ options, error }) => {
  const abort = new AbortController();
  clock.after(500, () => abort.abort(new Error('stopped')));
  let attempts = 0;

  const result = retry(clock, { backoff: { initialMs: 10, maxMs: 1000 }, ...options(abort.signal) }, async () => {
    throw new Error(`attempt ${++attempts}`);
  });

  await expect(world.finish(result)).rejects.toThrow(error);
});

test('background() logs an error, ignores an abort, and rethrows a failed assertion', async () => {
  const log = { ...silentLogger, warn: vi.fn() };
  const fail = (error: unknown) => {
    const work = Promise.reject(error);
    const handler = vi.spyOn(work, 'catch');
    background(work, log, 'sync');
    return handler.mock.results[0]!.value as Promise<void>;
  };

  await fail(new Error('no disk'));
  await fail(AbortSignal.abort().reason);

  await expect(fail(new AssertionError({ message: 'corrupt' }))).rejects.toThrow('corrupt');
  expect(log.warn.mock.calls).toEqual([[{ error: 'Error: no disk' }, 'could not sync']]);
});

test('ignoreError ignores every error but a failed assertion', () => {
  expect(ignoreError(new Error('the disk is full'))).toBeUndefined();
  expect(() => ignoreError(new AssertionError({ message: 'broken' }))).toThrow('broken');
});

test('a backoff of 0 ms stays 0 after thousands of failures', () => {
  expect(backoffMs({ initialMs: 0, maxMs: 0 }, 5_000)).toBe(0);
});

test('resultWithin returns the result or the error of work that ends in time, and otherwise undefined', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('one').platform;
  const slow = sleep(clock, 100).then(() => 'done');
  const failing = sleep(clock, 10).then(() => Promise.reject('failed'));

  const results = Promise.allSettled([resultWithin(clock, 200, slow), resultWithin(clock, 50, slow), resultWithin(clock, 50, failing)]);
  await world.run({ forMs: 100 });

  expect(await results).toMatchObject([{ value: 'done' }, { status: 'fulfilled', value: undefined }, { reason: 'failed' }]);
});
