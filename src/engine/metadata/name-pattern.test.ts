import { expect, test } from 'vitest';
import { compileNamePattern, splitNamePattern } from './name-pattern.ts';

test.each([
  ['orders', 'orders', true],
  ['orders', 'orders-old', false],
  ['orders.*', 'orders-old', true],
  ['old', 'orders-old', false],
  ['a|ab', 'ab', true],
  ['(?i)ORDERS', 'orders', true],
  ['\\w+-[0-9]{2}', 'orders-17', true],
  ['\\pL+', 'orders', true],
  ['', 'orders', false],
  ['([a-z]{1,10}-?){1,20}', 'orders-of-today', true],
  ['[]{1000}a-z]+', 'orders', true],
])("the regular expression '%s' matches '%s': %s", (pattern, topic, expected) => {
  expect(compileNamePattern(pattern)(topic)).toBe(expected);
});

test.each(['*', '(', 'a{2,1}', '(?=a)', '\\1', 'x'.repeat(1025), '(a{60}b){40}', '.{1000}.{1000}.{1000}', '([a-z]{3}){1000}'])(
  "the invalid regular expression '%s' is rejected",
  (pattern) => {
    expect(() => compileNamePattern(pattern)).toThrow(expect.objectContaining({ errorName: 'INVALID_REGULAR_EXPRESSION' }));
  },
);

test('a regular expression that causes catastrophic backtracking in other engines matches in linear time', () => {
  const matches = compileNamePattern('(a+)+(a+)+(a+)+b');

  // A backtracking engine would need more than 2^249 steps.
  expect(matches('a'.repeat(249))).toBe(false);
});

test.each(['(b|c…)', '[b|c…]', '[]|c…]', '[^]|c…]', '[[:alpha:]|c…]', 'b\\|c…', '\\Qb|c…\\E', '(?i)b|c…'])(
  'a long regular expression is not split inside %s',
  (template) => {
    const parts = ['a'.repeat(1_000), template.replace('…', 'c'.repeat(100))];

    expect([...splitNamePattern(parts.join('|'))]).toEqual(parts);
  },
);
