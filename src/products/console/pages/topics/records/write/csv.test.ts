import { expect, test } from 'vitest';
import { type ByteFormat, showBytes } from '#text';
import { encodeText, parseHex } from '../../../../decode/bytes.ts';
import type { ShownRecord } from '../shown-record.ts';
import { recordToCsv } from './csv.ts';

function toRow(fields: Partial<ShownRecord>, format: ByteFormat = 'auto'): Promise<string> {
  const decoder = { format, headerName: '', decode: (bytes: Uint8Array) => showBytes(bytes, format) };
  const record = { topic: 'orders', partition: 1, offset: 2, timestamp: 0, key: null, value: null, headers: [], ...fields };
  return recordToCsv(record, { key: { ...decoder, part: 'key' }, value: { ...decoder, part: 'value' } });
}

const rowWith = (cell: string) => `"orders",1,2,1970-01-01T00:00:00.000Z,,${cell},\r\n`;

test.each<(string | null)[]>([
  ['a "quoted", text\nwith lines', '"a ""quoted"", text\nwith lines"'],
  ['', '""'],
  [null, ''],
  ['=HYPERLINK("x")', `"'=HYPERLINK(""x"")"`],
  ...['\r=1+1', '\t=a', ' =a', '＝a', "'a", '-1.5', '007', '1e5', 'SEPT2', '2024-01-02', 'TRUE'].map((text) => [text, `"'${text}"`]),
  ...['order-17', '3f2a', 'tee', '[1]', 'Ørjan 2'].map((text) => [text, `"${text}"`]),
])('the value %j becomes the cell %j', async (value, cell) => {
  expect(await toRow({ value: value === null ? null : encodeText(value) })).toBe(rowWith(cell!));
});

test.each([
  { hex: '89504e47', format: 'auto', cell: `"'89 50 4e 47"` },
  { hex: '00000000000000ff', format: 'auto', cell: '"00 00 00 00 00 00 00 ff"' },
  { hex: '89504e47', format: 'integer', cell: '-1991225785' },
  { hex: '7fffffffffffffff', format: 'long', cell: `"'9223372036854775807"` },
] as const)('the bytes $hex in the format $format become the cell $cell', async ({ hex, format, cell }) => {
  expect(await toRow({ value: parseHex(hex) }, format)).toBe(rowWith(cell));
});

test('the headers of a record are written to CSV as a JSON list', async () => {
  const headers: [string, Uint8Array | null][] = [
    ['a', encodeText('b')],
    ['c', Uint8Array.of(0, 0, 0, 0xff)],
    ['d', null],
    ['retry_topic-attempts', Uint8Array.of(2)],
  ];

  expect(await toRow({ headers })).toContain(
    ',"[[""a"",""b""],[""c"",""00 00 00 ff""],[""d"",null],[""retry_topic-attempts"",""2""]]"\r\n',
  );
});
