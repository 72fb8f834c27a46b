/**
 * Decodes LZ4 blocks in one checked pass. A block is a list of sequences. Each sequence has literals, and then a match: a copy of earlier
 * output. The last sequence has only literals. Source: https://github.com/lz4/lz4/blob/dev/doc/lz4_Block_format.md
 */
import { MalformedDataError } from './failures.ts';
import { type Chunks, type DecoderOutput, noBytes } from './format.ts';

/** Size of the LZ4 window: a match can refer back at most this many bytes in the output. */
const windowBytes = 64 * 1024;
/** Size of one step of a short copy. The last step may read and write beyond the end of the copy. */
const stepBytes = 8;
/** Maximum size of a short copy. Longer copies call native code, which starts slower but copies faster. */
const maxShortBytes = 256;

/**
 * Decodes the blocks of one input into a buffer that is reused between batches.
 *
 * Invariant: the first `#written` bytes of the buffer are output of the current window. The other bytes may belong to another client's
 * batch. They never reach the output, because a match must start before `#written`, and a chunk ends there.
 */
export class Lz4BlockDecoder {
  readonly #input: Buffer;
  readonly #output: DecoderOutput;
  #buffer = noBytes;
  /** Create the views on first use, because they take longer than copying a small uncompressed block. */
  #inputView: DataView | undefined;
  #bufferView: DataView | undefined;
  #written = 0;
  /** Position in the input of the next sequence. */
  #at = 0;

  constructor(input: Buffer, output: DecoderOutput) {
    this.#input = input;
    this.#output = output;
  }

  /** Empties the window, so that the next block cannot refer to earlier output. */
  resetWindow(): void {
    this.#written = 0;
  }

  /** Appends the uncompressed block `input[from..to)` to the window, and returns it as a chunk. */
  copy(from: number, to: number): Buffer {
    this.#makeRoom(to - from);
    const start = this.#written;
    this.#written += this.#input.copy(this.#buffer, start, from, to);
    return this.#buffer.subarray(start, this.#written);
  }

  /**
   * Decodes the compressed block `input[from..to)`. Yields a chunk whenever the buffer is full, and at the end of the block.
   * @param maxBytes maximum size of the decompressed block
   * @throws MalformedDataError
   */
  *decode(from: number, to: number, maxBytes: number): Chunks {
    this.#at = from;
    for (let bytesLeft = maxBytes, neededBytes = 0; ;) {
      this.#makeRoom(neededBytes);
      const start = this.#written;
      neededBytes = this.#decodeSequences(to, start + bytesLeft);
      bytesLeft -= this.#written - start;
      yield this.#buffer.subarray(start, this.#written);
      if (neededBytes === 0) return;
    }
  }

  /** Makes room for `size` more bytes and one step. Drops the output before the window first, and grows the buffer only if it must. */
  #makeRoom(size: number): void {
    if (this.#written + size + stepBytes <= this.#buffer.length) return;
    if (this.#written > windowBytes) {
      this.#buffer.copyWithin(0, this.#written - windowBytes, this.#written);
      this.#written = windowBytes;
    }
    this.#buffer = this.#output.buffer(this.#written + size + stepBytes, this.#written);
    this.#bufferView = undefined;
  }

  /**
   * Decodes sequences until the block ends or the buffer is full. Checks each sequence completely before it copies anything.
   * @param maxEnd position in the buffer at which the block would reach its maximum size
   * @returns the decompressed size of the sequence that does not fit into the buffer; 0 at the end of the block
   */
  #decodeSequences(to: number, maxEnd: number): number {
    const input = this.#input;
    const inputView = (this.#inputView ??= viewOf(input));
    const buffer = this.#buffer;
    const bufferView = (this.#bufferView ??= viewOf(buffer));
    const limit = Math.min(maxEnd, buffer.length - stepBytes);
    let at = this.#at;
    let written = this.#written;
    while (at < to) {
      const sequenceStart = at;
      const token = inputView.getUint8(at++);
      let literalBytes = token >>> 4;
      if (literalBytes === 15) for (let byte = 255; byte === 255 && at < to; literalBytes += byte) byte = inputView.getUint8(at++);
      if (literalBytes > to - at) break;
      const literalStart = at;
      at += literalBytes;

      const isLast = at === to;
      const matchStart = written + literalBytes;
      let distance = 0;
      let matchBytes = 0;
      if (!isLast) {
        if (to - at < 2) break;
        distance = inputView.getUint16(at, true);
        at += 2;
        if (distance > matchStart)
          throw new MalformedDataError('lz4', 'a match in an LZ4 block refers to data before the start of the frame or block');
        matchBytes = (token & 15) + 4;
        if (matchBytes === 19) for (let byte = 255; byte === 255 && at < to; matchBytes += byte) byte = inputView.getUint8(at++);
      }

      const end = matchStart + matchBytes;
      if (end > limit) {
        if (end > maxEnd) throw new MalformedDataError('lz4', 'a decompressed LZ4 block is larger than the maximum block size');
        this.#at = sequenceStart;
        this.#written = written;
        return end - written;
      }

      if (literalBytes <= maxShortBytes && literalStart + literalBytes + stepBytes <= to)
        copyInSteps(inputView, literalStart, bufferView, written, matchStart);
      else input.copy(buffer, written, literalStart, literalStart + literalBytes);
      if (isLast) {
        this.#written = end;
        return 0;
      }
      // Copy in steps only from a distance of one step or more. A closer step would read bytes that are not written yet.
      if (matchBytes <= maxShortBytes && distance >= stepBytes) copyInSteps(bufferView, matchStart - distance, bufferView, matchStart, end);
      else copyMatch(buffer, bufferView, distance, matchStart, end);
      written = end;
    }
    throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
  }
}

/**
 * Fills `target[start..end)` from `source[from..)`, in at least one step. Both views need room for one step after the last byte.
 *
 * A step copies two int32 values. A float64 could corrupt data, because JavaScript may change the bits of a NaN. An int64 is up to eight
 * times slower in Node.js 22. Each `| 0` saves an overflow check.
 */
function copyInSteps(source: DataView, from: number, target: DataView, start: number, end: number): void {
  let readAt = from;
  let writeAt = start;
  do {
    target.setInt32(writeAt, source.getInt32(readAt, true), true);
    target.setInt32((writeAt + 4) | 0, source.getInt32((readAt + 4) | 0, true), true);
    readAt = (readAt + stepBytes) | 0;
    writeAt = (writeAt + stepBytes) | 0;
  } while (writeAt < end);
}

/** Fills `buffer[start..end)` by repeating the `distance` bytes before it. A match at distance 0 yields zeros, as in Kafka. */
function copyMatch(buffer: Buffer, view: DataView, distance: number, start: number, end: number): void {
  const from = start - distance;
  if (end - start > maxShortBytes) {
    if (distance === 0) buffer.fill(0, start, end);
    // Each round copies all repetitions so far, and so doubles their number.
    else for (let at = start; at < end; at += at - from) buffer.copyWithin(at, from, Math.min(at, from + end - at));
    return;
  }
  // Copy the first step byte by byte. The other steps can then read from a multiple of the distance that is at least one step.
  const rest = start + stepBytes;
  for (let at = start; at < rest; at++) buffer[at] = distance === 0 ? 0 : buffer[at - distance]!;
  const period = distance || 1;
  if (rest < end) copyInSteps(view, rest - period * Math.ceil(stepBytes / period), view, rest, end);
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
