import type { Logger } from '#platform';
import type { Bucket } from './bucket.ts';
import { type Catalog, findHole, type StoredLog } from './catalog.ts';
import type { Extent } from './format.ts';

/** The missing and damaged objects that an uploader has come across. */
export class KnownDamage {
  /** The error message for each missing or damaged object, by object name. */
  readonly objects = new Map<string, string>();
  /**
   * A bucket entry says where tiered records are stored. If the entry is missing or damaged, those records cannot be found.
   * These messages describe the affected records.
   */
  holes: readonly string[] = [];
  readonly #bucket: Bucket;
  readonly #log: Logger;
  #hasListedPacks = false;

  constructor(bucket: Bucket, log: Logger) {
    this.#bucket = bucket;
    this.#log = log;
  }

  /**
   * Records that an object is damaged. Logs an error only the first time.
   * @returns true if the damage was not known before
   */
  add(object: string, message: string): boolean {
    const isNew = !this.objects.has(object);
    if (isNew) this.#log.error({}, `the backup is damaged: ${message}`);
    this.objects.set(object, message);
    return isNew;
  }

  /**
   * Replaces the list of missing objects with the result of the latest sweep (the garbage collection of the bucket).
   * @returns whether the list has an object that was not known to be missing before
   */
  setMissing(missing: readonly string[]): boolean {
    const describe = (name: string) => `${this.#bucket.locate(name)} is missing`;
    const names = new Set(missing);
    for (const [name, message] of this.objects) if (message === describe(name) && !names.has(name)) this.objects.delete(name);
    this.#hasListedPacks = true;
    return missing.filter((name) => this.add(name, describe(name))).length > 0;
  }

  /**
   * Whether a log in the bucket is intact below `endOffset`, as far as the uploader knows. Intact means that no offsets are missing, and
   * that no records are in a damaged pack.
   */
  isIntact(log: StoredLog, endOffset = log.endOffset): boolean {
    const isDamaged = ({ object, expiredAt, baseOffset }: Extent) => expiredAt === 0 && baseOffset < endOffset && this.objects.has(object);
    return !log.extents.some(isDamaged) && findHole(log, { startOffset: log.startOffset, endOffset }) === undefined;
  }

  /**
   * Whether the bucket can be trusted to have all records of `log` below `endOffset`.
   * The catalog is built from the bucket's entries. If all of them were readable, the result is true.
   * Otherwise the catalog may refer to deleted packs, so two conditions must hold:
   * - The uploader has checked which packs exist.
   * - The log is intact ({@link isIntact}).
   */
  isSelfContained({ unknownSequence }: Catalog, log: StoredLog, endOffset: bigint): boolean {
    return unknownSequence === 0 || (this.#hasListedPacks && this.isIntact(log, endOffset));
  }
}
