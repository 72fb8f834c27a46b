import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Updates } from './time-slices.ts';

let frameMs = 0;
beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('requestAnimationFrame', (callback: () => void) => {
    callback();
    // The next task reads the time when the browser has painted.
    vi.spyOn(performance, 'now').mockReturnValueOnce(performance.now() + frameMs);
  });
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test.each([
  { frame: 2, expected: 10 },
  { frame: 100, expected: 2 },
])('if rendering a change takes $frame ms, the view is updated $expected times per second', ({ frame, expected }) => {
  frameMs = frame;
  let count = 0;
  const updates = new Updates(() => count++);

  for (let ms = 0; ms <= 1_000; ms++) {
    updates.request();
    vi.advanceTimersByTime(1);
  }

  expect(count).toBeGreaterThanOrEqual(expected - 1);
  expect(count).toBeLessThanOrEqual(expected + 1);
});
