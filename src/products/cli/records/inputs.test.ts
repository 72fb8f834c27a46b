import { expect, test } from 'vitest';
import { createInputReader, type InputFormat } from './inputs.ts';

/** Parses an input that arrives in these chunks, and returns the values of its records. */
function parseValues(input: InputFormat, ...chunks: string[]): (string | null)[] {
  const reader = createInputReader(input, { keySeparator: undefined, emptyIsNull: false });
  const records = [...chunks.flatMap((chunk) => [...reader.records(Buffer.from(chunk))]), ...reader.last()];
  return records.map(({ value }) => value?.toString() ?? null);
}

test('text and ndjson input is parsed with LF or CRLF line ends, even if a line is split across chunks', () => {
  expect(parseValues('text', 'a\r\nb\n\r\nc\r', '\nd\re\r\n', 'f')).toEqual(['a', 'b', '', 'c', 'd\re', 'f']);
  expect(parseValues('ndjson', '{"value":"a"}\r\n\r\n{"value":"b"}\r', '\n')).toEqual(['a', 'b']);
});

test('raw input becomes the value of a single record', () => {
  expect(parseValues('raw', '\uFEFFa\r\n', 'b\n')).toEqual(['\uFEFFa\r\nb\n']);
});

test('JSON input may start with a byte order mark', () => {
  expect(parseValues('ndjson', '\uFEFF{"value":"a"}\n{"value":"b"}\n')).toEqual(['a', 'b']);
  expect(parseValues('json', '\uFEFF[{"value":"a"}]')).toEqual(['a']);
  expect(() => parseValues('ndjson', '{"value":"a"}\n\uFEFF{"value":"b"}\n')).toThrow('Line 2 of the input');
});
