import { expect, test } from 'vitest';
import { CopySpeed } from './copy-speed.ts';

test('the remaining time is estimated from the throttle at first, and then from the measured speed', () => {
  const speed = new CopySpeed();

  expect(speed.estimate(0, 1000, 2000).remainingMs).toBe(2000);
  expect(speed.estimate(5000, 500, 1000).remainingMs).toBe(5000);
});

test('moves whose remaining bytes do not decrease have no time estimate, and count as stuck after a while', () => {
  const speed = new CopySpeed();
  speed.estimate(0, 1000, 2000);

  expect(speed.estimate(5000, 1100, 2000)).toEqual({ remainingMs: -1, isStuck: false });
  expect(speed.estimate(26_000, 1500, 2000)).toEqual({ remainingMs: -1, isStuck: true });
});
