import { expect, test } from 'vitest';
import { startWorld } from '../testing.ts';
import { SyncSampler } from './sync-sampler.ts';

function createSampler() {
  const { clock } = startWorld();
  const sampler = new SyncSampler(clock);
  /** @param options.turnMs duration of a turn of the event loop @param options.others fsyncs that complete in the meantime */
  const sync = async (ms: number, { turnMs = 20, others = 0, bytes = 0, hasSucceeded = true } = {}) => {
    sampler.appendedBytes += bytes;
    const end = sampler.start();
    for (let count = 0; count < others; count++) sampler.start()(true);
    for (let passed = 0; passed < ms; passed += turnMs) await clock.advance(turnMs);
    end(hasSucceeded);
    await clock.advance(250);
  };
  return { clock, sampler, sync };
}

test.each([
  { when: 'the broker only waits for the disk', options: {}, expected: 400 },
  { when: 'three other fsyncs run in parallel', options: { others: 3 }, expected: 400 },
  { when: 'it waits behind a burst of fsyncs', options: { others: 799 }, expected: 2 },
  { when: 'it writes 1 MB', options: { bytes: 1e6 }, expected: 400 },
  { when: 'it writes 10 MB', options: { bytes: 1e7 }, expected: undefined },
  { when: 'the event loop is busy', options: { turnMs: 100 }, expected: undefined },
  { when: 'the process is paused', options: { turnMs: 400 }, expected: undefined },
  { when: 'it fails', options: { hasSucceeded: false }, expected: undefined },
])('an fsync of 400 ms counts as $expected when $when', async ({ options, expected }) => {
  const { sampler, sync } = createSampler();

  await sync(400, options);

  expect(sampler.typicalMs).toBe(expected);
});

test('the typical fsync time ignores outliers, and becomes unknown on an idle disk', async () => {
  const { clock, sampler, sync } = createSampler();

  for (const ms of [20, 0, 20, 900]) await sync(ms);
  expect(sampler.typicalMs).toBe(20);

  await clock.advance(6000);
  expect(sampler.typicalMs).toBeUndefined();
});

test('a fast fsync is sampled even under heavy write load, and its bytes do not count as load for the next fsync', async () => {
  const { clock, sampler, sync } = createSampler();

  await sync(20, { bytes: 1e8 });
  expect(sampler.typicalMs).toBe(20);

  await clock.advance(6000);
  await sync(400);
  expect(sampler.typicalMs).toBe(400);
});
