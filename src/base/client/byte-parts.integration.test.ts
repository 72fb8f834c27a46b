import { expect, test } from 'vitest';
import { collectGarbage } from '#platform/node/optimizations/heap-flags.ts';
import { ByteParts } from './byte-parts.ts';

test('a million parts of one byte need little memory', () => {
  const source = Buffer.from('abcdefghij');
  const parts = new ByteParts();
  collectGarbage();
  const before = process.memoryUsage().heapUsed;

  for (let index = 0; index < 1_000_000; index++) parts.push(source.subarray(index % 10, (index % 10) + 1));

  collectGarbage();
  expect(parts.size).toBe(1_000_000);
  expect(process.memoryUsage().heapUsed - before).toBeLessThan(50_000_000);
  expect(parts.take().equals(Buffer.alloc(1_000_000, source))).toBe(true);
  expect(parts.size).toBe(0);
});
