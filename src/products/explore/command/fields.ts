/** Splits the results of a service into fields, so that a comparison can ignore single ones. */

import type { ReadRecord } from '#embed/explorer-interface.ts';
import { unknownSchema } from '#schemas/formats.ts';
import { PayloadError } from '#schemas/model/errors.ts';
import { shortText } from '#util';

/** An output record, or a line of the dump. */
export type Result = Pick<ReadRecord, 'key' | 'value' | 'keyBytes' | 'valueBytes'>;

const maxLength = 140;
/** A control character other than a tab or line break, or bytes that are not UTF-8. */
const binary = /[^\P{Cc}\s]|\uFFFD/u;

export function resultOfLine(line: string): Result {
  return { key: null, keyBytes: null, value: line, valueBytes: Buffer.from(line) };
}

/**
 * Returns the fields of a key and a value by their paths, such as `value.order.id`. Each field is JSON text. A record with a registered
 * schema is JSON already. The fields of other Protobuf messages have numbers, and so do the columns or words of text.
 */
export function fieldsOf(result: Result): Map<string, string> {
  const fields = new Map<string, string>();
  const add = (place: string, given: unknown): void => {
    // Parse JSON within a string too, because an outbox often stores its payload that way.
    const value = typeof given === 'string' ? (parseStructure(given) ?? given) : given;
    if (typeof value === 'object' && value !== null) for (const [name, inner] of Object.entries(value)) add(`${place}.${name}`, inner);
    else fields.set(place, JSON.stringify(value));
  };
  const split = (text: string | null) => text && (parseStructure(text) ?? text.split(/[|\t]/.test(text) ? /[|\t]/ : /[\s,;=]+/));
  add('key', split(textOf(result.key, result.keyBytes)));
  add('value', split(textOf(result.value, result.valueBytes)));
  return fields;
}

/** @param compared its fields that are not ignored. A long record shows only these */
export function formatResult(result: Result, compared: readonly [place: string, value: string][]): string {
  const [key, value] = [textOf(result.key, result.keyBytes), textOf(result.value, result.valueBytes)];
  const whole = JSON.stringify(key === null ? value : `${key}: ${value}`).replaceAll('\\"', '"');
  if (whole.length <= maxLength) return whole;
  const fields = compared.flatMap(([place, text]) => (text === 'null' ? [] : `${place.split('.').at(-1)}=${text}`)).join(' ');
  return `{${shortText(fields, maxLength)}}`;
}

/** Whether a field is a number that a database may have generated. */
export function isGeneratedId(place: string, value: string): boolean {
  return /^"?\d+"?$/.test(value) && /^key\.0$|[._]id$|[a-z]I[dD]$/.test(place);
}

/** Whether a field seems to hold the partition or offset of an input record, which faults change. */
export function isPosition(place: string): boolean {
  return /(partition|offset)$/i.test(place);
}

/** Whether a field contains a UUID, or a similar long run of digits and letters. */
export function isRandomId(value = ''): boolean {
  return /[\da-f]{8}-[\da-f-]{27}|(?=[a-z]*\d)(?=\d*[a-z])[\da-z]{20}/i.test(value);
}

/** Returns binary data as JSON if it is a Protobuf message, and otherwise as hexadecimal digits. */
function textOf(text: string | null, bytes: Buffer | null): string | null {
  // A Protobuf message with long strings may have no other control character than the line break at its start, the tag of field 1.
  if (text === null || !(binary.test(text) || (text.startsWith('\n') && parseStructure(text) === undefined))) return text;
  try {
    return unknownSchema.decode(bytes!);
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    return `0x${bytes!.toString('hex')}`;
  }
}

function parseStructure(text: string): object | undefined {
  try {
    return /^\s*[{[]/.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}
