import { AssertionError } from 'node:assert/strict';
import type { BufferedFile } from '../disk/buffered-file.ts';
import type { Segment } from '../segment/segment.ts';
import { type FileBatchesOwner, minFileBatchesBytes } from './file-batches.ts';
import type { VerificationQueue } from './verification-queue.ts';

/** Usual size of a chunk. Chunks start and end at batches that the offset index contains. */
const chunkBytes = 1024 * 1024;
/** Larger chunks contain a very large batch. They are left to normal reads, which count against the broker's memory limit. */
const maxChunkBytes = 4 * chunkBytes;
/** Maximum number of bytes to verify after those that a consumer has requested. */
const maxAheadBytes = 4 * chunkBytes;

/** File positions of whole batches. `to` is exclusive. */
interface Chunk {
  readonly from: number;
  readonly to: number;
}

/**
 * Loads old records of one log into the page cache and verifies them, so that a connection can send them from there. The bytes are
 * discarded after the verification. Sending them from memory would take another copy, and more work for the garbage
 * collector.
 */
export class ChunkVerifier {
  readonly #queue: VerificationQueue;
  readonly #log: FileBatchesOwner;

  constructor(queue: VerificationQueue, log: FileBatchesOwner) {
    this.#queue = queue;
    this.#log = log;
  }

  /**
   * Verifies `maxBytes` from a file position on. Also starts to verify the next bytes, which a sequential consumer will request next.
   * @param logStartOffset earlier batches are skipped, because an operator may have deleted them to get rid of a corrupt batch
   * @returns undefined if there is nothing to wait for. The promise also resolves after an error, which the next read will report
   * @throws DiskError if the log file cannot be opened
   */
  verify(segment: Segment, position: number, maxBytes: number, logStartOffset: bigint): Promise<unknown> | undefined {
    const file = segment.open();
    try {
      const writtenTo = segment.size - file.unwrittenBytes;
      const end = Math.min(position + maxBytes, writtenTo);
      if (!file.isSendable || end - position < minFileBatchesBytes) return undefined;
      const retainedFrom = firstIndexedPositionFrom(segment, logStartOffset);
      const chunksIn = (from: number, to: number) =>
        listChunks(segment, from, to)
          .map((chunk) => ({ from: Math.max(chunk.from, retainedFrom), to: chunk.to }))
          .filter((chunk) => chunk.from < chunk.to && chunk.to <= writtenTo);
      const requested = file.isVerifiedInPageCache(position, end - position)
        ? []
        : chunksIn(position, end).filter((chunk) => !isReady(file, chunk));
      const positions = requested.map((chunk) => chunk.from);
      // Use a normal read instead, which counts against the broker's memory limit and does not delay this queue.
      if (!this.#queue.hasRoomFor(segment, positions)) return undefined;
      const verified = requested.map((chunk) => this.#add(segment, chunk));
      // Check only verifiedParts, to avoid a system call. Reading an evicted chunk also marks the following chunks as unverified.
      for (const chunk of chunksIn(end, Math.min(end + Math.min(2 * maxBytes, maxAheadBytes), writtenTo)))
        if (this.#queue.acceptsReadAhead && !segment.verifiedParts.includes(chunk.from, chunk.to)) void this.#add(segment, chunk);
      return verified.length === 0 ? undefined : Promise.all(verified);
    } finally {
      segment.release();
    }
  }

  #add(segment: Segment, { from, to }: Chunk): Promise<void> {
    return this.#queue.add(segment, from, async () => {
      try {
        const { buffer } = await this.#log.readAgain(segment, from, to - from);
        // Free the memory now, so that the next chunk reuses it. A small buffer may belong to Node's shared pool.
        if (to - from >= minFileBatchesBytes) (buffer as ArrayBuffer).transfer(0);
      } catch (error) {
        // Either the chunk was deleted in the meantime, or the log is now marked as corrupt.
        if (error instanceof AssertionError) throw error;
      }
    });
  }
}

/** File position of the first batch in the offset index that ends at or after `offset`. */
function firstIndexedPositionFrom(segment: Segment, offset: bigint): number {
  if (offset <= segment.baseOffset) return 0;
  return segment.offsetIndex.lookup(segment.relative(offset - 1n)).nextPosition ?? segment.size;
}

function isReady(file: BufferedFile, { from, to }: Chunk): boolean {
  return file.isVerifiedInPageCache(from, to - from);
}

/**
 * Lists the chunks that overlap with a part of a log file. Their boundaries do not depend on the part, so consumers at different offsets
 * share them. Chunks do not overlap, because a read from the disk removes its bytes from the verified parts until it has completed.
 */
function listChunks(segment: Segment, from: number, to: number): Chunk[] {
  const startOf = (index: number) => (index === 0 ? 0 : (segment.offsetIndex.positionAtOrAfter(index * chunkBytes) ?? segment.size));
  const chunks: Chunk[] = [];
  for (let index = Math.floor(from / chunkBytes); startOf(index) < to; index++) {
    const chunk = { from: startOf(index), to: startOf(index + 1) };
    if (chunk.to > chunk.from && chunk.to - chunk.from <= maxChunkBytes) chunks.push(chunk);
  }
  return chunks;
}
