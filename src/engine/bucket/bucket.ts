import { backoffs, type Clock, hasFailed, ignoreError, type ObjectStore, ObjectStoreError, type Random, retry } from '#platform';
import { batchesIn } from '#protocol';
import { Catalog, type UnreadableObject } from './catalog.ts';
import { BucketError, DamagedBackupError, isMissingObject } from './errors.ts';
import { decodeEntry, type Entry, type Extent, encodeEntry } from './format.ts';
import { expiringName, folders, numberedName, sequenceOfNumbered } from './names.ts';
import { Seal } from './seal.ts';

/** The bucket as the user has configured it. */
export interface BucketAccess {
  readonly store: ObjectStore;
  /** Encrypts all objects. At least 32 random bytes. */
  readonly key?: Buffer | undefined;
}

const parallelReads = 8;
/** Number of extra names to request in a listing. A few unrelated files in the bucket then do not force a second request. */
const spareNames = 9;
/** Extents of one pack are read with one request if at most this many bytes are between them. */
const maxSkippedBytes = 128 * 1024;
/**
 * Lifetime of a probe object, which a broker writes to test the store. If the broker is killed and leaves the object behind, a sweep
 * deletes it after this time.
 */
const probeLifetimeMs = 10 * 60_000;
/** Maximum number of consecutive missing entries that are retried later. The newest entries are retried first. */
const maxRetriedEntries = 20;
const maxRepairs = 5;
/** Allows one retry, a second after the first attempt. */
const rewriteTimeoutMs = 2500;

/**
 * Reads and writes the objects of a backup. It returns only verified content.
 *
 * Methods throw ObjectStoreError, BucketError for a wrong key, and DamagedBackupError for a missing or damaged object.
 */
export class Bucket {
  readonly store: ObjectStore;
  readonly seal: Seal;
  readonly clock: Clock;
  readonly random: Random;
  /** True once {@link probe} has seen the store reject a damaged upload. Until then, each upload is read back. */
  #rejectsDamagedUploads = false;

  constructor({ store, key }: BucketAccess, { clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.store = store;
    this.seal = new Seal(key, random);
    this.clock = clock;
    this.random = random;
  }

  /** The full name of an object, for messages. */
  locate(name: string): string {
    return `${this.store.location}/${name}`;
  }

  /** Checks that a broker can use the store. Some servers ignore conditional writes without an error. */
  async probe(): Promise<void> {
    const { store } = this;
    const name = expiringName('probes', this.clock.now() + probeLifetimeMs, this.random.bytes(8));
    const lacks = (what: string) => new BucketError(`${store.location} ${what}. Use another server, or a directory (file:///path)`);
    await this.put(name, [Buffer.from('first')], { ifAbsent: true });
    try {
      if (await this.#rewrite(() => this.#putIfAbsent(name, [Buffer.from('other')])))
        throw lacks('ignores conditional writes (If-None-Match), so two brokers could overwrite each other');
      if (String(await store.get(name, { position: 1, length: 2 })) !== 'ir') throw lacks('does not support reads of a range');
      if (!(await Array.fromAsync(store.list(folders.probes))).some((object) => object.name === name))
        throw lacks('does not list an object that was just written');
      this.#rejectsDamagedUploads = await this.#rewrite(() => store.rejectsDamagedUploads(name));
    } catch (error) {
      await store.delete(name).catch(ignoreError);
      throw error;
    }
    await this.#rewrite(() => store.delete(name));
  }

  /** Writes an object under a new name. Resolves only after it is verified that the store has the bytes that were sent. */
  async put(name: string, parts: readonly Buffer[], options?: { readonly ifAbsent: boolean }): Promise<void> {
    const { store } = this;
    await store.put(name, parts, options);
    for (let repairs = 0; !this.#rejectsDamagedUploads && !isSameContent(await store.get(name), parts); repairs++) {
      if (repairs === maxRepairs) throw new ObjectStoreError('unavailable', `${this.locate(name)} is damaged after each upload`);
      await this.#rewrite(() => store.put(name, parts));
    }
  }

  /**
   * Lists the sequence numbers of the stored entries or catalogs, newest first.
   * @param options.below lists only sequence numbers below this value
   * @param options.limit maximum number of results. Files of other programs, such as `.DS_Store`, do not count
   */
  async *listSequences(folder: 'entries' | 'catalogs', { below, limit }: { below?: number; limit?: number } = {}): AsyncIterable<number> {
    let after = below === undefined ? undefined : numberedName(folder, below);
    let left = limit ?? Number.POSITIVE_INFINITY;
    for (let isFull = true; isFull;) {
      const requested = left + spareNames;
      const options = { ...(after !== undefined && { after }), ...(limit !== undefined && { limit: requested }) };
      let listed = 0;
      for await (const { name } of this.store.list(folders[folder], options)) {
        after = name;
        listed++;
        const sequence = sequenceOfNumbered(name);
        if (sequence === undefined) continue;
        yield sequence;
        if (--left <= 0) return;
      }
      isFull = listed === requested;
    }
  }

  /** The sequence number of the newest entry; 0 for an empty bucket. */
  async findHead(): Promise<number> {
    for await (const sequence of this.listSequences('entries', { limit: 1 })) return sequence;
    return 0;
  }

  /** The newest entry; undefined for an empty bucket. */
  async readHead(): Promise<Entry | undefined> {
    const sequence = await this.findHead();
    return sequence === 0 ? undefined : this.readEntry(sequence);
  }

  /** Reads the newest intact catalog, and the entries after it. Skips damaged objects, and lists them in {@link Catalog.unreadable}. */
  async loadCatalog(): Promise<Catalog> {
    // Load the catalog again if an object was unreadable. A running cluster may have deleted the old catalog and its entries during the
    // first load. In that case, the cluster has already stored a newer, complete catalog.
    const first = await this.#loadCatalog();
    return first.unreadable.size === 0 ? first : this.#loadCatalog();
  }

  /** Returns the current catalog. Usually it is enough to apply the new entries to the `known` catalog. */
  async refreshCatalog(known: Catalog | undefined): Promise<Catalog> {
    if (known === undefined || (await this.isAnyReadable(known.unreadable.values()))) return this.loadCatalog();
    // Look for a stored catalog again. A listing may have omitted it, and the entries that it replaces will never return.
    if (known.savedSequence === 0 && known.unreadable.size > 0) return this.loadCatalog();
    const head = await this.findHead();
    const damaged = known.unreadable.size;
    if (head < known.sequence || head > known.sequence + 100) return this.loadCatalog();
    await this.#applyEntries(known, head);
    return known.unreadable.size === damaged ? known : this.loadCatalog();
  }

  /** Whether any of these unreadable entries and stored catalogs can be read now. */
  async isAnyReadable(objects: Iterable<UnreadableObject>): Promise<boolean> {
    for (const { object, sequence } of [...objects]) {
      const entry = await this.readEntry(sequence, object.startsWith(folders.entries) ? 'entries' : 'catalogs').catch(returnDamage);
      if (!(entry instanceof DamagedBackupError)) return true;
    }
    return false;
  }

  /** Whether an object exists. Does not use a listing, which would cost ten times as much. */
  async has(name: string): Promise<boolean> {
    return Buffer.isBuffer(await this.#get(name, { position: 0, length: 1 }).catch(returnDamage));
  }

  async readEntry(sequence: number, folder: 'entries' | 'catalogs' = 'entries'): Promise<Entry> {
    const object = numberedName(folder, sequence);
    return this.clock.scheduler.run(decodeEntry(this.#open(await this.#get(object), { object, position: 0 })));
  }

  /** Writes an entry or a catalog. @returns false if its sequence number is already in use */
  async writeEntry(entry: Entry, folder: 'entries' | 'catalogs' = 'entries'): Promise<boolean> {
    const object = numberedName(folder, entry.sequence);
    const content = await this.clock.scheduler.run(encodeEntry(entry));
    return this.#putIfAbsent(object, this.seal.seal(content, { object, position: 0 }));
  }

  /**
   * Reads many extents with few requests. The caller limits their total size. @returns for each extent, its batches or the error that
   * describes its damage
   */
  async readExtents(extents: readonly Extent[]): Promise<(Buffer | DamagedBackupError)[]> {
    const results = new Map<Extent, Buffer | DamagedBackupError>();
    const read = async ({ object, position, end, members }: Span) => {
      const bytes = await this.#get(object, { position, length: end - position }).catch(returnDamage);
      for (const extent of members) {
        const at = extent.position - position;
        results.set(extent, bytes instanceof DamagedBackupError ? bytes : this.#openExtent(bytes.subarray(at, at + extent.bytes), extent));
      }
    };
    await this.clock.scheduler.forEach(joinNeighbors(extents), read, { parallel: parallelReads });
    return extents.map((extent) => results.get(extent)!);
  }

  /**
   * Loads the newest usable catalog, and applies the later entries. A stored catalog omits entries that were unreadable when it was
   * written. If such an entry has become readable, this method starts from an older catalog instead. The cleanup of the bucket keeps that
   * older catalog.
   */
  async #loadCatalog(): Promise<Catalog> {
    const catalog = new Catalog();
    let base: Entry | undefined;
    for await (const sequence of this.listSequences('catalogs')) {
      const stored = await this.readEntry(sequence, 'catalogs').catch(returnDamage);
      if (stored instanceof DamagedBackupError) {
        catalog.skip([{ object: numberedName('catalogs', sequence), sequence, message: stored.message }]);
        continue;
      }
      base = stored;
      if (!(await this.isAnyReadable(stored.unreadable))) break;
    }
    if (base !== undefined) await this.clock.scheduler.run(catalog.apply(base));
    catalog.savedSequence = base?.sequence ?? 0;
    await this.#applyEntries(catalog, await this.findHead());
    return catalog;
  }

  async #applyEntries(catalog: Catalog, head: number): Promise<void> {
    const { scheduler } = this.clock;
    if (head <= catalog.sequence) return;
    const stored: number[] = [];
    for await (const sequence of this.listSequences('entries', { below: head + 1, limit: head - catalog.sequence }))
      if (sequence > catalog.sequence) stored.push(sequence);
    let expected = catalog.sequence + 1;
    for (stored.reverse(); stored.length > 0;) {
      const sequences = stored.splice(0, parallelReads);
      const entries = await scheduler.map(sequences, (sequence) => this.readEntry(sequence).catch(returnDamage));
      for (const [index, entry] of entries.entries()) {
        const sequence = sequences[index]!;
        if (sequence > expected) catalog.skip(this.#describeMissing(expected, sequence));
        expected = sequence + 1;
        if (entry instanceof DamagedBackupError)
          catalog.skip([{ object: numberedName('entries', sequence), sequence, message: entry.message }]);
        else await scheduler.run(catalog.apply(entry));
      }
    }
  }

  #describeMissing(from: number, end: number): UnreadableObject[] {
    const first = this.locate(numberedName('entries', from));
    const message = end === from + 1 ? `${first} is missing` : `${first} and the ${end - from - 1} entries after it are missing`;
    const sequences = Array.from({ length: Math.min(end - from, maxRetriedEntries) }, (_, index) => end - 1 - index);
    return sequences.map((sequence) => ({ object: numberedName('entries', sequence), sequence, message }));
  }

  async #get(name: string, range?: { position: number; length: number }): Promise<Buffer> {
    try {
      return await this.store.get(name, range);
    } catch (error) {
      throw isMissingObject(error) ? new DamagedBackupError(`${this.locate(name)} is missing`) : error;
    }
  }

  async #putIfAbsent(name: string, parts: readonly Buffer[]): Promise<boolean> {
    try {
      await this.put(name, parts, { ifAbsent: true });
      return true;
    } catch (error) {
      if (hasFailed(error, 'exists')) return false;
      throw error;
    }
  }

  /** Changes an object that was just written. Cloudflare R2 accepts one write per second to each name, and throttles the others. */
  #rewrite<Result>(write: () => Promise<Result>): Promise<Result> {
    const isRetriable = (error: unknown) => hasFailed(error, 'unavailable');
    return retry(this.clock, { backoff: backoffs.external, timeoutMs: rewriteTimeoutMs, isRetriable }, write);
  }

  #open(block: Buffer, place: { object: string; position: number }): Buffer {
    const content = this.seal.open(block, place);
    if (content === undefined) throw new DamagedBackupError(`${this.locate(place.object)} is damaged at byte ${place.position}`);
    return content;
  }

  /**
   * Decodes a block, and drops the batches after the end of the extent. After a log truncation, an extent may cover only the first part of
   * its block.
   */
  #openExtent(block: Buffer, extent: Extent): Buffer | DamagedBackupError {
    try {
      return batchesBelow(this.#open(block, extent), extent.endOffset);
    } catch (error) {
      return returnDamage(error);
    }
  }
}

/** Returns the complete batches that end below an offset. */
export function batchesBelow(records: Buffer, endOffset: bigint): Buffer {
  let end = 0;
  for (const { lastOffset, sizeInBytes } of batchesIn(records)) {
    if (lastOffset >= endOffset) break;
    end += sizeInBytes;
  }
  return records.subarray(0, end);
}

/** Use as `.catch(returnDamage)` to get a DamagedBackupError as the result instead of an exception. */
export function returnDamage(error: unknown): DamagedBackupError {
  if (error instanceof DamagedBackupError) return error;
  throw error;
}

function isSameContent(bytes: Buffer, parts: readonly Buffer[]): boolean {
  let end = 0;
  return parts.every((part) => part.equals(bytes.subarray(end, (end += part.length)))) && end === bytes.length;
}

interface Span {
  readonly object: string;
  readonly position: number;
  end: number;
  readonly members: Extent[];
}

function joinNeighbors(extents: readonly Extent[]): Span[] {
  const spans: Span[] = [];
  for (const extent of extents.toSorted((a, b) => (a.object === b.object ? a.position - b.position : a.object < b.object ? -1 : 1))) {
    const { object, position, bytes } = extent;
    const last = spans.at(-1);
    if (last?.object !== object || position > last.end + Math.min(maxSkippedBytes, 4 * bytes)) {
      spans.push({ object, position, end: position + bytes, members: [extent] });
    } else {
      last.end = Math.max(last.end, position + bytes);
      last.members.push(extent);
    }
  }
  return spans;
}
