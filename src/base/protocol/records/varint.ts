/**
 * Varints and varlongs, the variable-length integers in Kafka's record format. Each byte contains seven bits of the number, lowest bits
 * first. With zigzag encoding, small negative numbers are as short as small positive numbers. A varlong is decoded as a bigint if a
 * JavaScript number would lose precision.
 */

/** Returns the size of an int32 that is encoded as a varint. */
export function sizeOfVarint(value: number): number {
  const zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
  return zigzag < 0x80 ? 1 : zigzag < 0x4000 ? 2 : zigzag < 0x200000 ? 3 : zigzag < 0x10000000 ? 4 : 5;
}

/** Writes an int32 as a varint at position `at`. Returns the position after it. */
export function writeVarint(target: Uint8Array, at: number, value: number): number {
  let zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
  while (zigzag >= 0x80) {
    target[at++] = (zigzag & 0x7f) | 0x80;
    zigzag >>>= 7;
  }
  target[at++] = zigzag;
  return at;
}

/** Returns the size of an int64 that is encoded as a varlong. */
export function sizeOfVarlong(value: number | bigint): number {
  if (typeof value === 'number' && isInt32(value)) return sizeOfVarint(value);
  let size = 1;
  for (let rest = encodeZigzag64(value) >> 7n; rest > 0n; rest >>= 7n) size++;
  return size;
}

/** Writes an int64 as a varlong at position `at`. Returns the position after it. */
export function writeVarlong(target: Uint8Array, at: number, value: number | bigint): number {
  if (typeof value === 'number' && isInt32(value)) return writeVarint(target, at, value);
  let zigzag = encodeZigzag64(value);
  while (zigzag >= 0x80n) {
    target[at++] = Number(zigzag & 0x7fn) | 0x80;
    zigzag >>= 7n;
  }
  target[at++] = Number(zigzag);
  return at;
}

function isInt32(value: number): boolean {
  return (value | 0) === value;
}

function encodeZigzag64(value: number | bigint): bigint {
  const wide = BigInt(value);
  return BigInt.asUintN(64, (wide << 1n) ^ (wide >> 63n));
}

/** Reads consecutive varints and varlongs. @param fail creates the error for a malformed varint */
export class VarintReader {
  bytes: Uint8Array;
  readonly #fail: (reason: string) => Error;
  /** Position of the next varint. */
  at: number;
  /** Position at which reading must stop. Callers set it to the end of the current record. */
  end: number;

  constructor(bytes: Uint8Array, from: number, end: number, fail: (reason: string) => Error) {
    this.bytes = bytes;
    this.at = from;
    this.end = end;
    this.#fail = fail;
  }

  /** Reads an int32. */
  varint(): number {
    const bytes = this.bytes;
    let at = this.at;
    if (at >= this.end) throw this.#fail('a varint is truncated');
    let byte = bytes[at++]!;
    let zigzag = byte & 0x7f;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      if (at >= this.end) throw this.#fail('a varint is truncated');
      byte = bytes[at++]!;
      if (shift === 28 && byte > 0x0f) throw this.#fail('a varint has more than 32 bits');
      zigzag |= (byte & 0x7f) << shift;
    }
    this.at = at;
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }

  /** Reads an int64. Returns a JavaScript number if a number can represent the value exactly, otherwise a bigint. */
  varlong(): number | bigint {
    const bytes = this.bytes;
    let at = this.at;
    let zigzag = 0;
    for (let scale = 1; scale < 2 ** 49; scale *= 128) {
      if (at >= this.end) throw this.#fail('a varlong is truncated');
      const byte = bytes[at++]!;
      zigzag += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        this.at = at;
        const half = zigzag % 2 === 0 ? zigzag / 2 : (zigzag - 1) / 2;
        return zigzag % 2 === 0 ? half : -1 - half;
      }
    }
    return this.#longVarlong(BigInt(zigzag), at);
  }

  /** Reads the remaining bytes of a varlong that is longer than seven bytes. `zigzag` contains the first 49 bits. */
  #longVarlong(zigzag: bigint, from: number): bigint {
    let at = from;
    for (let shift = 49n; ; shift += 7n) {
      if (at >= this.end) throw this.#fail('a varlong is truncated');
      const byte = this.bytes[at++]!;
      if (shift === 63n && byte > 1) throw this.#fail('a varlong has more than 64 bits');
      zigzag |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    this.at = at;
    return (zigzag >> 1n) ^ -(zigzag & 1n);
  }
}
