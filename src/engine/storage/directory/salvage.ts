/**
 * Salvage: an operator replaces a corrupt log with a copy of its intact batches. Empty batches fill the damaged offsets, so all other
 * records keep their offsets. The records of the corrupt log never change.
 * During the copy, the corrupt log's directory has a `-stray` name. It also contains a marker file with the offsets from before the
 * salvage. If the broker finds this marker at startup, it discards the incomplete copy and renames the directory back. The broker then
 * treats the log as corrupt. It skips the log's recovery, because the checkpoint files now describe the copy.
 */

import { isDeepStrictEqual } from 'node:util';
import { type Clock, type Disk, DiskError } from '#platform';
import { batchesIn, buildEmptyBatch, KafkaError, maxOffset, minOffset, type RecordBatch } from '#protocol';
import { CorruptLogError } from '../format/errors.ts';
import { derivedSuffixes, parseStrayDirectoryName, partitionDirectoryName, segmentFileName } from '../format/file-names.ts';
import { ownFiles } from '../format/own-files.ts';
import { keepEntriesOf, readKeptEntries } from '../journal/kept-entries.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { IntactBatches } from '../recovery/intact-batches.ts';
import { buildLostMarker } from '../repair/filler.ts';
import type { OffsetRange, OpenTransaction } from '../segment/damaged-ranges.ts';
import type { DirectoryCheckpoints } from './directory-checkpoints.ts';
import type { FailedPartition } from './partition-loader.ts';

const markerOffsets = ['logStartOffset', 'highWatermark', 'endOffset', 'purgedTombstonesBefore'] as const;
const appendBytes = 1024 * 1024;
/** Maximum number of offsets in one empty batch. It stays below 2^31, because the offset delta of a batch is an int32. */
const maxEmptyOffsets = 2n ** 30n;

/** What is known about a corrupt log without reading it. */
export interface CorruptLogState {
  readonly logStartOffset: bigint;
  readonly highWatermark: bigint;
  /** Before it became corrupt, the log contained all records below this offset. */
  readonly endOffset: bigint;
  /** False if `endOffset` comes from a checkpoint file. In that case, the log may have records above `endOffset`. */
  readonly isEndExact: boolean;
  readonly hasGaps: boolean;
  readonly purgedTombstonesBefore: bigint;
}

export interface SalvagedReplica {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** The current leader epoch of the partition. */
  readonly leaderEpoch: number;
}

export interface CorruptLog extends CorruptLogState, SalvagedReplica {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly dataDirectory: string;
  readonly directory: string;
}

/** Summary of the records that a log has, or would have after a salvage. The fields are the same as in DescribeReplicas. */
export interface LogSummary {
  readonly logStartOffset: bigint;
  readonly logEndOffset: bigint;
  readonly highWatermark: bigint;
  readonly epochs: readonly { readonly leaderEpoch: number; readonly endOffset: bigint }[];
  readonly damagedRanges: readonly OffsetRange[];
  readonly formerEndOffset: bigint;
  readonly isFormerEndExact: boolean;
  readonly openTransactionOffset: bigint;
}

/** The log end offset and the damaged ranges that an operator has accepted as the result of a salvage. */
export type AcceptedDamage = Pick<LogSummary, 'logEndOffset' | 'damagedRanges'>;

/** Returns the state of an open log in which a read has found corruption. */
export function stateOfOpenLog({ logStartOffset, highWatermark, logEndOffset, compaction }: PartitionLog): CorruptLogState {
  const { hasGaps, purgedTombstones } = compaction;
  return {
    logStartOffset,
    highWatermark,
    endOffset: logEndOffset,
    isEndExact: true,
    hasGaps,
    purgedTombstonesBefore: purgedTombstones.endOffset,
  };
}

/** Reads the offsets of a log from the checkpoint files. Used for a log that was corrupt at startup. */
export function stateInCheckpoints(checkpoints: DirectoryCheckpoints, { topic, partition }: SalvagedReplica): CorruptLogState {
  return {
    logStartOffset: checkpoints.logStartOffsets.find(topic, partition) ?? 0n,
    highWatermark: checkpoints.highWatermarks.find(topic, partition) ?? 0n,
    endOffset: checkpoints.recoveryPoints.find(topic, partition) ?? 0n,
    isEndExact: false,
    hasGaps: checkpoints.cleanedOffsets.find(topic, partition) !== undefined,
    purgedTombstonesBefore: checkpoints.purgedTombstones.find(topic, partition) ?? 0n,
  };
}

/** Summarizes a log that is still usable. If whole segments are missing from the log, their offsets are reported as damaged. */
export function summarizeLog(log: PartitionLog): LogSummary {
  const { logStartOffset, logEndOffset, highWatermark, epochs, producers } = log;
  const epochEntries = epochs.entries;
  const transactions = producers.all.map(({ currentTxnFirstOffset }) => currentTxnFirstOffset).filter((offset) => offset >= 0n);
  return {
    logStartOffset,
    logEndOffset,
    highWatermark,
    epochs: epochEntries.map(({ epoch }, index) => ({
      leaderEpoch: epoch,
      endOffset: epochEntries[index + 1]?.startOffset ?? logEndOffset,
    })),
    damagedRanges: log.segments.list.flatMap(({ baseOffset }, index, segments) => {
      const previous = segments[index - 1];
      const startOffset = maxOffset(previous?.damage.missing?.startOffset ?? previous?.endOffset ?? baseOffset, logStartOffset);
      return startOffset < baseOffset ? { startOffset, endOffset: baseOffset } : [];
    }),
    formerEndOffset: logEndOffset,
    isFormerEndExact: true,
    openTransactionOffset: transactions.length === 0 ? -1n : transactions.reduce(minOffset),
  };
}

/**
 * Reads a whole corrupt log, and returns what a salvage would keep.
 * @param visit gets the batches of the salvaged log
 * @throws KafkaError KAFKA_STORAGE_ERROR if a file cannot be read
 */
export function scanCorruptLog(log: CorruptLog, visit?: Visit): Promise<Scan> {
  return scan(log, visit).catch((error: unknown) => {
    throw error instanceof DiskError ? new KafkaError('KAFKA_STORAGE_ERROR', `${error.path} cannot be read: ${error.message}`) : error;
  });
}

interface Scan {
  readonly summary: LogSummary;
  /** Base offsets of the segments without unusable bytes. */
  readonly intactSegments: readonly bigint[];
}

type Visit = (batch: Buffer) => Promise<void> | undefined;

async function scan(log: CorruptLog, visit: Visit = () => undefined): Promise<Scan> {
  const intact = new IntactBatches({ ...log, journaled: await readJournaledBatches(log) });
  const logStartOffset = maxOffset(log.logStartOffset, intact.baseOffset);
  const epochEnds = new Map<number, bigint>();
  const damagedRanges: OffsetRange[] = [];
  /** The open transactions by producer id, oldest first. */
  const transactions = new Map<bigint, OpenTransaction>();
  /**
   * The producers whose abort marker may have been in a damaged range. The salvage aborts their transactions, because a later commit marker
   * would make the aborted records visible.
   */
  const undecided = new Set<bigint>();
  const abort = (producerId: bigint, offset: bigint, leaderEpoch: number) => {
    const marker = buildLostMarker({ ...transactions.get(producerId)!, type: 'ABORT', offset }, leaderEpoch);
    transactions.delete(producerId);
    undecided.delete(producerId);
    return marker;
  };
  let openTransactionOffset: bigint | undefined;
  let timestamp = -1n;
  const { scheduler } = log.clock;
  for await (const { batch, damagedFrom } of intact) {
    const { baseOffset, lastOffset, producerId, producerEpoch, partitionLeaderEpoch: leaderEpoch } = batch;
    if (damagedFrom !== undefined) {
      if (baseOffset > logStartOffset) damagedRanges.push({ startOffset: maxOffset(damagedFrom, logStartOffset), endOffset: baseOffset });
      openTransactionOffset ??= transactions.values().next().value?.currentTxnFirstOffset;
      let from = damagedFrom;
      for (const id of transactions.keys()) {
        undecided.add(id);
        if (from < baseOffset) await visit(abort(id, from++, leaderEpoch));
      }
      // Give the empty batches the leader epoch of the batch after the damage. A follower that has records of an earlier epoch at these
      // offsets then truncates them.
      for (; from < baseOffset; from += maxEmptyOffsets) {
        const endOffset = minOffset(baseOffset, from + maxEmptyOffsets);
        await visit(buildEmptyBatch({ baseOffset: from, endOffset, leaderEpoch, timestamp }));
      }
    }
    const bytes = batch.isControl && undecided.has(producerId) ? abort(producerId, baseOffset, leaderEpoch) : batch.buffer;
    if (batch.isControl) transactions.delete(producerId);
    else if (batch.isTransactional && !transactions.has(producerId))
      transactions.set(producerId, { producerId, producerEpoch, currentTxnFirstOffset: baseOffset });
    epochEnds.set(leaderEpoch, lastOffset + 1n);
    timestamp = batch.maxTimestamp;
    await visit(bytes);
    await scheduler.pause();
  }
  const logEndOffset = maxOffset(intact.endOffset, logStartOffset);
  const formerEndOffset = maxOffset(logEndOffset, maxOffset(log.endOffset, log.highWatermark));
  const hasItsEnd = formerEndOffset === logEndOffset && (log.isEndExact || !intact.isDamagedAtEnd);
  if (!hasItsEnd) openTransactionOffset ??= transactions.values().next().value?.currentTxnFirstOffset;
  // Write the abort markers in the current leader epoch, in which no leader has written yet. The epoch mismatch makes followers truncate
  // their own records at these offsets.
  for (const [index, id] of [...(hasItsEnd ? undecided : transactions).keys()].entries())
    await visit(abort(id, intact.endOffset + BigInt(index), log.leaderEpoch));
  const summary = {
    logStartOffset,
    logEndOffset,
    highWatermark: maxOffset(log.highWatermark, logStartOffset),
    epochs: Array.from(epochEnds, ([leaderEpoch, endOffset]) => ({ leaderEpoch, endOffset })),
    damagedRanges,
    formerEndOffset,
    isFormerEndExact: log.isEndExact || hasItsEnd,
    openTransactionOffset: openTransactionOffset ?? -1n,
  };
  return { summary, intactSegments: [...intact.intactSegments] };
}

/**
 * Copies the intact batches of a corrupt log into an empty log. Durable when the promise resolves.
 * @returns the base offsets of the segments that were copied completely
 * @throws KafkaError INVALID_REQUEST if the damage differs from the damage that the operator has accepted; KAFKA_STORAGE_ERROR
 */
export async function copyIntactBatches(source: CorruptLog, target: PartitionLog, accepted: AcceptedDamage): Promise<readonly bigint[]> {
  if (source.hasGaps) await target.compaction.allowOffsetGaps();
  let pending: Buffer[] = [];
  let pendingBytes = 0;
  let isFirst = true;
  const appendPending = async () => {
    const records = Buffer.concat(pending);
    [pending, pendingBytes] = [[], 0];
    if (isFirst) await target.truncateFullyAndStartAt(records.readBigInt64BE(0));
    isFirst = false;
    target.appendAsFollower(records);
    await target.flush();
  };
  const { summary, intactSegments } = await scanCorruptLog(source, (batch) => {
    pending.push(batch);
    pendingBytes += batch.length;
    return pendingBytes >= appendBytes ? appendPending() : undefined;
  });
  if (pendingBytes > 0) await appendPending();
  const { logStartOffset, logEndOffset, highWatermark, damagedRanges } = summary;
  if (logEndOffset !== accepted.logEndOffset || !isDeepStrictEqual(damagedRanges, accepted.damagedRanges))
    throw new KafkaError('INVALID_REQUEST', `the damage of ${target.name} has changed since it was described`);
  if (target.logEndOffset < logStartOffset) await target.truncateFullyAndStartAt(logStartOffset);
  target.highWatermark = minOffset(highWatermark, logEndOffset);
  if (logStartOffset > target.logStartOffset) await target.incrementLogStartOffset(logStartOffset);
  if (source.purgedTombstonesBefore > 0n) await target.compaction.saveTombstonePurge(source.purgedTombstonesBefore);
  await target.createFiles();
  return intactSegments;
}

/**
 * Removes segments from the quarantined corrupt log after they were copied completely. Otherwise they would count against the size limit of
 * the quarantine.
 */
export async function removeSegments(disk: Disk, directory: string, baseOffsets: readonly bigint[]): Promise<void> {
  for (const baseOffset of baseOffsets)
    for (const suffix of ['.log', ...derivedSuffixes] as const)
      await disk.removeInBackground(`${directory}/${segmentFileName(baseOffset, suffix)}`);
}

export function describeSalvage({ logEndOffset, damagedRanges }: AcceptedDamage): string {
  const ranges = damagedRanges.map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset - 1n}`);
  return `an operator has salvaged this corrupt log up to offset ${logEndOffset}. Damaged offsets before that: ${ranges.join(', ') || 'none'}`;
}

/** Writes the salvage marker into the directory of a corrupt log, before the directory is renamed. Durable when the promise resolves. */
export async function markSalvage(log: CorruptLog): Promise<void> {
  const { disk, directory, topic, topicId, partition, isEndExact, hasGaps } = log;
  if (hasMarker(disk, directory)) return;
  // Copy the journal entries of the corrupt log into its partition directory. The data directory drops these entries when the log is
  // replaced.
  await keepEntriesOf([log], { disk, directory, entries: readKeptEntries(disk, log.dataDirectory), isRestored: () => false });
  const offsets = Object.fromEntries(markerOffsets.map((name) => [name, String(log[name])]));
  await disk.replace(
    `${directory}/${ownFiles.salvageMarker}`,
    Buffer.from(JSON.stringify({ topic, topicId, partition, isEndExact, hasGaps, ...offsets })),
  );
}

function hasMarker(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/${ownFiles.salvageMarker}`) !== undefined;
}

/**
 * Reads the marker of an unfinished salvage. The marker contains the corrupt log's state from before the salvage. Returns undefined if the
 * marker is missing or unreadable.
 */
export function readMarker(disk: Disk, directory: string): (CorruptLogState & Omit<SalvagedReplica, 'leaderEpoch'>) | undefined {
  try {
    if (!hasMarker(disk, directory)) return undefined;
    const text = disk.readFile(`${directory}/${ownFiles.salvageMarker}`).toString();
    return JSON.parse(text, (name, value) => (markerOffsets.some((offset) => offset === name) ? BigInt(value) : value));
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof DiskError) return undefined;
    throw error;
  }
}

/** If a directory is left from an unfinished salvage, returns its partition as a failed partition. Otherwise returns undefined. */
export function findUnsalvagedPartition(disk: Disk, directory: string): FailedPartition | undefined {
  const marker = readMarker(disk, directory);
  if (marker === undefined) return undefined;
  const { topic, topicId, partition, endOffset: recoveryPoint } = marker;
  const message = `${directory} is corrupt, and its salvage was not completed. Run "kafka-lite-cluster topic recover" again, or restore the whole directory from a backup.`;
  return { topic, topicId, partition, recoveryPoint, failure: new CorruptLogError(directory, message) };
}

/** Ends a salvage, so that the next start does not undo it. Durable when the promise resolves. */
export async function unmarkSalvage(disk: Disk, directory: string): Promise<void> {
  disk.remove(`${directory}/${ownFiles.salvageMarker}`);
  await disk.syncDirectory(directory);
}

/**
 * Undoes all interrupted salvages: discards each incomplete copy, and puts the corrupt log back in its place. Call this before the
 * partitions are loaded.
 */
export async function undoInterruptedSalvages(disk: Disk, dataDirectory: string): Promise<void> {
  for (const name of disk.list(dataDirectory))
    if (parseStrayDirectoryName(name) !== undefined) await undoSalvage(disk, dataDirectory, name);
}

/** @param stray the current name of the corrupt log's directory */
export async function undoSalvage(disk: Disk, dataDirectory: string, stray: string): Promise<void> {
  const marker = readMarker(disk, `${dataDirectory}/${stray}`);
  if (marker === undefined) return;
  const directory = `${dataDirectory}/${partitionDirectoryName(marker.topic, marker.partition)}`;
  disk.removeDirectory(directory);
  disk.rename(`${dataDirectory}/${stray}`, directory);
  await disk.syncDirectory(dataDirectory);
}

/**
 * Reads the acknowledged batches of a corrupt log from the journal. Recovery could not restore these batches at startup, because the log
 * was corrupt.
 */
async function readJournaledBatches(log: CorruptLog): Promise<RecordBatch[]> {
  const { disk, directory, dataDirectory } = log;
  const entries = readKeptEntries(disk, hasMarker(disk, directory) ? directory : dataDirectory);
  const batches: RecordBatch[] = [];
  for await (const { topicId, partition, from, to, records } of entries) {
    if (topicId !== log.topicId || partition !== log.partition) continue;
    // An entry without records is a truncation.
    while (batches.length > 0 && batches.at(-1)!.baseOffset >= minOffset(from, to)) batches.pop();
    for (const batch of batchesIn(Buffer.from(records))) batches.push(batch);
  }
  return batches;
}
