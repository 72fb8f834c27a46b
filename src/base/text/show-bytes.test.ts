import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ByteFormat, byteFormats, showBytes, showHeader } from './show-bytes.ts';

/** The bytes start inside their buffer, like those of a fetched record. */
const bytesOf = (hex: string) => Buffer.from(`ff${hex}`, 'hex').subarray(1);
const uuid = '123e4567-e89b-42d3-a456-426614174000';

test.each([
  { hex: '0000000a', text: '10', guess: 'Integer' },
  { hex: 'ffffffff', text: '-1', guess: 'Integer' },
  { hex: '00000000000f1206', text: '987654', guess: 'Long' },
  { hex: '0020000000000001', text: '9007199254740993', guess: 'Long' },
  { hex: '8000000000000000', text: '-9223372036854775808', guess: 'Long' },
  { hex: 'c033fd70a3d70a3d', text: '-19.99', guess: 'Double' },
  { hex: uuid.replaceAll('-', ''), text: uuid, guess: 'UUID' },
  { hex: 'ff'.repeat(16), text: 'ff '.repeat(16).trim() },
  { hex: '000102', text: '00 01 02' },
  { hex: '611b5b324a', text: 'a\\u001b[2J' },
  { hex: '', text: '' },
])('the bytes "$hex" are shown as $text', ({ hex, text, guess }) => {
  expect(showBytes(bytesOf(hex))).toEqual({ text, guess });
});

test.each(['cake', '12345678', 'a\tb\r\nü!', 'sixteen letters!', uuid])(
  'the readable text %j is never mistaken for a binary number',
  (text) => {
    expect(showBytes(Buffer.from(text))).toEqual({ text });
  },
);

test.each<[ByteFormat, string, object]>([
  ['integer', '63616b65', { text: '1667328869' }],
  ['long', '3ff0000000000000', { text: '4607182418800017408' }],
  ['double', '0000000000000000', { text: '0' }],
  ['uuid', Buffer.from(uuid).toString('hex'), { text: uuid }],
  ['text', '00000001', { text: '\\u0000\\u0000\\u0000\\u0001' }],
  ['text', 'ff', { text: 'ff', problem: 'These bytes are not UTF-8.' }],
  ['long', '00000001', { text: '00 00 00 01', problem: 'Long needs 8 bytes, not 4.' }],
])('the explicit format %s shows the bytes %s as %j', (format, hex, shown) => {
  expect(showBytes(bytesOf(hex), format)).toEqual(shown);
});

test.each([
  ['kafka_dlt-original-partition', '00000003', '3'],
  ['kafka_dlt-original-offset', '0000000000001267', '4711'],
  ['kafka_original-timestamp', '0000019aba08b400', '1764057723904'],
  ['x-original-offset', '4000000000000000', '4611686018427387904'],
  ['kafka_deliveryAttempt', '00000002', '2'],
  ['retry_topic-attempts', '0a', '10'],
  ['retry_topic-backoff-timestamp', '019aba08b400', '1764057723904'],
  ['kafka_dlt-original-offset', '34373131', '4711'],
  ['kafka_dlt-original-offset', '', ''],
  ['kafka_dlt-original-timestamp-type', '6e6f6e65', 'none'],
])('the header %s with the bytes "%s" is shown as "%s", and is not marked as a guess', (name, hex, text) => {
  expect(showHeader(name, bytesOf(hex))).toEqual({ text });
});

test('no format shows a control character other than a tab or a line break', async () => {
  const formats = fc.constantFrom(...(Object.keys(byteFormats) as ByteFormat[]));
  const texts = fc.array(fc.integer({ min: 0, max: 0xa0 }), { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(texts, formats, (codes, format) => {
      expect(showBytes(Buffer.from(String.fromCharCode(...codes)), format).text).not.toMatch(/[^\P{Cc}\t\n\r]/u);
    }),
  );
});
