import { expect, test } from 'vitest';
import { createPromiseTimers } from './promise-timers.ts';

const timers = createPromiseTimers(() => performance.now());

test('timers fire with their arguments, unless they were cleared, and an interval repeats until it is cleared', async () => {
  const calls: string[] = [];
  const note = (name: string) => void calls.push(name);

  timers.clearTimeout(timers.setTimeout(note, 1, 'cleared timeout'));
  timers.clearImmediate(timers.setImmediate(note, 'cleared immediate'));
  timers.setImmediate(note, 'immediate');
  timers.setTimeout(note, 1, 'timeout').unref();
  const interval = timers.setInterval(() => {
    if (calls.includes('interval')) timers.clearInterval(interval);
    note('interval');
  }, 1);

  await expect.poll(() => calls.length, { interval: 10 }).toBeGreaterThanOrEqual(4);
  await new Promise((resolve) => setTimeout(resolve, 5));
  expect(calls.sort()).toEqual(['immediate', 'interval', 'interval', 'timeout']);
});

test('a timer keeps the process alive until it is unreferenced or cleared', () => {
  const countTimeouts = () => process.getActiveResourcesInfo().filter((type) => type === 'Timeout').length;
  const others = countTimeouts();
  const timer = timers.setTimeout(() => {}, 60_000);

  const counts = [() => {}, () => timer.unref(), () => timer.ref(), () => timers.clearTimeout(timer), () => timer.unref().ref()].map(
    (change) => {
      change();
      return countTimeouts() - others;
    },
  );

  expect(counts).toEqual([1, 0, 1, 0, 0]);
});
