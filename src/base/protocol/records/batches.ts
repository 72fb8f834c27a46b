import { KafkaError } from '../errors.ts';
import { batchLengthOverhead, currentMagic, layout, recordBatchHeaderSize } from './layout.ts';
import { RecordBatch } from './record-batch.ts';

/**
 * Reads the size of the batch that starts at `position` from its header. Returns undefined if fewer than 17 bytes are available.
 * @throws KafkaError CORRUPT_MESSAGE if no record batch starts there
 */
export function batchSizeAt(buffer: Buffer, position: number): number | undefined {
  if (buffer.length - position <= layout.magic) return undefined;
  const magic = buffer.readInt8(position + layout.magic);
  const size = buffer.readInt32BE(position + layout.batchLength) + batchLengthOverhead;
  if (magic !== currentMagic || size < recordBatchHeaderSize) {
    throw new KafkaError('CORRUPT_MESSAGE', `the data at position ${position} is not a valid record batch: magic ${magic}, size ${size}`);
  }
  return size;
}

/**
 * Returns the batch that starts at `position`, or undefined if it is incomplete. The next batch starts at `position + sizeInBytes`.
 * @throws KafkaError CORRUPT_MESSAGE if no record batch starts there
 */
export function nextBatch(buffer: Buffer, position: number): RecordBatch | undefined {
  const size = batchSizeAt(buffer, position);
  return size === undefined || size > buffer.length - position ? undefined : new RecordBatch(buffer, position);
}

/** Iterates over the complete batches in a buffer. Throws the same errors as `nextBatch`. */
export function* batchesIn(buffer: Buffer): Generator<RecordBatch, void, undefined> {
  let position = 0;
  for (let batch = nextBatch(buffer, position); batch !== undefined; batch = nextBatch(buffer, position)) {
    yield batch;
    position += batch.sizeInBytes;
  }
}
