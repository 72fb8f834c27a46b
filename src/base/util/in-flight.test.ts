import { expect, test } from 'vitest';
import { InFlight } from './in-flight.ts';

test('callers with the same key share a call until it ends, even if it fails', async () => {
  const calls = new InFlight<string>();

  const first = calls.join(() => Promise.reject(new Error('first')), 'a');
  const joined = calls.join(async () => 'joined', 'a');
  const other = calls.join(async () => 'other', 'b');

  expect(joined).toBe(first);
  await expect(first).rejects.toThrow('first');
  expect([await other, await calls.join(async () => 'later', 'a'), calls.size]).toEqual(['other', 'later', 0]);
});
