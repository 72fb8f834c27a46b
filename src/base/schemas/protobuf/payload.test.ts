import { createFileRegistry, fromBinary, fromJsonString, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { describe, expect, test } from 'vitest';
import type { ParsedSchema } from '../model/format.ts';
import { bytes, descriptorOf, parse, proto3, samples } from './testing.ts';

const imports = ['timestamp', 'duration', 'struct', 'wrappers', 'field_mask', 'any'].map(
  (name) => `import "google/protobuf/${name}.proto";`,
);
const withField = (type: string) =>
  parse(proto3(`${imports.join('')} import "confluent/type/decimal.proto"; message M { ${type} v = 1; } enum E { A = 0; B = 1; }`));
const validate = (schema: ParsedSchema, hex: string) => schema.validate(bytes(`ff ${hex} ff`), 1, bytes(hex).length + 1);
const roundTrip = (schema: ParsedSchema, json: string) => schema.decode(schema.encode(json));

describe('JSON', () => {
  test.each([
    ['int32', '-2147483648', '2147483647'],
    ['uint32', '0', '4294967295'],
    ['sint32', '-2147483648', '2147483647'],
    ['int64', '-9223372036854775808', '9223372036854775807'],
    ['uint64', '4294967296', '18446744073709551615'],
    ['sint64', '-9223372036854775808', '9223372036854775807'],
    ['fixed32', '0', '4294967295'],
    ['sfixed32', '-2147483648', '1'],
    ['fixed64', '0', '18446744073709551615'],
    ['sfixed64', '-9223372036854775808', '1'],
    ['float', '0.1', '"-Infinity"'],
    ['double', '1e+300', '"NaN"'],
    ['bool', 'false', 'true'],
    ['string', '""', `"é😀\\n${'x'.repeat(200)}"`],
    ['bytes', '""', '"AP8="'],
    ['E', '"B"', '-7'],
  ])('the JSON of %s survives the round trip, and encodes to the same bytes as with @bufbuild/protobuf', (type, first, second) => {
    const fields = `${type} a = 1; repeated ${type} b = 2; optional ${type} c = 3; map<string, ${type}> d = 4; M e = 5;`;
    const schema = parse(proto3(`message M { ${fields} } enum E { A = 0; B = 1; }`));
    const inner = `"a":${first},"b":[${first},${second}],"c":${first},"d":{"k":${second}}`;
    const json = `{${inner},"e":{${inner}}}`;
    const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(descriptorOf(schema), 'base64'));
    const oracle = createFileRegistry(file, () => undefined).getMessage('M')!;

    const payload = schema.encode(json);

    expect(schema.decode(payload)).toBe(json);
    expect(payload.subarray(1)).toEqual(Buffer.from(toBinary(oracle, fromJsonString(oracle, json.replace(/-?\d{16,}/g, '"$&"')))));
  });

  test.each([
    ['google.protobuf.Timestamp', '"1969-12-31T23:59:59.500Z"'],
    ['google.protobuf.Timestamp', '"2026-01-31T08:30:00.000000001Z"'],
    ['google.protobuf.Timestamp', '{"seconds":999999999999999,"nanos":0}'],
    ['google.protobuf.Duration', '"-0.500s"'],
    ['google.protobuf.Duration', '"1000s"'],
    ['google.protobuf.FieldMask', '"user.displayName,id"'],
    ['google.protobuf.Int64Value', '0'],
    ['google.protobuf.Struct', '{"__proto__":[1,null,"a",{"b":true}],"c":{}}'],
    ['google.protobuf.Value', 'null'],
    ['google.protobuf.Any', '{"@type":"type.googleapis.com/M","v":{"@type":"x/google.protobuf.Duration","value":"1s"}}'],
    ['google.protobuf.Any', '{"type_url":"type.googleapis.com/Other","value":"CAE="}'],
    ['confluent.type.Decimal', '"-1.280"'],
    ['confluent.type.Decimal', '"128"'],
    ['confluent.type.Decimal', '"123456789012345678901234567890e3"'],
    ['map<bool, E>', '{"true":"B","false":"A"}'],
    ['map<sint64, M>', '{"-1":{"v":{}}}'],
    ['double', '-0'],
  ])('the JSON of %s survives the round trip: %s', (type, value) => {
    expect(roundTrip(withField(type), `{"v":${value}}`)).toBe(`{"v":${value}}`);
  });

  test.each([
    ['int64', '"12"', '12'],
    ['E', '1', '"B"'],
    ['string', 'null', '""'],
    ['google.protobuf.Timestamp', '1500', '"1970-01-01T00:00:01.500Z"'],
    ['google.protobuf.Timestamp', '"2026-01-31T09:30:00+01:00"', '"2026-01-31T08:30:00Z"'],
    ['confluent.type.Decimal', '12.30', '"12.30"'],
  ])('the JSON input for %s may be %s, which means %s', (type, value, decoded) => {
    expect(roundTrip(withField(type), `{"v":${value}}`)).toBe(`{"v":${decoded}}`);
  });

  test('JSON uses the .proto field names, accepts camelCase, and shows zero values unless the field has presence', () => {
    const schema = parse(proto3('message M { int32 order_id = 1; bool is_paid = 2; optional bool b = 3; M m = 4; repeated M l = 5; }'));

    expect(roundTrip(schema, '{"orderId":1}')).toBe('{"order_id":1,"is_paid":false,"l":[]}');
  });

  test('JSON keeps unknown fields, groups and extensions', () => {
    const schema = parse(samples.proto2);
    const json = '{"query":"q","packed":[],"result":[{"url":"u"}],"[old.Search.page]":2,"@unknown":"+AEH"}';

    const payload = schema.encode(json, 'old.Search');

    expect(payload).toEqual(bytes('0202 0a0171 3b0a01753c a00602 f80107'));
    expect(schema.decode(payload)).toBe(json);
  });

  test('the JSON conversion respects the features of Protobuf Editions', () => {
    const payload = parse(samples.editions).encode('{"id":0,"name":"","level":0,"packed":[1,2],"expanded":[1,2],"cause":{"id":1}}');

    expect(payload).toEqual(bytes('00 0800 1800 22020102 28012802 33080134'));
  });

  test.each([
    ['{"order_i":"a"}', 'order_i', 'shop.v1.Order has no such field; did you mean "order_id"?'],
    ['{"notes":[{},{"stars":1.5}]}', 'notes[1].stars', 'expected an integer, but found 1.5'],
    ['{"notes":[{"codes":[-1]}]}', 'notes[0].codes[0]', 'expected an integer from 0 to 4294967295, but found -1'],
    ['{"items":{"tea":{"name":1}}}', 'items.tea.name', 'expected a string, but found 1'],
    ['{"state":"PAYD"}', 'state', 'expected a value of the enum shop.v1.State, but found "PAYD"; did you mean "PAID"?'],
    ['{"cash":{},"token":""}', 'token', 'only one field of the oneof payment can be set, but cash is set too'],
    ['{"order_id":"a","orderId":"b"}', 'orderId', 'the field is set twice, as "order_id" and as "orderId"'],
    ['{"at":"today"}', 'at', expect.stringContaining('expected a time such as')],
    ['[]', '', 'expected an object, but found an array'],
  ])('the JSON %s is rejected, and the error has the field and the reason', (json, field, reason) => {
    expect(() => parse(samples.proto3).encode(json)).toThrow(expect.objectContaining({ name: 'PayloadError', field, reason }));
  });

  test.each(Object.entries(samples))('the example JSON of each message in %s survives the round trip', (_, sample) => {
    const schema = parse(sample);

    for (const name of schema.recordNames) {
      const payload = schema.encode(schema.example(name), name);
      expect([schema.recordNameOf(payload), schema.decode(payload)]).toEqual([name, schema.example(name)]);
    }
  });
});

describe('a payload', () => {
  const order = parse(proto3('message Order { string id = 1; int32 count = 2; message A {} } message Other { message B { bool b = 1; } }'));

  test.each([
    ['00 0a03746561 1007', 'Order', '{"id":"tea","count":7}'],
    ['0200 1007', 'Order', '{"id":"","count":7}'],
    ['040200 0801', 'Other.B', '{"b":true}'],
  ])('the payload %s starts with the message indexes of %s', (hex, name, json) => {
    expect([order.recordNameOf(bytes(hex)), order.decode(bytes(hex))]).toEqual([name, json]);
  });

  test.each([
    ['0a03746561 1007', '{"id":"tea","count":7}'],
    ['0a02c3a9', '{"id":"é","count":0}'],
    ['0a00', '{"id":"","count":0}'],
    ['1007', '{"id":"","count":7}'],
    ['', '{"id":"","count":0}'],
  ])('the payload %j without message indexes, as from @kafkajs/confluent-schema-registry, is read as the first message', (hex, json) => {
    expect(order.decode(bytes(hex))).toBe(json);
  });

  test('message indexes resolve to the same nested message, whether or not the serializer counts map entry messages', () => {
    const schema = parse(proto3('message M { map<bool, bool> m = 1; message N {} }'));

    expect([schema.recordNameOf(bytes('040002')), schema.recordNameOf(bytes('040000'))]).toEqual(['M.N', 'M.N']);
  });

  test("a payload with the registry's decimal type is decoded to its decimal value", () => {
    const schema = parse(proto3('import "confluent/type/decimal.proto"; message Row { confluent.type.Decimal price = 1; }'));

    expect(schema.decode(bytes('00 0a08 0a0204d2 100a 1802'))).toBe('{"price":"12.34"}');
  });

  test('a payload with a repeated field of an imported enum is decoded, even if the imported schema is missing', () => {
    const text = proto3('import "colour.proto"; message Shirt { repeated Colour colours = 1; string id = 2; }');
    const colour = proto3('enum Colour { NONE = 0; RED = 1; BLUE = 2; }');
    const payload = bytes('0a020102 120161');

    expect(parse(text, { 'colour.proto': colour }).decode(payload)).toBe('{"colours":["RED","BLUE"],"id":"a"}');
    expect(parse(text, {}, { isRegistered: true }).decode(payload)).toBe('{"id":"a","@unknown":"CgIBAg=="}');
  });

  test('a payload is decoded as in Protobuf: the last value wins, messages merge, and lists may be packed or not', () => {
    const schema = parse(proto3('message M { int32 a = 1; M m = 2; repeated int32 l = 3; oneof o { bool x = 4; bool y = 5; } }'));

    const json = schema.decode(bytes('00 0801 0802 12020803 12021804 1801 1a020203 2001 2801'));

    expect(json).toBe('{"a":2,"m":{"a":3,"l":[4]},"l":[1,2,3],"y":true}');
  });

  test.each([
    ['0202 0a05 61', 'query', 'expected 5 bytes, but only 1 remain'],
    ['0202 0801', 'query', 'expected string, but found a varint'],
    ['0202 0a01ff', 'query', 'expected a string, but found bytes that are not UTF-8'],
    ['0202', 'query', 'the required field is missing'],
    ['0202 0a00 3b0a003c 3b3c', 'result[1].url', 'the required field is missing'],
    ['0202 0a00 3b0a00', 'result[0]', 'the data ends in the middle of a group'],
    ['0202 0a00 2803', 'kind', 'expected a value of the enum old.Search.Kind, but found 3'],
    ['0202 0a00 320180', 'packed', 'the data ends in the middle of a number'],
    ['0202 0a00 00', '', 'expected a Protobuf field, but found the invalid tag 0'],
    ['0202 0a00 0c', '', 'group 1 ends, but has not started'],
    ['0210', '', 'the payload starts with the indexes of a message that the schema does not have'],
  ])('the JSON %s is rejected, and the error has the field and the reason', (hex, field, reason) => {
    const schema = parse(samples.proto2);
    const error = expect.objectContaining({ name: 'PayloadError', field, reason });

    expect(() => validate(schema, hex)).toThrow(error);
    expect(() => schema.decode(bytes(hex))).toThrow(error);
  });
});

test('a double can be in quotes, as in the JSON of Protobuf', () => {
  expect(roundTrip(withField('double'), '{"v":"1.5"}')).toBe('{"v":1.5}');
});
