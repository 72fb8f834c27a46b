import { type ShownBytes, showHeader, toHex } from '#text';
import type { PartDecoder, RecordPart } from '../../../../decode/decoded.ts';
import { decodePart, type ShownRecord } from '../shown-record.ts';

/** Matches the start of a formula or an error value, also in full-width signs, and the characters that can hide such a start. */
const specialStart = /^[\s\p{C}=+\-@#'＝＋－＠−]/u;
/** The letters that a number, a date or a time can contain. */
const typedLetters = /(?:jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|sun)[a-z]*|[ap]m|[etz]/gi;
const numberFormats = ['integer', 'long', 'double'];

/** Returns the first row. Its byte order mark makes spreadsheets read the file as UTF-8. */
export function csvHeader(hasTransactions: boolean): string {
  return `\ufefftopic,partition,offset,time,key,value,headers${hasTransactions ? ',transaction' : ''}\r\n`;
}

/** Formats a record as a row of CSV (RFC 4180). Null is an empty cell, and an empty text is `""`. */
export async function recordToCsv(record: ShownRecord, decoders: Record<RecordPart, PartDecoder & { format: string }>): Promise<string> {
  const { topic, partition, offset, timestamp, headers, transaction } = record;
  const names = headers.map(([name, content]) => [name, content && withoutGuess(showHeader(name, content), content)]);
  const parts = [decoders.key, decoders.value].map(async (decoder) => {
    const decoded = await decodePart(record, decoder);
    if (decoded === undefined) return '';
    // A spreadsheet keeps 15 digits of a number.
    const isNumber = numberFormats.includes(decoder.format) && decoded.problem === undefined && /^-?[\d.]{1,15}$/.test(decoded.text);
    return isNumber ? decoded.text : toCell(withoutGuess(decoded, record[decoder.part]!));
  });
  const cells = [toCell(topic), partition, offset, toIsoTime(timestamp), ...(await Promise.all(parts))];
  cells.push(headers.length === 0 ? '' : toCell(JSON.stringify(names)));
  if (transaction !== undefined) cells.push(transaction?.state ?? '');
  return `${cells.join(',')}\r\n`;
}

/** The page marks a guessed type, but a file cannot. */
function withoutGuess({ text, guess }: ShownBytes, bytes: Uint8Array): string {
  return guess === undefined ? text : toHex(bytes);
}

/** Quotes a text. CSV has no types, so an apostrophe protects each text that a spreadsheet would convert or run. */
function toCell(text: string): string {
  const isTyped = /^(true|false)\s*$/i.test(text) || (/^(?![[{"]).*\p{Nd}/su.test(text) && !/\p{L}/u.test(text.replace(typedLetters, '')));
  return `"${isTyped || specialStart.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

function toIsoTime(timestamp: number | string): string {
  const date = new Date(Number(timestamp));
  return Number.isNaN(date.getTime()) ? String(timestamp) : date.toISOString();
}
