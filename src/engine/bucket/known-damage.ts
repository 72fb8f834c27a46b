import type { Logger } from '#platform';
import type { Bucket } from './bucket.ts';
import { type Catalog, findHole, type StoredLog } from './catalog.ts';
import type { Extent } from './format.ts';

/** The missing and damaged objects that an uploader has come across. */
export class KnownDamage {
  /** The errors, by the name of the object. */
  readonly objects = new Map<string, string>();
  /** Describes the tiered records whose location is lost, because the entry that listed them is missing or damaged. */
  holes: readonly string[] = [];
  readonly #bucket: Bucket;
  readonly #log: Logger;
  #hasListedPacks = false;

  constructor(bucket: Bucket, log: Logger) {
    this.#bucket = bucket;
    this.#log = log;
  }

  /** Records a damaged object, and logs it once. @returns whether the object is newly known as damaged */
  add(object: string, message: string): boolean {
    const isNew = !this.objects.has(object);
    if (isNew) this.#log.error({}, `the backup is damaged: ${message}`);
    this.objects.set(object, message);
    return isNew;
  }

  /** Replaces the missing objects with those that a sweep has reported. @returns whether any of them is newly missing */
  setMissing(missing: readonly string[]): boolean {
    const describe = (name: string) => `${this.#bucket.locate(name)} is missing`;
    const names = new Set(missing);
    for (const [name, message] of this.objects) if (message === describe(name) && !names.has(name)) this.objects.delete(name);
    this.#hasListedPacks = true;
    return missing.filter((name) => this.add(name, describe(name))).length > 0;
  }

  /** Whether a log has no hole and no damaged pack below an offset, as far as known. */
  isIntact(log: StoredLog, endOffset = log.endOffset): boolean {
    const isDamaged = ({ object, expiredAt, baseOffset }: Extent) => expiredAt === 0 && baseOffset < endOffset && this.objects.has(object);
    return !log.extents.some(isDamaged) && findHole(log, { startOffset: log.startOffset, endOffset }) === undefined;
  }

  /** Whether a log is known to be complete below an offset, even if the catalog lacks a missing or damaged entry. */
  isSelfContained({ unknownSequence }: Catalog, log: StoredLog, endOffset: bigint): boolean {
    return unknownSequence === 0 || (this.#hasListedPacks && this.isIntact(log, endOffset));
  }
}
