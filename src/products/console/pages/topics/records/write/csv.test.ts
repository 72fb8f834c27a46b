import { expect, test } from 'vitest';
import { encodeText } from '../../../../decode/bytes.ts';
import { recordToCsv } from './csv.ts';

const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const record = { topic: 'orders', partition: 1, offset: 2, timestamp: 0, headers: [] };

test.each([
  ['a "quoted", text\nwith lines', '"a ""quoted"", text\nwith lines"'],
  ['', '""'],
  [null, ''],
  ['=HYPERLINK("x")', `"'=HYPERLINK(""x"")"`],
  ['-1.5', '"-1.5"'],
])('the value %j becomes the cell %s', (value, cell) => {
  const row = recordToCsv({ ...record, key: null, value: value === null ? null : encodeText(value) }, decode);

  expect(row).toBe(`orders,1,2,1970-01-01T00:00:00.000Z,,${cell},\r\n`);
});

test('the headers of a record are written to CSV as a JSON list', () => {
  const headers: [string, Uint8Array | null][] = [
    ['a', encodeText('b')],
    ['c', Uint8Array.of(0xff)],
    ['d', null],
    ['retry_topic-attempts', Uint8Array.of(2)],
  ];

  expect(recordToCsv({ ...record, key: null, value: null, headers }, decode)).toContain(
    ',"[[""a"",""b""],[""c"",""ff""],[""d"",null],[""retry_topic-attempts"",""2""]]"\r\n',
  );
});
