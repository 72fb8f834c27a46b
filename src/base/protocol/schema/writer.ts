import { KafkaError } from '../errors.ts';
import { writeInt64 } from '../records/int64.ts';
import { maxStringBytes } from './string-kinds.ts';
import { uuidWords } from './uuid.ts';

/** Maximum size of a byte field that is copied to the output. A larger field becomes a separate buffer in the result. */
const maxCopiedBytes = 1024;
const firstChunkBytes = 512;
const maxChunkBytes = 65_536;
/**
 * Maximum length of an ASCII string that is written character by character. For short strings, this is faster than Node's UTF-8 encoder.
 */
const maxFastStringLength = 40;

/**
 * Writes consecutive values of Kafka's basic types. The result is a list of buffers to send in order, because large byte fields are not
 * copied. Throws a RangeError for a number that does not fit its type. Throws INVALID_REQUEST for a string that is too long, because such a
 * string comes from a client.
 */
export class Writer {
  /** The error codes that were written, except NONE. Undefined if there are none. */
  errorCodes: Set<number> | undefined;
  /** Number of characters in the error messages that were written. */
  errorMessageLength = 0;
  /**
   * The original overlong topic names, keyed by their short replacements in the decoded request. The writer puts the original names back
   * into the response; see `InputMeter`.
   */
  originalNames: ReadonlyMap<string, string> | undefined;
  #buffers: Buffer[] = [];
  #chunk = Buffer.allocUnsafe(firstChunkBytes);
  /** Position in the chunk at which the current buffer starts. */
  #start = 0;
  #position = 0;
  /** Total size of the buffers that are complete. */
  #finishedBytes = 0;

  /** Number of bytes written so far. */
  get size(): number {
    return this.#finishedBytes + this.#position - this.#start;
  }

  /** Returns the written buffers in order. Afterwards, the writer is empty and can be used again. */
  finish(): Buffer[] {
    this.#finishBuffer();
    const buffers = this.#buffers;
    this.#buffers = [];
    this.#finishedBytes = 0;
    return buffers;
  }

  int8(value: number): void {
    if ((value << 24) >> 24 !== value) throwOutOfRange(value, 'int8');
    const at = this.#take(1);
    this.#chunk[at] = value;
  }

  int16(value: number): void {
    if ((value << 16) >> 16 !== value) throwOutOfRange(value, 'int16');
    const at = this.#take(2);
    this.#chunk[at] = value >> 8;
    this.#chunk[at + 1] = value;
  }

  errorCode(code: number): void {
    if (code !== 0) (this.errorCodes ??= new Set()).add(code);
    this.int16(code);
  }

  int32(value: number): void {
    if ((value | 0) !== value) throwOutOfRange(value, 'int32');
    const at = this.#take(4);
    const chunk = this.#chunk;
    chunk[at] = value >> 24;
    chunk[at + 1] = value >> 16;
    chunk[at + 2] = value >> 8;
    chunk[at + 3] = value;
  }

  int64(value: bigint): void {
    const at = this.#take(8);
    writeInt64(this.#chunk, at, value);
  }

  uint16(value: number): void {
    if ((value & 0xffff) !== value) throwOutOfRange(value, 'uint16');
    this.int16((value << 16) >> 16);
  }

  float64(value: number): void {
    const at = this.#take(8);
    this.#chunk.writeDoubleBE(value, at);
  }

  bool(value: boolean): void {
    const at = this.#take(1);
    this.#chunk[at] = value ? 1 : 0;
  }

  uuid(text: string): void {
    for (const word of uuidWords(text)) this.int32(word);
  }

  unsignedVarint(value: number): void {
    if (value >>> 0 !== value) throwOutOfRange(value, 'unsigned varint');
    this.#reserve(5);
    while (value > 0x7f) {
      this.#chunk[this.#position++] = (value & 0x7f) | 0x80;
      value >>>= 7;
    }
    this.#chunk[this.#position++] = value;
  }

  string(value: string): void {
    if (this.#writeShortAscii(value, 2)) return;
    value = this.originalNames?.get(value) ?? value;
    const bytes = Buffer.byteLength(value);
    if (bytes > maxStringBytes) throwStringTooLong(bytes);
    this.int16(bytes);
    this.#text(value, bytes);
  }

  nullableString(value: string | null): void {
    if (value === null) this.int16(-1);
    else this.string(value);
  }

  compactString(value: string): void {
    if (this.#writeShortAscii(value, 1)) return;
    value = this.originalNames?.get(value) ?? value;
    const bytes = Buffer.byteLength(value);
    if (bytes > maxStringBytes) throwStringTooLong(bytes);
    this.unsignedVarint(bytes + 1);
    this.#text(value, bytes);
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.unsignedVarint(0);
    else this.compactString(value);
  }

  bytes(value: Buffer): void {
    this.int32(value.length);
    this.raw(value);
  }

  nullableBytes(value: Buffer | null): void {
    if (value === null) this.int32(-1);
    else this.bytes(value);
  }

  compactBytes(value: Buffer): void {
    this.unsignedVarint(value.length + 1);
    this.raw(value);
  }

  compactNullableBytes(value: Buffer | null): void {
    if (value === null) this.unsignedVarint(0);
    else this.compactBytes(value);
  }

  /** Writes bytes without a length prefix. */
  raw(value: Buffer): void {
    if (value.length > maxCopiedBytes) {
      this.#finishBuffer();
      this.#buffers.push(value);
      this.#finishedBytes += value.length;
      return;
    }
    const at = this.#take(value.length);
    value.copy(this.#chunk, at);
  }

  /** Moves the content of another writer to the end of this one. Afterwards, the other writer is empty and can be used again. */
  moveFrom(other: Writer): void {
    const length = other.#position - other.#start;
    if (other.#buffers.length > 0 || length > maxCopiedBytes) {
      for (const buffer of other.finish()) this.raw(buffer);
      return;
    }
    const at = this.#take(length);
    other.#chunk.copy(this.#chunk, at, other.#start, other.#position);
    other.#position = other.#start;
  }

  /**
   * Writes a short ASCII string with its length prefix. The prefix has 1 byte for a compact string, and otherwise 2. Writes nothing and
   * returns false if the string is long or has non-ASCII characters.
   */
  #writeShortAscii(value: string, prefixBytes: 1 | 2): boolean {
    const { length } = value;
    if (!(length <= maxFastStringLength)) return false;
    this.#reserve(prefixBytes + length);
    const start = this.#position + prefixBytes;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) return false;
      this.#chunk[start + i] = code;
    }
    if (prefixBytes === 1) this.#chunk[this.#position] = length + 1;
    else this.#chunk.writeInt16BE(length, this.#position);
    this.#position = start + length;
    return true;
  }

  #text(value: string, bytes: number): void {
    const at = this.#take(bytes);
    this.#chunk.write(value, at, bytes, 'utf8');
  }

  /**
   * Reserves `length` bytes, and returns the position of the first reserved byte. Call this method before you access `#chunk`, because the
   * method may replace the chunk.
   */
  #take(length: number): number {
    this.#reserve(length);
    const at = this.#position;
    this.#position = at + length;
    return at;
  }

  /** Allocates a new chunk if the current chunk has fewer than `length` free bytes. */
  #reserve(length: number): void {
    if (length <= this.#chunk.length - this.#position) return;
    this.#finishBuffer();
    const size = Math.max(length, Math.min(this.#chunk.length * 4, maxChunkBytes));
    this.#chunk = Buffer.allocUnsafe(size);
    this.#start = 0;
    this.#position = 0;
  }

  #finishBuffer(): void {
    if (this.#position === this.#start) return;
    this.#buffers.push(this.#chunk.subarray(this.#start, this.#position));
    this.#finishedBytes += this.#position - this.#start;
    this.#start = this.#position;
  }
}

function throwOutOfRange(value: unknown, type: string): never {
  throw new RangeError(`the value ${value} is out of range for the type ${type}`);
}

function throwStringTooLong(bytes: number): never {
  throw new KafkaError('INVALID_REQUEST', `a string of ${bytes} bytes is too long: Kafka allows at most ${maxStringBytes}`);
}
