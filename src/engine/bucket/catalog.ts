import { firstIndexWhere, type Steps } from '#util';
import type { Entry, EntryHead, Extent, LogHeader, LogRange, PointReference } from './format.ts';
import { folders } from './names.ts';

/** Upper bound on the number of logs that one entry can create. */
const maxLogsPerEntry = 2 ** 18;

/** An entry or a stored catalog that could not be read. */
export type UnreadableObject = EntryHead['unreadable'][number];

/** A log in the bucket, with its extents in ascending order. */
export interface StoredLog extends LogHeader {
  readonly extents: readonly Extent[];
}

type MutableLog = LogHeader & { readonly extents: Extent[] };

export function partitionKey({ topicId, partition }: { readonly topicId: string; readonly partition: number }): string {
  return `${topicId}/${partition}`;
}

/** The index of the extent that contains `offset`, or of the next one. */
export function extentIndexOf({ extents }: StoredLog, offset: bigint): number {
  return firstIndexWhere(extents.length, (index) => extents[index]!.endOffset > offset);
}

/**
 * Returns the consecutive extents for one read that starts at `offset`. The result is empty if no extent covers the offset. The first
 * extent can exceed `maxBytes`.
 */
export function nextExtents(
  log: StoredLog,
  offset: bigint,
  endOffset: bigint,
  maxBytes: number,
  maxCount = Number.POSITIVE_INFINITY,
): Extent[] {
  const extents: Extent[] = [];
  for (let index = extentIndexOf(log, offset), next = offset, bytes = 0; next < endOffset && extents.length < maxCount; index++) {
    const extent = log.extents[index];
    if (extent === undefined || extent.baseOffset > next || (bytes > 0 && bytes + extent.bytes > maxBytes)) break;
    extents.push(extent);
    bytes += extent.bytes;
    next = extent.endOffset;
  }
  return extents;
}

/** The first offset from `startOffset` on that no extent covers; undefined if the range is complete. */
export function findHole(log: StoredLog, { startOffset, endOffset }: { startOffset: bigint; endOffset: bigint }): bigint | undefined {
  let offset = startOffset;
  for (let index = extentIndexOf(log, offset); offset < endOffset; index++) {
    const extent = log.extents[index];
    if (extent === undefined || extent.baseOffset > offset) return offset;
    offset = extent.endOffset;
  }
  return undefined;
}

/**
 * Maps each log's records to their location in the bucket. The catalog is built by applying all entries so far, and does no I/O.
 * **Invariant: the catalog has an extent for each offset in each restore point from `oldestSequence` on.** A log only grows, so all restore
 * points share its extents. Merging replaces extents with other extents that have the same records.
 */
export class Catalog {
  /** The last applied entry; undefined for an empty bucket. */
  head: EntryHead | undefined;
  /** The sequence number of the newest stored catalog. */
  savedSequence = 0;
  /** The entries and stored catalogs that could not be read, by name. */
  readonly unreadable = new Map<string, UnreadableObject>();
  readonly #logs = new Map<number, MutableLog>();
  readonly #openIds = new Map<string, number>();
  #marks: PointReference[] = [];
  #maxLogId = 0;

  get sequence(): number {
    return this.head?.sequence ?? 0;
  }

  /** Describes the objects that could not be read. */
  get damage(): string[] {
    return [...new Set(Array.from(this.unreadable.values(), ({ message }) => message))];
  }

  /**
   * The sequence number of the newest entry that could not be read; 0 if there is none. That entry may refer to any pack with the same or a
   * lower sequence number.
   */
  get unknownSequence(): number {
    const entries = this.unreadable.values().filter(({ object }) => object.startsWith(folders.entries));
    return entries.reduce((newest, { sequence }) => Math.max(newest, sequence), 0);
  }

  /** A sample of the restore points, at regular time intervals. The first element is the oldest restore point. */
  get marks(): readonly PointReference[] {
    return this.#marks;
  }

  get maxLogId(): number {
    return this.#maxLogId;
  }

  logs(): Iterable<StoredLog> {
    return this.#logs.values();
  }

  openLogs(): StoredLog[] {
    return Array.from(this.#openIds.values(), (id) => this.#logs.get(id)!);
  }

  log(id: number): StoredLog | undefined {
    return this.#logs.get(id);
  }

  openLog(partition: { readonly topicId: string; readonly partition: number }): StoredLog | undefined {
    return this.#logs.get(this.#openIds.get(partitionKey(partition)) ?? 0);
  }

  /**
   * Records that these objects are unreadable. Reserves the log ids that they may have used, so that they can still be applied if they
   * become readable again.
   */
  skip(objects: readonly UnreadableObject[]): void {
    const { unknownSequence } = this;
    for (const unreadable of objects) this.unreadable.set(unreadable.object, unreadable);
    if (this.unknownSequence > unknownSequence) this.#maxLogId += maxLogsPerEntry;
  }

  /** Applies the next entry, or a stored catalog. */
  *apply({ ranges, logs, extents, ...head }: Entry): Steps<void> {
    for (const unreadable of head.unreadable) this.unreadable.set(unreadable.object, unreadable);
    this.#maxLogId = Math.max(this.#maxLogId, head.maxLogId);
    for (const header of logs) yield this.#setHeader(header, head.sequence);
    for (const extent of extents) yield this.#insert(extent, head.sequence);
    if (this.unreadable.size > 0) for (const range of ranges) yield this.#reserve(range);
    const hasExpired = head.oldestSequence > (this.head?.oldestSequence ?? 0);
    this.head = { ...head, unreadable: [], maxLogId: 0 };
    this.#marks = [...this.#marks, ...head.marks].filter(({ sequence }) => sequence >= head.oldestSequence);
    if (hasExpired) for (const log of this.#logs.values()) yield this.#expire(log, head.oldestSequence);
  }

  /** Returns an entry that rebuilds this catalog when it is applied to an empty catalog. */
  toEntry(): Entry {
    const logs = [...this.#logs.values()];
    const gaps = this.unknownSequence === 0 ? {} : { unreadable: [...this.unreadable.values()], maxLogId: this.#maxLogId };
    return { ...this.head!, ...gaps, marks: this.#marks, ranges: [], logs, extents: logs.flatMap((log) => log.extents) };
  }

  /**
   * Returns the sequence number of the oldest restore point to keep. @param expiredUpToMs wall-clock time up to which restore points may
   * expire
   */
  findOldestSequence(expiredUpToMs: number): number {
    return this.#marks.findLast(({ timeMs }) => timeMs <= expiredUpToMs)?.sequence ?? this.head?.oldestSequence ?? 0;
  }

  /**
   * The size of each pack, and how much of it the logs still need. @param oldestSequence excludes data that only earlier restore points
   * need
   */
  *measurePacks(oldestSequence = 0): Steps<Map<string, { bytes: number; usedBytes: number }>> {
    const packs = new Map<string, { bytes: number; usedBytes: number }>();
    for (const { extents, closedAt } of [...this.#logs.values()]) {
      if (isOver(closedAt, oldestSequence)) continue;
      for (const { object, objectBytes, bytes, expiredAt } of extents) {
        if (isOver(expiredAt, oldestSequence)) continue;
        const pack = packs.get(object);
        if (pack === undefined) packs.set(object, { bytes: objectBytes, usedBytes: bytes });
        else pack.usedBytes += bytes;
      }
      yield;
    }
    return packs;
  }

  #setHeader(header: LogHeader, sequence: number): void {
    const previous = this.#logs.get(header.id);
    const log = { ...header, extents: previous?.extents ?? [] };
    this.#logs.set(log.id, log);
    this.#maxLogId = Math.max(this.#maxLogId, log.id);
    const key = partitionKey(log);
    const openId = this.#openIds.get(key);
    if (log.closedAt === 0) {
      // Close the previous log if it is still open, because the entry that closed it may be damaged.
      if (openId !== undefined && openId !== log.id) this.#logs.set(openId, { ...this.#logs.get(openId)!, closedAt: sequence });
      this.#openIds.set(key, log.id);
    } else if (openId === log.id) this.#openIds.delete(key);
    const { extents } = log;
    for (let index = extentIndexOf(log, log.startOffset) - 1; extents[index]?.expiredAt === 0; index--)
      extents[index] = { ...extents[index]!, expiredAt: sequence };
  }

  /**
   * Reserves the log id and offsets that a damaged entry has used, so that later entries do not reuse them. Otherwise, restore points that
   * depend on the damaged entry would get different records.
   */
  #reserve({ logId, endOffset }: LogRange): void {
    this.#maxLogId = Math.max(this.#maxLogId, logId);
    const log = this.#logs.get(logId);
    if (log !== undefined && log.endOffset < endOffset) this.#logs.set(logId, { ...log, endOffset });
  }

  #insert(extent: Extent, sequence: number): void {
    const log = this.#logs.get(extent.logId);
    // Skip an extent of an unknown log. This happens if the bucket entry that created the log is damaged.
    if (log === undefined) return;
    let first = extentIndexOf(log, extent.baseOffset);
    const overlapped = log.extents[first];
    // If the new extent overlaps an existing extent, keep the first part of the existing extent. An overlap occurs if an uploader could not
    // read an entry, and therefore uploaded some records again.
    if (overlapped !== undefined && overlapped.baseOffset < extent.baseOffset)
      log.extents[first++] = { ...overlapped, endOffset: extent.baseOffset };
    let end = first;
    while (end < log.extents.length && log.extents[end]!.baseOffset < extent.endOffset) end++;
    const hasExpired = extent.expiredAt === 0 && extent.endOffset <= log.startOffset;
    log.extents.splice(first, end - first, hasExpired ? { ...extent, expiredAt: sequence } : extent);
  }

  #expire({ id, closedAt, extents }: MutableLog, oldestSequence: number): void {
    if (isOver(closedAt, oldestSequence)) this.#logs.delete(id);
    const kept = extents.findIndex(({ expiredAt }) => !isOver(expiredAt, oldestSequence));
    extents.splice(0, kept < 0 ? extents.length : kept);
  }
}

/**
 * Whether a catalog item is retired, and no restore point at or after `oldestSequence` needs it.
 * @param retiredAt sequence number of the entry that retired the item; 0 if the item is still in use
 */
function isOver(retiredAt: number, oldestSequence: number): boolean {
  return retiredAt > 0 && retiredAt <= oldestSequence;
}
