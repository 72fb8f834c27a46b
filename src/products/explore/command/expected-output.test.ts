import { expect, test } from 'vitest';
import type { ReadRecord } from '#embed/explorer-interface.ts';
import { ExpectedOutput, type KeyRules } from './expected-output.ts';
import { isRandomId, type Result, resultOfLine } from './fields.ts';

/** @param text records as `key=value`, separated by spaces. A key alone is a tombstone */
function recordsOf(text: string): ReadRecord[] {
  return text.split(' ').map((each) => {
    const [key = '', value = null] = each.split('=');
    return { key, value, keyBytes: Buffer.from(key), valueBytes: value === null ? null : Buffer.from(value) } as ReadRecord;
  });
}

const stream: KeyRules = { isTable: false, ordered: 'all' };
const table: KeyRules = { isTable: true, ordered: 'all' };

test.each([
  { rules: stream, actual: 'b=1 a=1 a=2', lines: [], because: 'keys have no order among each other' },
  { rules: stream, actual: 'a=2 b=1 a=1', lines: ['out has another order: "a: 2", "a: 1"'], because: 'a key has an order' },
  { rules: { ...stream, ordered: new Set(['b']) }, actual: 'a=2 b=1 a=1', lines: [], because: 'the input of this key has no order' },
  { rules: stream, actual: 'b=1 a=2', lines: ['out lacks: "a: 1"'], because: 'each record of a stream counts' },
  { rules: stream, actual: 'a=1 b=1 b=1 a=2', lines: ['out also has: "b: 1"'], because: 'repeats count' },
  { rules: table, actual: 'b=1 a=2', lines: [], because: 'a table may leave out updates' },
  { rules: table, actual: 'c=1 b=1 a=2 c', lines: [], because: 'a tombstone deletes its key from a table' },
  {
    rules: table,
    actual: 'b=1 a=2 a=3',
    lines: ['out lacks: "a: 2"', 'out also has: "a: 3"'],
    because: 'the last update counts',
  },
])('the output $actual differs from the expected a=1 b=1 a=2 in $lines.length places: $because', ({ rules, actual, lines }) => {
  expect(new ExpectedOutput('out', recordsOf('a=1 b=1 a=2'), rules).compare(recordsOf(actual))).toEqual(lines);
});

const now = Date.UTC(2027, 0, 2);
const json = (value: object) => resultOfLine(JSON.stringify(value));

/** `message Booked { string account = 1; int32 cents = 2; Stamp at = 3; }`, with `message Stamp { int32 nanos = 2; }` */
function protobuf(account: string, cents: number, nanos: number): Result {
  const valueBytes = Buffer.concat([
    Buffer.from([0x0a, account.length]),
    Buffer.from(account),
    Buffer.from([0x10, cents, 0x1a, 2, 0x10, nanos]),
  ]);
  return { key: null, keyBytes: null, value: valueBytes.toString(), valueBytes };
}

test.each([
  { format: 'JSON', create: (cents: number, at: number) => json({ cents, meta: { at } }), varying: 'value.meta.at', field: 'value.cents' },
  {
    format: 'JSON within JSON',
    create: (cents: number, at: number) => json({ payload: JSON.stringify({ cents, at }) }),
    varying: 'value.payload.at',
    field: 'value.payload.cents',
  },
  { format: 'Protobuf', create: (cents: number, at: number) => protobuf('ann', cents, at), varying: 'value.3.2', field: 'value.2' },
  { format: 'a row', create: (cents: number, at: number) => resultOfLine(`Ann Lee|${cents}|${at}`), varying: 'value.2', field: 'value.1' },
])('in $format, a field that varies between runs is ignored, and the others are compared', ({ create, varying, field }) => {
  const expected = new ExpectedOutput('out', [create(5, 1)], stream);

  expected.learnFrom([create(5, 2)], now);

  expect(expected.varying).toEqual([varying]);
  expect(expected.compare([create(5, 3)])).toEqual([]);
  expect(expected.identify(create(5, 3))).toBe(expected.identify(create(5, 4)));
  expect(expected.compare([create(6, 3)])).toHaveLength(2);
  expect(expected.findChangedFields([create(6, 3)])).toEqual([field]);
});

test('a current time is ignored, although two runs share it', () => {
  const record = json({ due: '2020-05-01T00:00:00Z', minute: '2027-01-02T00:00Z', seconds: now / 1000 });
  const expected = new ExpectedOutput('out', [record], stream);

  expected.learnFrom([record], now);

  expect(expected.varying).toEqual(['value.minute', 'value.seconds']);
});

test('a generated id may skip numbers, but a second record with a new id is reported', () => {
  const payments = (...ids: number[]) => ids.map((paymentId) => json({ paymentId, paid: 7 }));
  const expected = new ExpectedOutput('out', payments(1, 2), stream);

  expect(expected.compare(payments(1, 52))).toEqual([]);
  expect(expected.compare(payments(1, 2, 3))).toEqual(['out also has: "{"paymentId":3,"paid":7}"']);
  expect(expected.compare([...payments(1), json({ paymentId: 2, paid: 8 })])).not.toEqual([]);
});

test('ignoring a field also ignores the fields within it', () => {
  const expected = new ExpectedOutput('out', [json({ meta: { attempts: 1 }, metal: 1 })], stream, ['value.meta']);

  expect(expected.compare([json({ meta: { attempts: 2 }, metal: 1 })])).toEqual([]);
  expect(expected.compare([json({ meta: { attempts: 1 }, metal: 2 })])).not.toEqual([]);
});

test('in a dump, a random id may differ between runs, but a status may not', () => {
  const expected = new ExpectedOutput('rows', [resultOfLine('0b9d6c1e-5a52-4f0e-9d0b-7c1f6f1d2a11|NEW')], stream);
  const second = [resultOfLine('7f3c2b9a-1d44-4c6b-8a55-0e2d9b7c4f02|ACTIVE')];

  expected.learnFrom(second, now, isRandomId);

  expect(expected.varying).toEqual(['value.0']);
  expect(expected.compare(second)).not.toEqual([]);
});
