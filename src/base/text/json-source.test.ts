import { expect, test } from 'vitest';
import { endOfString, hasTooManyEscapes, hasTooManyValues } from './json-source.ts';

test('endOfString skips millions of escapes, and stops at the end of an incomplete string', () => {
  const quoted = JSON.stringify('"\\'.repeat(4_000_000));

  expect(endOfString(`${quoted},"b"`, 0)).toBe(quoted.length);
  expect(endOfString('"a\\', 0)).toBe(3);
});

test('a long JSON text is rejected only for having too many values or escapes, not for its length', () => {
  expect([500_000, 600_000].map((count) => hasTooManyValues(`[${'1234,'.repeat(count)}1]`))).toEqual([false, true]);
  expect(['['.repeat(9_000), '['.repeat(600_000), `["${'['.repeat(600_000)}"]`].map(hasTooManyValues)).toEqual([false, true, false]);
  expect([1_000_000, 1_100_000].map((count) => hasTooManyEscapes('abc\x01'.repeat(count)))).toEqual([false, true]);
});
