/**
 * The fallback for the streaming codecs in zlib.ts. It wraps functions that take all input and return all output in one call. These
 * functions block the event loop longer, and use more memory.
 */
import { isError } from '#util';
import { createTooLargeError, MalformedDataError } from './failures.ts';
import { type Chunks, chunkBytes, type DecoderOutput, type Encoder, noBytes } from './format.ts';
import type { MemoryLease } from './memory.ts';

/**
 * Decodes the input in one call with an output limit. If the output does not fit, doubles the limit and tries again. The limit lets each
 * attempt reserve its memory in the memory budget first.
 * @throws MalformedDataError; KafkaError MESSAGE_TOO_LARGE
 */
export function* decodeAtOnce(codec: string, output: DecoderOutput, decode: (limit: { maxOutputLength: number }) => Buffer): Chunks {
  for (let limit = chunkBytes; ; limit *= 2) {
    const maxOutputLength = Math.max(1, Math.min(limit, output.maxBytes));
    // Reserve twice the output limit, because Node copies the pieces of the output into one buffer at the end.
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

/**
 * Creates an encoder that collects all blocks, and encodes them together at the end. Encoding each block separately would create several
 * gzip members or zstd frames, which some clients cannot read.
 */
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
