import { expect, test } from 'vitest';
import { diffLines } from '../../components/code-lines/diff-lines.ts';
import { formatSchema } from './schema-text.ts';

test('a formatted schema has one line for each short field, and its numbers keep all their digits', () => {
  const schema = '{"type":"record","fields":[{"name":"id","type":"long","default":9007199254740993},{"name":"a","type":["null","int"]}]}';

  expect(formatSchema(schema)).toBe(`{
  "type": "record",
  "fields": [
    {"name": "id", "type": "long", "default": 9007199254740993},
    {"name": "a", "type": ["null", "int"]}
  ]
}`);
});

test('a .proto file keeps its format', () => {
  expect(formatSchema('message A {\n  int32 a = 1;\n}\n')).toBe('message A {\n  int32 a = 1;\n}');
});

test('a diff ignores a new comma at the end of a line', () => {
  expect(diffLines('a,\nb,\nc', 'a,\nc,\nd')).toEqual([
    { kind: 'same', text: 'a,', number: 1 },
    { kind: 'removed', text: 'b,' },
    { kind: 'same', text: 'c,', number: 2 },
    { kind: 'added', text: 'd', number: 3 },
  ]);
});

test('a diff skips the unchanged lines that are far from a change', () => {
  const lines = Array.from({ length: 41 }, (_, index) => String(index + 1));

  const diff = diffLines(lines.join('\n'), lines.with(20, 'new').join('\n'));

  expect(diff.map(({ text }) => text).join(' ')).toBe('15 unchanged lines 16 17 18 19 20 21 new 22 23 24 25 26 15 unchanged lines');
});
