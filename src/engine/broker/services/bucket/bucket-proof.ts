import { type Bucket, BucketError, DamagedBackupError, type EntryIdentity, partitionKey, type UploadedRange } from '#bucket';
import { type Logger, ObjectStoreError } from '#platform';

/** The upload progress that the uploader has sent to this broker. */
export interface Announcement {
  readonly entry: EntryIdentity;
  readonly uploaded: readonly UploadedRange[];
}

/**
 * Verifies that this broker and the uploader use the same bucket and encryption key. The uploader names a catalog entry, and this broker
 * reads that entry through its own connection. Comparing the id of the prefix would not be enough, because a copy of the bucket has the
 * same id.
 */
export class BucketProof {
  /** Why the last verification of the bucket failed. An unreachable bucket does not count as a failure. */
  problem: string | undefined;
  /** Monotonic time of the last successful verification of the bucket. */
  provenAt = Number.NEGATIVE_INFINITY;
  readonly #bucket: Bucket;
  readonly #log: Logger;
  #stableOffsets = new Map<string, bigint>();
  #isReading = false;

  constructor(bucket: Bucket, log: Logger) {
    this.#bucket = bucket;
    this.#log = log;
  }

  /**
   * Returns the stable offset up to which a partition is uploaded. The offset comes from the uploader's last progress message that this
   * broker has verified.
   */
  offsetOf(key: string): bigint {
    return this.#stableOffsets.get(key) ?? 0n;
  }

  /**
   * Verifies a progress message of the uploader by reading its catalog entry. @returns false if the verification has failed, or if an
   * earlier verification is still running
   */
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
