import type { RecordBatch } from '#protocol';
import type { BlockMemory } from '../disk/block-memory.ts';
import { CacheBlock } from './cache-block.ts';

const minBlockBytes = 4 * 1024;
const maxBlockBytes = 1024 * 1024;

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
  readonly #blocks: CacheBlock[] = [];
  /** The last block, if new batches may be added to it. */
  #open: CacheBlock | undefined;
  #nextBlockBytes = minBlockBytes;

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
  stage(bytes: Buffer, batchCount: number): Buffer {
    const neededBytes = CacheBlock.sizeFor(bytes.length, batchCount);
    if (this.#open === undefined || this.#open.freeBytes < neededBytes) this.#addBlock(neededBytes);
    return this.#open!.stage(bytes);
  }

  /** The memory block that holds the staged batches. An asynchronous write of these batches must retain the block. */
  get stagedMemory(): BlockMemory {
    return this.#open!;
  }

  /** Makes the staged batches readable, after they were appended to the log. */
  publish(batches: readonly RecordBatch[]): void {
    for (const batch of batches) this.#open!.publish(batch);
  }

  /** Removes the staged batches, because the append has failed. */
  discard(): void {
    if (this.#open?.isEmpty) this.#drop(this.#blocks.pop()!);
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
    this.#budget.markAsUsed(this);
    return block.read(fetchOffset, maxBytes, upTo, atLeastOne);
  }

  /**
   * Removes the batches from `offset` on, after a truncation. The next batches go into a new block, because a read may have returned the
   * removed bytes.
   */
  truncateTo(offset: bigint): void {
    while (this.#blocks.length > 0 && this.#blocks.at(-1)!.firstOffset >= offset) this.#drop(this.#blocks.pop()!);
    const block = this.#blocks.at(-1);
    this.#open = undefined;
    block?.truncateTo(offset);
    if (block?.isEmpty) this.#drop(this.#blocks.pop()!);
  }

  /** Removes the batches below `offset`, because compaction has replaced them. One of the cached batches must start exactly at `offset`. */
  removeBefore(offset: bigint): void {
    while (this.#blocks[0] && this.#blocks[0].nextOffset <= offset) this.evictOldest(0);
    if (this.#blocks[0] && this.#blocks[0].firstOffset < offset) this.#blocks[0].firstOffset = offset;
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
    if (this.#blocks.length === 0) this.#nextBlockBytes = minBlockBytes;
    return true;
  }

  #addBlock(atLeastBytes: number): void {
    const size = Math.max(Math.min(this.#nextBlockBytes, this.#budget.maxBlockBytes), atLeastBytes);
    this.#nextBlockBytes = Math.min(this.#nextBlockBytes * 2, maxBlockBytes);
    this.#open = new CacheBlock(size);
    this.#blocks.push(this.#open);
    this.#budget.markAsUsed(this);
    this.#budget.sizeChanged(this, size);
  }

  #drop(block: CacheBlock): void {
    if (block === this.#open) this.#open = undefined;
    this.#budget.sizeChanged(this, -block.buffer.length);
    block.release();
  }

  #findBlock(offset: bigint): CacheBlock | undefined {
    for (let i = this.#blocks.length - 1; i >= 0; i--) {
      const block = this.#blocks[i]!;
      if (offset >= block.firstOffset) return offset < block.nextOffset ? block : this.#blocks[i + 1];
    }
    return undefined;
  }
}
