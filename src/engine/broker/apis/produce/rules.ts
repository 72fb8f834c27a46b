/**
 * Validation rules for produced record batches. The rules run in list order, and the first violation decides the error code, as in Kafka.
 * Checks that depend on the state of the log are done by the log itself: producer epoch, sequence number and segment.bytes.
 */

import {
  expectedEndOffsetOf,
  InvalidRecordsError,
  KafkaError,
  type MemoryLease,
  maxListedRecords,
  type RecordBatch,
  type RecordError,
  type RecordObserver,
  type RecordReader,
  type RecordSummary,
  recordBatchHeaderSize,
  summarizeAtOnce,
  summarizeRecords,
} from '#protocol';
import { checkBatchSize, type LogConfig } from '#storage';
import type { Steps } from '#util';

/** A decompressed batch may be at most this many times `max.message.bytes`, plus 1 MiB. The limit bounds the CPU time. */
const maxDecompressionRatio = 100;
/**
 * Every topic accepts batches up to this decompressed size, because producers do not know the topic's `max.message.bytes`. This size is the
 * default `buffer.memory` of the Java producer.
 */
const minDecompressedBytes = 32 * 1024 * 1024;

/** The circumstances in which a batch is produced. */
export interface RuleContext {
  /** Configuration of the topic. */
  readonly config: LogConfig;
  /** Version of the Produce request. */
  readonly apiVersion: number;
  /** Time of the broker, in milliseconds since 1970. */
  readonly now: number;
  /** Memory that this broker can use for one batch. */
  readonly maxMemoryBytes: number;
  readonly observer?: RecordObserver | undefined;
}

/** Checks a batch before its records are decompressed. @throws KafkaError */
type HeaderRule = (batch: RecordBatch, context: RuleContext) => void;

/** A rule that checks the summary of a batch's records. It runs after the records were found to be well-formed. @throws KafkaError */
type SummaryRule = (batch: RecordBatch, summary: RecordSummary, context: RuleContext) => void;

interface Violation {
  readonly errorName: 'INVALID_RECORD' | 'INVALID_TIMESTAMP';
  readonly message: string;
}

/** Returns the reason why a record is invalid; undefined if the record is valid. */
type RecordCheck = (record: Pick<RecordReader, 'timestamp' | 'hasKey'>) => Violation | undefined;

/**
 * Returns a check to run on each record of a batch. Returns undefined if the topic's configuration or the batch summary already shows that
 * all records are valid. This avoids a second pass over the records.
 */
type RecordRule = (summary: RecordSummary, context: RuleContext) => RecordCheck | undefined;

const headerRules: readonly HeaderRule[] = [requireIntactBatch, requireBaseOffsetZero, requireCodecOfApiVersion, limitBatchSize];
const summaryRules: readonly SummaryRule[] = [requireConsecutiveOffsets, limitDecompressedRecordSize];
const recordRules: readonly RecordRule[] = [requireKeyInCompactedTopic, limitTimestamp];
const noChecks: readonly RecordCheck[] = [];

/** Applies the header rules. @throws KafkaError CORRUPT_MESSAGE, INVALID_RECORD, UNSUPPORTED_COMPRESSION_TYPE, MESSAGE_TOO_LARGE */
export function checkHeader(batch: RecordBatch, context: RuleContext): void {
  for (const rule of headerRules) rule(batch, context);
}

/**
 * Checks that all records are well-formed, because a malformed record would stop every consumer of the partition. Then applies the summary
 * rules and the record rules.
 * @throws KafkaError INVALID_RECORD, INVALID_TIMESTAMP, MESSAGE_TOO_LARGE
 */
export function* checkRecords(batch: RecordBatch, memory: MemoryLease, context: RuleContext): Steps<RecordSummary> {
  const content = batch.decompress(memory, maxDecompressedBytes(context));
  const summary = yield* summarizeRecords(content, batch, context.observer);
  if (content.outputBytes > 0) content.close();
  const checks = checkSummary(batch, summary, context);
  if (checks.length > 0) yield* checkEachRecord(batch.read(memory), checks);
  return summary;
}

/**
 * Like {@link checkRecords}, but synchronous and without reserving memory. @returns undefined if the batch cannot be checked in one step,
 * or needs reserved memory
 */
export function checkRecordsAtOnce(batch: RecordBatch, context: RuleContext): RecordSummary | undefined {
  if (batch.compression !== 'none' || context.observer !== undefined) return undefined;
  const summary = summarizeAtOnce(batch.buffer, recordBatchHeaderSize, batch);
  return summary !== undefined && checkSummary(batch, summary, context) === noChecks ? summary : undefined;
}

/** Like {@link checkRecords}, for a batch that a log has accepted before. Only its format and the sizes of its records matter. */
export function* checkStoredRecords(batch: RecordBatch, memory: MemoryLease, context: RuleContext): Steps<RecordSummary> {
  const content = batch.decompress(memory, maxDecompressedBytes(context));
  const summary = yield* summarizeRecords(content, batch);
  content.close();
  limitDecompressedRecordSize(batch, summary, context);
  return summary;
}

function maxDecompressedBytes({ config }: RuleContext): number {
  return Math.max(config.maxMessageBytes * maxDecompressionRatio + 1024 * 1024, minDecompressedBytes);
}

/** Checks the rules that need only the summary of a batch. Returns the checks that each record must still pass. */
function checkSummary(batch: RecordBatch, summary: RecordSummary, context: RuleContext): readonly RecordCheck[] {
  for (const rule of summaryRules) rule(batch, summary, context);
  let checks = noChecks;
  for (const rule of recordRules) {
    const check = rule(summary, context);
    if (check !== undefined) checks = [...checks, check];
  }
  return checks;
}

/** Rejects the whole batch if any record is invalid. @throws InvalidRecordsError with the first violation of each record (KIP-467) */
function* checkEachRecord(reader: RecordReader, checks: readonly RecordCheck[]): Steps<void> {
  const recordErrors: (RecordError & Violation)[] = [];
  while (recordErrors.length < maxListedRecords && (yield* reader.next())) {
    for (const check of checks) {
      const violation = check(reader);
      if (violation === undefined) continue;
      recordErrors.push({ batchIndex: reader.count - 1, ...violation });
      break;
    }
  }
  reader.content.close();
  if (recordErrors.length === 0) return;
  // If any record has an invalid timestamp, the whole batch fails with INVALID_TIMESTAMP, as in Kafka.
  const hasInvalidTimestamp = recordErrors.some(({ errorName }) => errorName === 'INVALID_TIMESTAMP');
  throw new InvalidRecordsError(hasInvalidTimestamp ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD', recordErrors);
}

/** The bytes must be exactly one batch of the current format, with a consistent header and a valid checksum. */
function requireIntactBatch(batch: RecordBatch): void {
  batch.validateForProduce();
}

/** The base offset must be 0, except in a conditional append. A conditional append cannot be part of a transaction. */
function requireBaseOffsetZero({ baseOffset, isTransactional }: RecordBatch): void {
  if (baseOffset !== 0n && (expectedEndOffsetOf(baseOffset) === undefined || isTransactional))
    throw new KafkaError('INVALID_RECORD', `the base offset of a produced record batch must be 0, not ${baseOffset}`);
}

function requireCodecOfApiVersion({ compression }: RecordBatch, { apiVersion }: RuleContext): void {
  if (compression === 'zstd' && apiVersion < 7)
    throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', 'zstd compression needs Produce version 7 or later: upgrade the client');
}

function limitBatchSize({ sizeInBytes }: RecordBatch, { config }: RuleContext): void {
  checkBatchSize(sizeInBytes, config);
}

function requireConsecutiveOffsets(_batch: RecordBatch, { hasOffsetGaps }: RecordSummary): void {
  if (hasOffsetGaps) throw new KafkaError('INVALID_RECORD', 'the offsets of the records are not consecutive');
}

function limitDecompressedRecordSize({ compression }: RecordBatch, { maxRecordBytes }: RecordSummary, context: RuleContext): void {
  if (compression === 'none') return;
  const { maxDecompressedMessageBytes, cleanupPolicy } = context.config;
  if (maxRecordBytes > maxDecompressedMessageBytes)
    throw new KafkaError(
      'INVALID_RECORD',
      `a record has ${maxRecordBytes} uncompressed bytes, but max.decompressed.message.bytes allows only ${maxDecompressedMessageBytes}`,
    );
  // Limit a record to half of the memory for a batch. The log cleaner holds each record in memory, and needs the other half for compression
  // and decompression.
  const maxBytes = Math.floor(context.maxMemoryBytes / 2);
  if (maxRecordBytes > maxBytes && cleanupPolicy.includes('compact'))
    throw new KafkaError(
      'MESSAGE_TOO_LARGE',
      `a record has ${maxRecordBytes} uncompressed bytes, but this broker can compact only records of ${maxBytes} bytes; see memory.max.bytes`,
    );
}

function requireKeyInCompactedTopic({ hasNullKey }: RecordSummary, { config }: RuleContext): RecordCheck | undefined {
  if (!hasNullKey || !config.cleanupPolicy.includes('compact')) return undefined;
  return ({ hasKey }) => (hasKey ? undefined : { errorName: 'INVALID_RECORD', message: 'Records in a compacted topic must have a key' });
}

/** Applies message.timestamp.before.max.ms and message.timestamp.after.max.ms to the records that have a timestamp. */
function limitTimestamp({ minTimestamp, maxTimestamp }: RecordSummary, { config, now }: RuleContext): RecordCheck | undefined {
  if (config.messageTimestampType !== 'CreateTime') return undefined;
  const nowMs = BigInt(now);
  const earliest = nowMs - config.messageTimestampBeforeMaxMs;
  const latest = nowMs + config.messageTimestampAfterMaxMs;
  if (minTimestamp >= earliest && maxTimestamp <= latest) return undefined;
  return ({ timestamp }) => {
    if (timestamp < 0n || (timestamp >= earliest && timestamp <= latest)) return undefined;
    const message = `Timestamp ${timestamp} is outside the allowed range ${earliest}..${latest} (broker time ${now})`;
    return { errorName: 'INVALID_TIMESTAMP', message };
  };
}
