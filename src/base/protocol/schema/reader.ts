import { isUtf8 } from 'node:buffer';
import { readInt64 } from '../records/int64.ts';
import type { InputMeter } from './input-meter.ts';
import { ProtocolError } from './protocol-error.ts';
import { maxStringBytes } from './string-kinds.ts';
import { uuidText } from './uuid.ts';

/**
 * Cache of decoded strings. Client ids, topic names and group names repeat in each request, and comparing them is cheaper than decoding and
 * hashing them again.
 */
const knownTexts = new Array<string>(1024).fill('');
const maxKnownLength = 64;

/** Decodes a string through the cache of recently decoded strings. @returns undefined if the bytes are not all ASCII */
function knownText(bytes: Buffer, start: number, length: number): string | undefined {
  let [hash, bits] = [0, 0];
  for (let at = start; at < start + length; at++) {
    hash = (hash * 31 + bytes[at]!) | 0;
    bits |= bytes[at]!;
  }
  if (bits > 0x7f) return undefined;
  const slot = hash & (knownTexts.length - 1);
  const text = knownTexts[slot]!;
  let same = 0;
  if (text.length === length) while (same < length && text.charCodeAt(same) === bytes[start + same]) same++;
  return text.length === length && same === length ? text : (knownTexts[slot] = bytes.toString('latin1', start, start + length));
}

/**
 * Reads consecutive values of Kafka's basic types from a buffer, up to the position `end`. Throws a {@link ProtocolError} for malformed
 * values. Byte fields are returned as views of the buffer.
 */
export class Reader {
  readonly buffer: Buffer;
  position: number;
  end: number;
  /** Enforces the limits on the decoded content. Undefined if the bytes do not come from a client. */
  readonly meter: InputMeter | undefined;

  constructor(buffer: Buffer, position = 0, end = buffer.length, meter?: InputMeter) {
    this.buffer = buffer;
    this.position = position;
    this.end = end;
    this.meter = meter;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  /** Throws a ProtocolError with the current position. The return type `never` allows calls inside expressions. */
  fail(problem: string): never {
    throw new ProtocolError(`${problem} at byte ${this.position} of ${this.end}`);
  }

  int8(): number {
    return (this.buffer[this.#take(1)]! << 24) >> 24;
  }

  int16(): number {
    const at = this.#take(2);
    return ((this.buffer[at]! << 24) >> 16) | this.buffer[at + 1]!;
  }

  int32(): number {
    const { buffer } = this;
    const at = this.#take(4);
    return (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
  }

  int64(): bigint {
    return readInt64(this.buffer, this.#take(8));
  }

  uint16(): number {
    return this.int16() & 0xffff;
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.#take(8));
  }

  bool(): boolean {
    return this.buffer[this.#take(1)] !== 0;
  }

  uuid(): string {
    return uuidText(this.buffer, this.#take(16));
  }

  /** Reads an unsigned varint of up to 32 bits, which has at most five bytes. */
  unsignedVarint(): number {
    let byte = this.buffer[this.#take(1)]!;
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    for (let shift = 7; shift < 28; shift += 7) {
      byte = this.buffer[this.#take(1)]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    byte = this.buffer[this.#take(1)]!;
    if (byte > 0x0f) this.fail('a varint has more than 32 bits');
    return (value | (byte << 28)) >>> 0;
  }

  string(): string {
    return this.#text(this.int16()) ?? this.fail('null in a string that is not nullable');
  }

  nullableString(): string | null {
    return this.#text(this.int16());
  }

  compactString(): string {
    return this.#text(this.unsignedVarint() - 1) ?? this.fail('null in a string that is not nullable');
  }

  compactNullableString(): string | null {
    return this.#text(this.unsignedVarint() - 1);
  }

  bytes(): Buffer {
    return this.#bytes(this.int32()) ?? this.fail('null in bytes that are not nullable');
  }

  nullableBytes(): Buffer | null {
    return this.#bytes(this.int32());
  }

  compactBytes(): Buffer {
    return this.#bytes(this.unsignedVarint() - 1) ?? this.fail('null in bytes that are not nullable');
  }

  compactNullableBytes(): Buffer | null {
    return this.#bytes(this.unsignedVarint() - 1);
  }

  /** Returns the next `length` bytes as a view of the buffer. */
  view(length: number): Buffer {
    const start = this.#take(length);
    if (this.meter !== undefined) this.meter.hasByteFields = true;
    return this.buffer.subarray(start, start + length);
  }

  skip(length: number): void {
    this.#take(length);
  }

  /** Validates the element count of an array before memory is allocated for the elements. */
  checkElementCount(count: number, minElementBytes: number, path: string): void {
    if (count < 0) this.fail(`the array ${path} has the invalid element count ${count}`);
    if (count * minElementBytes > this.remaining)
      this.fail(`the array ${path} has ${count} elements, but the message has only ${this.remaining} more bytes`);
    this.meter?.addElements(count);
  }

  #text(length: number): string | null {
    if (length === -1) return null;
    if (length < 0 || length > maxStringBytes) this.fail(`a string has the invalid length ${length}`);
    const start = this.#take(length);
    const known = length <= maxKnownLength ? knownText(this.buffer, start, length) : undefined;
    if (known !== undefined) return known;
    const text = this.buffer.toString('utf8', start, this.position);
    // Validate the UTF-8 bytes only if the decoded text contains U+FFFD, because invalid UTF-8 always decodes to this character.
    if (text.includes('\uFFFD') && !isUtf8(this.buffer.subarray(start, this.position))) this.fail('a string is not valid UTF-8');
    return text;
  }

  #bytes(length: number): Buffer | null {
    return length === -1 ? null : this.view(length);
  }

  #take(length: number): number {
    const start = this.position;
    if (length < 0 || length > this.end - start)
      this.fail(`the message is truncated: ${length} more bytes are required, but only ${this.end - start} are left`);
    this.position = start + length;
    return start;
  }
}
