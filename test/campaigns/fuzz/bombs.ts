import { buildRecordBatch, type Codec, codecId, compress, crc32c, recordBatchHeaderSize, writeVarint } from '#protocol';
import { layout } from '#protocol/records/layout.ts';
import type { BombShape, BombValue } from './request.ts';

/** Timestamp of all records in bombs. */
export const bombTimestamp = 1_700_000_000_000;
/** Bombs repeat one compressed chunk of about this size, so that gigabytes take no time to build. */
const chunkBytes = 600_000;
/** Tiny records differ in their offsets, so they cannot be repeated. */
const maxTinyRecords = 1_000_000;
const tinyRecordBytes = 12;
/** Bytes before and after the blocks of a codec's output. The other codecs allow several frames in a row. */
const framing: Partial<Record<Codec, readonly [number, number]>> = { snappy: [16, 0], lz4: [7, 4] };
/** The text that fills a record. Two zero bytes are a header with an empty name and an empty value. */
const fillings = { value: 'v', key: 'k', 'JSON list': '{},', 'deep JSON': '[', 'line breaks': '\n', quotes: '"', headers: '\0\0' };

const tinyBatches = new Map<string, Buffer>();

/** Builds a valid record batch that expands to many bytes, records or headers. */
export function buildBomb({ shape, compression, count, maxBytes }: BombValue): Buffer {
  const codec = compression as Codec;
  if (shape === 'tiny records') return buildTinyRecords(codec, count, maxBytes);
  const chunk = compress(codec, Buffer.alloc(chunkBytes, fillings[shape]));
  const chunks = Math.max(1, Math.floor(Math.min(count / chunkBytes, maxBytes / chunk.length)));
  const [before, after] = fieldsAround(shape, chunks * chunkBytes);
  const head = Buffer.concat([varints(before.length + chunks * chunkBytes + after.length), before]);
  const parts = [compress(codec, head), ...Array<Buffer>(chunks).fill(chunk), ...(after.length > 0 ? [compress(codec, after)] : [])];
  const [start, end] = framing[codec] ?? [0, 0];
  const blocks = parts.map((part, index) => part.subarray(index === 0 ? 0 : start, part.length - (index === parts.length - 1 ? 0 : end)));
  return batchAround(blocks, codec, 1);
}

/** Returns the bytes of a record before and after its filling. A record starts with its attributes, timestamp delta and offset delta. */
function fieldsAround(shape: Exclude<BombShape, 'tiny records'>, bytes: number): [Buffer, Buffer] {
  const start = Buffer.concat([varints(0, 0, 0, 1), Buffer.from('k')]);
  if (shape === 'key') return [varints(0, 0, 0, bytes), varints(0, 0)];
  if (shape === 'headers') return [Buffer.concat([start, varints(0, bytes / 2)]), varints()];
  return [Buffer.concat([start, varints(bytes + 3), Buffer.from('[')]), Buffer.from('1]\0')];
}

/** Builds a batch of records with different keys of three bytes and empty values. */
function buildTinyRecords(codec: Codec, bytes: number, maxBytes: number): Buffer {
  const count = Math.ceil(Math.min(maxTinyRecords, bytes / tinyRecordBytes, maxBytes / tinyRecordBytes));
  const cached = tinyBatches.get(`${codec} ${count}`);
  if (cached !== undefined) return cached;
  const records = Buffer.alloc(count * tinyRecordBytes);
  let end = 0;
  for (let index = 0; index < count; index++) {
    const start = end;
    const keyAt = writeVarint(records, writeVarint(records, start + 3, index), 3);
    end = records.writeUIntBE(index, keyAt, 3) + 2;
    writeVarint(records, start, end - start - 1);
  }
  const batch = batchAround([compress(codec, records.subarray(0, end))], codec, count);
  tinyBatches.set(`${codec} ${count}`, batch);
  return batch;
}

function batchAround(records: readonly Buffer[], codec: Codec, recordCount: number): Buffer {
  const header = buildRecordBatch({ records: [{ value: null }], lastOffsetDelta: recordCount - 1, timestamp: bombTimestamp });
  const batch = Buffer.concat([header.subarray(0, recordBatchHeaderSize), ...records]);
  batch.writeInt32BE(batch.length - layout.partitionLeaderEpoch, layout.batchLength);
  batch.writeInt16BE(codecId(codec), layout.attributes);
  batch.writeInt32BE(recordCount, layout.recordCount);
  batch.writeUInt32BE(crc32c(batch.subarray(layout.attributes)), layout.crc);
  return batch;
}

function varints(...values: number[]): Buffer {
  const bytes = Buffer.alloc(values.length * 5);
  return bytes.subarray(
    0,
    values.reduce((at, value) => writeVarint(bytes, at, value), 0),
  );
}
