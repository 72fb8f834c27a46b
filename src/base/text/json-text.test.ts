import { expect, test } from 'vitest';
import { allElements } from './json-path.ts';
import { indentJson, readableJson, valuesAt } from './json-text.ts';

test('indented JSON keeps the text of numbers and the order of keys', () => {
  expect(indentJson('{"b":12345678901234567890,"1":[],"0":[1.0,{}]}')).toBe(
    '{\n  "b": 12345678901234567890,\n  "1": [],\n  "0": [\n    1.0,\n    {}\n  ]\n}',
  );
});

test('indented JSON keeps the punctuation in strings', () => {
  expect(indentJson('{"1":"a, \\"{: b"}')).toBe('{\n  "1": "a, \\"{: b"\n}');
});

test('deeply nested JSON is not much longer when it is indented', () => {
  const text = '['.repeat(500_000) + ']'.repeat(500_000);

  expect(indentJson(text).length).toBeLessThan(text.length + 5_000);
});

test('a string with millions of escapes keeps its text', () => {
  const string = `"${'\\"\\\\'.repeat(3_000_000)}"`;

  expect(indentJson(`{"a":${string}}`)).toBe(`{\n  "a": ${string}\n}`);
});

test('readableJson replaces escapes with their characters, unless JSON needs the escape or the character is invisible', () => {
  expect(readableJson(String.raw`"\u00e9\ud83d\ude00\/"`)).toBe('"é😀/"');
  const kept = String.raw`"\\u00e9 \u0022 \u005c \n \u0000 \u202e \ud83d"`;
  expect(readableJson(kept)).toBe(kept);
});

test('the values at a JSON path keep their source text, even if a property name on the path contains escapes', () => {
  const text = String.raw` {"x":{"id":1}, "\u00e9" : [{"id":9007199254740993},{},{"id":"a,b"}]}`;

  expect(valuesAt(text, ['é', allElements, 'id'])).toEqual(['9007199254740993', '"a,b"']);
  expect(valuesAt(text, ['é', 1])).toEqual(['{}']);
  expect(valuesAt(text, ['id'])).toEqual([]);
  expect(valuesAt('{"a\\x":[,,', ['b'])).toEqual([]);
});
