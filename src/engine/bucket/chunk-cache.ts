import { type Clock, type Timer, waitUpTo } from '#platform';
import { Semaphore } from '#util';

/**
 * How long a new chunk is protected from eviction, unless it was read to its end. Without this protection, many concurrent readers would
 * keep evicting each other's chunks.
 */
const protectedMs = 1000;
/**
 * A queued download is dropped after this time without a request from a reader. Otherwise, each fetch of a slow consumer would download a
 * chunk for every partition, and most chunks would be evicted unread.
 */
const abandonedMs = 1000;
const idleMs = 30_000;
/** Each chunk counts as at least this many bytes in the cache. This minimum limits the number of chunks. */
const minChargedBytes = 32 * 1024;
const parallelDownloads = 8;

/** The log and offset range of a chunk of consecutive batches. A log only grows, so a chunk stays valid when its extents are merged. */
export interface ChunkPlace {
  readonly logId: number;
  readonly baseOffset: bigint;
  readonly endOffset: bigint;
}

export interface Chunk extends ChunkPlace {
  readonly records: Buffer;
  /** The offset and byte position at which the last read ended, so that the next read does not have to search. */
  next: { readonly offset: bigint; readonly position: number };
}

type Download = () => Promise<{ records: Buffer; endOffset: bigint }>;

interface Slot extends ChunkPlace {
  readonly bytes: number;
  chunk: Chunk | undefined;
  loaded: Promise<Chunk | undefined> | undefined;
  /** Monotonic times. */
  protectedUntil: number;
  usedAt: number;
}

/**
 * Cache for the downloaded batches of tiered partitions. Running downloads count towards the size limit. A download that does not fit waits
 * in a queue.
 */
export class ChunkCache {
  readonly #clock: Clock;
  readonly #maxBytes: number;
  /** The cache entries, least recently used first. */
  readonly #slots = new Set<Slot>();
  readonly #queue = new Semaphore(1);
  readonly #downloads = new Semaphore(parallelDownloads);
  #usedBytes = 0;
  #queuedCount = 0;
  #roomChanged: PromiseWithResolvers<void> | undefined;
  #idleTimer: Timer | undefined;
  #isClosed = false;

  constructor(clock: Clock, maxBytes: number) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  /** Returns the cached chunk that contains this offset. If the chunk is still being downloaded, returns the promise from {@link add}. */
  get(logId: number, offset: bigint): Chunk | Promise<Chunk | undefined> | undefined {
    const slot = this.#slots.values().find((each) => each.logId === logId && each.baseOffset <= offset && offset < each.endOffset);
    if (slot === undefined) return undefined;
    this.#slots.delete(slot);
    this.#slots.add(slot);
    slot.usedAt = this.#clock.monotonic();
    return slot.chunk ?? slot.loaded;
  }

  /** Whether a download of this size would start now. */
  hasRoomFor(bytes: number): boolean {
    const now = this.#clock.monotonic();
    const protectedBytes = this.#slots.values().reduce((sum, slot) => sum + (slot.protectedUntil > now ? slot.bytes : 0), 0);
    return this.#queuedCount === 0 && protectedBytes + bytes <= this.#maxBytes;
  }

  /**
   * Downloads a chunk as soon as the cache has room for it.
   * @param download may return only some of the offsets in `place`
   * @param mayAbandon whether the queued download may be dropped. If true, the reader must keep calling {@link get} while it still wants
   * the chunk
   * @returns undefined if the download was dropped
   */
  add(place: ChunkPlace, bytes: number, download: Download, mayAbandon: boolean): Promise<Chunk | undefined> {
    const charged = Math.max(bytes, minChargedBytes);
    const slot: Slot = {
      ...place,
      bytes: charged,
      chunk: undefined,
      loaded: undefined,
      protectedUntil: Number.POSITIVE_INFINITY,
      usedAt: this.#clock.monotonic(),
    };
    this.#slots.add(slot);
    slot.loaded = this.#load(slot, download, mayAbandon);
    return slot.loaded;
  }

  /** Call this when a reader has reached the end of a chunk. */
  release(chunk: Chunk): void {
    for (const slot of this.#slots) if (slot.chunk === chunk) slot.protectedUntil = 0;
    this.#roomChanged?.resolve();
  }

  close(): void {
    this.#isClosed = true;
    this.#idleTimer?.cancel();
    for (const slot of this.#slots) if (slot.chunk !== undefined) this.#remove(slot);
  }

  async #load(slot: Slot, download: Download, mayAbandon: boolean): Promise<Chunk | undefined> {
    this.#queuedCount++;
    await this.#queue.run(async () => {
      if (mayAbandon && this.#clock.monotonic() - slot.usedAt > abandonedMs) this.#slots.delete(slot);
      else await this.#reserve(slot.bytes);
    });
    this.#queuedCount--;
    if (!this.#slots.has(slot)) return undefined;
    try {
      const { logId, baseOffset } = slot;
      const chunk = { logId, baseOffset, ...(await this.#downloads.run(download)), next: { offset: baseOffset, position: 0 } };
      const now = this.#clock.monotonic();
      Object.assign(slot, { chunk, endOffset: chunk.endOffset, protectedUntil: now + protectedMs, usedAt: now });
      if (this.#isClosed) this.#remove(slot);
      else this.#idleTimer ??= this.#clock.after(idleMs, () => this.#removeIdle());
      return chunk;
    } catch (error) {
      this.#remove(slot);
      throw error;
    } finally {
      this.#roomChanged?.resolve();
    }
  }

  /**
   * Reserves room in the cache, and evicts chunks if necessary. A chunk that is larger than the whole cache is admitted once the cache is
   * empty.
   */
  async #reserve(bytes: number): Promise<void> {
    const fits = () => this.#usedBytes === 0 || this.#usedBytes + bytes <= this.#maxBytes;
    while (!fits()) {
      const now = this.#clock.monotonic();
      const evictable = this.#slots.values().find(({ protectedUntil }) => protectedUntil <= now);
      if (evictable !== undefined) this.#remove(evictable);
      else {
        const until = this.#slots.values().reduce((first, { protectedUntil }) => Math.min(first, protectedUntil), now + idleMs);
        this.#roomChanged = Promise.withResolvers();
        await waitUpTo(this.#clock, until - now + 1, this.#roomChanged.promise);
      }
    }
    this.#usedBytes += bytes;
  }

  #remove(slot: Slot): void {
    if (this.#slots.delete(slot)) this.#usedBytes -= slot.bytes;
    this.#roomChanged?.resolve();
  }

  #removeIdle(): void {
    const now = this.#clock.monotonic();
    for (const slot of this.#slots) if (slot.chunk !== undefined && now - slot.usedAt >= idleMs) this.#remove(slot);
    this.#idleTimer = this.#slots.size === 0 ? undefined : this.#clock.after(idleMs, () => this.#removeIdle());
  }
}
