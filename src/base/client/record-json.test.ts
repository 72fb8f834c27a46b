import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { LogRecord } from '#protocol';
import type { ValueFormat } from '#text';
import { type ParsedRecord, recordJson } from './record-json.ts';

const arbitraryBytes = fc.option(
  fc
    .oneof(
      fc.uint8Array({ maxLength: 20 }),
      fc.string({ unit: 'grapheme' }).map((text) => Buffer.from(text)),
    )
    .map((each) => Buffer.from(each)),
);
const arbitraryRecord: fc.Arbitrary<LogRecord> = fc.record({
  offset: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
  timestamp: fc.bigInt({ min: -1n, max: 2n ** 63n - 1n }),
  key: arbitraryBytes,
  value: arbitraryBytes,
  headers: fc.array(fc.record({ key: fc.string({ unit: 'grapheme' }), value: arbitraryBytes }), { maxLength: 4 }),
});

const toBytes = (value: Buffer | string | null) => (typeof value === 'string' ? Buffer.from(value) : value);
const written = ({ key, value, headers, timestamp, ...rest }: ParsedRecord) => ({
  ...rest,
  key,
  value: toBytes(value),
  headers: (headers ?? []).map((header) => ({ key: header.key, value: toBytes(header.value) })),
  timestamp: BigInt(timestamp!),
});

test.each<ValueFormat>(['json', 'text', 'base64'])('a record is unchanged after it is formatted as %s and parsed again', async (format) => {
  await fc.assert(
    fc.property(arbitraryRecord, (record) => {
      const line = recordJson.recordAsJson(JSON.stringify('orders'), 3, record, format);

      const { sourceOffset, ...read } = written(recordJson.parseRecord(line));

      expect(line).not.toContain('\n');
      expect({ ...read, offset: sourceOffset }).toEqual({ topic: 'orders', partition: 3, ...record });
    }),
  );
});

const recordWith = (value: string): LogRecord => ({ offset: 7n, timestamp: 5n, key: null, value: Buffer.from(value), headers: [] });

test.each([
  { value: '{"id":12345678901234567890,"1":1.0}', json: '{"id":12345678901234567890,"1":1.0}', because: 'an object is embedded unchanged' },
  { value: ' [1,\r\n2]', json: ' [1,  2]', because: 'line breaks become spaces' },
  { value: '{"id":', json: '"{\\"id\\":"', because: 'it is not valid JSON' },
  { value: '5', json: '"5"', because: 'only objects and arrays are embedded' },
  { value: '', json: '""', because: 'it is empty' },
  { value: '{"base64":"AA=="}', json: '{"base64":"eyJiYXNlNjQiOiJBQT09In0="}', because: 'it would be decoded when it is written again' },
])('the value $value is formatted as $json, because $because', ({ value, json }) => {
  const line = recordJson.recordAsJson('"a"', 0, recordWith(value));

  expect(line).toBe(`{"topic":"a","partition":0,"offset":7,"timestamp":5,"key":null,"value":${json},"headers":[]}`);
  expect(String(toBytes(recordJson.parseRecord(line).value))).toBe(value.trimStart().replaceAll(/[\r\n]/g, ' '));
});

test('a value that is nested more than 50 levels deep is formatted as a string, because many parsers would reject it', () => {
  const nested = (depth: number) => `${'[{"a":"]"},'.repeat(depth - 1)}[]${']'.repeat(depth - 1)}`;
  const formatted = (value: string) => (JSON.parse(recordJson.recordAsJson('"a"', 0, recordWith(value))) as { value: unknown }).value;

  expect(formatted(nested(50))).toEqual(JSON.parse(nested(50)));
  expect(formatted(nested(51))).toBe(nested(51));
});

test.each([
  { json: '{"value":{"id":12345678901234567890, "b":"}\\""}}', value: '{"id":12345678901234567890, "b":"}\\""}' },
  { json: '{"value":1, "key":"a","v\\u0061lue" : [1.0] }', value: '[1.0]' },
  { json: '{"value":12345678901234567890}', value: '12345678901234567890' },
  { json: '{"value":true}', value: 'true' },
  { json: '{"value":{}}', value: '{}' },
  { json: '{"value":"text"}', value: 'text' },
  { json: '{"value":null}', value: null },
])('the JSON $json is parsed as a record with the value $value', ({ json, value }) => {
  expect(recordJson.parseRecord(json).value).toBe(value);
  expect([...recordJson.parseRecords(` [{"value":"first"} , ${json}, ${json}] `)].flat().map((record) => record.value)).toEqual([
    'first',
    value,
    value,
  ]);
});

test('a long JSON array of records is parsed in several chunks', () => {
  const values = Array.from({ length: 20_000 }, (_, index) => (index % 2 === 0 ? `text ${index}` : [index, '],[']));

  const groups = [...recordJson.parseRecords(JSON.stringify(values.map((value) => ({ value }))))];

  expect(groups.length).toBeGreaterThan(5);
  expect(groups.flat().map(({ value }) => value)).toEqual(values.map((value) => (Array.isArray(value) ? JSON.stringify(value) : value)));
});

const longArray = `${'{"value":"x"},'.repeat(10_000)}{"value":"x"}`;
test.each([
  { text: `[${longArray}`, because: 'the end is missing' },
  { text: `[${longArray},]`, because: 'an element is missing at the end' },
  { text: `[${' '.repeat(100_000)},${longArray}]`, because: 'an element is missing at the start' },
  { text: `[${longArray}] 1`, because: 'text follows the array' },
  { text: `[${longArray},{"value":"x"]}`, because: 'the brackets do not match' },
])('a long array of records is rejected if $because', ({ text }) => {
  expect(() => [...recordJson.parseRecords(text)]).toThrow(SyntaxError);
});

test('the error for an invalid record in a long array has the position of the record', () => {
  expect(() => [...recordJson.parseRecords(`[${longArray},{}]`)]).toThrow(expect.objectContaining({ index: 10_001 }));
});

test('parsing a record from JSON keeps duplicate headers, in order', () => {
  const headers = [
    ['a', '1'],
    ['b', null],
    ['a', '2'],
  ];

  expect(recordJson.parseRecord(JSON.stringify({ value: '', headers })).headers).toEqual([
    { key: 'a', value: '1' },
    { key: 'b', value: null },
    { key: 'a', value: '2' },
  ]);
});

test.each([
  { json: [], error: 'a record must be a JSON object' },
  { json: {}, error: '"value" is missing' },
  { json: { value: '', key: 1 }, error: '"key" must be a string, null or' },
  { json: { value: '\ud800' }, error: '"value" is not valid Unicode' },
  { json: { value: { base64: '%' } }, error: '"value" is not base64' },
  { json: { value: '', valeu: '' }, error: 'unknown field "valeu"' },
  { json: { message: 'tea' }, error: '"value" is missing, and there is an unknown field "message". A record looks like' },
  { json: { records: [{ value: 'tea' }] }, error: 'unknown field "records". Send several records as an array' },
  { json: { value: '', partition: -1 }, error: '"partition" must be a non-negative integer' },
  { json: { value: '', timestamp: 'now' }, error: '"timestamp" is not an integer' },
  { json: { value: '', timestamp: '9223372036854775808' }, error: '"timestamp" is not an integer' },
  { json: { value: '', headers: { '\ud800': 'a' } }, error: '"headers" is not valid Unicode' },
  { json: { value: '', headers: ['a'] }, error: 'a header must be a pair' },
])('the JSON $json is rejected as a record: $error', ({ json, error }) => {
  expect(() => recordJson.parseRecord(JSON.stringify(json))).toThrow(error);
});

test('a JSON value with millions of line breaks is not embedded as JSON, because replacing them would take a second', () => {
  expect(recordJson.valueAsJson(Buffer.from(`[${'\n'.repeat(2_000_000)}]`), 'json').slice(0, 10)).toBe('{"base64":');
});
