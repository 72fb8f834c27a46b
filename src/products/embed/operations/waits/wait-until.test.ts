import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { waitUntil } from './wait-until.ts';

test('the error of a wait rounds its timeout', async () => {
  const wait = waitUntil(new NodeClock(), 'start', () => 'no controller', { timeout: 1.570267 });

  await expect(wait).rejects.toThrow('start: timed out after 2 ms.');
});
