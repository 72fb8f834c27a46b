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

test.each([0, 1, 3, 6, 7])('the result is the same whether or not the expected size of %i bytes is right', (expectedSize) => {
  const parts = new ByteParts(expectedSize);

  for (const text of ['', 'abc', '', 'de', 'f']) parts.push(Buffer.from(text));
  const first = parts.take();
  parts.push(Buffer.from('x'));

  expect([String(parts.take()), String(first)]).toEqual(['x', 'abcdef']);
});

test('with an expected size, each part is copied when it arrives, so that take() has nothing left to copy', () => {
  const parts = new ByteParts(4);
  const part = Buffer.from('ab');

  parts.push(part);
  parts.push(part.fill('c'));

  expect(String(parts.take())).toBe('abcc');
});
