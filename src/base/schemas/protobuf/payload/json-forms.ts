/**
 * The JSON forms of well-known types that are not written as an ordinary object of their fields:
 * https://protobuf.dev/programming-guides/json/
 */
import { decimalToJson, integerFromJson, type JsonNode, maxExactDigits, parseTimestamp, timestampToJson } from '../../json-text/index.ts';
import { type Field, type Message, toCamelCase } from '../definitions.ts';
import { MessageValue } from './message-value.ts';

/**
 * Describes a Protobuf type whose JSON form is a string. Some values have no such string, for example a time after the year 9999. They are
 * written as an ordinary JSON object instead.
 */
interface TextForm {
  readonly kind: 'text';
  readonly expected: string;
  readonly example: string;
  toJson(value: MessageValue): string | undefined;
  parse(text: string, type: Message, node: JsonNode): MessageValue | undefined;
}

/**
 * How a well-known type appears in JSON. `wrapper`: as the JSON of its only field. `value`: as the JSON of the field that is set. `any`: as
 * the fields of the packed message, plus `@type`.
 */
export type JsonForm = TextForm | { readonly kind: 'wrapper' | 'value' | 'any' };

const nanosPerSecond = 1_000_000_000n;
const maxDurationSeconds = 315_576_000_000n;
const abs = (value: bigint) => (value < 0n ? -value : value);
/** Removes trailing zeros, so that the fraction of a second has 0, 3, 6 or 9 digits. */
const shortenFraction = (json: string) => json.replace(/(\.0{9}|0{6}|0{3})(?=[Zs]"$)/, '');

const timestamp: TextForm = {
  kind: 'text',
  expected: 'a time such as "2026-01-31T08:30:00Z", or milliseconds since 1970',
  example: '2026-01-31T08:30:00Z',
  toJson(value) {
    const nanos = BigInt(value.get(2) as number);
    const json = timestampToJson((value.get(1) as bigint) * nanosPerSecond + nanos, 9);
    return nanos >= 0n && nanos < nanosPerSecond && json.startsWith('"') ? shortenFraction(json) : undefined;
  },
  parse(text, type, node) {
    const milliseconds = node.type === 'number' ? integerFromJson(node) : undefined;
    const total = milliseconds !== undefined && abs(milliseconds) < 2n ** 63n ? milliseconds * 1_000_000n : parseTimestamp(text, 9);
    if (total === undefined) return undefined;
    const nanos = ((total % nanosPerSecond) + nanosPerSecond) % nanosPerSecond;
    return MessageValue.of(type, (total - nanos) / nanosPerSecond, Number(nanos));
  },
};

const duration: TextForm = {
  kind: 'text',
  expected: 'a duration such as "1.5s"',
  example: '1.500s',
  toJson(value) {
    const [seconds, nanos] = [value.get(1) as bigint, BigInt(value.get(2) as number)];
    if (abs(seconds) > maxDurationSeconds || abs(nanos) >= nanosPerSecond || seconds * nanos < 0n) return undefined;
    return shortenFraction(`${decimalToJson(seconds * nanosPerSecond + nanos, 9).slice(0, -1)}s"`);
  },
  parse(text, type) {
    const [, sign, seconds, fraction = ''] = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/.exec(text) ?? [];
    if (seconds === undefined) return undefined;
    return MessageValue.of(type, BigInt(sign + seconds), Number(sign + fraction.padEnd(9, '0')) | 0);
  },
};

const fieldMask: TextForm = {
  kind: 'text',
  expected: 'paths with commas between them',
  example: 'name',
  toJson(value) {
    const paths = (value.fields.get(value.type.fields[0]!) ?? []) as string[];
    const isReversible = (path: string) => path !== '' && path.length <= 1000 && !/[^a-z\d._]|_(?![a-z])/.test(path);
    return paths.length <= 100 && paths.every(isReversible) ? `"${paths.map(toCamelCase).join(',')}"` : undefined;
  },
  parse(text, type, node) {
    if (node.type !== 'string' || text.length > 101_000) return undefined;
    const value = new MessageValue(type);
    const paths = text.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).split(',');
    for (const path of text === '' ? [] : paths) value.add(type.fields[0]!, path);
    return value;
  },
};

/**
 * The JSON form of a decimal message. Its three fields are the unscaled value (big-endian two's complement), the number of digits, and the
 * scale.
 */
const decimal: TextForm = {
  kind: 'text',
  expected: 'a decimal such as "12.30"',
  example: '12.30',
  toJson(value) {
    const bytes = value.get(1) as Buffer;
    // Skip values that could have more than `maxExactDigits` digits. One byte holds fewer than 2.5 decimal digits.
    if (bytes.length > maxExactDigits / 2.5) return undefined;
    return decimalToJson(BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`)), value.get(3) as number);
  },
  parse(text, type) {
    if (text.length > 2 * maxExactDigits) return undefined;
    const [, whole, fraction = '', exponent = '0'] = /^([+-]?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,10}))?$/.exec(text) ?? [];
    const scale = fraction.length - Number(exponent);
    if (whole === undefined || (scale | 0) !== scale) return undefined;
    const unscaled = BigInt(whole + fraction);
    const length = Math.floor((unscaled < 0n ? ~unscaled : unscaled).toString(2).length / 8) + 1;
    const hex = BigInt.asUintN(8 * length, unscaled).toString(16);
    return MessageValue.of(type, Buffer.from(hex.padStart(2 * length, '0'), 'hex'), String(abs(unscaled)).length, scale);
  },
};

const wrapped = ['Double', 'Float', 'Int64', 'UInt64', 'Int32', 'UInt32', 'Bool', 'String', 'Bytes'];

/**
 * The JSON forms, by message name. Each entry also lists the expected field types, in order of field number. The types must be checked,
 * because a schema can define a different message with the same name.
 */
const forms = new Map<string, readonly [string, JsonForm]>([
  ['google.protobuf.Timestamp', ['int64, int32', timestamp]],
  ['google.protobuf.Duration', ['int64, int32', duration]],
  ['google.protobuf.FieldMask', ['repeated string', fieldMask]],
  ['confluent.type.Decimal', ['bytes, uint32, int32', decimal]],
  ['google.protobuf.Any', ['string, bytes', { kind: 'any' }]],
  ['google.protobuf.Struct', ['repeated FieldsEntry', { kind: 'wrapper' }]],
  ['google.protobuf.ListValue', ['repeated Value', { kind: 'wrapper' }]],
  ['google.protobuf.Value', ['NullValue, double, string, bool, Struct, ListValue', { kind: 'value' }]],
  ...wrapped.map((name) => [`google.protobuf.${name}Value`, [name.toLowerCase(), { kind: 'wrapper' }]] as const),
]);

const formsOfTypes = new WeakMap<Message, JsonForm | undefined>();

export function jsonFormOf(type: Message): JsonForm | undefined {
  const [shape, form] = forms.get(type.fullName) ?? [];
  if (form === undefined) return undefined;
  if (!formsOfTypes.has(type)) formsOfTypes.set(type, type.fields.slice(0, 7).map(shapeOf).join(', ') === shape ? form : undefined);
  return formsOfTypes.get(type);
}

function shapeOf({ number, isRepeated, scalar, message, enum: enumType }: Field, index: number): string {
  const name = scalar?.name ?? (message ?? enumType)?.name.replace(/^[a-z]/, '?');
  return number === index + 1 ? `${isRepeated ? 'repeated ' : ''}${name}` : '?';
}

export const isNullValue = (field: Field): boolean => field.enum?.fullName === 'google.protobuf.NullValue';

/**
 * The JSON key for fields that the schema does not define. The value under this key is the bytes of those fields, so that they survive the
 * round trip.
 */
export const unknownFieldsKey = '@unknown';
