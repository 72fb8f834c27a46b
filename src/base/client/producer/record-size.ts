import type { RecordInput } from '#protocol';

/** Approximate size of a record without its key, value and headers. */
const overheadPerRecord = 20;
const overheadPerHeader = 4;

/** Estimates the size of a record in an uncompressed batch. */
export function estimateRecordSize({ key, value, headers }: RecordInput): number {
  let size = overheadPerRecord + (key?.length ?? 0) + (value?.length ?? 0);
  if (headers !== undefined) for (const header of headers) size += overheadPerHeader + header.key.length + (header.value?.length ?? 0);
  return size;
}
