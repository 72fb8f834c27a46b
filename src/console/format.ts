/** Formats numbers and times in the same way on all pages. */

import { pluralize } from '#notation';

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

/** Formats a duration with two units at most, such as `3 min 20 s`. */
export function formatDuration(seconds: number | null | undefined): string {
  if (seconds === null || seconds === undefined) return '-';
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 60) return `${seconds < 10 ? Number(seconds.toFixed(1)) : Math.round(seconds)} s`;
  const [size, unit, restUnit, restSize] =
    seconds < 3600
      ? ([60, 'min', 's', 1] as const)
      : seconds < 86_400
        ? ([3600, 'h', 'min', 60] as const)
        : ([86_400, 'd', 'h', 3600] as const);
  const whole = Math.floor(seconds / size);
  const rest = Math.floor((seconds % size) / restSize);
  return rest === 0 ? `${whole} ${unit}` : `${whole} ${unit} ${rest} ${restUnit}`;
}

/** Formats a time in milliseconds since 1970 as local time, with milliseconds: `2026-12-21 14:03:07.123`. */
export function formatTime(timestampMs: number | string): string {
  const date = new Date(Number(timestampMs));
  if (Number.isNaN(date.getTime())) return String(timestampMs);
  const two = (value: number) => String(value).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}

/** `1 topic`, `2,000 topics`. */
export function formatCountOf(count: number, noun: string): string {
  return pluralize(count, noun, formatCount);
}
