/** The metadata is stored as one more log in the bucket. Each change appends a snapshot, and raises the start offset to that snapshot. */
import { encodeRecord, imageToRecords, type MetadataImage, metadataVersionOf } from '#metadata';
import { batchesIn, buildRecordBatch } from '#protocol';
import { decodeMetadataRecord, type MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { metadataTopicId, metadataTopicName } from '#raft';

export const metadataPartition = { topicId: metadataTopicId, topic: metadataTopicName, partition: 0 } as const;

const recordsPerBatch = 1000;

export function* encodeSnapshot(image: MetadataImage, offset: bigint): Generator<Buffer> {
  const level = metadataVersionOf(image);
  const values = imageToRecords(image).map((record) => ({ value: encodeRecord(record, level) }));
  for (let baseOffset = offset; ; baseOffset += BigInt(recordsPerBatch)) {
    // Do not use the iterator's `take` method, because it would close the generator.
    const records = Array.from({ length: recordsPerBatch }, () => values.next().value).filter((record) => record !== undefined);
    if (records.length === 0) return;
    yield buildRecordBatch({ records, baseOffset, timestamp: image.timestamp, compression: 'gzip', compressionLevel: 1 });
  }
}

export function* decodeSnapshot(batches: Buffer): Generator<MetadataRecord> {
  for (const batch of batchesIn(batches)) for (const { value } of batch.records()) yield decodeMetadataRecord(value!);
}
