import type { RecordBatch } from '#protocol';
import { firstIndexWhere } from '#util';
import { BlockMemory } from '../disk/block-memory.ts';

/** Each batch has a slot with two values: its last offset minus the base offset of the block (a double), and its position (an int32). */
const slotBytes = 12;
const positionAt = 8;

/**
 * A block of the tail cache, with consecutive batches of one partition. Bytes that a read has returned are never overwritten.
 *
 *     | batch 0 | batch 1 | ... free ... | slot 1 | slot 0 |
 *
 * The index of the batches grows from the end of the same buffer, as in the slotted pages of a database. So an append changes only this
 * object and its buffer.
 */
export class CacheBlock extends BlockMemory {
  /** Offset of the first record in the block. */
  firstOffset = 0n;
  /** Offset after the last record in the block. */
  nextOffset = 0n;
  /** True if the block was already full at the last call of `TailCache.expire`. */
  isOld = false;
  #baseOffset = 0n;
  #usedBytes = 0;
  #count = 0;

  /** The size of a block that has just enough space for these batches. */
  static sizeFor(bytes: number, batchCount: number): number {
    return bytes + batchCount * slotBytes;
  }

  get isEmpty(): boolean {
    return this.nextOffset <= this.firstOffset;
  }

  get freeBytes(): number {
    return this.buffer.length - CacheBlock.sizeFor(this.#usedBytes, this.#count);
  }

  /** Copies batches to the free space, and returns the copy. They are part of the block only after {@link publish}. */
  stage(bytes: Buffer): Buffer {
    const copy = this.buffer.subarray(this.#usedBytes, this.#usedBytes + bytes.length);
    copy.set(bytes);
    return copy;
  }

  /** Adds the next staged batch to the index. */
  publish(batch: RecordBatch): void {
    if (this.#count === 0) this.firstOffset = this.#baseOffset = batch.baseOffset;
    const slot = this.#slotOf(this.#count++);
    this.buffer.writeDoubleLE(Number(batch.lastOffset - this.#baseOffset), slot);
    this.buffer.writeInt32LE(this.#usedBytes, slot + positionAt);
    this.#usedBytes += batch.sizeInBytes;
    this.nextOffset = batch.nextOffset;
  }

  /** See `PartitionTail.read`. */
  read(fetchOffset: bigint, maxBytes: number, upTo: bigint, atLeastOne: boolean): Buffer {
    const first = this.#indexOf(fetchOffset > this.firstOffset ? fetchOffset : this.firstOffset);
    const start = this.#positionOf(first);
    let end = Math.max(first, this.#indexOf(upTo));
    if (this.#positionOf(end) - start > maxBytes) {
      const fitting = firstIndexWhere(end - first, (count) => this.#positionOf(first + count + 1) - start > maxBytes);
      end = Math.min(end, first + Math.max(fitting, atLeastOne ? 1 : 0));
    }
    this.share();
    return this.buffer.subarray(start, this.#positionOf(end));
  }

  /** Removes the batch that contains `offset`, and all later batches. Do not add batches to the block afterwards. */
  truncateTo(offset: bigint): void {
    const kept = this.#indexOf(offset);
    this.#usedBytes = this.#positionOf(kept);
    this.#count = kept;
    this.nextOffset = this.#baseOffset + BigInt(kept === 0 ? 0 : this.buffer.readDoubleLE(this.#slotOf(kept - 1)) + 1);
  }

  /** Index of the first batch that ends at or after `offset`; the number of batches if there is none. */
  #indexOf(offset: bigint): number {
    if (offset >= this.nextOffset) return this.#count;
    const relativeOffset = Number(offset - this.#baseOffset);
    return firstIndexWhere(this.#count, (index) => this.buffer.readDoubleLE(this.#slotOf(index)) >= relativeOffset);
  }

  #positionOf(index: number): number {
    return index < this.#count ? this.buffer.readInt32LE(this.#slotOf(index) + positionAt) : this.#usedBytes;
  }

  #slotOf(index: number): number {
    return this.buffer.length - (index + 1) * slotBytes;
  }
}
