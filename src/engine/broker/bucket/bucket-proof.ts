import { type Bucket, BucketError, DamagedBackupError, type EntryIdentity, partitionKey, type UploadedRange } from '#bucket';
import { type Logger, ObjectStoreError } from '#platform';

/** What the uploader has told this broker. */
export interface Announcement {
  readonly entry: EntryIdentity;
  readonly uploaded: readonly UploadedRange[];
}

/**
 * Proves that this broker reads the bucket that the uploader writes, with the same key. It reads an announced entry through its own connection.
 * The id of the prefix would not be enough, because a copy of the bucket has it too.
 */
export class BucketProof {
  /** Why the last attempt failed; undefined if the bucket was merely unreachable. */
  problem: string | undefined;
  /** Monotonic time of the last proof. */
  provenAt = Number.NEGATIVE_INFINITY;
  readonly #bucket: Bucket;
  readonly #log: Logger;
  #stableOffsets = new Map<string, bigint>();
  #isReading = false;

  constructor(bucket: Bucket, log: Logger) {
    this.#bucket = bucket;
    this.#log = log;
  }

  /** The stable offset of a partition in the last proven announcement. */
  offsetOf(key: string): bigint {
    return this.#stableOffsets.get(key) ?? 0n;
  }

  /** @returns false if the attempt has failed, or if another one is running */
  async prove({ entry, uploaded }: Announcement): Promise<boolean> {
    if (this.#isReading) return false;
    this.#isReading = true;
    try {
      const found = await this.#bucket.readEntry(entry.sequence);
      if (found.writerToken !== entry.writerToken || found.writtenAtMs !== entry.writtenAtMs)
        throw new DamagedBackupError(`${this.#bucket.store.location} has another backup`);
      this.#stableOffsets = new Map(uploaded.map((range) => [partitionKey(range), range.stableOffset]));
      this.provenAt = this.#bucket.clock.monotonic();
      this.problem = undefined;
      return true;
    } catch (error) {
      if (!(error instanceof BucketError || error instanceof ObjectStoreError)) throw error;
      if (error instanceof BucketError || error.failure === 'refused') this.#report(error.message);
      return false;
    } finally {
      this.#isReading = false;
    }
  }

  #report(reason: string): void {
    const isNew = this.problem === undefined;
    this.problem = `cannot read what the controller has uploaded: ${reason}. All brokers need the same bucket and key, and a directory must be shared`;
    if (isNew) this.#log.warn({}, `this broker keeps all tiered records on its disk, because it ${this.problem}`);
  }
}
