// Do not import zlib functions by name, because old Node versions lack some of them.
// In such a version, an import by name would fail before the program can report that Node is too old.
import zlib from 'node:zlib';
import { finishSteps } from '#platform/steps.ts';
import { KafkaError } from '../errors.ts';
import { createMalformedError, createTooLargeError } from './failures.ts';
import { compressLz4, decompressLz4 } from './lz4.ts';
import { compressSnappy, decompressSnappy } from './snappy.ts';

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

/** The compression codec of a record batch. */
export type Codec = (typeof codecs)[number];

/** Returns the id of a codec, 0 to 4, as stored in the attributes of a record batch. */
export function codecId(codec: Codec): number {
  return codecs.indexOf(codec);
}

/** Returns the codec with this id; undefined if Kafka has no such codec. */
export function codecById(id: number): Codec | undefined {
  return codecs[id];
}

/** @throws KafkaError UNSUPPORTED_COMPRESSION_TYPE if Kafka has no codec with this id */
export function requireCodec(id: number): Codec {
  const codec = codecs[id];
  if (codec === undefined) throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `unknown compression codec id ${id}`);
  return codec;
}

/** Compresses data. `level` applies only to gzip (1 to 9) and zstd (-131072 to 22). With 'none', returns `bytes` itself. */
export function compress(codec: Codec, bytes: Uint8Array, level?: number): Buffer {
  switch (codec) {
    case 'none':
      return toBuffer(bytes);
    case 'gzip':
      return zlib.gzipSync(bytes, level === undefined ? {} : { level });
    case 'snappy':
      return finishSteps(compressSnappy(bytes));
    case 'lz4':
      return finishSteps(compressLz4(bytes));
    case 'zstd':
      return zlib.zstdCompressSync(bytes, level === undefined ? {} : { params: { [zlib.constants.ZSTD_c_compressionLevel]: level } });
  }
}

/**
 * Decompresses data from any Kafka client. This includes both snappy formats, LZ4 frames without a dictionary, and concatenated gzip
 * members, LZ4 frames or zstd frames. With 'none', returns `bytes` itself.
 * @param maxBytes maximum size of the decompressed data, which also limits the memory that malicious input can use
 * @throws KafkaError MESSAGE_TOO_LARGE if the decompressed data is larger than `maxBytes`, INVALID_RECORD for malformed input
 */
export function decompress(codec: Codec, bytes: Uint8Array, maxBytes: number): Buffer {
  switch (codec) {
    case 'none':
      if (bytes.length > maxBytes) throw createTooLargeError(codec, maxBytes);
      return toBuffer(bytes);
    case 'gzip':
      return decompressGzip(bytes, maxBytes);
    case 'snappy':
      return finishSteps(decompressSnappy(bytes, maxBytes));
    case 'lz4':
      return finishSteps(decompressLz4(bytes, maxBytes));
    case 'zstd':
      return decompressZstd(bytes, maxBytes);
  }
}

/** Decompresses one or more concatenated gzip members. A single call is enough, because zlib joins their content. */
function decompressGzip(bytes: Uint8Array, maxBytes: number): Buffer {
  return decompressWithLimit('gzip', bytes, maxBytes, maxBytes, (options) => zlib.gunzipSync(bytes, options));
}

/** Decompresses one or more zstd frames. Node decompresses only the first frame of its input, so zlib is called once for each frame. */
function decompressZstd(bytes: Uint8Array, maxBytes: number): Buffer {
  const frames: Buffer[] = [];
  let remaining = maxBytes;
  let at = 0;
  do {
    const rest = at === 0 ? bytes : bytes.subarray(at);
    const frame = decompressWithLimit('zstd', rest, remaining, maxBytes, (options) => {
      // With the option `info`, zlib returns an object. Node's type definitions lack this.
      const { buffer, engine } = zlib.zstdDecompressSync(rest, { ...options, info: true }) as unknown as ZstdResult;
      if (engine.bytesWritten === 0) throw new Error('no data');
      at += engine.bytesWritten;
      return buffer;
    });
    remaining -= frame.length;
    frames.push(frame);
  } while (at < bytes.length);
  return frames.length === 1 ? frames[0]! : Buffer.concat(frames);
}

interface ZstdResult {
  buffer: Buffer;
  /** `bytesWritten` is the number of compressed bytes that zlib has consumed. */
  engine: { bytesWritten: number };
}

/**
 * Calls a decompression function of zlib with a size limit.
 * @param remaining size limit for this call
 * @param maxBytes size limit for the whole record batch, for the error message
 */
function decompressWithLimit(
  codec: Codec,
  input: Uint8Array,
  remaining: number,
  maxBytes: number,
  decompressWith: (options: { maxOutputLength: number; chunkSize: number }) => Buffer,
): Buffer {
  // zlib rejects a limit of 0, so the limit is at least 1. The size is checked again below.
  const maxOutputLength = Math.max(1, remaining);
  const chunkSize = Math.max(1024, Math.min(4 * input.length, maxOutputLength, 256 * 1024));
  let inflated: Buffer;
  try {
    inflated = decompressWith({ maxOutputLength, chunkSize });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw createTooLargeError(codec, maxBytes);
    throw createMalformedError(codec, error instanceof Error ? error.message : String(error), { cause: error });
  }
  if (inflated.length > remaining) throw createTooLargeError(codec, maxBytes);
  return inflated;
}

function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
