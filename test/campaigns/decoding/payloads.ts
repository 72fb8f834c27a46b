/** The most expensive valid payloads that we know for each format. */

export interface Payload {
  readonly name: string;
  readonly type: 'AVRO' | 'PROTOBUF' | 'JSON';
  readonly schema: string;
  /** Without the schema id and the index of the Protobuf message. */
  readonly bytes: Buffer;
}

/** With its id and its batch, a payload of this size is just below `max.message.bytes`. */
const largeBytes = 1_000_000;
/** Each use of this name adds 1 KB to the JSON, and at most four bytes to the payload. */
const longName = 'n'.repeat(990);
const usesOfLongName = 8_000;
/** It takes longest to print a number that has all its digits. */
const float = Buffer.from(Float32Array.of(1.2345678e-30).buffer);

const repeat = (item: Buffer, count = Math.floor(largeBytes / item.length)) => Buffer.alloc(item.length * count, item);

function varint(number: number): Buffer {
  return number < 128 ? Buffer.of(number) : Buffer.concat([Buffer.of((number & 127) | 128), varint(number >>> 7)]);
}

function avroList(name: string, items: unknown, item: Buffer, count = Math.floor(largeBytes / item.length)): Payload {
  const bytes = Buffer.concat([varint(2 * count), repeat(item, count), varint(0)]);
  return { name: `avro-${name}`, type: 'AVRO', schema: JSON.stringify({ type: 'array', items }), bytes };
}

function protobuf(name: string, messages: string, bytes: Buffer): Payload {
  return { name: `protobuf-${name}`, type: 'PROTOBUF', schema: `syntax = "proto3"; ${messages}`, bytes };
}

function jsonList(name: string, keywords: object, itemOf: (index: number) => unknown, bytes = largeBytes): Payload {
  const length = Math.floor(bytes / (JSON.stringify(itemOf(99_999)).length + 1));
  const text = JSON.stringify(Array.from({ length }, (_, index) => itemOf(index)));
  return { name: `json-${name}`, type: 'JSON', schema: JSON.stringify({ type: 'array', ...keywords }), bytes: Buffer.from(text) };
}

const avroRecord = (field: string) => ({ type: 'record', name: 'Item', fields: [{ name: field, type: 'null' }] });
/** A text in which an automaton keeps finding new states. */
const irregularText = (index: number) => (BigInt(index + 2) ** 997n).toString(2).slice(0, 990);

export const payloads: readonly Payload[] = [
  avroList('floats', 'float', float),
  avroList('decimals', { type: 'fixed', name: 'Big', size: 400, logicalType: 'decimal', precision: 960, scale: 480 }, Buffer.alloc(400, 1)),
  avroList('empty-records', avroRecord('a'), Buffer.alloc(0), 100_000),
  avroList('long-names', avroRecord(longName), Buffer.alloc(0), usesOfLongName),
  protobuf('floats', 'message List { repeated float items = 1; }', Buffer.concat([Buffer.of(10), varint(largeBytes), repeat(float)])),
  protobuf('empty-messages', 'message List { repeated List items = 1; }', repeat(Buffer.of(10, 0))),
  protobuf(
    'long-names',
    `message List { repeated Item items = 1; } message Item { bool ${longName} = 1; }`,
    repeat(Buffer.of(10, 2, 8, 1), usesOfLongName),
  ),
  jsonList('patterns', { items: { type: 'string', pattern: '^[01]*1[01]{20}[01]*$' } }, irregularText),
  jsonList('unique-objects', { uniqueItems: true, items: { properties: { a: { multipleOf: 0.01 } } } }, (index) => ({ a: index })),
  jsonList('nested-lists', { items: { anyOf: [{ type: 'null' }, { $ref: '#' }] } }, () => [[[[[[[[]]]]]]]]),
];
