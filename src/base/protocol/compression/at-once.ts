/**
 * The fallback for zlib.ts: adapters for functions that take all input and return all output in one call. These functions block longer, and
 * use more memory.
 */
import { isError } from '#util';
import { createTooLargeError, MalformedDataError } from './failures.ts';
import { type Chunks, chunkBytes, type DecoderOutput, type Encoder, noBytes } from './format.ts';
import type { MemoryLease } from './memory.ts';

/**
 * Decodes with an output limit that doubles until the data fits, so that the memory is charged before it is used.
 * @throws MalformedDataError; KafkaError MESSAGE_TOO_LARGE
 */
export function* decodeAtOnce(codec: string, output: DecoderOutput, decode: (limit: { maxOutputLength: number }) => Buffer): Chunks {
  for (let limit = chunkBytes; ; limit *= 2) {
    const maxOutputLength = Math.max(1, Math.min(limit, output.maxBytes));
    // Node joins the pieces of the output, which needs as much memory again.
    output.reserve(2 * maxOutputLength);
    let bytes: Buffer;
    try {
      bytes = decode({ maxOutputLength });
    } catch (error) {
      if (!isError(error)) throw error;
      if (!('code' in error) || error.code !== 'ERR_BUFFER_TOO_LARGE') throw new MalformedDataError(codec, error.message, { cause: error });
      if (limit >= output.maxBytes) throw createTooLargeError(codec, output.maxBytes);
      yield noBytes;
      continue;
    }
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
    return;
  }
}

/** Collects all blocks, and encodes them at the end. Not every client can read one gzip member or zstd frame per block. */
export function encodeAtOnce(blockBytes: number, stateBytes: number, memory: MemoryLease, encode: (bytes: Buffer) => Buffer): Encoder {
  const blocks: Buffer[] = [];
  return {
    blockBytes,
    encode(block, isLast) {
      if (isLast) return [encode(Buffer.concat([...blocks, block]))];
      memory.add(2 * block.length + (blocks.length === 0 ? stateBytes : 0));
      blocks.push(Buffer.from(block));
      return [];
    },
  };
}
