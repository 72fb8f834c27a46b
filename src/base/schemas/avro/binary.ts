/** Avro's binary encoding of single values. Integers and lengths are zigzag varints. */
import { isUtf8 } from 'node:buffer';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { Mismatch } from './mismatch.ts';

/** Reads and checks values. Each method throws a Mismatch for invalid bytes. */
export class ByteReader {
  readonly bytes: Buffer;
  position: number;
  readonly #end: number;

  constructor(bytes: Buffer, start: number, end: number) {
    this.bytes = bytes;
    this.position = start;
    this.#end = end;
  }

  /** Skips `length` bytes, and returns the position of the first of them. */
  skip(length: number): number {
    const start = this.position;
    if (length > this.#end - start) throw endsEarly(length, this.#end - start);
    this.position = start + length;
    return start;
  }

  readBytes(length: number): Buffer {
    return this.bytes.subarray(this.skip(length), this.position);
  }

  readBoolean(): boolean {
    const byte = this.bytes[this.skip(1)]!;
    if (byte > 1) throw new Mismatch(`expected a boolean, but found the byte ${byte}`);
    return byte === 1;
  }

  readInt(): number {
    let zigzag = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.bytes[this.skip(1)]!;
      if (shift === 28 && byte > 0x0f) throw new Mismatch('expected an int, but found a number with more than 32 bits');
      zigzag |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (zigzag >>> 1) ^ -(zigzag & 1);
    }
  }

  skipLong(): void {
    for (let index = 0; ; index++) {
      const byte = this.bytes[this.skip(1)]!;
      if (index === 9 && byte > 1) throw new Mismatch('expected a long, but found a number with more than 64 bits');
      if (byte < 0x80) return;
    }
  }

  /** Reads an Avro long. Returns a number instead of a bigint if the value is small enough, because a bigint is slower. */
  readLong(): number | bigint {
    const { bytes, position: start } = this;
    this.skipLong();
    if (this.position - start <= 7) {
      let zigzag = 0;
      for (let at = this.position - 1; at >= start; at--) zigzag = zigzag * 0x80 + (bytes[at]! & 0x7f);
      return bytes[start]! & 1 ? -(zigzag + 1) / 2 : zigzag / 2;
    }
    let zigzag = 0n;
    for (let at = this.position - 1; at >= start; at--) zigzag = (zigzag << 7n) | BigInt(bytes[at]! & 0x7f);
    return (zigzag >> 1n) ^ -(zigzag & 1n);
  }

  readLength(): number {
    const length = this.readLong();
    if (length < 0) throw new Mismatch(`expected a length, but found ${length}`);
    return Number(length);
  }

  /** Reads the index of a union's branch or an enum's symbol. */
  readIndex(count: number, what: string): number {
    const index = this.readInt();
    if (index < 0 || index >= count) throw new Mismatch(`expected the index of one of ${count} ${what}, but found ${index}`);
    return index;
  }

  /** Checks a string. Returns the position of its first character. */
  skipString(): number {
    const start = this.skip(this.readLength());
    const { bytes, position: end } = this;
    let at = start;
    // Check a short ASCII string in a loop, which is faster than creating a buffer view and calling native code.
    if (end - start < 200) while (at < end && bytes[at]! < 0x80) at++;
    if (at < end && !isUtf8(bytes.subarray(at, end))) throw new Mismatch('expected a string, but found bytes that are not UTF-8');
    return start;
  }

  readString(): string {
    return this.bytes.toString('utf8', this.skipString(), this.position);
  }

  /**
   * Reads the number of items in the next block of an array or map, which is 0 at the end. A negative count is followed by the size of the
   * block. Libraries ignore that size when they read the items, and so does this reader.
   */
  readBlockCount(): number {
    const count = Number(this.readLong());
    if (count < 0) this.skipLong();
    return Math.abs(count);
  }

  expectEnd(): void {
    const rest = this.#end - this.position;
    if (rest > 0) throw new Mismatch(`expected the end of the payload, but found ${rest} more ${rest === 1 ? 'byte' : 'bytes'}`);
  }
}

function endsEarly(length: number, rest: number): Mismatch {
  return new Mismatch(`the payload ends too early: expected ${length} more ${length === 1 ? 'byte' : 'bytes'}, but found ${rest}`);
}

export class ByteWriter {
  /** Number of bytes written. Set a smaller value to discard the last bytes. */
  length = 0;
  #bytes = Buffer.allocUnsafe(256);
  /**
   * Number of bytes written, including bytes that were discarded later. Default values of fields can make a payload far larger than its
   * JSON input.
   */
  #totalBytes = 0;

  writeByte(byte: number): void {
    this.#reserve(1)[this.length++] = byte;
  }

  writeBytes(bytes: Buffer): void {
    this.length += bytes.copy(this.#reserve(bytes.length), this.length);
  }

  writeInt(value: number): void {
    let zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
    for (; zigzag >= 0x80; zigzag >>>= 7) this.writeByte(0x80 | (zigzag & 0x7f));
    this.writeByte(zigzag);
  }

  writeLong(value: bigint): void {
    let zigzag = (value << 1n) ^ (value >> 63n);
    for (; zigzag >= 0x80n; zigzag >>= 7n) this.writeByte(0x80 | Number(zigzag & 0x7fn));
    this.writeByte(Number(zigzag));
  }

  writeFloat(value: number): void {
    this.length = this.#reserve(4).writeFloatLE(value, this.length);
  }

  writeDouble(value: number): void {
    this.length = this.#reserve(8).writeDoubleLE(value, this.length);
  }

  writeString(text: string): void {
    const length = Buffer.byteLength(text);
    this.writeInt(length);
    this.length += this.#reserve(length).write(text, this.length);
  }

  finish(): Buffer {
    return this.#bytes.subarray(0, this.length);
  }

  #reserve(length: number): Buffer {
    const limit = schemaLimits.maxPayloadBytes;
    if ((this.#totalBytes += length) > limit) throw new PayloadError('', `the payload has more than ${limit} bytes`);
    if (this.length + length > this.#bytes.length) this.#bytes = Buffer.concat([this.finish()], 2 * (this.length + length));
    return this.#bytes;
  }
}
