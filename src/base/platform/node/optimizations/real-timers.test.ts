import perfHooks from 'node:perf_hooks';
import { expect, onTestFinished, test, vi } from 'vitest';
import { performance } from './real-timers.ts';

test('a spy on performance.now does not stop the real clock', () => {
  const before = performance.now();
  const spy = vi.spyOn(perfHooks.performance, 'now').mockReturnValue(-1);
  onTestFinished(() => spy.mockRestore());

  expect(performance.now()).toBeGreaterThanOrEqual(before);
});
