import { expect, test } from 'vitest';
import { shortText } from './short-text.ts';

test.each([
  { text: 'abcd', expected: 'abcd', because: 'it fits' },
  { text: 'ab😀', expected: 'ab😀', because: 'its last character fits' },
  { text: 'abcde', expected: 'abcd...', because: 'it is too long' },
  { text: 'abc😀', expected: 'abc...', because: 'a surrogate pair stays whole' },
  { text: 'ab😀c', expected: 'ab😀...', because: 'the pair ends at the limit' },
  { text: 'a\ud800', expected: 'a\ud800', because: 'different names must stay different' },
  { text: '', expected: '', because: 'it is empty' },
])('with a limit of 4, $text becomes $expected: $because', ({ text, expected }) => {
  expect(shortText(text, 4)).toBe(expected);
});
