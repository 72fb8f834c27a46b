/** Protobuf's binary encoding: https://protobuf.dev/programming-guides/encoding/ */
import { formatPath } from '../../json-text/index.ts';
import { PayloadError, PayloadLimitError } from '../../model/errors.ts';
import { PayloadWork, workForPayload } from '../../model/payload-work.ts';
import { protobufLimits } from '../limits.ts';

export const wireTypes = { varint: 0, fixed64: 1, length: 2, groupStart: 3, groupEnd: 4, fixed32: 5 } as const;

/**
 * Thrown if data does not match its type. Each level adds its part of the path while the stack unwinds. It is not an Error, to avoid the
 * cost of a stack trace.
 */
export class Mismatch {
  readonly reason: string;
  readonly path: (string | number)[] = [];

  constructor(reason: string) {
    this.reason = reason;
  }
}

class LimitReached extends Mismatch {}

/** If the exception is a {@link Mismatch}, adds these keys to its field path. */
export function within(exception: unknown, ...path: (string | number)[]): unknown {
  if (exception instanceof Mismatch) exception.path.unshift(...path);
  return exception;
}

export function toPayloadError(exception: unknown): unknown {
  if (!(exception instanceof Mismatch)) return exception;
  return new (exception instanceof LimitReached ? PayloadLimitError : PayloadError)(formatPath(exception.path), exception.reason);
}

export function checkDepth(depth: number): void {
  if (depth > protobufLimits.maxDepth) throw new Mismatch(`messages are nested more than ${protobufLimits.maxDepth} levels deep`);
}

/** A work counter that throws a {@link Mismatch} at its limit, so that the error gets the path of the field. */
export class Work extends PayloadWork {
  protected override limitError(limit: number): Mismatch {
    return new LimitReached(`too many values; the limit is about ${limit}`);
  }
}

/**
 * Creates the work limit for a message. Protobuf gets less work per byte than the other formats, to limit the memory of decoded messages.
 * The lower limit is enough, because no Protobuf schema can make the work grow faster than the payload size.
 */
export function workForMessage(bytes: number): Work {
  return new Work(workForPayload(bytes, 8));
}

/** Reads the Protobuf wire format. All methods throw {@link Mismatch} for invalid bytes. */
export class Reader {
  readonly bytes: Buffer;
  readonly work: Work;
  at: number;
  /** The end of the current message. */
  end: number;
  /** The upper 32 bits of the last varint. */
  high = 0;

  constructor(bytes: Buffer, work = workForMessage(bytes.length), start = 0, end = bytes.length) {
    this.bytes = bytes;
    this.work = work;
    this.at = start;
    this.end = end;
  }

  /** Reads a varint, and returns its lower 32 bits as an unsigned number. */
  varint(): number {
    let low = 0;
    this.high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.at >= this.end) throw new Mismatch('the data ends in the middle of a number');
      const byte = this.bytes[this.at++]!;
      if (shift < 32) low |= (byte & 0x7f) << shift;
      if (shift >= 28) this.high |= shift === 28 ? (byte & 0x7f) >> 4 : (byte & 0x7f) << (shift - 32);
      if (byte < 0x80) return low >>> 0;
    }
    throw new Mismatch('a varint has more than 10 bytes');
  }

  varint64(): bigint {
    const low = BigInt(this.varint());
    return this.high === 0 ? low : (BigInt(this.high >>> 0) << 32n) | low;
  }

  /**
   * Reads the next tag. Returns 0 at the end of the message.
   * @param group the field number of the current group, or 0 outside a group
   */
  tag(group = 0): number {
    if (this.at >= this.end) {
      if (group !== 0) throw new Mismatch('the data ends in the middle of a group');
      return 0;
    }
    this.work.spend(1);
    const tag = this.varint();
    if (tag < 8 || this.high !== 0 || (tag & 7) > wireTypes.fixed32)
      throw new Mismatch(`expected a Protobuf field, but found the invalid tag ${tag}`);
    if ((tag & 7) !== wireTypes.groupEnd) return tag;
    if (tag >>> 3 !== group) throw new Mismatch(`group ${tag >>> 3} ends, but has not started`);
    return 0;
  }

  /** Skips `length` bytes, and returns the position of the first skipped byte. */
  advance(length: number): number {
    if (length > this.end - this.at) throw this.#tooShort(length);
    return (this.at += length) - length;
  }

  /** Reads a length, and checks that this many bytes follow. */
  length(): number {
    const length = this.varint() + (this.high >>> 0) * 2 ** 32;
    if (length > this.end - this.at) throw this.#tooShort(length);
    return length;
  }

  lengthAndBytes(): Buffer {
    return this.bytes.subarray(this.advance(this.length()), this.at);
  }

  /** Reads a length prefix, and limits the reader to that many bytes. Returns the previous {@link end}, which the caller must restore. */
  enter(): number {
    const { end } = this;
    this.end = this.length() + this.at;
    return end;
  }

  /** Skips the value after a tag. */
  skip(tag: number, depth: number): void {
    const wireType = tag & 7;
    if (wireType === wireTypes.varint) this.varint();
    else if (wireType === wireTypes.length) this.advance(this.length());
    else if (wireType !== wireTypes.groupStart) this.advance(wireType === wireTypes.fixed64 ? 8 : 4);
    else {
      checkDepth(depth + 1);
      for (let inner = this.tag(tag >>> 3); inner !== 0; inner = this.tag(tag >>> 3)) this.skip(inner, depth + 1);
    }
  }

  #tooShort(length: number): Mismatch {
    return new Mismatch(`expected ${length} bytes, but only ${this.end - this.at} remain`);
  }
}

export class Writer {
  #bytes = Buffer.allocUnsafe(128);
  #length = 0;

  finish(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /** @param value from 0 to 2 ** 32 - 1 */
  varint(value: number): this {
    const start = this.#reserve(5);
    this.#length = this.#putVarint(value, start);
    return this;
  }

  /** A negative number takes 10 bytes. */
  varint64(value: number | bigint): this {
    if (value >= 0 && value < 2 ** 32) return this.varint(Number(value));
    let rest = BigInt.asUintN(64, BigInt(value));
    for (; rest > 0x7fn; rest >>= 7n) this.fixed(1, (bytes, at) => bytes.writeUInt8(Number(rest & 0x7fn) | 0x80, at));
    return this.varint(Number(rest));
  }

  tag(number: number, wireType: number): this {
    return this.varint(number * 8 + wireType);
  }

  fixed(length: number, write: (bytes: Buffer, at: number) => void): this {
    const at = this.#reserve(length);
    write(this.#bytes, at);
    return this;
  }

  raw(source: Buffer): this {
    return this.fixed(source.length, (bytes, at) => source.copy(bytes, at));
  }

  lengthAndBytes(value: Buffer | string): this {
    if (typeof value !== 'string') return this.varint(value.length).raw(value);
    const length = Buffer.byteLength(value);
    return this.varint(length).fixed(length, (bytes, at) => bytes.write(value, at, length));
  }

  /** Starts a field whose length is not known yet. Pass the result to {@link endLength}. */
  startLength(number: number): number {
    return this.tag(number, wireTypes.length).#reserve(1);
  }

  endLength(start: number): void {
    const length = this.#length - start - 1;
    const extraBytes = length < 0x80 ? 0 : Math.floor((31 - Math.clz32(length)) / 7);
    if (extraBytes > 0) {
      const end = this.#reserve(extraBytes);
      this.#bytes.copyWithin(start + 1 + extraBytes, start + 1, end);
    }
    this.#putVarint(length, start);
  }

  #putVarint(value: number, start: number): number {
    let at = start;
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) this.#bytes[at++] = (rest & 0x7f) | 0x80;
    this.#bytes[at] = rest;
    return at + 1;
  }

  #reserve(length: number): number {
    if (this.#length + length > this.#bytes.length) this.#bytes = Buffer.concat([this.finish()], 2 * this.#length + length);
    return (this.#length += length) - length;
  }
}
