import avsc from 'avsc';
import { expect, test } from 'vitest';
import { PayloadError } from '../model/errors.ts';
import { array, avro, enumOf, field, fixed, hex, map, record } from './testing.ts';

const logical = (type: string, logicalType: string, attributes: object = {}) => ({ type, logicalType, ...attributes });
const money = logical('bytes', 'decimal', { precision: 5, scale: 2 });
const paid = record('shop.Paid', { order: 'int' });
const refunded = record('shop.Refunded', { order: 'int' });
const suit = enumOf('Suit', ['HEARTS', 'SPADES']);

test.each<[unknown, string, string]>([
  ['null', '', 'null'],
  ['boolean', '01', 'true'],
  ['int', 'ffffffff0f', '-2147483648'],
  ['long', 'ffffffffffffffffff01', '-9223372036854775808'],
  ['long', '8280808080808020', '9007199254740993'],
  ['long', 'ffffffffffff7f', '-281474976710656'],
  ['float', 'cdcccc3d', '0.1'],
  ['float', '0000807f', '"Infinity"'],
  ['double', '0000000000000080', '-0'],
  ['string', '06 c3bc 22', '"ü\\""'],
  ['bytes', '04 ff00', '"/wA="'],
  [fixed('F', 2), 'ff00', '"/wA="'],
  [suit, '02', '"SPADES"'],
  [array('int'), '04 02 04 00', '[1,2]'],
  [map('int'), '02 12 5f5f70726f746f5f5f 02 00', '{"__proto__":1}'],
  [logical('int', 'date'), '92c502', '"2026-12-22"'],
  [logical('int', 'date'), 'feffffff0f', '2147483647'],
  [logical('int', 'time-millis'), '02', '"00:00:00.001"'],
  [logical('long', 'time-micros'), '02', '"00:00:00.000001"'],
  [logical('long', 'timestamp-millis'), '01', '"1969-12-31T23:59:59.999Z"'],
  [logical('long', 'timestamp-micros'), '02', '"1970-01-01T00:00:00.000001Z"'],
  [logical('long', 'timestamp-nanos'), '02', '"1970-01-01T00:00:00.000000001Z"'],
  [logical('long', 'local-timestamp-millis'), '00', '"1970-01-01T00:00:00.000"'],
  [logical('long', 'local-timestamp-micros'), '00', '"1970-01-01T00:00:00.000000"'],
  [logical('long', 'local-timestamp-nanos'), '00', '"1970-01-01T00:00:00.000000000"'],
  [logical('string', 'date'), '02 61', '"a"'],
  [money, '02 85', '"-1.23"'],
  [money, '04 0080', '"1.28"'],
  [money, '02 80', '"-1.28"'],
  [logical('bytes', 'decimal', { precision: 1, scale: 2 }), '02 01', '"AQ=="'],
  [fixed('F', 3, { logicalType: 'decimal', precision: 4 }), 'ffffff', '"-1"'],
  [logical('bytes', 'big-decimal'), '08 04 04ce 04', '"12.30"'],
  [logical('bytes', 'big-decimal'), '06 02 05 05', '"5e3"'],
  [fixed('F', 16, { logicalType: 'uuid' }), '1a'.repeat(16), '"1a1a1a1a-1a1a-1a1a-1a1a-1a1a1a1a1a1a"'],
  [fixed('F', 12, { logicalType: 'duration' }), '01000000 02000000 ffffffff', '{"months":1,"days":2,"millis":4294967295}'],
  [['null', 'string'], '00', 'null'],
  [['null', 'double'], '02 000000000000f87f', '"NaN"'],
  [['null', paid], '02 0e', '{"order":7}'],
  [['int', 'string', paid], '02 02 37', '"7"'],
  [['int', 'long'], '02 0e', '{"long":7}'],
  [['string', 'bytes'], '00 00', '{"string":""}'],
  [['string', 'double'], '02 000000000000f87f', '{"double":"NaN"}'],
  [['long', logical('int', 'date')], '02 feffffff0f', '{"int":2147483647}'],
  [[paid, refunded], '00 0e', '{"shop.Paid":{"order":7}}'],
  [[paid, refunded], '02 0e', '{"shop.Refunded":{"order":7}}'],
  [['string', map('string')], '02 02 0c 737472696e67 00 00', '{"map":{"string":""}}'],
  [['int', record('R', { int: 'int' })], '02 0e', '{"R":{"int":7}}'],
])('with the schema %j, the bytes %s decode to %s, and this JSON encodes to the same bytes', (schema, bytes, json) => {
  // Only the value of a field has the usual encoding for `bytes`.
  const parsed = avro(record('Outer', { v: schema }));
  const framed = hex(`ff${bytes}ff`);

  parsed.validate(framed, 1, framed.length - 1);

  expect(parsed.decode(hex(bytes))).toBe(`{"v":${json}}`);
  expect(parsed.encode(`{"v":${json}}`)).toEqual(hex(bytes));
  expect(parsed.decode(parsed.encode(parsed.example()))).toBe(parsed.example());
});

test.each<[unknown, string, string]>([
  ['long', '"9007199254740993"', '9007199254740993'],
  [money, '12.3', '"12.30"'],
  [logical('long', 'timestamp-millis'), '1000', '"1970-01-01T00:00:01.000Z"'],
  [logical('long', 'timestamp-millis'), '"1970-01-01T01:00:00+01:00"', '"1970-01-01T00:00:00.000Z"'],
  [['null', 'string'], '{"string":"a"}', '"a"'],
  [[paid, refunded], '{"Refunded":{"order":7}}', '{"shop.Refunded":{"order":7}}'],
  [['double', 'int', 'long'], '7', '{"int":7}'],
  [['int', 'long'], '3000000000', '{"long":3000000000}'],
  [['int', 'double'], '0.5', '{"double":0.5}'],
  [['boolean', 'long'], '"7"', '7'],
  [[suit, 'string'], '"other"', '{"string":"other"}'],
  [['null', map('int')], '{"map":1}', '{"map":{"map":1}}'],
  [record('R', { a: ['string', 'null'] }), '{}', '{"a":null}'],
  [
    record('R', {
      price: field(money, { default: '\u00ff' }),
      ratio: field('double', { default: 'NaN' }),
      event: field(['null', paid, refunded], { default: { order: 1, ignored: 2 } }),
    }),
    '{}',
    '{"price":"-0.01","ratio":"NaN","event":{"shop.Paid":{"order":1}}}',
  ],
])('the schema %j accepts the input %s as %s', (schema, json, decoded) => {
  expect(avro(schema).decode(avro(schema).encode(json))).toBe(decoded);
});

const order = record('Order', { items: array(record('Item', { price: 'double' })), tags: field(map(suit), { default: {} }) });

test.each<[unknown, string, string]>([
  [order, '{"items":[{"price":1},{"price":"ten"}]}', 'field items[1].price: expected a number, but found "ten"'],
  [order, '{"items":[{"prise":1}]}', 'field items[0].prise: Item has no such field; did you mean "price"?'],
  [order, '{}', 'field items: missing, and it has no default; expected array of Item'],
  [order, '{"items":[],"tags":{"a":"SPADE"}}', 'field tags.a: expected one of HEARTS, SPADES, but found "SPADE"; did you mean "SPADES"?'],
  ['int', '2147483648', 'expected an integer of at most 32 bits, but found 2147483648'],
  ['long', '1.5', 'expected an integer, but found 1.5'],
  ['float', '1e39', 'expected a number in the range of a float'],
  ['string', '"\\ud800"', 'half of a surrogate pair'],
  ['bytes', '"a b"', 'expected bytes in base64'],
  [fixed('F', 2), '"AQ=="', 'expected 2 bytes, but found 1'],
  [money, '"1.234"', 'expected a decimal with at most 3 digits before the point and 2 after it, such as "12.50", but found "1.234"'],
  [money, '1000', 'at most 3 digits'],
  [logical('int', 'date'), '"2026-02-30"', 'expected a date, such as "2026-01-15", but found "2026-02-30"'],
  [['null', 'int'], 'true', 'expected an integer, but found true'],
  [['string', 'int'], 'true', 'expected union [string, int], but found true'],
  [['string', 'bytes'], '"AQ=="', 'the value can be one of string, bytes, so name its type, as in {"string": ...}'],
  [[paid, refunded], '{"order":7}', 'one of shop.Paid, shop.Refunded, so name its type'],
  [[paid, refunded], '{"Paid":{"order":true}}', 'field Paid.order: expected an integer'],
  [record('R', { a: field(suit, { default: 'X' }) }), '{}', 'field a: missing, and its default, "X", is not a valid enum Suit'],
])('encoding with the Avro schema %j rejects the JSON %s', (schema, json, message) => {
  expect(() => avro(schema).encode(json)).toThrow(PayloadError);
  expect(() => avro(schema).encode(json)).toThrow(message);
});

test.each<[unknown, string, string]>([
  ['string', '0a 61', 'the payload ends too early: expected 5 more bytes, but found 1'],
  ['string', '01', 'expected a length, but found -1'],
  ['string', '04 61ff', 'bytes that are not UTF-8'],
  ['string', '06 eda080', 'bytes that are not UTF-8'],
  ['string', `9003 ${'61'.repeat(199)}ff`, 'bytes that are not UTF-8'],
  ['int', '02 00', 'expected the end of the payload, but found 1 more byte'],
  ['int', '80', 'ends too early'],
  ['int', 'ffffffff1f', 'more than 32 bits'],
  ['long', 'ffffffffffffffffff02', 'more than 64 bits'],
  ['boolean', '02', 'expected a boolean, but found the byte 2'],
  [['null', 'int'], '04', 'expected the index of one of 2 branches, but found 2'],
  [order, '00 02 0261 01 00', 'field tags.a: expected the index of one of 2 symbols, but found -1'],
  [order, '04 0000000000000000 00', 'field items[1].price: the payload ends too early'],
  [map('null'), '02 02ff 00', 'not UTF-8'],
])('%j refuses the bytes %s, in validate and decode', (schema, bytes, message) => {
  const payload = hex(bytes);

  expect(() => avro(schema).validate(hex(`${bytes}0000000000000000`), 0, payload.length)).toThrow(message);
  expect(() => avro(schema).decode(payload)).toThrow(message);
});

test('an array may have several blocks, with or without their sizes', () => {
  const payload = hex('03 04 02 04  02 06  00');

  avro(array('int')).validate(payload, 0, payload.length);

  expect(avro(array('int')).decode(payload)).toBe('[1,2,3]');
});

test.each([300_000, 1_040_000])('an array of %i small numbers is valid and is decoded', (length) => {
  const payload = Buffer.concat([avsc.Type.forSchema('int').toBuffer(length), Buffer.alloc(length, 2), hex('00')]);

  avro(array('int')).validate(payload, 0, payload.length);

  expect(avro(array('int')).decode(payload) === `[${'1,'.repeat(length - 1)}1]`).toBe(true);
});

test('each branch of a union of records has a record name, an example and an unwrapped JSON form', () => {
  const events = avro(['null', 'shop.Paid', 'shop.Refunded'], [paid, refunded]);

  expect(events.recordNames).toEqual(['shop.Paid', 'shop.Refunded']);
  expect([hex('04 0e'), hex('00')].map((payload) => events.recordNameOf(payload))).toEqual(['shop.Refunded', undefined]);
  expect(events.example('shop.Refunded')).toBe('{"shop.Refunded":{"order":1}}');
  expect(events.encode('{"order":7}', 'shop.Refunded')).toEqual(hex('04 0e'));
  expect(() => events.encode('{}', 'shop.Payd')).toThrow('the schema has no type "shop.Payd"; did you mean "shop.Paid"?');
});

test('an example has values for optional fields, and is finite for a recursive schema', () => {
  const node = record('Node', { note: ['null', 'string'], price: money, next: ['null', 'Node'], children: array('Node') });

  expect(avro(node).example()).toBe('{"note":"note","price":"12.50","next":null,"children":[]}');
});

test.each<[unknown, string, string]>([
  ['bytes', 'ff00', '"/wA="'],
  ['bytes', '', '""'],
  [money, '85', '"-1.23"'],
])('if the whole schema is %j, the payload "%s" has no length, as with the serializers of Confluent', (schema, bytes, json) => {
  const parsed = avro(schema);

  parsed.validate(hex(bytes), 0, hex(bytes).length);

  expect(parsed.decode(hex(bytes))).toBe(json);
  expect(parsed.encode(json)).toEqual(hex(bytes));
});

test('a date without dashes is not read as a number of days', () => {
  expect(() => avro(logical('int', 'date')).encode('"20260115"')).toThrow('expected a date, such as "2026-01-15"');
});
