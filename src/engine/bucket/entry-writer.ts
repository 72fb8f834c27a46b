import type { Bucket } from './bucket.ts';
import { type Catalog, partitionKey } from './catalog.ts';
import type { Entry, EntryHead, Extent, LogHeader } from './format.ts';
import { PackWriter } from './pack-writer.ts';
import type { PartitionId } from './source.ts';

/** During one retention period, the oldest restore point moves forward in this many steps. */
const marksPerRetention = 256;

/** Another entry already has this sequence number. Either another broker wrote it, or this broker did and the response was lost. */
export class EntryConflictError extends Error {}

/** The fields of an entry that cannot be derived from its changes. */
export interface EntryContext
  extends Pick<
    EntryHead,
    | 'writer'
    | 'timeMs'
    | 'retentionMs'
    | 'prefixId'
    | 'writerToken'
    | 'isReleased'
    | 'idleIntervalMs'
    | 'topicDefaults'
    | 'isSecure'
    | 'offsetsRetentionMinutes'
  > {
  /** The wall-clock time for retention. Unlike the system clock, it does not jump into the future. */
  readonly retentionNowMs: number;
}

/** Collects the changes of the next entry. They take effect only when {@link commit} has written the entry. */
export class EntryWriter {
  readonly sequence: number;
  readonly packs: PackWriter;
  readonly #bucket: Bucket;
  readonly #catalog: Catalog;
  readonly #logs = new Map<number, LogHeader>();
  /** Changes that this entry makes to the open logs. The value undefined means that this entry closes the log. */
  readonly #open = new Map<string, LogHeader | undefined>();
  readonly #sharedExtents: Extent[] = [];
  #maxLogId: number;

  constructor(bucket: Bucket, catalog: Catalog, sequence: number, packBytes: number) {
    this.#bucket = bucket;
    this.#catalog = catalog;
    this.sequence = sequence;
    this.packs = new PackWriter(bucket, sequence, packBytes);
    this.#maxLogId = catalog.maxLogId;
  }

  get hasChanges(): boolean {
    return this.#logs.size > 0 || this.packs.bytes > 0;
  }

  newLogId(): number {
    return ++this.#maxLogId;
  }

  /** The open log of a partition, with the changes of this entry. */
  openLog(partition: PartitionId): LogHeader | undefined {
    const key = partitionKey(partition);
    return this.#open.has(key) ? this.#open.get(key) : this.#catalog.openLog(partition);
  }

  /** Adds or changes an open log. @param sharedExtents extents that are in the bucket already */
  set(log: LogHeader, sharedExtents: readonly Extent[] = []): void {
    if (log === this.openLog(log)) return;
    this.#logs.set(log.id, log);
    this.#open.set(partitionKey(log), log);
    for (const extent of sharedExtents) this.#sharedExtents.push(extent);
  }

  close(log: LogHeader): void {
    this.#logs.set(log.id, { ...log, closedAt: this.sequence });
    this.#open.set(partitionKey(log), undefined);
  }

  /**
   * Writes the packs, then the entry, and applies the entry to the catalog.
   * @param problems the reasons why the entry is not a restore point; empty if it is one. If this list is passed, the entry contains the
   * offsets of all open logs
   * @returns the `Clock.elapsed` time at which the write of the entry started
   * @throws EntryConflictError, ObjectStoreError
   */
  async commit(context: EntryContext, problems?: readonly string[]): Promise<number> {
    const { sequence } = this;
    const catalog = this.#catalog;
    const { retentionNowMs, ...head } = context;
    const { timeMs, retentionMs } = head;
    const extents = [...this.#sharedExtents, ...(await this.packs.finish())];
    const isPoint = problems?.length === 0;
    // Retention keeps track of time through a sample of the restore points, called marks. Cap the time of a mark, because a mark in the
    // future would block new marks. Later restore points would then never expire.
    const markMs = Math.min(timeMs, retentionNowMs);
    const isMark = isPoint && markMs >= (catalog.marks.at(-1)?.timeMs ?? Number.NEGATIVE_INFINITY) + retentionMs / marksPerRetention;
    const entry: Entry = {
      ...head,
      sequence,
      writtenAtMs: this.#bucket.clock.now(),
      latestPoint: isPoint ? { sequence, timeMs } : (catalog.head?.latestPoint ?? { sequence: 0, timeMs: 0 }),
      oldestSequence: catalog.findOldestSequence(retentionNowMs - retentionMs),
      unreadable: [],
      maxLogId: 0,
      marks: isMark ? [{ sequence, timeMs: markMs }] : [],
      hasCut: problems !== undefined,
      problems: [...(problems ?? [])],
      ranges:
        problems === undefined ? [] : this.#openLogs().map(({ id, startOffset, endOffset }) => ({ logId: id, startOffset, endOffset })),
      logs: [...this.#logs.values()],
      extents,
    };
    const startedAt = this.#bucket.clock.elapsed();
    if (!(await this.#bucket.writeEntry(entry))) throw new EntryConflictError(`entry ${sequence} already exists`);
    await this.#bucket.clock.scheduler.run(catalog.apply(entry));
    return startedAt;
  }

  #openLogs(): LogHeader[] {
    const unchanged = this.#catalog.openLogs().filter((log) => !this.#open.has(partitionKey(log)));
    return [...unchanged, ...[...this.#open.values()].filter((log) => log !== undefined)];
  }
}
