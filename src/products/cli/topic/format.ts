import type { TopicTotals } from '#admin';
import { formatBytes, formatRecordBound } from '#text';

/** Formats a number for a table cell, with a question mark if it is unknown. */
export function formatKnown(value: bigint | null): string {
  return value === null ? '?' : String(value);
}

/** Formats a size for a table cell, with a question mark if it is unknown. */
export function formatSize(bytes: bigint | null): string {
  return bytes === null ? '?' : formatBytes(Number(bytes));
}

/** Formats the totals that are known, as in `['up to 3 records', '1.5 KiB']`. */
export function formatTotals({ records, bytes }: TopicTotals): string[] {
  return [...(records === null ? [] : [formatRecordBound(Number(records))]), ...(bytes === null ? [] : [formatSize(bytes)])];
}
