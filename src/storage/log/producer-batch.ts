import { type Codec, compress, finish, KafkaError, RecordBatch, type RecordContent, type RecordSummary, type Steps } from '#protocol';
import { InvalidRecordsError, type RecordError } from '../format/errors.ts';
import type { LogConfig } from '../format/log-config.ts';
import { throwMessageTooLarge } from './append-checks.ts';

/** The decompressed size of a record batch is limited to this factor times `max.message.bytes`, plus 1 MiB. */
const maxDecompressionRatio = 100;
/** Maximum number of invalid records that a produce response lists, so that the response stays small. */
const maxRecordErrors = 1000;
const recordsPerStep = 1000;

export function maxDecompressedBytes({ maxMessageBytes }: LogConfig): number {
  return maxMessageBytes * maxDecompressionRatio + 1024 * 1024;
}

/**
 * Validates a producer's batch with all its records, because a malformed record would stop every consumer of the partition. Corrects the
 * maximum timestamp in the header, and recompresses the batch if compression.type requires another codec.
 * @returns the batch to append
 * @throws KafkaError MESSAGE_TOO_LARGE, INVALID_TIMESTAMP, INVALID_RECORD; UNKNOWN_SERVER_ERROR if the records cannot be decompressed
 */
export function validateProducerBatch(batch: RecordBatch, config: LogConfig, now: number): Buffer {
  checkBatchSize(batch.sizeInBytes, config);
  return validateContent(batch, decompress(batch, maxDecompressedBytes(config)), config, now);
}

/** Validates a batch like {@link validateProducerBatch}, after its records were decompressed. */
export function validateContent(batch: RecordBatch, content: RecordContent, config: LogConfig, now: number): Buffer {
  const summary = finish(checkRecords(batch, content, config, now));
  const codec = requiredCodec(batch, config);
  if (codec === undefined) return buildBatchToAppend(batch, summary, config);
  const records = compress(codec, content.bytes.subarray(content.from), config.compressionLevel);
  return buildBatchToAppend(batch, summary, config, { codec, records });
}

/** @throws KafkaError MESSAGE_TOO_LARGE */
export function checkBatchSize(bytes: number, config: LogConfig): void {
  if (bytes > config.maxMessageBytes) throwMessageTooLarge(bytes, config);
}

/** Decompresses the records of a batch. @throws KafkaError MESSAGE_TOO_LARGE, UNKNOWN_SERVER_ERROR */
export function decompress(batch: RecordBatch, maxBytes: number): RecordContent {
  try {
    return batch.content(maxBytes);
  } catch (error) {
    throw convertDecompressionError(error);
  }
}

/** Converts the error for malformed compressed data to UNKNOWN_SERVER_ERROR, as in Kafka. */
export function convertDecompressionError(error: unknown): unknown {
  if (!(error instanceof KafkaError) || error.errorName !== 'INVALID_RECORD') return error;
  return new KafkaError('UNKNOWN_SERVER_ERROR', error.message, { cause: error });
}

/** Checks all records of a batch, in steps. @throws KafkaError as {@link validateProducerBatch} */
export function* checkRecords(batch: RecordBatch, content: RecordContent, config: LogConfig, now: number): Steps<RecordSummary> {
  const summary = yield* batch.summarize(content);
  if (summary.hasOffsetGaps) throw new KafkaError('INVALID_RECORD', 'the offsets of the records are not consecutive');
  if (batch.compression !== 'none' && summary.maxRecordBytes > config.maxDecompressedMessageBytes)
    throw new KafkaError(
      'INVALID_RECORD',
      `a record has ${summary.maxRecordBytes} uncompressed bytes, but max.decompressed.message.bytes allows only ${config.maxDecompressedMessageBytes}`,
    );
  const needsKeys = config.cleanupPolicy.includes('compact') && summary.hasNullKey;
  const earliest = BigInt(now) - config.messageTimestampBeforeMaxMs;
  const latest = BigInt(now) + config.messageTimestampAfterMaxMs;
  const needsTimestamps =
    config.messageTimestampType === 'CreateTime' && (summary.minTimestamp < earliest || summary.maxTimestamp > latest);
  if (needsKeys || needsTimestamps) yield* findInvalidRecords(batch, content, { needsKeys, needsTimestamps, earliest, latest, now });
  return summary;
}

/**
 * Checks the key and timestamp of each record against the topic's configuration. Rejects the whole batch if any record is invalid. The
 * error lists the invalid records (KIP-467).
 * @throws InvalidRecordsError
 */
function* findInvalidRecords(
  batch: RecordBatch,
  content: RecordContent,
  rules: { needsKeys: boolean; needsTimestamps: boolean; earliest: bigint; latest: bigint; now: number },
): Steps<void> {
  const { needsKeys, needsTimestamps, earliest, latest, now } = rules;
  const recordErrors: RecordError[] = [];
  let batchIndex = 0;
  for (const { key, timestamp } of batch.records(content)) {
    const isOutOfRange = needsTimestamps && timestamp >= 0n && (timestamp < earliest || timestamp > latest);
    if (needsKeys && key === null) {
      recordErrors.push({ batchIndex, errorName: 'INVALID_RECORD', message: 'Records in a compacted topic must have a key' });
    } else if (isOutOfRange) {
      const message = `Timestamp ${timestamp} is outside the allowed range ${earliest}..${latest} (broker time ${now})`;
      recordErrors.push({ batchIndex, errorName: 'INVALID_TIMESTAMP', message });
    }
    if (recordErrors.length === maxRecordErrors) break;
    if (++batchIndex % recordsPerStep === 0) yield;
  }
  if (recordErrors.length > 0) throw new InvalidRecordsError(recordErrors);
}

/** Returns the codec that compression.type requires; undefined if the batch need not be recompressed. */
export function requiredCodec({ compression }: RecordBatch, { compressionType }: LogConfig): Codec | undefined {
  const required = compressionType === 'uncompressed' ? 'none' : compressionType;
  return required === 'producer' || required === compression ? undefined : required;
}

/**
 * Builds the batch to append. Its header contains the highest timestamp of the records, as in Kafka, because retention and searches by
 * timestamp use this field.
 * @param recompressed the records in another codec
 * @throws KafkaError MESSAGE_TOO_LARGE
 */
export function buildBatchToAppend(
  batch: RecordBatch,
  { maxTimestamp }: RecordSummary,
  config: LogConfig,
  recompressed?: { codec: Codec; records: Buffer },
): Buffer {
  const converted = recompressed && batch.withCompressedRecords(recompressed.codec, recompressed.records);
  if (converted !== undefined) checkBatchSize(converted.length, config);
  // With LogAppendTime, the timestamp is set later.
  if (batch.maxTimestamp === maxTimestamp || config.messageTimestampType === 'LogAppendTime') return converted ?? batch.buffer;
  const corrected = converted ?? Buffer.from(batch.buffer); // Change a copy, because the caller may still use the original.
  new RecordBatch(corrected).setMaxTimestamp(maxTimestamp);
  return corrected;
}
