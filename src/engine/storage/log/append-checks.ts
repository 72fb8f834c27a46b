import { KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { batchSizeAt, describeInvalidBatch, describeInvalidHeader } from '../format/batch-scan.ts';
import { LogStartWithinBatchError, OffsetGapError } from '../format/errors.ts';
import type { LogConfig } from '../format/log-config.ts';

/** Splits a buffer into its record batches. @throws KafkaError CORRUPT_MESSAGE if any part of the buffer is not a complete batch */
export function splitBatches(records: Buffer): RecordBatch[] {
  const batches: RecordBatch[] = [];
  for (let at = 0; at < records.length;) {
    const fault = describeInvalidHeader(records, at, records.length - at);
    if (fault) throw new KafkaError('CORRUPT_MESSAGE', `The record batch at byte ${at} is invalid: ${fault}`);
    batches.push(new RecordBatch(records, at));
    at += batchSizeAt(records, at);
  }
  return batches;
}

/**
 * Splits the records of a fetch response into batches. Ignores an incomplete last batch, because the leader may cut off a response at its
 * maximum size.
 * @throws KafkaError CORRUPT_MESSAGE if a batch is corrupt, or has a lower base offset or leader epoch than expected
 * @throws OffsetGapError if offsets are missing before a batch, and `log.gaps` is false
 */
export function splitFetchedBatches(
  records: Buffer,
  log: { logEndOffset: bigint; lastEpoch: number; gaps: boolean; isEmpty: boolean },
): RecordBatch[] {
  const batches: RecordBatch[] = [];
  let { logEndOffset: expected, lastEpoch } = log;
  for (let at = 0; records.length - at >= recordBatchHeaderSize;) {
    const size = batchSizeAt(records, at);
    if (size > records.length - at) break;
    const batch = new RecordBatch(records, at);
    if (at === 0 && log.isEmpty && batch.baseOffset < expected && expected <= batch.lastOffset && batch.isValidCrc()) {
      throw new LogStartWithinBatchError(batch.baseOffset, expected);
    }
    const fault =
      describeInvalidHeader(records, at, records.length - at) ?? describeInvalidBatch(batch, expected, { gaps: true, checkCrc: true });
    if (fault) throw new KafkaError('CORRUPT_MESSAGE', `The leader sent an invalid record batch at byte ${at}: ${fault}`);
    if (!log.gaps && batch.baseOffset > expected) throw new OffsetGapError(expected, batch.baseOffset);
    const epoch = batch.partitionLeaderEpoch;
    if (epoch < lastEpoch)
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `The leader sent a batch with leader epoch ${epoch} after a batch with the higher leader epoch ${lastEpoch}`,
      );
    lastEpoch = epoch;
    expected = batch.nextOffset;
    batches.push(batch);
    at += size;
  }
  return batches;
}

/** Checks the size of a batch against max.message.bytes. @throws KafkaError MESSAGE_TOO_LARGE */
export function checkBatchSize(bytes: number, { maxMessageBytes }: LogConfig): void {
  if (bytes > maxMessageBytes)
    throw new KafkaError('MESSAGE_TOO_LARGE', `The record batch has ${bytes} bytes, but max.message.bytes allows only ${maxMessageBytes}`);
}
