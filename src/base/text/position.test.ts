import { expect, test } from 'vitest';
import { parsePosition } from './position.ts';

test.each([
  ['beginning', { at: 'beginning' }],
  ['end', { at: 'end' }],
  ['17', { at: 'offset', offset: 17n }],
  ['earliest', { at: 'beginning' }],
  ['1764057600000', { at: 'offset', offset: 1764057600000n }],
  ['-0', { at: 'end' }],
  ['newest:5', { at: 'newest', count: 5n }],
  ['group:a:b', { at: 'group', group: 'a:b' }],
  ['2025-11-25T08:00:00Z', { at: 'time', timestamp: 1764057600000n }],
  ['2028-02-29T00:30+01:00', { at: 'time', timestamp: BigInt(Date.UTC(2028, 1, 28, 23, 30)) }],
  ['+5', { at: 'after beginning', count: 5n }],
  ['-5', { at: 'before end', count: 5n }],
  ['@1764057600000', { at: 'time', timestamp: 1764057600000n }],
  ['@2025-11-25T08:00:00Z', { at: 'time', timestamp: 1764057600000n }],
  ['s@1764057600000', { at: 'time', timestamp: 1764057600000n }],
])('the position %s is parsed as %o', (text, expected) => {
  expect(parsePosition(text)).toEqual(expected);
});

test.each(['', 'group:', 'newest:', 'newest:-1', '@-1', '1e3', '2026-02-29', '2026-04-31T08:30+01:00'])(
  '"%s" is not a position',
  (text) => {
    expect(parsePosition(text)).toBeUndefined();
  },
);
