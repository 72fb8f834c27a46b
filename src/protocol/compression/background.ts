import zlib from 'node:zlib';
import type { Steps } from '#platform/steps.ts';
import { type Codec, compress, decompress } from './codec.ts';
import { createMalformedError, createTooLargeError } from './failures.ts';
import { compressLz4, decompressLz4 } from './lz4.ts';
import { compressSnappy, decompressSnappy } from './snappy.ts';

const chunkSize = 256 * 1024;

/** Runs steps with pauses, so that they do not block the event loop. */
export type RunSteps = <Result>(steps: Steps<Result>) => Promise<Result>;

/**
 * Decompresses data like `decompress`, but without blocking the event loop: gzip and zstd run in the thread pool, the other codecs in steps.
 * @throws KafkaError as `decompress`
 */
export async function decompressInBackground(codec: Codec, bytes: Uint8Array, maxBytes: number, run: RunSteps): Promise<Buffer> {
  switch (codec) {
    case 'none':
      return decompress(codec, bytes, maxBytes);
    case 'snappy':
      return run(decompressSnappy(bytes, maxBytes));
    case 'lz4':
      return run(decompressLz4(bytes, maxBytes));
    case 'gzip':
    case 'zstd':
      return decompressInThreadPool(codec, bytes, maxBytes, run);
  }
}

/** Compresses data like `compress`, but without blocking the event loop. gzip and zstd stop when the result exceeds `maxBytes`. */
export async function compressInBackground(
  codec: Codec,
  bytes: Uint8Array,
  level: number | undefined,
  maxBytes: number,
  run: RunSteps,
): Promise<Buffer> {
  switch (codec) {
    case 'none':
      return compress(codec, bytes);
    case 'snappy':
      return run(compressSnappy(bytes));
    case 'lz4':
      return run(compressLz4(bytes));
    case 'gzip':
    case 'zstd': {
      const options =
        level === undefined ? {} : codec === 'gzip' ? { level } : { params: { [zlib.constants.ZSTD_c_compressionLevel]: level } };
      const stream = codec === 'gzip' ? zlib.createGzip(options) : zlib.createZstdCompress(options);
      return run(join(await readAll(stream, bytes, maxBytes)));
    }
  }
}

/** Decompresses all gzip members or zstd frames. A zstd stream ends after its first frame, so each frame needs a new stream. */
async function decompressInThreadPool(codec: 'gzip' | 'zstd', bytes: Uint8Array, maxBytes: number, run: RunSteps): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let remaining = maxBytes;
  for (let at = 0; at < bytes.length || at === 0; ) {
    const stream = codec === 'gzip' ? zlib.createGunzip({ chunkSize }) : zlib.createZstdDecompress({ chunkSize });
    let found: Buffer[];
    try {
      found = await readAll(stream, bytes.subarray(at), remaining);
    } catch (error) {
      throw createMalformedError(codec, (error as Error).message, { cause: error });
    }
    for (const chunk of found) {
      remaining -= chunk.length;
      chunks.push(chunk);
    }
    if (remaining < 0) throw createTooLargeError(codec, maxBytes);
    if (codec === 'gzip') break;
    if (stream.bytesWritten === 0) throw createMalformedError(codec, 'no data');
    at += stream.bytesWritten;
  }
  return run(join(chunks));
}

/** Sends `input` through a zlib stream, and returns its output. Stops early when the output exceeds `maxBytes`. */
async function readAll(stream: zlib.Gzip | zlib.Gunzip | zlib.ZstdCompress | zlib.ZstdDecompress, input: Uint8Array, maxBytes: number) {
  const chunks: Buffer[] = [];
  let size = 0;
  stream.end(input);
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > maxBytes) break; // also destroys the stream
  }
  return chunks;
}

/**
 * Joins chunks like `Buffer.concat`, but in steps. For a large result, `Buffer.concat` would block the event loop for many milliseconds.
 */
function* join(chunks: readonly Buffer[]): Steps<Buffer> {
  const joined = Buffer.allocUnsafeSlow(chunks.reduce((size, { length }) => size + length, 0));
  let at = 0;
  for (const chunk of chunks) {
    at += chunk.copy(joined, at);
    yield;
  }
  return joined;
}
