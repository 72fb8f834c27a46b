import { expect, test } from 'vitest';
import { indentJson } from './read.ts';

test('a schema is indented without a change to its strings, digits and order', () => {
  expect(indentJson('{"b":[9007199254740993,{}],"1":"a, \\"{: b"}')).toBe(
    '{\n  "b": [\n    9007199254740993,\n    {}\n  ],\n  "1": "a, \\"{: b"\n}',
  );
});
