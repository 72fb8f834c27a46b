import { type Disk, DiskError, type DiskFile } from '#platform';
import { crc32c } from '#protocol';
import { copyToKeep, firstIndexWhere } from '#util';

const maxEntriesPerPage = 512;
const minEntriesPerPage = 2;
/**
 * Divide the cache size by this number to get the entries per index page. A small cache thus gets small pages, and still holds many of
 * them.
 */
const cacheBytesPerPageEntry = 2048;
/**
 * Estimated memory overhead of a cached page, for its JavaScript objects. For a small segment, this overhead is much larger than the page
 * itself.
 */
const pageOverheadBytes = 512;
const noBytes = Buffer.alloc(0);

/** A search condition for the entry at byte `at`. If it holds for an entry, it must hold for all earlier entries. */
export type EntryCondition = (bytes: Buffer, at: number) => boolean;

/** Limits the memory for the index pages that readers have loaded in one data directory. Evicts the oldest pages first. */
export class IndexCache {
  readonly entriesPerPage: number;
  readonly #maxBytes: number;
  /**
   * For each cached page, the map that stores it. Never refer to the {@link IndexFile} here, because that would keep a deleted segment in
   * memory.
   */
  readonly #pages = new Map<Buffer, { readonly owner: Map<number, Buffer>; readonly index: number }>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.entriesPerPage = Math.max(minEntriesPerPage, Math.min(maxEntriesPerPage, Math.floor(maxBytes / cacheBytesPerPageEntry)));
  }

  /** Stores a copy of a page in the map `owner`. When the cache evicts the page, it removes the page from that map. */
  add(owner: Map<number, Buffer>, index: number, page: Buffer): void {
    this.#bytes += page.length + pageOverheadBytes;
    for (const [oldest, place] of this.#pages) {
      if (this.#bytes <= this.#maxBytes) break;
      this.#pages.delete(oldest);
      this.#bytes -= oldest.length + pageOverheadBytes;
      if (place.owner.get(place.index) === oldest) place.owner.delete(place.index);
    }
    const copy = copyToKeep(page);
    owner.set(index, copy);
    this.#pages.set(copy, { owner, index });
  }
}

/**
 * The sorted entries of one index file, divided into pages. Memory holds the page that is being filled, and the first entry and CRC of
 * every page. Full pages are written to the file, and loaded through the {@link IndexCache} for searches.
 * If a page is unreadable or has changed, only its first entry is used. The index is then sparser, but never wrong. The next start rebuilds
 * it.
 */
export class IndexFile {
  readonly #entryBytes: number;
  readonly #pageBytes: number;
  readonly #disk: Disk;
  readonly #cache: IndexCache;
  readonly #path: () => string;
  /** Size of all entries. */
  #bytes = 0;
  #firstEntries: Buffer = noBytes;
  #lastEntry: Buffer | undefined;
  /** The CRC of each page that has been written to the file. Pages beyond this list are only in memory. */
  #checksums: number[] = [];
  readonly #pages = new Map<number, Buffer>();
  #hasLostEntries = false;

  /** @param path returns the path of the file, which changes when the segment is renamed */
  constructor(entryBytes: number, { disk, indexCache }: { disk: Disk; indexCache: IndexCache }, path: () => string) {
    this.#entryBytes = entryBytes;
    this.#pageBytes = entryBytes * indexCache.entriesPerPage;
    this.#disk = disk;
    this.#cache = indexCache;
    this.#path = path;
  }

  get length(): number {
    return this.#bytes / this.#entryBytes;
  }

  get lastEntry(): Buffer | undefined {
    return this.#lastEntry;
  }

  /**
   * Whether a page was damaged, so that only its first entry is left. If so, do not write a checksum for this index file. The next start
   * then rebuilds the index.
   */
  get hasLostEntries(): boolean {
    return this.#hasLostEntries;
  }

  get memoryBytes(): number {
    let bytes = this.#firstEntries.length + 8 * this.#checksums.length;
    for (const page of this.#pages.values()) bytes += page.length;
    return bytes;
  }

  /** Adds a copy of an entry. */
  append(entry: Buffer): void {
    if (this.#bytes < this.#checksums.length * this.#pageBytes) this.#reopenPage(this.#checksums.length - 1);
    const index = Math.floor(this.#bytes / this.#pageBytes);
    const at = this.#bytes % this.#pageBytes;
    if (at === 0) this.#firstEntries = putEntry(this.#firstEntries, index * entry.length, entry, Number.POSITIVE_INFINITY);
    this.#pages.set(index, putEntry(this.#pages.get(index) ?? noBytes, at, entry, this.#pageBytes));
    this.#lastEntry = putEntry(this.#lastEntry ?? noBytes, 0, entry, entry.length);
    this.#bytes += entry.length;
    if (at + entry.length === this.#pageBytes) this.#writeFullPages();
  }

  /** Finds the last entry for which the condition holds, and the entry after it. Reads at most one page, synchronously. */
  findLast(holds: EntryCondition): { entry: Buffer | undefined; next: Buffer | undefined } {
    if (this.#lastEntry && holds(this.#lastEntry, 0)) return { entry: this.#lastEntry, next: undefined };
    const index = this.#findPage(holds);
    const firstOfNextPage = index + 1 < this.#pageCount ? this.#entryOf(this.#firstEntries, index + 1) : undefined;
    if (index < 0) return { entry: undefined, next: firstOfNextPage };
    const page = this.#page(index);
    const count = this.#countEntries(page, page.length / this.#entryBytes, holds);
    const isLast = count * this.#entryBytes === page.length;
    return { entry: this.#entryOf(page, count - 1), next: isLast ? firstOfNextPage : this.#entryOf(page, count) };
  }

  /** Loads the page that {@link findLast} needs for this condition, without blocking the event loop. */
  async prefetch(holds: EntryCondition): Promise<void> {
    const index = this.#findPage(holds);
    if (index < 0 || this.#pages.has(index) || holds(this.#lastEntry!, 0)) return;
    let file: DiskFile | undefined;
    try {
      file = this.#disk.open(this.#path(), 'read');
      this.#addToCache(index, await file.read(index * this.#pageBytes, this.#bytesOfPage(index)));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    } finally {
      file?.close();
    }
  }

  /** Keeps only the entries for which the condition holds. */
  truncate(holds: EntryCondition): void {
    const index = this.#findPage(holds);
    if (index < 0) {
      this.replace(noBytes);
      return;
    }
    const page = this.#reopenPage(index);
    const count = this.#countEntries(page, page.length / this.#entryBytes, holds);
    this.#bytes = index * this.#pageBytes + count * this.#entryBytes;
    this.#lastEntry = copyToKeep(this.#entryOf(page, count - 1));
  }

  /**
   * Returns the bytes to write to the index file. Keeps all entries in memory until {@link markAsWritten} is called, because the file is
   * about to be replaced.
   * @throws DiskError if too many files are open
   */
  encode(): Buffer {
    const isInMemory = this.#checksums.length === 0;
    const file = isInMemory ? undefined : this.#read(0, this.#bytes, { canRetry: true });
    const pages = Array.from({ length: this.#pageCount }, (_, index) => {
      const start = index * this.#pageBytes;
      const page = file?.subarray(start, start + this.#bytesOfPage(index));
      return page !== undefined && this.#isIntact(index, page) ? page : this.#page(index);
    });
    const bytes = Buffer.concat(pages);
    this.#hasLostEntries ||= bytes.length < this.#bytes;
    this.replace(bytes);
    return bytes;
  }

  /** Replaces all entries. They stay in memory until {@link markAsWritten}. */
  replace(bytes: Buffer): void {
    this.#bytes = bytes.length;
    this.#checksums = [];
    this.#pages.clear();
    this.#firstEntries = bytes.length === 0 ? noBytes : Buffer.alloc(this.#pageCount * this.#entryBytes);
    this.#lastEntry = bytes.length === 0 ? undefined : putEntry(noBytes, 0, this.#entryOf(bytes, this.length - 1), this.#entryBytes);
    for (let index = 0; index < this.#pageCount; index++) {
      const page = bytes.subarray(index * this.#pageBytes, (index + 1) * this.#pageBytes);
      this.#pages.set(index, page);
      page.copy(this.#firstEntries, index * this.#entryBytes, 0, this.#entryBytes);
    }
  }

  /** Call this when the file contains all entries. Frees their memory. */
  markAsWritten(): void {
    while (this.#checksums.length < this.#pageCount) this.#freeNextPage();
  }

  get #pageCount(): number {
    return Math.ceil(this.#bytes / this.#pageBytes);
  }

  #bytesOfPage(index: number): number {
    return Math.min(this.#pageBytes, this.#bytes - index * this.#pageBytes);
  }

  #entryOf(bytes: Buffer, index: number): Buffer {
    return bytes.subarray(index * this.#entryBytes, (index + 1) * this.#entryBytes);
  }

  #countEntries(bytes: Buffer, length: number, holds: EntryCondition): number {
    return firstIndexWhere(length, (index) => !holds(bytes, index * this.#entryBytes));
  }

  /** Finds the last page whose first entry meets the condition; -1 if there is none. */
  #findPage(holds: EntryCondition): number {
    return this.#countEntries(this.#firstEntries, this.#pageCount, holds) - 1;
  }

  #page(index: number): Buffer {
    const bytes = this.#bytesOfPage(index);
    if (!this.#pages.has(index)) this.#addToCache(index, this.#read(index * this.#pageBytes, bytes));
    const page = this.#pages.get(index);
    if (page !== undefined) return page.subarray(0, bytes);
    const first = this.#entryOf(this.#firstEntries, index);
    // Keep the last entry too, because in a time index it has the maximum timestamp, on which retention relies.
    return Buffer.concat(index === this.#pageCount - 1 && bytes > first.length ? [first, this.#lastEntry!] : [first]);
  }

  /** Makes a page the last page of the index, and loads it into memory, so that it can be changed. */
  #reopenPage(index: number): Buffer {
    const page = copyToKeep(this.#page(index));
    this.#hasLostEntries ||= page.length < this.#bytesOfPage(index);
    for (const later of this.#pages.keys()) if (later > index) this.#pages.delete(later);
    this.#checksums.splice(index);
    this.#pages.set(index, page);
    this.#bytes = index * this.#pageBytes + page.length;
    return page;
  }

  #isIntact(index: number, page: Buffer): boolean {
    return index < this.#checksums.length && page.length === this.#bytesOfPage(index) && crc32c(page) === this.#checksums[index];
  }

  #addToCache(index: number, bytes: Buffer): void {
    if (!this.#pages.has(index) && this.#isIntact(index, bytes)) this.#cache.add(this.#pages, index, bytes);
  }

  /** Reads a part of the file. After an error, returns an empty buffer. Throws instead if the error is temporary and `canRetry` is true. */
  #read(position: number, length: number, { canRetry = false } = {}): Buffer {
    return this.#withFile('read', (file) => file.readNow(position, length), canRetry) ?? noBytes;
  }

  /**
   * Writes the pages that are only in memory, without an fsync. After an error, the pages stay in memory, and the write is retried when the
   * next page is full.
   */
  #writeFullPages(): void {
    this.#withFile('append-or-create', (file) => {
      for (let index = this.#checksums.length; index < this.#pageCount; index++) {
        if (file.size < index * this.#pageBytes) file.truncate(index * this.#pageBytes);
        file.write([this.#page(index)], index * this.#pageBytes);
        this.#freeNextPage();
      }
    });
  }

  #freeNextPage(): void {
    const index = this.#checksums.length;
    this.#checksums.push(crc32c(this.#page(index)));
    this.#pages.delete(index);
  }

  #withFile<Result>(mode: 'read' | 'append-or-create', act: (file: DiskFile) => Result, canRetry = false): Result | undefined {
    let file: DiskFile | undefined;
    try {
      file = this.#disk.open(this.#path(), mode);
      return act(file);
    } catch (error) {
      if (error instanceof DiskError && !(canRetry && error.isTransient)) return undefined;
      throw error;
    } finally {
      file?.close();
    }
  }
}

/** Copies an entry into `buffer`, and returns that buffer. If the buffer is too small, uses and returns a larger copy instead. */
function putEntry(buffer: Buffer, at: number, entry: Buffer, maxBytes: number): Buffer {
  let target = buffer;
  if (at + entry.length > buffer.length) {
    target = Buffer.alloc(Math.min(maxBytes, Math.max(2 * buffer.length, 4 * entry.length)));
    target.set(buffer);
  }
  target.set(entry, at);
  return target;
}
