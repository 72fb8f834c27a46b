import { expect, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { createRecordFilter, type FilterQuery } from '../filter/record-filter.ts';
import { searchBatches } from './search-batches.ts';

const json =
  '{"id":9007199254740993,"customer":{"country":"NZ","name":"Zoë"},"items":[{"name":"Green tea","price":5},{"name":"cup","price":12.5}],"paid":true,"note":null,"order id":"7","at":"2026-11-25T08:30:00Z"}';

function matches(query: FilterQuery, { key = 'alice', value = json }: { key?: string; value?: string | Buffer | null } = {}): boolean {
  const headers = [
    { key: 'type', value: Buffer.from('paid') },
    { key: 'Trace', value: null },
  ];
  const bytes = value === null ? null : Buffer.from(value as string);
  return createRecordFilter(query)!.matches({ offset: 0n, timestamp: 0n, key: Buffer.from(key), value: bytes, headers });
}

test.each([
  ['$.customer.country=NZ', true],
  ['$.customer.country = "NZ"', true],
  ['$.customer.country=nz', false],
  ['$.customer.country==NZ', true],
  ['$.items[0].price === 5', true],
  ['$.items[0].price!==5', false],
  ['$.customer~ZOË', true],
  ['$.customer.country!=NZ', false],
  ['$.customer.missing!=NZ', true],
  ['$.customer.missing=undefined', false],
  ['$.customer~zoë', true],
  ['$.customer.name=Zoë', true],
  ['$.items[0].price=5.0', true],
  ['$.items[0].price="5"', false],
  ['$.items[0].price>=5', true],
  ['$.items[0].price<5', false],
  ['$.items[*].price>12', true],
  ['$.items[*].price>13', false],
  ['$.items[*].name~TEA', true],
  ['$.items[2].name~tea', false],
  ['$.items.length=2', true],
  ['$.paid=true', true],
  ['$.note=null', true],
  ['$.note<1', false],
  ["$['order id']=7", true],
  ['$["order id"]<10', true],
  ['$.at>2026-11-25', true],
  ['$.at<=2026-11-25', false],
  ['$.id=9007199254740993', true],
  ['$.id=9007199254740992', false],
  ['$.id>9007199254740992', true],
])('where=%s is %s', (condition, expected) => {
  expect(matches({ where: [condition] })).toBe(expected);
});

test.each([
  ['=12.3', '12.30', true],
  ['=1230', '1230.00', true],
  ['!=100', '100.00', false],
  ['="12.3"', '12.30', false],
  ['=123', '0123', false],
  ['>12345678901234567890.00', '12345678901234567890.01', true],
  ['=12345678901234567890.00', '12345678901234567890.01', false],
  ['=2026-01-01T10:00:00Z', '2026-01-01T10:00:00.000Z', true],
  ['>=2026-01-01T10:00:00Z', '2026-01-01T10:00:00.000Z', true],
  ['>2026-01-01T10:00:00Z', '2026-01-01T10:00:00.000000001Z', true],
  ['<2026-01-01T11:30:00+01:00', '2026-01-01T11:00:00.000Z', false],
  ['=2026-01-01T11:00:00 01:00', '2026-01-01T10:00:00Z', true],
  ['=2026-01-01 10:00', '2026-01-01T10:00:00+02:00', true],
  ['<2026-01-01T10:00:00Z', '2026-01-01', true],
])('with the filter where=$.a%s, a record with the decimal or time "%s" matches: %s', (condition, text, expected) => {
  const batches = buildRecordBatch({ records: [{ value: Buffer.from(`{"a":"${text}"}`), timestamp: 1n }] });
  const search = { batches, aborted: [], filter: { where: [`$.a${condition}`] }, offset: 0n, end: 1n, limit: 1, maxBytes: 1000 };

  expect(searchBatches(search).matches.length === 1).toBe(expected);
});

test.each(['tea', '{"a":', '', null])('a value that is not JSON meets no condition: %s', (value) => {
  expect(matches({ where: ['$.a!=1'] }, { value })).toBe(false);
});

test('an object with large integers is compared as JSON', () => {
  const value = '{"a":{"id":99999999999999999999}}';

  expect(matches({ where: ['$.a=99999999999999999999'] }, { value })).toBe(false);
  expect(matches({ where: ['$.a~99999999999999999999', '$.a.id=99999999999999999999'] }, { value })).toBe(true);
});

test.each(['customer=NZ', '$.customer', '$customer=1', '$.a..b=1', '$.[0]=1'])(
  'an invalid condition is an error that shows examples: %s',
  (text) => {
    expect(() => createRecordFilter({ where: [text] })).toThrow(`such as $.customer.country=NZ or $.items[0].price>=5, not "${text}"`);
  },
);

test.each([
  ['green TEA', true],
  ['zoë', true],
  ['zoË', true],
  ['ALICE', true],
  ['Paid', true],
  ['trace', true],
  ['coffee', false],
  ['', true],
])('contains=%s gives %s, ignoring case in the key, the value and the headers', (text, expected) => {
  expect(matches({ contains: [text] })).toBe(expected);
});

test('text is found at each position of a large value', () => {
  for (const position of [0, 1, 65_280, 65_290, 65_530, 65_536, 200_000 - 6]) {
    const value = Buffer.alloc(200_000, 'Nee');
    value.write('NEEDLE', position);

    expect(matches({ contains: ['needle'] }, { value }), String(position)).toBe(true);
  }
});

test('a search ignores the case of ASCII letters, but does not match other bytes that differ only in the case bit', () => {
  // Between upper and lower case, a letter differs in one bit. The characters around the letters differ in the same bit.
  for (const [text, other] of ['@`', '[{', '^~', '÷×', '09'].map((pair) => [...pair] as [string, string]))
    expect([text, other].map((value) => matches({ contains: [text] }, { value, key: '' }))).toEqual([true, false]);
});

test('a record must meet all conditions', () => {
  expect(matches({ key: 'alice', header: ['type:paid'], contains: ['tea', 'cup'], where: ['$.paid=true'] })).toBe(true);
  expect(matches({ key: 'alice', contains: ['tea', 'coffee'] })).toBe(false);
  expect(matches({ key: 'Alice', contains: ['tea'] })).toBe(false);
  expect(matches({ header: ['type:open'], contains: ['tea'] })).toBe(false);
});

test('the search text is limited to 250 bytes', () => {
  expect(matches({ contains: ['x'.repeat(250)] })).toBe(false);
  expect(() => createRecordFilter({ contains: ['ë'.repeat(126)] })).toThrow('at most 250 bytes, not 252');
  expect(() => createRecordFilter({ where: [`$.a~${'x'.repeat(251)}`] })).toThrow('at most 250 bytes, not 251');
});

test('a deeply nested value does not overflow the stack, and a value with over 10,000 levels is too large to search', () => {
  const nested = (depth: number) => ({ value: `${'['.repeat(depth)}"tea"${']'.repeat(depth)}` });

  expect(matches({ where: ['$~coffee'] }, nested(10_000))).toBe(false);
  expect(matches({ where: ['$[0]=9007199254740993'] }, nested(10_000))).toBe(false);
  expect(() => matches({ where: ['$~tea'] }, nested(200_000))).toThrow('too many JSON values');
});

test.each([
  ['Jörg', String.raw`{"name":"J\u00F6rg"}`],
  ['東京 😀', String.raw`["\u6771\u4eac \ud83d\ude00"]`],
  ['a/b', String.raw`{"path":"a\/b"}`],
  ['say "hi"', String.raw`{"text":"say \"hi\""}`],
  ['<b>', String.raw`{"html":"\u003cb\u003e"}`],
  [String.raw`C:\new`, String.raw`C:\new`],
  ['"country": "NZ"', '{"country":"NZ"}'],
  ['"country": "NZ"', '{"country": "NZ"}'],
  ['"name": "Jörg"', String.raw`{"name":"J\u00F6rg"}`],
  ['ørjan', 'Ørjan'],
  ['ØRJAN', String.raw`"\u00f8rjan"`],
  ['москва', 'МОСКВА'],
  ['ΟΔΟΣ', 'οδοσήμανση'],
])('a search for %s finds it in %s', (text, value) => {
  const batches = buildRecordBatch({ records: ['other', value].map((each) => ({ value: Buffer.from(each), timestamp: 1n })) });

  const { matches } = searchBatches({ batches, aborted: [], filter: { contains: [text] }, offset: 0n, end: 2n, limit: 9, maxBytes: 9_999 });

  expect(matches).toEqual([{ firstOffset: 1n, lastOffset: 1n }]);
});

test.each([
  ['5', '0000000000000005'],
  ['-5', 'fffffffb'],
  ['9223372036854775807', '7fffffffffffffff'],
  ['1.5', '3ff8000000000000'],
  ['123e4567-e89b-12d3-a456-426614174000', '123e4567e89b12d3a456426614174000'],
])('a search for %s finds the binary key %s, which is shown as that text', (text, hex) => {
  const records = ['0000000000000006', hex].map((key) => ({ key: Buffer.from(key, 'hex'), value: null, timestamp: 1n }));
  const search = { batches: buildRecordBatch({ records }), aborted: [], offset: 0n, end: 2n, limit: 9, maxBytes: 9_999 };

  for (const filter of [{ key: text }, { contains: [text] }])
    expect(searchBatches({ ...search, filter }).matches).toEqual([{ firstOffset: 1n, lastOffset: 1n }]);
});

test('keyBase64 finds a binary key', () => {
  const records = [
    [0xff, 1, 2],
    [0xff, 1],
    [0xff, 2],
  ].map((key) => ({ key: Buffer.from(key), value: null, timestamp: 1n }));
  const search = { batches: buildRecordBatch({ records }), aborted: [], offset: 0n, end: 3n, limit: 9, maxBytes: 9_999 };

  expect(searchBatches({ ...search, filter: { keyBase64: '/wE=' } }).matches).toEqual([{ firstOffset: 1n, lastOffset: 1n }]);
});

test('filters see the decoded key and value, but keyBase64 sees the bytes', () => {
  const record = { offset: 0n, timestamp: 0n, key: Buffer.from([0, 1]), value: Buffer.from([0, 2]), headers: [] };
  const decoded = { key: { json: '"alice"', schema: { id: 1 } }, value: { json: '{"name":"Jörg"}', schema: { id: 2 } } };
  const filter = createRecordFilter({ key: 'alice', keyBase64: 'AAE=', contains: ['"name": "jörg"'], where: ['$.name=Jörg'] })!;

  expect([filter.matches(record, decoded), filter.matches(record)]).toEqual([true, false]);
  expect(createRecordFilter({ key: '"alice"', contains: ['"alice"'] })!.matches(record, decoded)).toBe(true);
});

test.each<[FilterQuery, string]>([
  [{ where: ['$.a=12340'] }, '12.34E+3'],
  [{ where: ['$.a=-1234'] }, '-123.4e1'],
  [{ contains: ['öğrenci'] }, '"ÖĞRENCİ"'],
  [{ where: ['$.a~kişi'] }, '"\\u212ai\\u015fi"'],
  [{ contains: ['şimdi'] }, '"\\u015eIMD\\u0130"'],
  [{ where: ['$.a~300 k°é'] }, '"300 \u212a°é"'],
])('a search for %j finds %s, although the bytes lack the text', (filter, source) => {
  const value = `{"a":${source}}`;
  const batches = buildRecordBatch({ records: [{ value: Buffer.from(value), timestamp: 1n }] });

  expect(matches(filter, { value })).toBe(true);
  expect(searchBatches({ batches, aborted: [], filter, offset: 0n, end: 1n, limit: 1, maxBytes: 1000 }).matches).toHaveLength(1);
});
