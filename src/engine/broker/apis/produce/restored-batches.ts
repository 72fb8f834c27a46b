/**
 * Validation rules for batches from a backup. Unlike produced batches, restored batches may be transaction markers, may have gaps from
 * compaction, and may have any timestamps. The sender is not trusted.
 */

import { batchesIn, KafkaError, type MemoryLease, type RecordBatch, readEndTransactionMarker } from '#protocol';
import { restoreLimits } from '#protocol/extensions/restore-records.ts';
import { checkBatchSize, type LogConfig } from '#storage';
import type { Steps } from '#util';
import { checkStoredRecords, type RuleContext } from './rules.ts';

/**
 * This bit is set in the producer ids of restored transactions. Controllers allocate ids from 0 upwards, so no real producer ever gets an
 * id with this bit.
 */
const restoredProducerBit = 1n << 62n;
const maxOffset = 2n ** 62n;
const maxMarkerBytes = 256;

/** Splits the records of a request, and checks their offsets and sizes. @throws KafkaError */
export function splitRestoredBatches(records: Buffer, config: LogConfig): RecordBatch[] {
  const batches: RecordBatch[] = [];
  let bytes = 0;
  for (const batch of batchesIn(records)) {
    checkBatchSize(batch.sizeInBytes, config);
    const expected = (batches.at(-1)?.lastOffset ?? batch.baseOffset - 1n) + 1n;
    if (batch.baseOffset !== expected || batch.lastOffsetDelta < 0 || batch.lastOffset >= maxOffset)
      throw invalid(batch, `does not continue at offset ${expected}`);
    bytes += batch.sizeInBytes;
    const isOverLimit = bytes > restoreLimits.bytes || batch.lastOffset - (batches[0] ?? batch).baseOffset >= restoreLimits.offsets;
    if (batches.push(batch) > restoreLimits.batches || (isOverLimit && batches.length > 1))
      throw new KafkaError('RECORD_LIST_TOO_LARGE', 'the request has too many batches, bytes or offsets');
  }
  if (bytes === 0 || bytes < records.length) throw new KafkaError('INVALID_RECORD', 'the records do not end with a complete batch');
  return batches;
}

/**
 * Checks a restored batch, and changes its header in place. Removes the producer id, because a producer of this cluster may have the same
 * id. That producer would be fenced, or its batches would be dropped as duplicates. A transactional batch must have a producer id, so it
 * gets an id from an unused range instead.
 * @throws KafkaError CORRUPT_MESSAGE, INVALID_RECORD, UNSUPPORTED_COMPRESSION_TYPE, MESSAGE_TOO_LARGE
 */
export function* prepareRestoredBatch(batch: RecordBatch, memory: MemoryLease, context: RuleContext): Steps<void> {
  const { recordCount, producerId, producerEpoch, baseSequence, isTransactional } = batch;
  if (!batch.isValidCrc()) throw new KafkaError('CORRUPT_MESSAGE', `the CRC of the batch at offset ${batch.baseOffset} is wrong`);
  if (recordCount < 0 || recordCount > batch.lastOffsetDelta + 1) throw invalid(batch, `cannot have ${recordCount} records`);
  if (isTransactional && (producerId < 0n || producerEpoch < 0)) throw invalid(batch, 'is transactional, but has no producer');
  if (batch.isControl && !isMarker(batch)) throw invalid(batch, 'is a control batch, but no commit or abort marker');
  const { maxTimestamp } = yield* checkStoredRecords(batch, memory, context);
  if (recordCount > 0 && maxTimestamp !== batch.maxTimestamp) batch.setMaxTimestamp(maxTimestamp);
  if (isTransactional) batch.setProducer({ producerId: producerId | restoredProducerBit, producerEpoch, baseSequence });
  else if (producerId !== -1n) batch.setProducer({ producerId: -1n, producerEpoch: -1, baseSequence: -1 });
}

/**
 * Whether a batch is a small, uncompressed transaction marker. Large or compressed markers are unsafe, because logs and consumers decode
 * control records without a memory limit. The batch may be empty, because Kafka's log cleaner can remove the record of a marker.
 */
function isMarker(batch: RecordBatch): boolean {
  if (!batch.isTransactional || batch.compression !== 'none' || batch.recordCount > 1 || batch.sizeInBytes > maxMarkerBytes) return false;
  return batch.records().every((record) => readEndTransactionMarker(record) !== undefined);
}

function invalid({ baseOffset }: RecordBatch, problem: string): KafkaError {
  return new KafkaError('INVALID_RECORD', `the batch at offset ${baseOffset} ${problem}`);
}
