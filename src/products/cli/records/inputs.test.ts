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

/** Parses these bytes in chunks of this size. */
function parseBytes(input: InputFormat, bytes: Buffer, size: number, keySeparator?: string) {
  const reader = createInputReader(input, { keySeparator, emptyIsNull: false });
  const records = [];
  for (let at = 0; at < bytes.length; at += size) records.push(...reader.records(bytes.subarray(at, at + size)));
  return [...records, ...reader.last()].map(({ key, value }) => [key?.toString(), Buffer.from(value!).toString()]);
}

const forms: Record<string, (text: string) => Buffer> = {
  CRLF: (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'UTF-16LE': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'blank lines': (text) => Buffer.from(`\n${text.replaceAll('\n', '\n  \n\n')}`),
};

test.each(Object.keys(forms))('lines with %s give the same records as clean ones, in chunks of any size', (form) => {
  const expected = [
    ['jörg', 'tea Ċ🍵'],
    ['bob', 'cake'],
  ];
  const ndjson = expected.map(([key, value]) => `${JSON.stringify({ key, value })}\n`).join('');

  for (const size of [1, 2, 7, 1000]) {
    expect(parseBytes('text', forms[form]!('jörg:tea Ċ🍵\nbob:cake\n'), size, ':')).toEqual(expected);
    expect(parseBytes('ndjson', forms[form]!(ndjson), size)).toEqual(expected);
  }
});

test('binary lines keep their bytes', () => {
  const line = Buffer.from([0, 0xfc, 13, 0xff, 1]);
  const reader = createInputReader('text', { keySeparator: undefined, emptyIsNull: false });

  expect([...reader.records(line), ...reader.last()].map(({ value }) => value)).toEqual([line]);
});

test('a line without the key separator is refused', () => {
  expect(() => parseBytes('text', Buffer.from('a:1\n\nb 2\n'), 100, ':')).toThrow('Line 3 of the input: the key separator ":" is missing');
});

test.each([
  { input: 'ndjson', text: '{"value":1}\n\n{"value":"Müller"}\n', place: 'Line 3 of the input' },
  { input: 'ndjson', text: '{"value":1}\n{"value":"Müller"}', place: 'Line 2 of the input' },
  { input: 'json', text: '[\n{"value":"Müller"}]', place: 'stdin:2' },
] as const)('$input in Windows-1252 is refused at $place', ({ input, text, place }) => {
  expect(() => parseBytes(input, Buffer.from(text, 'latin1'), 100)).toThrow(`${place}: the text is not valid UTF-8. Save it with`);
});
