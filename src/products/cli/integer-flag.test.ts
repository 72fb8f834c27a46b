import { expect, test } from 'vitest';
import { parseInt64Flag, parseIntegerFlag } from './integer-flag.ts';

test.each(['', '0', '10', '1e0', '0x1', '1.0', ' 1', '1,000'])('a flag from 1 to 9 refuses "%s", and names its range', (text) => {
  expect(() => parseIntegerFlag('--count', text, 1, 9)).toThrow(`--count=${text}: must be an integer from 1 to 9.`);
});

test('an offset keeps all its digits, and may have a sign', () => {
  expect(['9223372036854775807', '+5', '-5'].map((text) => parseInt64Flag('--shift-by', text))).toEqual([2n ** 63n - 1n, 5n, -5n]);
  expect(() => parseInt64Flag('--shift-by', '9223372036854775808')).toThrow('must be an integer.');
});
