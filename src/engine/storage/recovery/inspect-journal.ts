import { type Clock, type Disk, type DiskFile, freeMemory } from '#platform';
import { batchesIn } from '#protocol';
import { EpochCache } from '../format/epoch-cache.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import { blockBytes, entriesOf, frameHeaderBytes, type JournalEntry, readFrameHeader, roundUpToBlocks } from '../journal/frame.ts';
import { type JournaledPartition, readKeptEntries } from '../journal/kept-entries.ts';
import { openJournalFiles, readFrames } from '../journal/read-journal.ts';
import type { RestorableLog } from '../journal/restore.ts';
import type { Finding } from './findings.ts';

const sectorBytes = 512;
const readBytes = 256 * blockBytes;

/** A partition that got its first records in the last run. Its directory may never have reached the disk. */
export interface CreatedPartition extends JournaledPartition {
  readonly topic: string;
}

/** What the journal of the last run contains. */
export class JournalContent {
  readonly findings: Finding[] = [];
  /** The offset ranges with records, by partition. */
  readonly #ranges = new Map<string, { from: bigint; to: bigint }[]>();
  /** The leader epochs of these records, by partition. */
  readonly #epochs = new Map<string, EpochCache>();
  readonly #created = new Map<string, CreatedPartition>();

  /** The partitions whose creation is in the journal, unless their deletion is there too. */
  get createdPartitions(): Iterable<CreatedPartition> {
    return this.#created.values();
  }

  /**
   * Whether the journal has all records of a partition from `offset` up to `upTo`. If so, these records can be appended to a log that ends
   * at `offset`.
   */
  contains({ topicId, partition }: JournaledPartition, offset: bigint, upTo = offset + 1n): boolean {
    return this.#ranges.get(`${topicId}-${partition}`)?.some(({ from, to }) => from <= offset && upTo <= to) ?? false;
  }

  /** Leader epoch of the journal's last batch that starts below an offset; undefined if there is none. */
  epochBefore({ topicId, partition }: JournaledPartition, offset: bigint): number | undefined {
    return this.#epochs.get(`${topicId}-${partition}`)?.epochOf(offset - 1n);
  }

  add({ topic, topicId, partition, from, to, records }: JournalEntry): void {
    const key = `${topicId}-${partition}`;
    if (topic !== undefined) this.#created.set(key, { topic, topicId, partition });
    if (to < 0n) this.#created.delete(key);
    const ranges = this.#ranges.get(key) ?? [];
    this.#ranges.set(key, ranges);
    if (records.length === 0) for (const range of ranges) range.to = range.to < to ? range.to : to;
    else if (ranges.at(-1)?.to === from) ranges.at(-1)!.to = to;
    else ranges.push({ from, to });
    const epochs = this.#epochs.get(key) ?? new EpochCache();
    this.#epochs.set(key, epochs);
    if (records.length === 0) epochs.truncateFromEnd(to);
    for (const { partitionLeaderEpoch, baseOffset } of batchesIn(records)) epochs.assign(partitionLeaderEpoch, baseOffset);
  }
}

/** Reads the journal of the last run, and finds the frames that cannot be replayed. */
export async function inspectJournal(disk: Disk, clock: Clock, directory: string): Promise<JournalContent> {
  const content = new JournalContent();
  for await (const entry of readKeptEntries(disk, directory)) {
    // Ignore the creation of an unreadable log whose directory is gone, because no entry records the deletion of such a log.
    const isDeleted = entry.topic !== undefined && !disk.stat(`${directory}/${partitionDirectoryName(entry.topic, entry.partition)}`);
    if (!isDeleted) content.add(entry);
  }
  const { scheduler } = clock;
  const files = openJournalFiles(disk, directory);
  const add = (kind: Finding['kind'], path: string, from: number, to: number) =>
    content.findings.push({ kind, path, detail: `${path} cannot be replayed from byte ${from} on`, tail: { path, from, to } });
  try {
    /** Sequence number of the frame after the last valid one; 0 before the first frame. */
    let next = 0;
    const withoutFrames: typeof files = [];
    for (const each of files) {
      const { path, file, firstSequence } = each;
      if ((await readFrames(file, firstSequence).next()).done) {
        withoutFrames.push(each);
      } else if (next > 0 && firstSequence !== next) {
        content.findings.push({ kind: 'corruptJournal', path, detail: `frame ${next} is missing before ${path}`, files: [path] });
      } else {
        let end = 0;
        next = firstSequence;
        for await (const frame of readFrames(file, firstSequence)) {
          for (const entry of entriesOf(frame)) content.add(entry);
          end += roundUpToBlocks(frame.length);
          next++;
          await scheduler.pause();
        }
        const { count, to } = await findFrames(file, end, next);
        if (count > 0) add(kindOf(count), path, end, to);
      }
    }
    for (const { path, file, firstSequence } of withoutFrames) {
      // Check for a partly erased file. The journal erases the first block of a file when all its records are in the log files, and a crash
      // may interrupt this.
      const isErased = hasZeroedSector(file.readNow(0, firstSequence === 0 ? sectorBytes : Math.min(blockBytes, firstFrameBytes(file))));
      if (isErased && next === 0) continue;
      const { count, to } = await findFrames(file, 0, isErased ? next : Math.min(next, firstSequence) || next);
      if (count > 0) add(firstSequence > 0 && firstSequence < next ? 'corruptJournal' : kindOf(count), path, 0, to);
    }
  } finally {
    for (const { file } of files) file.close();
  }
  return content;
}

/** Creates the finding for a journal file whose records can no longer be appended to their log. */
export function outdatedJournal(path: string, logName: string): Finding {
  return { kind: 'outdatedJournal', path, detail: `${path} may have records that cannot be restored into ${logName}`, files: [path] };
}

/** Creates the finding for a file with the batches that the journal has above a gap at the end of a log. */
export function journalAboveGap(path: string, { name, topicId, logEndOffset }: RestorableLog): Finding {
  const detail = `${name} ends at offset ${logEndOffset}, and the journal has only later records`;
  return { kind: 'journalAboveGap', path, detail, files: [path], keptFor: topicId };
}

/**
 * Classifies unusable journal frames as a torn write or as corruption. Two or more unusable frames mean corruption, because a crash can
 * tear only the last frame.
 */
function kindOf(unusableFrames: number): Finding['kind'] {
  return unusableFrames > 1 ? 'corruptJournal' : 'tornJournal';
}

function firstFrameBytes(file: DiskFile): number {
  return readFrameHeader(file.readNow(0, frameHeaderBytes))!.length;
}

/** Whether any disk sector within these bytes contains only zeros. The bytes may end in the middle of the last sector. */
function hasZeroedSector(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at += sectorBytes) if (bytes.subarray(at, at + sectorBytes).every((byte) => byte === 0)) return true;
  return false;
}

/**
 * Counts the frame headers from a file position on, and finds where the last of these frames ends. Ignores old frames that remain from
 * before the file was reused.
 */
async function findFrames(file: DiskFile, from: number, minSequence: number): Promise<{ count: number; to: number }> {
  const found = { count: 0, to: from };
  for (let position = from; position < file.size; position += readBytes) {
    const bytes = await file.read(position, readBytes);
    for (let at = 0; at < bytes.length; at += blockBytes) {
      const header = readFrameHeader(bytes.subarray(at));
      if (!header || header.sequence < minSequence) continue;
      found.count++;
      found.to = Math.max(found.to, Math.min(file.size, position + at + header.length));
    }
    // Free only full-size buffers, because a smaller buffer may be part of Node's shared buffer pool.
    if (bytes.length === readBytes) freeMemory(bytes);
  }
  return found;
}
