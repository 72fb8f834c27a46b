import { type Reader, type Writer, wireTypes } from './wire.ts';

/** Integers of 64 bits are bigints. An enum is a number. */
export type ScalarValue = number | bigint | boolean | string | Buffer;

export interface Scalar {
  readonly name: string;
  /** FieldDescriptorProto.Type */
  readonly code: number;
  readonly wireType: number;
  /** Name of the wire encoding. Types with the same encoding can read each other's data. */
  readonly encoding: string;
  readonly zero: ScalarValue;
  /** Only for integers. */
  readonly range?: { readonly min: bigint; readonly max: bigint };
  read(reader: Reader): ScalarValue;
  write(writer: Writer, value: ScalarValue): void;
}

function scalar<Value extends ScalarValue>(
  name: string,
  code: number,
  wireType: number,
  encoding: string,
  zero: Value,
  read: (reader: Reader) => Value,
  write: (writer: Writer, value: Value) => void,
): Scalar {
  const bits = BigInt(/\d+$/.exec(name)?.[0] ?? 0);
  const min = /^(uint|fixed)/.test(name) ? 0n : -(2n ** bits) / 2n;
  const range = bits === 0n ? undefined : { min, max: min + 2n ** bits - 1n };
  return { name, code, wireType, encoding, zero, range, read, write: write as Scalar['write'] };
}

function varint<Value extends number | bigint>(name: string, code: number, zero: Value, read: (reader: Reader) => Value): Scalar {
  return scalar(name, code, wireTypes.varint, 'varint', zero, read, (writer, value) => writer.varint64(value));
}

function zigzag<Value extends number | bigint>(name: string, code: number, zero: Value, read: (reader: Reader) => Value): Scalar {
  return scalar(name, code, wireTypes.varint, 'zigzag', zero, read, (writer, value) =>
    writer.varint64((BigInt(value) << 1n) ^ (BigInt(value) >> 63n)),
  );
}

/** @param method the suffix of the names of Buffer's read and write methods */
function fixed(
  name: string,
  code: number,
  encoding: string,
  method: 'Float' | 'Double' | `${'U' | ''}Int32` | `Big${'U' | ''}Int64`,
): Scalar {
  const [size, wireType] = /Float|32/.test(method) ? [4, wireTypes.fixed32] : [8, wireTypes.fixed64];
  const [read, write] = [`read${method}LE`, `write${method}LE`] as const;
  return scalar<number | bigint>(
    name,
    code,
    wireType,
    encoding,
    method.startsWith('Big') ? 0n : 0,
    (reader) => reader.bytes[read](reader.advance(size)),
    (writer, value) => writer.fixed(size, (bytes, at) => bytes[write](value as never, at)),
  );
}

/** The type int32. Enums are encoded in the same way. */
export const int32 = varint('int32', 5, 0, (reader) => reader.varint() | 0);

export function readZigzag(reader: Reader): number {
  const value = reader.varint();
  return (value >>> 1) ^ -(value & 1);
}

const all: Scalar[] = [
  fixed('double', 1, 'double', 'Double'),
  fixed('float', 2, 'float', 'Float'),
  varint<bigint>('int64', 3, 0n, (reader) => BigInt.asIntN(64, reader.varint64())),
  varint<bigint>('uint64', 4, 0n, (reader) => reader.varint64()),
  int32,
  fixed('fixed64', 6, 'fixed64', 'BigUInt64'),
  fixed('fixed32', 7, 'fixed32', 'UInt32'),
  scalar<boolean>(
    'bool',
    8,
    wireTypes.varint,
    'varint',
    false,
    (reader) => reader.varint64() !== 0n,
    (writer, value) => writer.varint(Number(value)),
  ),
  scalar<string>(
    'string',
    9,
    wireTypes.length,
    'bytes',
    '',
    (reader) => reader.bytes.toString('utf8', reader.advance(reader.length()), reader.at),
    (writer, value) => writer.lengthAndBytes(value),
  ),
  scalar<Buffer>(
    'bytes',
    12,
    wireTypes.length,
    'bytes',
    Buffer.alloc(0),
    (reader) => reader.lengthAndBytes(),
    (writer, value) => writer.lengthAndBytes(value),
  ),
  varint('uint32', 13, 0, (reader) => reader.varint()),
  fixed('sfixed32', 15, 'fixed32', 'Int32'),
  fixed('sfixed64', 16, 'fixed64', 'BigInt64'),
  zigzag('sint32', 17, 0, readZigzag),
  zigzag<bigint>('sint64', 18, 0n, (reader) => {
    const value = reader.varint64();
    return (value >> 1n) ^ -(value & 1n);
  }),
];

export const scalars: ReadonlyMap<string, Scalar> = new Map(all.map((type) => [type.name, type]));
export const scalarsByCode: ReadonlyMap<number, Scalar> = new Map(all.map((type) => [type.code, type]));

/** Converts an integer to the value of a type. Returns undefined if it is out of range. */
export function toInteger({ range, zero }: Scalar, value: bigint | undefined): number | bigint | undefined {
  if (value === undefined || value < range!.min || value > range!.max) return undefined;
  return typeof zero === 'bigint' ? value : Number(value);
}
