/** gzip and zstd, with Node's zlib. */

// Do not import zlib functions by name, because old Node versions lack some of them.
// In such a version, an import by name would fail before the program can report that Node is too old.
import zlib from 'node:zlib';
import { Optimization } from '#platform/node/optimizations/optimization.ts';
import { decodeAtOnce, encodeAtOnce } from './at-once.ts';
import { MalformedDataError } from './failures.ts';
import { chunkBytes, type DecoderOutput, type Encoder, type Format, noBytes } from './format.ts';
import type { MemoryLease } from './memory.ts';

/**
 * Maximum input size of one zlib call. Limiting only the output is not enough, because zlib can spend time on input without producing any
 * output.
 */
const blockBytes = 64 * 1024;
/** Keep the stream's own output buffer small, because {@link Engine} does not use that buffer. */
const streamOptions = { chunkSize: 64 };

const zstdMagic = 0xfd2fb528;
const skippableMagic = 0x184d2a50; // skippable frames use this magic number and the next 15
/** Flags in the header of a zstd frame (RFC 8878). */
const singleSegment = 0x20;
const hasChecksum = 0x04;
/** Type of a zstd block that contains only one byte, which is repeated. */
const runLengthBlock = 1;

/**
 * Highest zstd level that uses its default window and table sizes. For higher levels, these sizes are capped, because the defaults of level
 * 22 would need 800 MiB.
 */
const maxSmallLevel = 3;
/** Memory that a zstd encoder needs if its input has more than one block. */
const zstdEncoderBytes = 12 * 1024 * 1024;

/**
 * The optimization that lets {@link Engine} use private members of zlib's streams. Without it, each batch is compressed or decompressed in
 * a single call.
 */
export const streamingZlib = new Optimization(() =>
  Engine.probe('gzip', zlib.gzipSync) && Engine.probe('zstd', zlib.zstdCompressSync) ? undefined : 'probe failed',
);

export const gzip: Format = {
  /** Decompresses gzip data. The data may consist of several concatenated gzip members, whose content zlib joins. */
  *decompress(bytes, output) {
    if (!streamingZlib.isActive) return yield* decodeAtOnce('gzip', output, (limit) => zlib.gunzipSync(bytes, limit));
    const engine = Engine.decoder('gzip');
    try {
      for (let at = 0, isLast = false; !isLast; at += blockBytes) {
        isLast = at + blockBytes >= bytes.length;
        const flush = isLast ? zlib.constants.Z_FINISH : zlib.constants.Z_NO_FLUSH;
        // Stop if zlib leaves input unread. This happens if zero bytes (0x00) follow a gzip member.
        if ((yield* engine.write(bytes.subarray(at, at + blockBytes), flush, output.buffer(chunkBytes))) > 0) break;
      }
      engine.hasEnded = true;
    } finally {
      engine.close();
    }
  },

  createEncoder({ level }, memory) {
    const options = level === undefined ? {} : { level };
    if (!streamingZlib.isActive) return encodeAtOnce(blockBytes, chunkBytes, memory, (bytes) => zlib.gzipSync(bytes, options));
    const stream = zlib.createGzip({ ...streamOptions, ...options });
    return createEncoder(new Engine('gzip', stream), zlib.constants.Z_FINISH, chunkBytes, memory);
  },
};

export const zstd: Format = {
  /** Accepts concatenated and skippable frames. */
  *decompress(bytes, output) {
    let at = 0;
    do {
      const magic = readUint(bytes, at, 4);
      if (magic === zstdMagic) {
        at = yield* decompressZstdFrame(bytes, at, output);
      } else if ((magic & 0xfffffff0) >>> 0 === skippableMagic) {
        at += 8 + readUint(bytes, at + 4, 4);
        yield noBytes;
      } else throw new MalformedDataError('zstd', `a frame starts with the unknown magic number 0x${magic.toString(16)}`);
    } while (at < bytes.length);
    if (at > bytes.length) throw new MalformedDataError('zstd', 'a frame is truncated');
  },

  createEncoder({ level, inputBytes }, memory) {
    const { ZSTD_c_compressionLevel, ZSTD_c_windowLog, ZSTD_c_hashLog, ZSTD_c_chainLog, ZSTD_e_end } = zlib.constants;
    const params = {
      ...(level !== undefined && { [ZSTD_c_compressionLevel]: level }),
      ...(level !== undefined && level > maxSmallLevel && { [ZSTD_c_windowLog]: 21, [ZSTD_c_hashLog]: 20, [ZSTD_c_chainLog]: 20 }),
    };
    if (!streamingZlib.isActive)
      return encodeAtOnce(blockBytes, zstdEncoderBytes, memory, (bytes) => zlib.zstdCompressSync(bytes, { params }));
    const stream = zlib.createZstdCompress({ ...streamOptions, params, pledgedSrcSize: inputBytes });
    return createEncoder(new Engine('zstd', stream), ZSTD_e_end, zstdEncoderBytes, memory);
  },
};

/**
 * Decompresses one zstd frame by passing it to zlib block by block. The frame is parsed here, because zlib reports neither the window size
 * nor the end of a frame. Returns the position after the frame.
 */
function* decompressZstdFrame(bytes: Buffer, start: number, output: DecoderOutput): Generator<Buffer, number, void> {
  const flags = readUint(bytes, start + 4, 1);
  const window = readUint(bytes, start + 5, 1);
  // In a frame with the single-segment flag, the window is the whole content of the frame.
  output.keepWindow(flags & singleSegment ? Number.POSITIVE_INFINITY : 2 ** (10 + (window >> 3)) * (1 + (window & 7) / 8));
  const dictionaryIdBytes = (1 << (flags & 3)) >> 1;
  const contentSizeBytes = flags >> 6 > 0 ? 1 << (flags >> 6) : flags & singleSegment ? 1 : 0;
  let end = start + (flags & singleSegment ? 5 : 6) + dictionaryIdBytes + contentSizeBytes;
  const engine = streamingZlib.isActive ? Engine.decoder('zstd') : undefined;
  try {
    for (let from = start, isLast = false; !isLast; from = end) {
      const header = readUint(bytes, end, 3);
      isLast = (header & 1) === 1;
      end += 3 + (((header >> 1) & 3) === runLengthBlock ? 1 : header >> 3) + (isLast && flags & hasChecksum ? 4 : 0);
      if (engine === undefined) yield noBytes;
      else yield* engine.write(bytes.subarray(from, end), zlib.constants.ZSTD_e_continue, output.buffer(chunkBytes));
    }
    // The caller reports a truncated frame.
    if (end > bytes.length) return end;
    if (engine === undefined) yield* decodeAtOnce('zstd', output, (limit) => zlib.zstdDecompressSync(bytes.subarray(start, end), limit));
    else engine.hasEnded = true;
    return end;
  } finally {
    engine?.close();
  }
}

function readUint(bytes: Buffer, at: number, size: number): number {
  if (at + size > bytes.length) throw new MalformedDataError('zstd', 'a frame is truncated');
  return bytes.readUIntLE(at, size);
}

/** The output buffer that all encoders share. Sharing is safe, because each encoder copies its output immediately. */
let encoded: Buffer | undefined;

/** @param stateBytes memory for zlib's internal state. zlib needs this memory only if the input has more than one block */
function createEncoder(engine: Engine, endFlush: number, stateBytes: number, memory: MemoryLease): Encoder {
  let isFirst = true;
  memory.opened.add(engine);
  return {
    blockBytes,
    encode(block, isLast) {
      if (isFirst && !isLast) memory.add(stateBytes);
      isFirst = false;
      encoded ??= Buffer.allocUnsafeSlow(blockBytes);
      return Array.from(engine.write(block, isLast ? endFlush : 0, encoded), (piece) => Buffer.from(piece));
    },
  };
}

/** The members of a zlib stream that Node's own synchronous functions use. */
interface StreamInternals {
  /** Null after an error. */
  readonly _handle: {
    writeSync(flush: number, input: Buffer, from: number, length: number, output: Buffer, at: number, room: number): void;
    close(): void;
  } | null;
  /** Holds the result of the last write: the free bytes left in the output buffer, and the input bytes not yet consumed. */
  readonly _writeState: Uint32Array;
}

/**
 * Runs a zlib stream synchronously, one output buffer at a time. Node's public API cannot do this: it either returns all output at once, or
 * uses the thread pool. The thread pool would slow down small batches, and would make simulations non-deterministic.
 */
class Engine {
  /** One finished decoder per codec, kept for reuse. Creating a decoder takes longer than decoding a small batch. */
  static readonly #spares: Record<string, Engine | undefined> = {};
  /** Set this to true when the decoder has read all its data without an error. A decoder is reused only if this flag is true. */
  hasEnded = false;
  #outputBytes = 0;
  readonly #codec: string;
  readonly #stream: zlib.Gzip & zlib.ZlibReset & StreamInternals;

  constructor(codec: string, stream: zlib.Gzip | zlib.Gunzip | zlib.ZstdCompress | zlib.ZstdDecompress) {
    this.#codec = codec;
    this.#stream = stream as zlib.Gzip & zlib.ZlibReset & StreamInternals;
    stream.on('error', ignore);
  }

  static decoder(codec: 'gzip' | 'zstd'): Engine {
    const spare = Engine.#spares[codec];
    Engine.#spares[codec] = undefined;
    return spare ?? new Engine(codec, codec === 'gzip' ? zlib.createGunzip(streamOptions) : zlib.createZstdDecompress(streamOptions));
  }

  /**
   * Tests whether the private members of zlib work as expected. Returns true if a decoder returns the right output in several pieces, and
   * reports malformed input immediately. A failed test may also throw.
   */
  static probe(codec: 'gzip' | 'zstd', compress: (text: string) => Buffer): boolean {
    const text = 'three pieces of output';
    const decode = (input: Buffer): string => {
      const engine = Engine.decoder(codec);
      try {
        // Limit the number of output pieces. If Node has changed the meaning of `_writeState`, the decoder might never report the end.
        return Array.from(engine.write(input, 0, Buffer.alloc(8)).take(text.length), String).join('');
      } finally {
        engine.close();
      }
    };
    if (decode(compress(text)) !== text) return false;
    try {
      decode(Buffer.from(text));
      return false;
    } catch (error) {
      return error instanceof MalformedDataError;
    }
  }

  /**
   * Passes `input` to zlib, and yields the output in chunks; see `Chunks`. Returns the number of input bytes that zlib has not consumed.
   */
  *write(input: Buffer, flush: number, output: Buffer): Generator<Buffer, number, void> {
    const stream = this.#stream;
    for (let unread = input.length; ;) {
      stream._handle!.writeSync(flush, input, input.length - unread, unread, output, 0, output.length);
      if (stream.errored) throw new MalformedDataError(this.#codec, stream.errored.message, { cause: stream.errored });
      const room = stream._writeState[0]!;
      unread = stream._writeState[1]!;
      this.#outputBytes += output.length - room;
      yield output.subarray(0, output.length - room);
      if (room > 0) return unread;
    }
  }

  close(): void {
    // Do not reuse a decoder that has produced more than one chunk. Its window would keep using memory outside the memory budget.
    if (!this.hasEnded || this.#outputBytes > chunkBytes || Engine.#spares[this.#codec] !== undefined) {
      this.#stream._handle?.close();
      return;
    }
    // Reset only gzip decoders. A zstd decoder starts each frame with a fresh state anyway, and resetting it would create a new decoder.
    if (this.#codec === 'gzip') this.#stream.reset();
    this.hasEnded = false;
    this.#outputBytes = 0;
    Engine.#spares[this.#codec] = this;
  }
}

function ignore(): void {}
