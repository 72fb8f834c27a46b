/** Reads a whole backup, and finds the restore points that cannot be restored. */
import { hasRemoteStorage, type MetadataImage } from '#metadata';
import { ObjectStoreError } from '#platform';
import { batchesIn } from '#protocol';
import { returnDamage } from './bucket.ts';
import { type Catalog, findHole, type StoredLog } from './catalog.ts';
import { findOffsetsBeyondEnd, type OffsetBeyondEnd } from './committed-offsets.ts';
import { BucketError, DamagedBackupError } from './errors.ts';
import type { Entry, Extent, PointReference } from './format.ts';
import { bytesOf } from './merging.ts';
import { numberedName, numberOf } from './names.ts';
import { DamagedPointError, type RestoreSource } from './restore-source.ts';

/** Number of packs that are read in parallel. Each running read holds one pack in memory. */
const parallelPacks = 6;
const parallelEntries = 16;

/** The progress of a verification, from which it can resume. Objects never change, so an intact object need not be read again. */
export interface VerifyPosition {
  /** All packs with a lower sequence number are intact. */
  readonly pack: number;
  /** All entries with a lower sequence number are intact, and their restore points are complete. */
  readonly entry: number;
}

export interface VerifyOptions {
  readonly from?: VerifyPosition | undefined;
  /**
   * Called at the start of each phase.
   * @param total the size of all packs in bytes, or the number of entries, depending on the phase
   */
  observe?(phase: 'packs' | 'entries', total: number): Promise<{ at(done: number): void; end(): void }>;
}

export interface Damage {
  /** The name of the object in the bucket; undefined if no single object is to blame. */
  readonly object: string | undefined;
  readonly message: string;
}

export interface VerifyReport {
  /** What this run has read. */
  readonly checked: { readonly packs: number; readonly bytes: number; readonly entries: number; readonly points: number };
  readonly damage: readonly Damage[];
  /**
   * Ranges of consecutive restore points that need damaged records. If an entry itself is damaged, its restore point is unknown and is not
   * listed.
   */
  readonly lostPoints: readonly { readonly first: PointReference; readonly last: PointReference; readonly count: number }[];
  readonly lastGoodPoint: PointReference | undefined;
  /**
   * The damaged packs that future restore points also need. If such a pack is missing, the uploader uploads the affected logs again. It
   * cannot do so for tiered topics, because the pack may hold the only copy of their records.
   */
  readonly neededPacks: readonly { readonly object: string; readonly mayBeTiered: boolean }[];
  /**
   * The committed offsets that are beyond the end of their partition, in the last intact restore point. They do not count as damage,
   * because clients may commit any offset.
   */
  readonly offsetsBeyondEnd: readonly OffsetBeyondEnd[];
}

/** One verification of a backup. It holds the catalog and a few packs in memory, and can run while the cluster writes to the bucket. */
export class Verification {
  readonly #source: RestoreSource;
  readonly #options: VerifyOptions;
  readonly #from: VerifyPosition;
  readonly #intactPacks = new Set<string>();
  readonly #damagedPacks = new Map<string, { readonly message: string; readonly positions: ReadonlySet<number> }>();
  readonly #damagedEntries = new Map<number, string>();
  /** Damage that is neither in a pack nor in an entry. Maps each error message to the name of the damaged object. */
  readonly #otherDamage = new Map<string, string | undefined>();
  readonly #lostPoints: { first: PointReference; last: PointReference; count: number }[] = [];
  readonly #checked = { packs: 0, bytes: 0, entries: 0, points: 0 };
  #lastGoodPoint: PointReference | undefined;
  #signal: AbortSignal | undefined;
  #nextEntry: number;

  /** @param source should hold a lease. Otherwise, the verification may have to repeat some work if the cluster is running */
  constructor(source: RestoreSource, options: VerifyOptions = {}) {
    this.#source = source;
    this.#options = options;
    this.#from = options.from ?? { pack: 0, entry: 0 };
    this.#nextEntry = this.#from.entry;
  }

  /**
   * The position from which a new verification can resume after {@link run} has failed. It never advances past a damaged object, so the new
   * verification finds that damage again.
   */
  get position(): VerifyPosition {
    const { catalog } = this.#source;
    const pack = this.#listUncheckedPacks()[0]?.[0];
    const sequences = [...this.#damagedPacks.keys(), ...(pack === undefined ? [] : [pack])].map((name) => numberOf(name)!);
    return { pack: sequences.reduce((a, b) => Math.min(a, b), catalog.sequence + 1), entry: this.#nextEntry };
  }

  /** The damage that is known so far. */
  get damage(): Damage[] {
    return [
      ...Array.from(this.#damagedPacks, ([object, { message }]) => ({ object, message })),
      ...Array.from(this.#damagedEntries, ([sequence, message]) => ({ object: numberedName('entries', sequence), message })),
      ...Array.from(this.#otherDamage, ([message, object]) => ({ object, message })),
    ];
  }

  /**
   * Verifies the backup.
   * @throws ObjectStoreError; BucketError if the key is wrong; `signal.reason` if the run is aborted
   */
  async run(signal?: AbortSignal): Promise<VerifyReport> {
    this.#signal = signal;
    await this.#checkAllPacks();
    const firstNeeded = await this.#checkCatalogs();
    // Check all entries again, because the skipped restore points may need the damaged packs.
    if (this.#damagedPacks.size > 0) this.#nextEntry = 0;
    await this.#checkEntries(firstNeeded);
    const named = new Set(this.damage.map(({ message }) => message));
    for (const message of this.#source.catalog.damage) if (!named.has(message)) this.#otherDamage.set(message, undefined);
    const { image, offsetsBeyondEnd } = await this.#checkContent();
    return {
      checked: this.#checked,
      damage: this.damage,
      lostPoints: this.#lostPoints,
      lastGoodPoint: this.#lastGoodPoint,
      neededPacks: this.#listNeededPacks(image),
      offsetsBeyondEnd,
    };
  }

  /** Checks all packs. Afterwards, each pack in the source's catalog is known to be either intact or damaged. */
  async #checkAllPacks(): Promise<void> {
    const source = this.#source;
    for (let packs = this.#listUncheckedPacks(); packs.length > 0; packs = this.#listUncheckedPacks()) {
      const known = this.#damagedPacks.size;
      await this.#checkPacks(packs);
      if (this.#damagedPacks.size === known) return;
      // Reload the catalog. A sweep that began before the lease was taken may have deleted packs that were merged. The current catalog
      // lists the packs that replace them.
      await source.reloadCatalog();
      const needed = await source.bucket.clock.scheduler.run(source.catalog.measurePacks());
      for (const name of this.#damagedPacks.keys()) if (!needed.has(name)) this.#damagedPacks.delete(name);
    }
  }

  /** Lists the packs that were not checked yet, oldest first, each with its extents. */
  #listUncheckedPacks(): [name: string, extents: Extent[]][] {
    const isUnchecked = ({ object }: Extent) =>
      numberOf(object)! >= this.#from.pack && !this.#intactPacks.has(object) && !this.#damagedPacks.has(object);
    const extents = [...this.#source.catalog.logs()].flatMap((log) => log.extents.filter(isUnchecked));
    return [...Map.groupBy(extents, ({ object }) => object)].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  async #checkPacks(packs: readonly [string, Extent[]][]): Promise<void> {
    const progress = await this.#options.observe?.('packs', bytesOf(packs.flatMap(([, extents]) => extents)));
    const earlierBytes = this.#checked.bytes;
    const check = async ([name, extents]: [string, Extent[]]) => {
      await this.#keepGoing();
      await this.#checkPack(name, extents);
      this.#checked.packs++;
      this.#checked.bytes += bytesOf(extents);
      progress?.at(this.#checked.bytes - earlierBytes);
    };
    await this.#source.bucket.clock.scheduler.forEach(packs, check, { parallel: parallelPacks }).finally(() => progress?.end());
  }

  async #checkPack(name: string, extents: readonly Extent[]): Promise<void> {
    const { bucket } = this.#source;
    const positions = new Set<number>();
    let message: string | undefined;
    for (const [index, content] of (await bucket.readExtents(extents)).entries()) {
      const extent = extents[index]!;
      const problem = content instanceof DamagedBackupError ? content.message : findBadBatch(content, extent, bucket.locate(name));
      if (problem === undefined) continue;
      positions.add(extent.position);
      message ??= problem;
    }
    if (message === undefined) this.#intactPacks.add(name);
    else this.#damagedPacks.set(name, { message, positions });
  }

  /**
   * Checks the two newest stored catalogs.
   * @returns the sequence number of the oldest entry that a restore point or the rebuild of a damaged catalog needs
   */
  async #checkCatalogs(): Promise<number> {
    const { bucket, catalog } = this.#source;
    const list = async () => (await Array.fromAsync(bucket.listSequences('catalogs'))).slice(0, 2);
    const sequences = await list();
    for (const sequence of sequences) {
      const stored = await bucket.readEntry(sequence, 'catalogs').catch(returnDamage);
      if (stored instanceof DamagedBackupError && (await list()).includes(sequence))
        this.#otherDamage.set(stored.message, numberedName('catalogs', sequence));
    }
    return Math.max(1, Math.min(catalog.head?.oldestSequence ?? 0, sequences.at(-1) ?? Number.POSITIVE_INFINITY));
  }

  async #checkEntries(firstNeeded: number): Promise<void> {
    const { bucket, catalog } = this.#source;
    const first = Math.max(firstNeeded, Math.min(this.#nextEntry, catalog.head?.latestPoint.sequence ?? 0));
    // If there is damage, get the newest sequence number from the bucket. The catalog's sequence number is too low if the newest entries
    // are damaged.
    const last = catalog.damage.length === 0 ? catalog.sequence : await bucket.findHead();
    const count = Math.max(0, last - first + 1);
    const intactLogs = new Map([...catalog.logs()].map((log) => [log.id, this.#keepIntactRanges(log)]));
    const read = (sequence: number) => bucket.readEntry(sequence).catch(returnDamage);
    const progress = await this.#options.observe?.('entries', count);
    try {
      for (let done = 0; done < count;) {
        await this.#keepGoing();
        const sequences = Array.from({ length: Math.min(parallelEntries, count - done) }, (_, index) => first + done + index);
        for (const [index, entry] of (await bucket.clock.scheduler.map(sequences, read)).entries()) {
          if (entry instanceof DamagedBackupError) this.#damagedEntries.set(sequences[index]!, entry.message);
          else this.#checkPoint(entry, catalog, intactLogs);
          if (this.#damagedEntries.size === 0 && this.#lostPoints.length === 0) this.#nextEntry = sequences[index]! + 1;
        }
        this.#checked.entries = done += sequences.length;
        progress?.at(done);
      }
    } finally {
      progress?.end();
    }
    if (this.#damagedEntries.size === 0) return;
    // Ignore damaged entries that have expired since the catalog was read. Sweeps keep the second newest catalog and all later entries, so
    // damage in those entries is still reported.
    const [, spare = 0] = await Array.fromAsync(bucket.listSequences('catalogs'));
    const kept = Math.min(spare, (await bucket.loadCatalog()).head?.oldestSequence ?? 0);
    for (const sequence of this.#damagedEntries.keys()) if (sequence < kept) this.#damagedEntries.delete(sequence);
    // Check again from the start if a resumed verification has found no intact restore point. The last intact point may be among those that
    // it skipped.
    if (this.#lastGoodPoint === undefined && first > firstNeeded) {
      this.#nextEntry = 0;
      this.#lostPoints.length = 0;
      this.#checked.points = 0;
      await this.#checkEntries(firstNeeded);
    }
  }

  /**
   * Returns a simplified log with one extent for each range of intact records. With so few extents, {@link findHole} is fast for any
   * restore point.
   */
  #keepIntactRanges(log: StoredLog): StoredLog {
    const extents: Extent[] = [];
    for (const extent of log.extents) {
      if (this.#damagedPacks.get(extent.object)?.positions.has(extent.position)) continue;
      const joined = extents.at(-1)?.endOffset === extent.baseOffset ? extents.pop() : undefined;
      extents.push({ ...(joined ?? extent), endOffset: extent.endOffset });
    }
    return { ...log, extents };
  }

  #checkPoint(entry: Entry, catalog: Catalog, intactLogs: ReadonlyMap<number, StoredLog>): void {
    const { sequence, timeMs, hasCut, problems, ranges } = entry;
    if (!hasCut || problems.length > 0 || sequence > catalog.sequence || sequence < catalog.head!.oldestSequence) return;
    this.#checked.points++;
    let isComplete = true;
    for (const range of ranges) {
      const log = intactLogs.get(range.logId);
      const hole = log === undefined ? range.startOffset : findHole(log, range);
      if (hole === undefined) continue;
      isComplete = false;
      if (log === undefined) this.#otherDamage.set(`the catalog lacks log ${range.logId}`, undefined);
      else if (findHole(catalog.log(log.id)!, { startOffset: hole, endOffset: hole + 1n }) !== undefined)
        this.#otherDamage.set(`the catalog lacks the records of ${log.topic}-${log.partition} from offset ${hole} on`, undefined);
    }
    const point = { sequence, timeMs };
    const run = this.#lostPoints.at(-1);
    if (isComplete) this.#lastGoodPoint = point;
    else if (run === undefined || run.last.sequence < (this.#lastGoodPoint?.sequence ?? 0))
      this.#lostPoints.push({ first: point, last: point, count: 1 });
    else Object.assign(run, { last: point, count: run.count + 1 });
  }

  /** Decodes the metadata and the committed offsets of the last good restore point, as a restored cluster would. */
  async #checkContent(): Promise<{ image?: MetadataImage; offsetsBeyondEnd: OffsetBeyondEnd[] }> {
    if (this.#lastGoodPoint === undefined) return { offsetsBeyondEnd: [] };
    await this.#keepGoing();
    const point = await this.#source.findPoint({ sequence: this.#lastGoodPoint.sequence });
    try {
      const { image } = await point.readMetadata();
      return { image, offsetsBeyondEnd: await findOffsetsBeyondEnd(point, image) };
    } catch (error) {
      if (error instanceof ObjectStoreError || (error instanceof BucketError && !(error instanceof DamagedPointError))) throw error;
      const message = `the metadata or the committed offsets of point ${point.sequence} cannot be read: ${(error as Error).message}`;
      this.#otherDamage.set(message, undefined);
      this.#lostPoints.push({ first: this.#lastGoodPoint, last: this.#lastGoodPoint, count: 1 });
      this.#lastGoodPoint = undefined;
      return { offsetsBeyondEnd: [] };
    }
  }

  #listNeededPacks(image: MetadataImage | undefined): VerifyReport['neededPacks'] {
    const needed = new Set<string>();
    const tiered = new Set<string>();
    for (const { topic, extents } of this.#source.catalog.openLogs()) {
      for (const { object, position, expiredAt } of extents) {
        const pack = this.#damagedPacks.get(object);
        if (pack === undefined || expiredAt > 0) continue;
        if (pack.positions.has(position)) needed.add(object);
        if (image === undefined || hasRemoteStorage(image, topic)) tiered.add(object);
      }
    }
    return Array.from(needed, (object) => ({ object, mayBeTiered: tiered.has(object) }));
  }

  async #keepGoing(): Promise<void> {
    this.#signal?.throwIfAborted();
    await this.#source.renewLease();
  }
}

/**
 * Finds batches that were already invalid before their upload. The checksum of a block proves only that the extent has not changed since
 * the upload.
 */
function findBadBatch(records: Buffer, extent: Extent, location: string): string | undefined {
  const describe = (problem: string) => `${location} is damaged at byte ${extent.position}: ${problem}`;
  let endOffset: bigint | undefined;
  for (const batch of batchesIn(records)) {
    if (!batch.isValidCrc()) return describe(`the batch at offset ${batch.baseOffset} has a wrong CRC`);
    // The first batch can begin below the extent, and compaction leaves gaps.
    if (batch.lastOffset < extent.baseOffset || batch.baseOffset < (endOffset ?? 0n))
      return describe(`the batch at offset ${batch.baseOffset} is out of order`);
    endOffset = batch.lastOffset + 1n;
  }
  return undefined;
}
