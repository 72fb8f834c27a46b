import { expect, test } from 'vitest';
import { formatBytes, parseSize } from './amounts.ts';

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

test.each([
  ['7B', 7],
  ['1.5 kb', 1536],
  ['10MiB', 10 * 1024 ** 2],
  ['2 TB', 2 * 1024 ** 4],
  ['10', undefined],
  ['10 iB', undefined],
  ['-1 MiB', undefined],
])('the size "%s" is parsed as %s', (text, expected) => {
  expect(parseSize(text)).toBe(expected);
});
