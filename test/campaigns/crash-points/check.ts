import { SeededRandom, silentLogger } from '#platform';
import { batchesIn, type RecordBatch } from '#protocol';
import type { SimulatedDisk } from '#simulated';
import { defaultLogConfig, type LogConfig, LogDirectory, type PartitionLog } from '#storage';
import { ProducerStates } from '#storage/producers/producer-state.ts';
import { batchOf, ManualClock, readBatches, segmentOffsetsOf } from '#storage/testing.ts';
import { type ExpectedState, findMatchingHistories, type LogHistory, type PossibleLog } from './expectations.ts';

export const directoryPath = '/data';
/** Size of the journal files. They have space for only a few frames, so that the journal often changes its file. */
export const journalFileBytes = 24 * 1024;
/** Some batches of the script are larger, so that both ways to make records durable are used in the same log. */
export const maxJournalAppendBytes = 400;

const config: LogConfig = {
  ...defaultLogConfig,
  segmentBytes: 1500,
  indexIntervalBytes: 300,
  retentionMs: -1,
  retentionBytes: 5000,
  fileDeleteDelayMs: 200,
};
const configs = new Map<string, LogConfig>([
  ['page-cache', { ...config, flush: 'os' }],
  ['table', { ...config, cleanupPolicy: ['compact'], minCleanableDirtyRatio: 0, deleteRetentionMs: 20 }],
]);
export const configFor = (topic: string): LogConfig => configs.get(topic) ?? config;

/** The content of a log after recovery. */
export interface RecoveredLogContent {
  logStartOffset: bigint;
  logEndOffset: bigint;
  batches: RecordBatch[];
}

function openDirectoryOn(disk: SimulatedDisk): Promise<LogDirectory> {
  const platform = { disk, clock: new ManualClock(), random: new SeededRandom('check'), log: silentLogger };
  return LogDirectory.open({ platform, path: directoryPath, configFor, journalFileBytes, tailCacheBytes: 1024 * 1024 });
}

/**
 * Runs recovery by opening the data directory on the disk, and compares the recovered logs with the expected ones. Then appends to every
 * log, simulates a second power failure, and compares the logs again.
 * @returns `wrong`: a description of the first problem, or undefined. `refused`: the number of partitions that recovery has rejected as
 * corrupt. Recovery may reject partitions only if a log file contains garbage.
 */
export async function checkDisk(
  disk: SimulatedDisk,
  moment: ExpectedState,
  hasGarbage: boolean,
): Promise<{ wrong?: string; refused: number }> {
  try {
    const directory = await openDirectoryOn(disk);
    const refused = findRefused(directory);
    if (refused.length > 0 && !hasGarbage) return { wrong: `rejected: ${refused[0]!.reason}`, refused: refused.length };
    const wrong = (await compareWithExpectations(directory, moment)) ?? (await checkSecondCrash(directory, disk));
    return wrong === undefined ? { refused: refused.length } : { wrong, refused: refused.length };
  } catch (error) {
    return { wrong: `recovery failed: ${(error as Error).stack}`, refused: 0 };
  }
}

/** The partitions that recovery reports as corrupt, in whole or in part. */
function findRefused(directory: LogDirectory): { topic: string; partition: number; reason: string }[] {
  return [
    ...directory.failedPartitions().map(({ topic, partition, failure }) => ({ topic, partition, reason: failure.message })),
    ...directory.damagedLogs.all.map(({ topic, partition, segments }) => ({ topic, partition, reason: segments.damagedRanges[0]!.fault })),
  ];
}

function findIntact(directory: LogDirectory) {
  return directory.partitions().filter(({ segments }) => segments.damagedRanges.length === 0);
}

async function compareWithExpectations(directory: LogDirectory, moment: ExpectedState): Promise<string | undefined> {
  const isClean = directory.lastCleanShutdown !== undefined;
  if (isClean && moment.clean === 'no') return 'recovery reports a clean shutdown that did not happen (S2)';
  if (!isClean && moment.clean === 'yes') return 'recovery does not recognize the clean shutdown';
  const refused = new Set(findRefused(directory).map(({ topic, partition }) => `${topic}-${partition}`));
  for (const log of findIntact(directory)) {
    const expectation = moment.partitions.get(log.name);
    if (!expectation) return `${log.name} exists, but was deleted or never created (S9)`;
    if (expectation.topicId !== log.topicId) return `${log.name} has topic id ${log.topicId}, expected ${expectation.topicId} (M3)`;
    const found = await readLog(log);
    const matches = findMatchingHistories(expectation, found);
    if (typeof matches === 'string') return `${log.name} (S1): ${matches}`;
    const { highWatermark } = log;
    const most = expectation.maxHighWatermark > log.logStartOffset ? expectation.maxHighWatermark : log.logStartOffset;
    if (highWatermark > most || highWatermark > log.logEndOffset || highWatermark < log.logStartOffset) {
      return `${log.name}: the high watermark is ${highWatermark}, but was at most ${most} (S11)`;
    }
    const isCompacted = log.compaction.cleanedOffset !== undefined;
    const wrong = await Promise.all(
      matches.map((match) => (isCompacted ? compareCompactedEpochs(log, found) : compareIndexesAndStates(log, match, found))),
    );
    if (!wrong.includes(undefined)) return `${log.name} (S8): ${wrong[0]}`;
  }
  for (const [name, { mustExist }] of moment.partitions) {
    const [topic, partition] = [name.slice(0, name.lastIndexOf('-')), Number(name.slice(name.lastIndexOf('-') + 1))];
    if (mustExist && !directory.partition(topic, partition) && !refused.has(name)) return `${name} is missing (S9)`;
  }
  return undefined;
}

/** Checks that the indexes, leader epochs, producer states and aborted transactions match the batches of the log. */
async function compareIndexesAndStates(
  log: PartitionLog,
  { history }: PossibleLog,
  found: RecoveredLogContent,
): Promise<string | undefined> {
  const epochs = expectedEpochs(found);
  const entries = log.epochs.entries.map(({ epoch, startOffset }) => `${epoch} from ${startOffset}`);
  // After all records were deleted, the log may still store the leader epoch of the last deleted record.
  const isEmptied =
    found.batches.length === 0 && log.epochs.entries.length === 1 && log.epochs.entries[0]!.startOffset === log.logStartOffset;
  if (entries.join() !== epochs.join() && !isEmptied) return `the leader epochs are ${entries}, but the batches have ${epochs}`;
  if (log.flushedOffset > log.logEndOffset) return `the flushed offset ${log.flushedOffset} is beyond the end offset ${log.logEndOffset}`;
  return compareProducers(log, history, found) ?? (await compareTimeIndex(log, found));
}

/**
 * Checks the leader epochs of a compacted log. Compaction may have removed the first batches of an epoch, so the remaining batches do not
 * show where the epoch started.
 */
async function compareCompactedEpochs(log: PartitionLog, found: RecoveredLogContent): Promise<string | undefined> {
  for (const { baseOffset, partitionLeaderEpoch } of found.batches) {
    const epoch = log.epochs.epochOf(baseOffset);
    if (epoch !== partitionLeaderEpoch) return `offset ${baseOffset} has leader epoch ${epoch}, but its batch has ${partitionLeaderEpoch}`;
  }
  if (log.compaction.cleanedOffset! > log.logEndOffset) return `the cleaned offset ${log.compaction.cleanedOffset} is beyond the end`;
  return compareTimeIndex(log, found);
}

function expectedEpochs({ logStartOffset, batches }: RecoveredLogContent): string[] {
  const epochs: string[] = [];
  let latest = -1;
  for (const { partitionLeaderEpoch: epoch, baseOffset } of batches) {
    if (epoch > latest) epochs.push(`${epoch} from ${baseOffset < logStartOffset ? logStartOffset : baseOffset}`);
    latest = epoch;
  }
  return epochs;
}

function compareProducers(
  log: PartitionLog,
  history: LogHistory,
  { logStartOffset, logEndOffset }: RecoveredLogContent,
): string | undefined {
  const expected = new ProducerStates();
  const lastOffsets = new Map<bigint, bigint>();
  const written = new Map<string, string[]>();
  const aborted: string[] = [];
  const [firstSegment] = segmentOffsetsOf(log);
  for (const stored of history.batches) {
    if (stored.lastOffset >= logEndOffset) break;
    const [batch] = batchesIn(stored.bytes);
    const transaction = expected.apply(batch!, 0);
    if (transaction && transaction.lastOffset >= firstSegment!) aborted.push(`${transaction.firstOffset}-${transaction.lastOffset}`);
    lastOffsets.set(batch!.producerId, batch!.lastOffset);
    const key = `${batch!.producerId}/${batch!.producerEpoch}`;
    if (!written.has(key)) written.set(key, []);
    written.get(key)!.push(`${batch!.lastSequence} at ${batch!.lastOffset}`);
  }
  const producers = new Map(log.producers.all.map((state) => [state.producerId, state]));
  for (const state of expected.all) {
    const known = producers.get(state.producerId);
    if (!known && lastOffsets.get(state.producerId)! >= logStartOffset) return `producer ${state.producerId} is missing`;
    if (!known) continue;
    const describeState = (one: typeof state) =>
      `${one.producerEpoch} ${one.coordinatorEpoch} ${one.lastTimestamp} ${one.currentTxnFirstOffset}`;
    if (describeState(known) !== describeState(state))
      return `producer ${state.producerId} has state ${describeState(known)}, but the log gives ${describeState(state)}`;
    const batchesOf = (one: typeof state) => one.batches.map(({ lastSequence, lastOffset }) => `${lastSequence} at ${lastOffset}`);
    const batches = batchesOf(known);
    const expectedBatches = batchesOf(state);
    const inLog = expectedBatches.filter(
      (_, at) => state.batches[at]!.lastOffset - BigInt(state.batches[at]!.offsetDelta) >= firstSegment!,
    );
    // Other batches of the producer may take the places of those in deleted segments.
    const real = written.get(`${state.producerId}/${state.producerEpoch}`)?.filter((one) => batches.includes(one)) ?? [];
    const hasLast = batches.length === 0 || batches.at(-1) === expectedBatches.at(-1);
    if (!hasLast || !inLog.every((one) => batches.includes(one)) || real.join() !== batches.join()) {
      return `producer ${state.producerId} has the batches ${batches}, but the log gives ${expectedBatches}`;
    }
  }
  for (const id of producers.keys()) if (expected.get(id) === undefined) return `producer ${id} is known, but the log has no batch of it`;
  const known = log.segments.abortedTransactions(0n, logEndOffset).map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`);
  return known.join() === aborted.join() ? undefined : `the aborted transactions are ${known}, but the log gives ${aborted}`;
}

async function compareTimeIndex(log: PartitionLog, { logStartOffset, batches }: RecoveredLogContent): Promise<string | undefined> {
  const records = batches
    .flatMap((batch) => (batch.isControl ? [] : [...batch.records()]))
    .filter(({ offset }) => offset >= logStartOffset);
  const all = batches.flatMap((batch) => [...batch.records()]).filter(({ offset }) => offset >= logStartOffset);
  for (const { timestamp } of [records.at(-1), records[records.length >> 1]].filter((one) => one !== undefined)) {
    const expected = all.find((one) => one.timestamp >= timestamp);
    const found = await log.reader.offsetForTimestamp(timestamp);
    if (found?.offset !== expected?.offset)
      return `timestamp ${timestamp} is at offset ${found?.offset}, but the log gives ${expected?.offset}`;
  }
  return undefined;
}

/** Appends and flushes more records, simulates another power failure, and checks that recovery finds all of them. */
async function checkSecondCrash(directory: LogDirectory, disk: SimulatedDisk): Promise<string | undefined> {
  const before = new Map<string, RecoveredLogContent>();
  for (const log of findIntact(directory)) {
    const batch = batchOf(['after the crash'], { baseOffset: log.logEndOffset, leaderEpoch: 1_000_000 });
    log.appendAsFollower(batch);
    before.set(log.name, await readLog(log));
  }
  await Promise.all(findIntact(directory).map((log) => log.flush()));
  const isRefused = findRefused(directory).length > 0;
  const durable = findIntact(directory).filter((log) => log.config.flush === 'fsync');
  const again = await openDirectoryOn(disk.crash('strict'));
  if (!isRefused && findRefused(again).length > 0)
    return `recovery after a second power failure rejected partitions: ${findRefused(again)[0]!.reason}`;
  for (const { name, topic, partition } of durable) {
    const log = again.partition(topic, partition);
    if (!log) return `${name} is missing after a second power failure`;
    const [first, second] = [before.get(name)!, await readLog(log)];
    const isSame = first.logStartOffset === second.logStartOffset && first.logEndOffset === second.logEndOffset;
    if (!isSame) return `${name} holds ${describeOffsets(second)} after a second power failure, but held ${describeOffsets(first)} before`;
    for (const [index, batch] of second.batches.entries()) {
      if (!first.batches[index]?.buffer.equals(batch.buffer))
        return `${name} has another batch at ${batch.baseOffset} after a second power failure`;
    }
    if (log.epochs.entries.at(-1)?.epoch !== 1_000_000) return `${name} has lost its last leader epoch after a second power failure`;
  }
  again.halt();
  return undefined;
}

function describeOffsets({ logStartOffset, logEndOffset }: RecoveredLogContent): string {
  return `offsets ${logStartOffset} to ${logEndOffset}`;
}

export async function readLog(log: PartitionLog): Promise<RecoveredLogContent> {
  const { logStartOffset, logEndOffset } = log;
  const batches: RecordBatch[] = [];
  for (let offset = logStartOffset; offset < logEndOffset; offset = batches.at(-1)!.lastOffset + 1n) {
    const bytes = await readBatches(log, offset, 1_000_000, logEndOffset);
    if (bytes.length === 0)
      throw new Error(`${log.name} returned no records at offset ${offset}, although it has offsets ${logStartOffset} to ${logEndOffset}`);
    batches.push(...batchesIn(bytes));
  }
  return { logStartOffset, logEndOffset, batches };
}
