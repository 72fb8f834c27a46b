import type { Disk } from '#platform';
import { type EpochEntry, writeEpochCheckpoint } from './checkpoint-files.ts';

/**
 * The leader epochs of a log, each with its start offset, in ascending order (Kafka's LeaderEpochFileCache). Stored in
 * `leader-epoch-checkpoint`. Recovery can rebuild them from the batches.
 */
export class EpochCache {
  #entries: EpochEntry[] = [];
  #latestEpoch: number | undefined;
  /** The entries in the checkpoint file; undefined if writing the file has failed. */
  #saved: readonly EpochEntry[] | undefined;
  #hasChanged = false;

  constructor(entries: readonly EpochEntry[] = []) {
    for (const { epoch, startOffset } of entries) this.assign(epoch, startOffset);
    this.#saved = [...this.#entries];
    this.#hasChanged = false;
  }

  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  /** Whether the entries differ from the checkpoint file. Compares their content, because recovery often rebuilds identical entries. */
  get hasUnsavedChanges(): boolean {
    return !this.isSaved(this.#entries);
  }

  /** Whether the checkpoint file has exactly these entries. */
  isSaved(entries: readonly EpochEntry[]): boolean {
    if (entries === this.#entries && !this.#hasChanged) return true;
    const saved = this.#saved;
    return (
      saved?.length === entries.length &&
      entries.every(({ epoch, startOffset }, index) => epoch === saved[index]!.epoch && startOffset === saved[index]!.startOffset)
    );
  }

  /** The latest leader epoch in the log; undefined if the log has none. */
  get latestEpoch(): number | undefined {
    return this.#latestEpoch;
  }

  /** Adds a leader epoch that starts at `startOffset`. Ignores an epoch that is not above the latest epoch in the log. */
  assign(epoch: number, startOffset: bigint): void {
    if (epoch <= (this.#latestEpoch ?? -1)) return;
    // Remove epochs in which no record was appended.
    while (this.#entries.length > 0 && this.#entries.at(-1)!.startOffset >= startOffset) this.#entries.pop();
    this.#entries.push({ epoch, startOffset });
    this.#change(this.#entries);
  }

  /** The leader epoch in which the record at `offset` was appended; undefined below the first known epoch. */
  epochOf(offset: bigint): number | undefined {
    return this.#entries.findLast((entry) => entry.startOffset <= offset)?.epoch;
  }

  /** Checks the leader epoch of a batch, which its CRC does not cover. Returns undefined if it is correct. */
  describeWrongEpoch({ baseOffset, partitionLeaderEpoch }: { baseOffset: bigint; partitionLeaderEpoch: number }): string | undefined {
    const epoch = this.epochOf(baseOffset);
    if (epoch === undefined || partitionLeaderEpoch === -1 || partitionLeaderEpoch === epoch) return undefined;
    return `a batch with leader epoch ${partitionLeaderEpoch}, expected ${epoch}`;
  }

  /**
   * Finds the end offset of a leader epoch, for an OffsetForLeaderEpoch response. If the log has no records of this epoch, returns the next
   * lower epoch in the log and its end offset. If there is no lower epoch, returns the start offset of the first epoch in the log. Returns
   * undefined if the requested epoch is above all epochs in the log.
   */
  endOffsetFor(epoch: number, logEndOffset: bigint): { leaderEpoch: number; endOffset: bigint } | undefined {
    if (epoch < 0 || this.latestEpoch === undefined) return undefined;
    if (epoch === this.latestEpoch) return { leaderEpoch: epoch, endOffset: logEndOffset };
    const higher = this.#entries.find((entry) => entry.epoch > epoch);
    if (!higher) return undefined;
    const floor = this.#entries.findLast((entry) => entry.epoch <= epoch);
    return { leaderEpoch: floor?.epoch ?? epoch, endOffset: higher.startOffset };
  }

  /** Removes the leader epochs that start at or after `offset`, after a truncation to `offset`. */
  truncateFromEnd(offset: bigint): void {
    const kept = this.#entries.filter((entry) => entry.startOffset < offset);
    if (kept.length < this.#entries.length) this.#change(kept);
  }

  /**
   * Removes the leader epochs that end at or before the new log start offset. The leader epoch that contains the new log start offset now
   * starts at this offset.
   */
  truncateFromStart(offset: bigint): void {
    const containing = this.#entries.findLastIndex((entry) => entry.startOffset <= offset);
    if (containing < 0 || (containing === 0 && this.#entries[0]!.startOffset === offset)) return;
    const kept = this.#entries.slice(containing);
    kept[0] = { epoch: kept[0]!.epoch, startOffset: offset };
    this.#change(kept);
  }

  clear(): void {
    if (this.#entries.length > 0) this.#change([]);
  }

  /** Writes and fsyncs the leader epoch checkpoint. @param entries all of {@link entries}, or only some during a truncation */
  async save(disk: Disk, path: string, entries: readonly EpochEntry[]): Promise<void> {
    this.#saved = [...entries];
    this.#hasChanged = entries !== this.#entries;
    try {
      await writeEpochCheckpoint(disk, path, this.#saved);
    } catch (error) {
      this.#saved = undefined;
      this.#hasChanged = true;
      throw error;
    }
  }

  #change(entries: EpochEntry[]): void {
    this.#entries = entries;
    this.#latestEpoch = entries.at(-1)?.epoch;
    this.#hasChanged = true;
  }
}
