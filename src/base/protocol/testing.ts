import { finishSteps } from '#util';
import type { Codec } from './compression/codec.ts';
import { Decompressor } from './compression/decompressor.ts';
import { MemoryLease } from './compression/memory.ts';
import { type RecordSummary, summarizeRecords } from './records/read-records.ts';
import type { RecordBatch } from './records/record-batch.ts';

/** Decompresses all data at once. */
export function decompress(codec: Codec, bytes: Uint8Array, maxBytes = Number.POSITIVE_INFINITY): Buffer {
  const memory = new MemoryLease(undefined);
  try {
    return Buffer.from(finishSteps(new Decompressor(codec, Buffer.from(bytes), memory, maxBytes).readAll()));
  } finally {
    memory.end();
  }
}

/** Validates the records of a batch at once. */
export function summarize(batch: RecordBatch, maxBytes?: number): RecordSummary {
  const memory = new MemoryLease(undefined);
  try {
    return finishSteps(summarizeRecords(batch.decompress(memory, maxBytes), batch));
  } finally {
    memory.end();
  }
}
