import { expect, test } from 'vitest';
import { linesOf, pathOfLine } from './json-lines.ts';

const text = ' {"a\\"": [12345678901234567890, { }], "b" : {"c":"}"}} ';

test('each line has the path and the unchanged text of its value', () => {
  const lines = [...linesOf(text, () => false)];

  expect(lines.map((line) => [pathOfLine(line).join('/'), text.slice(line.start, line.end), line.hasComma])).toEqual([
    ['', '{', false],
    ['a"', '[', false],
    ['a"/0', '12345678901234567890', true],
    ['a"/1', '{ }', false],
    ['', ']', true],
    ['b', '{', false],
    ['b/c', '"}"', false],
    ['', '}', false],
    ['', '}', false],
  ]);
});

test('a folded object or array is one line', () => {
  expect([...linesOf(text, (_, depth) => depth === 1)].map(({ kind }) => kind)).toEqual(['open', 'folded', 'folded', 'close']);
});

test('JSON that is nested 5,000 levels deep is shown in only 61 lines', () => {
  expect([...linesOf('['.repeat(5_000) + ']'.repeat(5_000), () => false)]).toHaveLength(61);
});
