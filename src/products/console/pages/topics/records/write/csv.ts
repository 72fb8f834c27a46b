import { showHeader } from '#text';
import type { ShownRecord } from '../shown-record.ts';

/** The byte order mark makes spreadsheets read the file as UTF-8. */
export const csvHeader = '\ufefftopic,partition,offset,time,key,value,headers\r\n';

/** Matches text that a spreadsheet would run as a formula. */
const formula = /^[=+\-@\t]/;

/**
 * Formats a record as a row of CSV (RFC 4180). Null is an empty cell, and an empty text is `""`.
 * @param decode converts a key or a value to text
 */
export function recordToCsv(record: ShownRecord, decode: (bytes: Uint8Array, part: 'key' | 'value') => string): string {
  const { topic, partition, offset, timestamp, key, value, headers } = record;
  const names = headers.map(([name, content]) => [name, content && showHeader(name, content).text]);
  const cells = [
    topic,
    partition,
    offset,
    toIsoTime(timestamp),
    key === null ? '' : toCell(decode(key, 'key')),
    value === null ? '' : toCell(decode(value, 'value')),
    headers.length === 0 ? '' : toCell(JSON.stringify(names)),
  ];
  return `${cells.join(',')}\r\n`;
}

function toCell(text: string): string {
  const isSafe = !formula.test(text) || /^-?[\d.]+$/.test(text);
  return `"${isSafe ? '' : "'"}${text.replaceAll('"', '""')}"`;
}

function toIsoTime(timestamp: number | string): string {
  const date = new Date(Number(timestamp));
  return Number.isNaN(date.getTime()) ? String(timestamp) : date.toISOString();
}
