import { expect, test } from 'vitest';
import { indentJson } from './json-text.ts';

test('indented JSON keeps the text of numbers and the order of keys', () => {
  expect(indentJson('{"b":12345678901234567890,"1":[],"0":[1.0,{}]}')).toBe(
    '{\n  "b": 12345678901234567890,\n  "1": [],\n  "0": [\n    1.0,\n    {}\n  ]\n}',
  );
});

test('deeply nested JSON is not much longer when it is indented', () => {
  const text = '['.repeat(500_000) + ']'.repeat(500_000);

  expect(indentJson(text).length).toBeLessThan(text.length + 5_000);
});

test('a string with millions of escapes keeps its text', () => {
  const string = `"${'\\"\\\\'.repeat(3_000_000)}"`;

  expect(indentJson(`{"a":${string}}`)).toBe(`{\n  "a": ${string}\n}`);
});
