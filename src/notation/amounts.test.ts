import { expect, test } from 'vitest';
import { formatBytes } from './amounts.ts';

test.each([
  [0, '0 B'],
  [1023, '1023 B'],
  [1536, '1.5 KiB'],
  [150 * 1024 ** 2, '150 MiB'],
  ['9007199254740993', '8192 TiB'],
  [null, '-'],
])('%s bytes are formatted as %s', (value, expected) => {
  expect(formatBytes(value)).toBe(expected);
});
