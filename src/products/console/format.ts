/** Formats numbers and times in the same way on all pages. */

import { formatBytes, formatRecordBound, pluralize } from '#text';

const counts = new Intl.NumberFormat('en');

/** Formats an integer of the HTTP API with thousands separators. `-` if it is unknown. */
export function formatCount(value: number | string | null | undefined): string {
  if (value === null || value === undefined) return '-';
  return counts.format(typeof value === 'string' ? BigInt(value) : value);
}

/** Formats a large number so that it is quick to read while it changes: `950`, `12.3 K` or `3.1 M`. */
export function formatShortCount(value: number): string {
  if (value < 10_000) return counts.format(value);
  return value < 1_000_000 ? `${(value / 1_000).toFixed(1)} K` : `${(value / 1_000_000).toFixed(1)} M`;
}

/** Formats a rate: `0`, `0.4`, `12` or `1,234`. */
export function formatRate(perSecond: number | undefined): string {
  if (perSecond === undefined) return '-';
  return perSecond > 0 && perSecond < 10 ? perSecond.toFixed(1) : counts.format(Math.round(perSecond));
}

/** Formats bytes per second, such as `1.5 MiB/s`. */
export function formatByteRate(perSecond: number): string {
  return `${formatBytes(Math.ceil(perSecond))}/s`;
}

export { formatDuration } from '#text';

/** Formats a time in milliseconds since 1970 as local time, with milliseconds: `2026-12-21 14:03:07.123`. */
export function formatTime(timestampMs: number | string): string {
  const date = new Date(Number(timestampMs));
  if (Number.isNaN(date.getTime())) return String(timestampMs);
  const two = (value: number) => String(value).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}

/** Formats a difference of offsets: `up to 1,001 records`. It is null while a partition has no leader. */
export function formatMaxRecords(offsets: number | string | null | undefined): string {
  return offsets === null || offsets === undefined ? 'an unknown number of records' : formatRecordBound(Number(offsets), formatCount);
}

/** Formats a count with its noun: `1 topic`, `2,000 topics`. */
export function formatCountOf(count: number, noun: string): string {
  return pluralize(count, noun, formatCount);
}
