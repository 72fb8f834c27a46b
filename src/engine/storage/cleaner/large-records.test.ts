import { expect, test, vi } from 'vitest';
import { createCompactedLog, put, readAllBatches } from './testing.ts';

test('a record with 300,000 headers can be found by timestamp and compacted without blocking the event loop', async () => {
  const { world, log, write, clean } = await createCompactedLog({ maxMessageBytes: 100_000, segmentBytes: 100_000 });
  const headers = Array(300_000).fill({ key: '', value: null });
  const records = [
    { ...put('a', 'old'), timestamp: 1n },
    { ...put('b', 'large'), timestamp: 2n, headers },
    { ...put('a', 'new'), timestamp: 3n },
  ];
  write(records, { compression: 'zstd' });
  const nextTurn = vi.spyOn(world.clock, 'nextTurn');

  const found = await log.reader.offsetForTimestamp(3n);
  expect(found?.offset).toBe(2n);
  expect(nextTurn.mock.calls.length).toBeGreaterThan(10);
  await clean();

  const kept = (await readAllBatches(log)).flatMap((batch) => [...batch.records()]);
  expect(kept.map(({ value, headers }) => `${value} ${headers.length}`)).toEqual(['large 300000', 'new 0']);
});
