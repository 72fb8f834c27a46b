import { expect, test } from 'vitest';
import { andThen, orElse } from './maybe-promise.ts';

test('andThen returns a promise only if it gets one', async () => {
  const double = (value: number) => 2 * value;

  expect(andThen(1, double)).toBe(2);
  await expect(andThen(Promise.resolve(1), double)).resolves.toBe(2);
});

test('orElse recovers from a thrown error at once, and from a rejection later', async () => {
  const fail = (): string => {
    throw new Error('failed');
  };

  expect(orElse(() => 'done', String)).toBe('done');
  expect(orElse(fail, String)).toBe('Error: failed');
  await expect(orElse(async () => fail(), String)).resolves.toBe('Error: failed');
});
