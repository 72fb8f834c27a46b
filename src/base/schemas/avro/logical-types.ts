/** The JSON forms of logical types. The specification says that an unknown or invalid logical type is read as its plain type. */
import {
  dateToJson,
  decimalFromJson,
  decimalToJson,
  integerFromJson,
  type JsonNode,
  maxExactDigits,
  parseDate,
  parseTimeOfDay,
  parseTimestamp,
  timeOfDayToJson,
  timestampToJson,
} from '../json-text/index.ts';
import { ByteReader, ByteWriter } from './binary.ts';
import { Mismatch } from './mismatch.ts';

export interface LogicalType<Value> {
  /** The name of the type in error messages, such as `a date`. */
  readonly description: string;
  /** What the stored bytes stand for, such as `timestamp-millis`. Two types with different meanings cannot read each other. */
  readonly meaning: string;
  /** An example value of this type, as JSON. */
  readonly example: string;
  /** @throws Mismatch */
  toJson(value: Value): string;
  /** Returns undefined if the JSON is not a value of this type. */
  fromJson(node: JsonNode): Value | undefined;
}

type TimeType = Omit<LogicalType<bigint>, 'meaning'>;
type Attributes = ReadonlyMap<string, JsonNode> | undefined;

export function logicalNameOf(attributes: Attributes): string | undefined {
  const node = attributes?.get('logicalType');
  return node?.type === 'string' ? node.value : undefined;
}

/** Returns the date or time type that is named in the attributes of an `int` or `long`. */
export function findIntegerType(kind: 'int' | 'long', attributes: Attributes): LogicalType<bigint> | undefined {
  return timeTypes.get(`${kind} ${logicalNameOf(attributes)}`);
}

/** Returns the logical type that is named in the attributes of a `bytes` or `fixed`. @param size undefined for `bytes` */
export function findBytesType(attributes: Attributes, size: number | undefined): LogicalType<Buffer> | undefined {
  const name = logicalNameOf(attributes);
  if (name === 'big-decimal' && size === undefined) return bigDecimal;
  if (name === 'uuid' && size === 16) return uuid;
  if (name === 'duration' && size === 12) return duration;
  if (name !== 'decimal') return undefined;
  const [precision = 0, scale = 0] = ['precision', 'scale'].map((key) => {
    const node = attributes!.get(key);
    return node && (node.type === 'number' && /^\d+$/.test(node.text) ? Number(node.text) : Number.NaN);
  });
  const maxPrecision = size === undefined ? 2 ** 31 - 1 : Math.floor(Math.log10(2) * (8 * size - 1));
  const isValid = precision > 0 && precision <= maxPrecision && scale <= precision;
  return isValid && (size ?? 0) <= maxDecimalBytes ? decimal(precision, scale, size) : undefined;
}

/**
 * Creates a date or time type. Its JSON input may also be the underlying number. A string of 4, 6 or 8 digits, such as "0830" or
 * "20260115", is rejected. It is probably a time or date without separators.
 */
function timeType(
  description: string,
  example: string,
  toJson: (value: bigint) => string,
  parse: (text: string) => bigint | number | undefined,
): TimeType {
  return {
    description,
    example: toJson(BigInt(parse(example)!)),
    toJson,
    fromJson(node) {
      const value = node.type === 'string' ? parse(node.value) : undefined;
      if (value !== undefined) return BigInt(value);
      return node.type === 'string' && /^(\d{4}|\d{6}|\d{8})$/.test(node.value) ? undefined : integerFromJson(node);
    },
  };
}

function timeOfDay(digits: number): TimeType {
  const toJson = (value: bigint) => timeOfDayToJson(value, digits);
  return timeType('a time', '08:30', toJson, (text) => parseTimeOfDay(text, digits));
}

function timestamp(digits: number, zone: 'Z' | ''): TimeType {
  const toJson = (value: bigint) => timestampToJson(value, digits, zone);
  return timeType('a timestamp', '2026-01-15T08:30', toJson, (text) => parseTimestamp(text, digits));
}

const timeTypesByKey: readonly (readonly [kindAndName: string, TimeType])[] = [
  ['int date', timeType('a date', '2026-01-15', (days) => dateToJson(Number(days)), parseDate)],
  ['int time-millis', timeOfDay(3)],
  ['long time-micros', timeOfDay(6)],
  ['long timestamp-millis', timestamp(3, 'Z')],
  ['long timestamp-micros', timestamp(6, 'Z')],
  ['long timestamp-nanos', timestamp(9, 'Z')],
  ['long local-timestamp-millis', timestamp(3, '')],
  ['long local-timestamp-micros', timestamp(6, '')],
  ['long local-timestamp-nanos', timestamp(9, '')],
];
const timeTypes = new Map(timeTypesByKey.map(([key, type]) => [key, { ...type, meaning: key.split(' ')[1]! }]));

/** Maximum size of a decimal in bytes. A decimal of this size has at most `maxExactDigits` digits. */
const maxDecimalBytes = Math.floor(maxExactDigits / Math.log10(256));

function decimal(precision: number, scale: number, size: number | undefined): LogicalType<Buffer> {
  return {
    description: `a decimal with at most ${precision - scale} digits before the point and ${scale} after it`,
    // Leave out the precision, because it only limits the values.
    meaning: `decimal with scale ${scale}`,
    get example() {
      return decimalToJson(BigInt('125'.padEnd(40, '0').slice(0, Math.min(precision, scale + 2))), scale);
    },
    toJson: (bytes) => decimalToJson(fromTwosComplement(bytes), scale),
    fromJson(node) {
      const unscaled = decimalFromJson(node, scale);
      return unscaled === undefined || String(unscaled).replace('-', '').length > precision ? undefined : toTwosComplement(unscaled, size);
    },
  };
}

/**
 * A decimal type in which each value has its own scale. The bytes contain the unscaled number as Avro `bytes`, followed by the scale as an
 * Avro `int`.
 */
const bigDecimal: LogicalType<Buffer> = {
  description: 'a decimal',
  meaning: 'big-decimal',
  example: '"12.50"',
  toJson(bytes) {
    const reader = new ByteReader(bytes, 0, bytes.length);
    const json = decimalToJson(fromTwosComplement(reader.readBytes(reader.readLength())), reader.readInt());
    reader.expectEnd();
    return json;
  },
  fromJson(node) {
    const text = node.type === 'number' ? node.text : node.type === 'string' ? node.value : '';
    const [, fraction = '', exponent = '0'] = /^[+-]?\d+(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? [];
    const scale = fraction.length - Number(exponent);
    const unscaled = (scale | 0) === scale ? decimalFromJson(node, scale) : undefined;
    const bytes = unscaled === undefined ? undefined : toTwosComplement(unscaled, undefined);
    if (bytes === undefined) return undefined;
    const writer = new ByteWriter();
    writer.writeInt(bytes.length);
    writer.writeBytes(bytes);
    writer.writeInt(scale);
    return writer.finish();
  },
};

function fromTwosComplement(bytes: Buffer): bigint {
  if (bytes.length > maxDecimalBytes)
    throw new Mismatch(`expected a decimal of at most ${maxDecimalBytes} bytes, but found ${bytes.length}`);
  return BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`));
}

/**
 * Encodes an integer in two's complement. Returns undefined if {@link fromTwosComplement} would reject the result.
 * @param size the number of bytes; undefined for as few as possible
 */
function toTwosComplement(value: bigint, size: number | undefined): Buffer | undefined {
  const length = size ?? ((value < 0n ? ~value : value).toString(2).length >> 3) + 1;
  if (length > maxDecimalBytes) return undefined;
  const hex = BigInt.asUintN(8 * length, value).toString(16);
  return Buffer.from(hex.padStart(2 * length, '0'), 'hex');
}

export const uuid: LogicalType<Buffer> = {
  description: 'a UUID',
  meaning: 'uuid',
  example: '"123e4567-e89b-42d3-a456-426614174000"',
  toJson: (bytes) => `"${bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}"`,
  fromJson: (node) =>
    node.type === 'string' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(node.value)
      ? Buffer.from(node.value.replaceAll('-', ''), 'hex')
      : undefined,
};

const durationParts = ['months', 'days', 'millis'];

/** Three unsigned little-endian integers. */
export const duration: LogicalType<Buffer> = {
  description: 'a duration',
  meaning: 'duration',
  example: '{"months":0,"days":1,"millis":0}',
  toJson: (bytes) => `{${durationParts.map((part, index) => `"${part}":${bytes.readUInt32LE(4 * index)}`).join(',')}}`,
  fromJson(node) {
    if (node.type !== 'object' || node.members.size !== durationParts.length) return undefined;
    const bytes = Buffer.alloc(12);
    for (const [index, part] of durationParts.entries()) {
      const member = node.members.get(part);
      const value = member && integerFromJson(member);
      if (value === undefined || BigInt.asUintN(32, value) !== value) return undefined;
      bytes.writeUInt32LE(Number(value), 4 * index);
    }
    return bytes;
  },
};
