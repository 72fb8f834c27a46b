/** Test helpers for compaction: create a compacted log, and read it like Kafka's clients. */

import {
  batchesIn,
  buildEndTransactionMarker,
  buildRecordBatch,
  type LogRecord,
  type RecordBatch,
  type RecordBatchInput,
  type RecordInput,
  readEndTransactionMarker,
} from '#protocol';
import { defaultLogConfig, type LogConfig, type LogDirectory, type PartitionLog } from '../index.ts';
import { createLog, readBatches, startWorld, type World } from '../testing.ts';

export const compactedTopicConfig: LogConfig = {
  ...defaultLogConfig,
  cleanupPolicy: ['compact'],
  segmentBytes: 700,
  indexIntervalBytes: 100,
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: 1000,
  fileDeleteDelayMs: 100,
  maxMessageBytes: 600,
};

/** Reads all batches of a log, with many small fetches. */
export async function readAllBatches(log: PartitionLog, upTo = log.logEndOffset): Promise<RecordBatch[]> {
  const batches: RecordBatch[] = [];
  for (let offset = log.logStartOffset; offset < upTo;) {
    const found = [...batchesIn(Buffer.from(await readBatches(log, offset, 300, upTo)))];
    if (found.length === 0) break;
    batches.push(...found);
    offset = batches.at(-1)!.lastOffset + 1n;
  }
  return batches;
}

/** Reads a log like a read_committed consumer, which skips the records of aborted transactions. */
export async function readCommittedRecords(log: PartitionLog): Promise<LogRecord[]> {
  const upTo = log.lastStableOffset;
  const aborted = log.segments.abortedTransactions(log.logStartOffset, upTo).sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1));
  const aborting = new Set<bigint>();
  const records: LogRecord[] = [];
  for (const batch of await readAllBatches(log, upTo)) {
    while (aborted[0] && aborted[0].firstOffset <= batch.lastOffset) aborting.add(aborted.shift()!.producerId);
    if (batch.isControl) {
      for (const record of batch.records()) if (readEndTransactionMarker(record)?.type === 'ABORT') aborting.delete(batch.producerId);
    } else if (!batch.isTransactional || !aborting.has(batch.producerId)) {
      records.push(...batch.records());
    }
  }
  return records;
}

/** Returns the latest value of each key, without deleted keys. */
export function latestValues(records: Iterable<Pick<LogRecord, 'key' | 'value'>>): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === null) table.delete(String(key));
    else table.set(String(key), String(value));
  }
  return table;
}

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;
const coordinatorAppend = { leaderEpoch: 0, origin: 'coordinator' } as const;

/** A log of a compacted topic on a simulated disk, with functions to append to it. */
export interface CompactedLog {
  world: World;
  directory: LogDirectory;
  log: PartitionLog;
  write(records: readonly RecordInput[], options?: Partial<RecordBatchInput>): bigint;
  end(type: 'ABORT' | 'COMMIT', producerId: bigint, producerEpoch?: number): void;
  /** Rolls the active segment, flushes the log and commits all records. */
  close(): Promise<void>;
  clean(): Promise<void>;
}

export async function createCompactedLog(config: Partial<LogConfig> = {}): Promise<CompactedLog> {
  const world = startWorld();
  const { directory, log } = await createLog(world, { ...compactedTopicConfig, ...config });
  const result: CompactedLog = {
    world,
    directory,
    log,
    write: (records, options) =>
      log.append(buildRecordBatch({ records, timestamp: world.clock.now(), ...options }), producerAppend).firstOffset,
    end: (type, producerId, producerEpoch = 0) => {
      const marker = { type, producerId, producerEpoch, coordinatorEpoch: 3, timestamp: world.clock.now() };
      log.append(buildEndTransactionMarker(marker), coordinatorAppend);
    },
    close: async () => {
      log.roll();
      await log.syncFiles();
      log.highWatermark = log.logEndOffset;
    },
    clean: async () => {
      await result.close();
      await directory.clean();
    },
  };
  return result;
}

export const put = (key: string, value: string): RecordInput => ({ key, value });

/** Lists all records and transaction markers of a log, each with its offset. */
export async function listRecords(log: PartitionLog): Promise<string[]> {
  const batches = await readAllBatches(log);
  return batches.flatMap((batch) =>
    batch.isControl ? [`${batch.baseOffset} marker`] : Array.from(batch.records(), ({ offset, key, value }) => `${offset} ${key}=${value}`),
  );
}
