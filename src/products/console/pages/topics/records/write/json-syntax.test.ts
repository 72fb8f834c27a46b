import { expect, test } from 'vitest';
import { findSyntaxError } from './json-syntax.ts';

test.each([
  ['{\n  "a": 1\n  "b": 2\n}', 'Line 3, column 3: expected a comma.'],
  ['{"a": tea}', 'Line 1, column 7: text needs double quotes.'],
  ['[1,]', 'Line 1, column 4: expected a value.'],
  ['{"a": 1', 'Line 1, column 8: expected }.'],
])('the first syntax error of %j has a position', (text, expected) => {
  expect(findSyntaxError(text)?.message).toBe(`This is not JSON. ${expected}`);
});

test('valid JSON has no syntax error and invalid JSON has one, even if the JSON is very deeply nested', () => {
  expect(findSyntaxError('{"a": 9007199254740993}')).toBeUndefined();
  expect(findSyntaxError('['.repeat(100_000))?.message).toMatch(/^This is not JSON/);
});
