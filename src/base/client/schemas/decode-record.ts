/** Decodes records whose schemas are already known. The thread that searches records also loads this file, so it imports little. */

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

/** The schema that a key or value names, or the reason why it cannot be used. */
export type FoundSchema<Found = { readonly schema: ParsedSchema }> = Found | { readonly error: string };

/** The schemas of a record. A part that names no schema has none. */
export type RecordSchemas<Found = { readonly schema: ParsedSchema }> = { readonly [Part in RecordPart]?: FoundSchema<Found> | undefined };

/** Whether the key or the value of a record has a schema id or a GUID header. */
export function namesSchema({ key, value, headers }: RecordBytes): boolean {
  return findPayload('value', value, headers) !== undefined || findPayload('key', key, headers) !== undefined;
}

/** Decodes the parts of a record that have a schema, without a pause. */
export function decodeRecord(record: RecordBytes, schemas: RecordSchemas): DecodedRecord {
  const decode = (part: RecordPart) => {
    const found = schemas[part];
    return found === undefined || 'error' in found ? found : decodePart(found.schema, findPayload(part, record[part], record.headers)!);
  };
  return { key: decode('key'), value: decode('value') };
}
