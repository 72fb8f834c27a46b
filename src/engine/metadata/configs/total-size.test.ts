import { expect, test } from 'vitest';
import { parseTotalSize, totalSizeRule } from './total-size.ts';

test.each([
  ['10GiB', { bytes: 10 * 2 ** 30 }],
  ['1.5 gb', { bytes: 1.5 * 2 ** 30 }],
  ['500000000', { bytes: 500_000_000 }],
  ['80%', { shareOfDisk: 0.8 }],
  ['-1', undefined],
])('log.retention.total.size=%s is valid', (text, size) => {
  expect([totalSizeRule.accepts(text), parseTotalSize(text)]).toEqual([true, size]);
});

test.each(['80', '0.8', '0', '0%', '0B', '101%', '-5GiB', '10G', '1,5GiB', '', 'off'])('log.retention.total.size=%s is refused', (text) => {
  expect(totalSizeRule.accepts(text)).toBe(false);
});
