/**
 * Decodes records whose schemas are already known. This file has few imports, because the worker thread that searches records also loads
 * it.
 */

import type { ParsedSchema } from '#schemas/model/format.ts';
import { findPayload, type RecordPart } from '#schemas/model/wire.ts';
import type { DecodedRecord } from '#text';
import { decodePart } from './payload-tasks.ts';

export const recordParts = ['key', 'value'] as const;

/** The parts of a record that decoding needs. */
export interface RecordBytes {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** The schema that a key or value refers to, or the reason why that schema cannot be used. */
export type FoundSchema<Found = { readonly schema: ParsedSchema }> = Found | { readonly error: string };

/** The schemas of a record's key and value. A key or value without a schema id has no schema. */
export type RecordSchemas<Found = { readonly schema: ParsedSchema }> = { readonly [Part in RecordPart]?: FoundSchema<Found> | undefined };

/** Whether the key or the value of a record has a schema id or a GUID header. */
export function namesSchema({ key, value, headers }: RecordBytes): boolean {
  return findPayload('value', value, headers) !== undefined || findPayload('key', key, headers) !== undefined;
}

/** Synchronously decodes the key and the value of a record, if they have a schema. */
export function decodeRecord(record: RecordBytes, schemas: RecordSchemas): DecodedRecord {
  const decode = (part: RecordPart) => {
    const found = schemas[part];
    return found === undefined || 'error' in found ? found : decodePart(found.schema, findPayload(part, record[part], record.headers)!);
  };
  return { key: decode('key'), value: decode('value') };
}
