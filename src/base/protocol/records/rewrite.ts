/**
 * Copies a batch with a different codec, or with fewer records. The decompressed records are streamed, so only the compressed copy is ever
 * completely in memory.
 */
import type { Steps } from '#util';
import type { Codec } from '../compression/codec.ts';
import { Compressor } from '../compression/compressor.ts';
import type { MemoryLease } from '../compression/memory.ts';
import { type RecordBatchInput, writeHeader } from './build.ts';
import { recordBatchHeaderSize } from './layout.ts';
import type { RawRecord } from './read-records.ts';
import type { RecordBatch } from './record-batch.ts';
import { sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

/**
 * Copies a batch with another codec.
 * @param options.checkSize is called with the size of the copy as it grows, and can stop the copy with an error
 */
export function* recompressBatch(
  batch: RecordBatch,
  memory: MemoryLease,
  { codec, level, checkSize }: { codec: Codec; level: number | undefined; checkSize(bytes: number): void },
): Steps<Buffer> {
  const content = batch.decompress(memory);
  const compressor = new Compressor(codec, memory, { level, freeBytes: batch.sizeInBytes });
  for (yield* content.fill(1); content.available > 0; yield* content.fill(1)) {
    yield* compressor.write(content.bytes.subarray(content.at));
    content.at = content.bytes.length;
    checkSize(recordBatchHeaderSize + compressor.outputBytes);
  }
  const copy = batch.withCompressedRecords(codec, compressor.end());
  checkSize(copy.length);
  return copy;
}

/**
 * Copies a batch with only the selected records. These records keep their offsets, their timestamps and the bytes of their headers.
 * @param header the batch header of the copy
 * @param keeps selects the records to copy. It must return true for at least one record
 */
export function* filterBatch(
  batch: RecordBatch,
  memory: MemoryLease,
  header: Omit<RecordBatchInput, 'records'>,
  keeps: (record: RawRecord, offset: bigint) => boolean,
): Steps<Buffer> {
  const reader = batch.read(memory);
  const compressor = new Compressor(batch.compression, memory, { level: header.compressionLevel, freeBytes: batch.sizeInBytes });
  const prefix = Buffer.allocUnsafe(32);
  let baseTimestamp = header.deleteHorizonMs;
  let maxTimestamp: bigint | undefined;
  let recordCount = 0;
  while (yield* reader.next()) {
    const record = yield* reader.peek();
    if (!keeps(record, reader.offset)) continue;
    const { timestamp, offsetDelta } = reader;
    baseTimestamp ??= timestamp;
    if (maxTimestamp === undefined || timestamp > maxTimestamp) maxTimestamp = timestamp;
    recordCount++;
    const timestampDelta = BigInt.asIntN(64, timestamp - baseTimestamp);
    const keySize = record.key?.length ?? -1;
    let at = writeVarint(
      prefix,
      0,
      1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta) + sizeOfVarint(keySize) + record.body.length,
    );
    prefix[at++] = 0; // attributes
    at = writeVarlong(prefix, at, timestampDelta);
    at = writeVarint(prefix, at, offsetDelta);
    yield* compressor.write(prefix.subarray(0, writeVarint(prefix, at, keySize)));
    yield* compressor.write(record.body);
  }
  const copy = Buffer.concat([Buffer.alloc(recordBatchHeaderSize), compressor.end()]);
  const { lastOffsetDelta, compression } = batch;
  writeHeader(
    copy,
    { ...header, compression },
    { recordCount, lastOffsetDelta, baseTimestamp: baseTimestamp!, maxTimestamp: maxTimestamp! },
  );
  return copy;
}
