import type { RecordBatch } from '#protocol';
import { BlockMemory } from '../disk/block-memory.ts';

const minBlockBytes = 4 * 1024;
const maxBlockBytes = 1024 * 1024;

/** A buffer with consecutive batches. Bytes that a read has returned are never overwritten. */
interface Block {
  readonly memory: BlockMemory;
  used: number;
  firstOffset: bigint;
  /** Offset after the last record in the block. */
  nextOffset: bigint;
  /** Last offset of each batch, minus `firstOffset`. */
  lastOffsets: number[];
  positions: number[];
  /** True if the block was already full at the last call of {@link TailCache.expire}. */
  isOld: boolean;
}

/**
 * Caches the latest batches of all partitions in a data directory, so that most fetches need no disk read. All partitions share one size
 * limit. The oldest blocks of the least recently used partition are evicted first. A partition counts as used when it is read or gets a new
 * block.
 */
export class TailCache {
  readonly #budgetBytes: number;
  #usedBytes = 0;
  /** The partitions that have blocks, least recently used first. */
  readonly #tails = new Set<PartitionTail>();

  constructor(budgetBytes: number) {
    this.#budgetBytes = budgetBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  tail(): PartitionTail {
    return new PartitionTail({
      // Limit the block size, so that at least four blocks fit into the cache.
      maxBlockBytes: Math.min(maxBlockBytes, Math.floor(this.#budgetBytes / 4)),
      markAsUsed: (tail) => {
        this.#tails.delete(tail);
        this.#tails.add(tail);
      },
      sizeChanged: (tail, bytes) => this.#handleSizeChange(tail, bytes),
    });
  }

  /**
   * Evicts the blocks that were already full at the previous call. Otherwise, a light load would fill the cache with records that consumers
   * have read long ago.
   */
  expire(): void {
    for (const tail of this.#tails) tail.expire();
  }

  #handleSizeChange(changed: PartitionTail, bytes: number): void {
    this.#usedBytes += bytes;
    if (changed.firstOffset === undefined) this.#tails.delete(changed);
    if (bytes < 0) return;
    for (const tail of this.#tails) {
      while (this.#usedBytes > this.#budgetBytes && tail.evictOldest(tail === changed ? 1 : 0));
      if (this.#usedBytes <= this.#budgetBytes) return;
    }
  }
}

interface CacheBudget {
  readonly maxBlockBytes: number;
  markAsUsed(tail: PartitionTail): void;
  sizeChanged(tail: PartitionTail, bytes: number): void;
}

/** The cached batches of one partition: blocks in ascending order of offsets, without gaps. New batches are added to the last block. */
export class PartitionTail {
  readonly #budget: CacheBudget;
  #blocks: Block[] = [];
  #nextBlockBytes = minBlockBytes;
  #sealed = true;

  constructor(budget: CacheBudget) {
    this.#budget = budget;
  }

  /** Offset of the first cached record; undefined if the partition has no cached batches. */
  get firstOffset(): bigint | undefined {
    return this.#blocks[0]?.firstOffset;
  }

  /**
   * Copies batches into the cache before they are appended to the log, and returns the copy, which the caller may modify. After the append,
   * call {@link publish} to make the batches readable. If the append has failed, call {@link discard} instead.
   */
  stage(bytes: Buffer): Buffer {
    let block = this.#sealed ? undefined : this.#blocks.at(-1);
    if (!block || block.used + bytes.length > block.memory.buffer.length) block = this.#addBlock(bytes.length);
    const copy = block.memory.buffer.subarray(block.used, block.used + bytes.length);
    copy.set(bytes);
    return copy;
  }

  /** The memory block that holds the staged batches. An asynchronous write of these batches must retain the block. */
  get stagedMemory(): BlockMemory {
    return this.#blocks.at(-1)!.memory;
  }

  /** Makes the staged batches readable, after they were appended to the log. */
  publish(batches: readonly RecordBatch[]): void {
    const block = this.#blocks.at(-1)!;
    if (block.used === 0) block.firstOffset = batches[0]!.baseOffset;
    for (const batch of batches) {
      block.lastOffsets.push(Number(batch.lastOffset - block.firstOffset));
      block.positions.push(block.used);
      block.used += batch.sizeInBytes;
      block.nextOffset = batch.lastOffset + 1n;
    }
  }

  /** Removes the staged batches, because the append has failed. */
  discard(): void {
    if (this.#blocks.at(-1)?.used !== 0) return;
    this.#drop(this.#blocks.pop()!);
    // Start a new block for the next batches. The previous block may have been truncated, and a reader may still hold the removed bytes.
    this.#sealed = true;
  }

  /**
   * Reads whole batches from the cache, starting with the one that contains `fetchOffset`, without copying them. Returns undefined if that
   * batch is not cached.
   * @param upTo only batches that end before this offset are returned
   * @param atLeastOne whether to return the first batch even if it exceeds `maxBytes`
   */
  read(fetchOffset: bigint, maxBytes: number, upTo: bigint, atLeastOne: boolean): Buffer | undefined {
    const block = this.#findBlock(fetchOffset);
    if (!block) return undefined;
    block.memory.share();
    this.#budget.markAsUsed(this);
    const first = firstAtLeast(block.lastOffsets, Number(fetchOffset - block.firstOffset));
    const start = block.positions[first]!;
    const end = upTo >= block.nextOffset ? block.positions.length : firstAtLeast(block.lastOffsets, Number(upTo - block.firstOffset));
    let stop = end < block.positions.length ? block.positions[end]! : block.used;
    if (stop - start > maxBytes) {
      const beyond = firstAtLeast(block.positions, start + maxBytes + 1) - 1;
      stop = beyond > first ? block.positions[beyond]! : atLeastOne && end > first ? (block.positions[first + 1] ?? block.used) : start;
    }
    return block.memory.buffer.subarray(start, Math.max(start, stop));
  }

  /**
   * Removes the batches from `offset` on, after a truncation. The next batches go into a new block, because a read may have returned the
   * removed bytes.
   */
  truncateTo(offset: bigint): void {
    while (this.#blocks.length > 0 && this.#blocks.at(-1)!.firstOffset >= offset) this.#drop(this.#blocks.pop()!);
    const block = this.#blocks.at(-1);
    this.#sealed = true;
    if (!block || block.nextOffset <= offset) return;
    const kept = firstAtLeast(block.lastOffsets, Number(offset - block.firstOffset));
    block.used = block.positions[kept]!;
    block.lastOffsets.length = kept;
    block.positions.length = kept;
    if (kept === 0) this.#drop(this.#blocks.pop()!);
    else block.nextOffset = block.firstOffset + BigInt(block.lastOffsets[kept - 1]! + 1);
  }

  /** Removes the batches below `offset`, because compaction has replaced them. One of the cached batches must start exactly at `offset`. */
  removeBefore(offset: bigint): void {
    while (this.#blocks.length > 0 && this.#blocks[0]!.used > 0 && this.#blocks[0]!.nextOffset <= offset) this.evictOldest(0);
    const block = this.#blocks[0];
    if (!block || block.used === 0 || block.firstOffset >= offset) return;
    const shift = Number(offset - block.firstOffset);
    const removed = firstAtLeast(block.lastOffsets, shift);
    block.lastOffsets = block.lastOffsets.slice(removed).map((lastOffset) => lastOffset - shift);
    block.positions = block.positions.slice(removed);
    block.firstOffset = offset;
  }

  clear(): void {
    while (this.evictOldest(0));
  }

  /** Evicts the old blocks of this partition, but never its last block; see {@link TailCache.expire}. */
  expire(): void {
    while (this.#blocks[0]?.isOld && this.evictOldest(1));
    for (const block of this.#blocks.slice(0, -1)) block.isOld = true;
    // Use smaller blocks if the blocks of this partition fill slowly. Otherwise, every partition would reach the largest block size after
    // some hours.
    if (this.#blocks.length === 1) this.#nextBlockBytes = Math.max(this.#nextBlockBytes / 2, minBlockBytes);
  }

  /** Evicts the oldest block, unless only `keep` blocks are left. @returns whether a block was evicted */
  evictOldest(keep: number): boolean {
    if (this.#blocks.length <= keep) return false;
    this.#drop(this.#blocks.shift()!);
    if (this.#blocks.length === 0) {
      this.#sealed = true;
      this.#nextBlockBytes = minBlockBytes;
    }
    return true;
  }

  #addBlock(atLeastBytes: number): Block {
    const size = Math.max(Math.min(this.#nextBlockBytes, this.#budget.maxBlockBytes), atLeastBytes);
    this.#nextBlockBytes = Math.min(this.#nextBlockBytes * 2, maxBlockBytes);
    const memory = new BlockMemory(size);
    const block: Block = { memory, used: 0, firstOffset: 0n, nextOffset: 0n, lastOffsets: [], positions: [], isOld: false };
    this.#blocks.push(block);
    this.#sealed = false;
    this.#budget.markAsUsed(this);
    this.#budget.sizeChanged(this, size);
    return block;
  }

  #drop(block: Block): void {
    this.#budget.sizeChanged(this, -block.memory.buffer.length);
    block.memory.release();
  }

  #findBlock(offset: bigint): Block | undefined {
    for (let i = this.#blocks.length - 1; i >= 0; i--) {
      const block = this.#blocks[i]!;
      if (block.used > 0 && offset >= block.firstOffset) return offset < block.nextOffset ? block : this.#blocks[i + 1];
    }
    return undefined;
  }
}

/** Returns the index of the first element of a sorted array that is at least `value`, or the array length if there is none. */
function firstAtLeast(values: readonly number[], value: number): number {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
