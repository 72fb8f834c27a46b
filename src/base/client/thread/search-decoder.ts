/** Decodes records in the thread that searches them. */

import type { LogRecord } from '#protocol/records/index.ts';
import type { ParsedSchema } from '#schemas/model/format.ts';
import { findPayload, idPrefixLength, type RecordPart, type SchemaId } from '#schemas/model/wire.ts';
import type { DecodedRecord } from '#text';
import { decodeRecord, recordParts } from '../schemas/decode-record.ts';
import { parseOnce, type SentSchema } from './sent-schemas.ts';

/** Maximum number of unknown schema ids that one search task reports. Keys and values are counted separately. */
export const maxUnknownIds = 100;
/** CPU time after which a search task stops decoding, so that other users' searches can run. */
const maxDecodingMs = 200;

export interface UnknownSchema {
  readonly part: RecordPart;
  readonly id: SchemaId;
}

/** A schema that the searching client is allowed to read. */
export interface SearchSchema extends UnknownSchema, SentSchema {}

/** Decodes the records of one search task. If the task lacks the schema for a record, the decoder collects the schema id. */
export class SearchDecoder {
  readonly #schemas = { key: new Map<SchemaId, ParsedSchema>(), value: new Map<SchemaId, ParsedSchema>() };
  readonly #unknown = { key: new Set<SchemaId>(), value: new Set<SchemaId>() };
  #startedAt = process.threadCpuUsage();
  #hasDecoded = false;

  /** Creates a decoder. Loads the code for the schema formats only if `schemas` is not empty. */
  static async create(schemas: readonly SearchSchema[]): Promise<SearchDecoder> {
    const decoder = new SearchDecoder();
    for (const schema of schemas) decoder.#schemas[schema.part].set(schema.id, await parseOnce(schema));
    decoder.#startedAt = process.threadCpuUsage();
    return decoder;
  }

  get unknown(): UnknownSchema[] {
    return recordParts.flatMap((part) => Array.from(this.#unknown[part], (id) => ({ part, id })));
  }

  /** Whether the task has used up its CPU time for decoding, and should stop after the current record. */
  get isOverdue(): boolean {
    if (!this.#hasDecoded) return false;
    const { user, system } = process.threadCpuUsage(this.#startedAt);
    return user + system > maxDecodingMs * 1000;
  }

  /** Decodes the key and the value, if the task has their schemas. */
  decode(record: LogRecord): DecodedRecord {
    const decoded = decodeRecord(record, { key: this.#find('key', record), value: this.#find('value', record) });
    this.#hasDecoded = decoded.key !== undefined || decoded.value !== undefined;
    return decoded;
  }

  #find(part: RecordPart, record: LogRecord): { schema: ParsedSchema } | undefined {
    const id = findPayload(part, record[part], record.headers)?.id;
    if (id === undefined) return undefined;
    const schema = this.#schemas[part].get(id);
    if (schema === undefined && this.#unknown[part].size < maxUnknownIds) this.#unknown[part].add(id);
    return schema && { schema };
  }
}

/**
 * Whether any record in a decompressed batch may have a schema id. This check is several times faster than parsing the records, so
 * searching records without schemas stays fast. It does not validate the records.
 */
export function mayNameSchemas(records: Buffer): boolean {
  if (records.includes('_schema_id')) return true;
  let at = 0;
  const readVarint = () => {
    let value = 0;
    for (let shift = 0; at < records.length; shift += 7) {
      const byte = records[at++]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return (value >>> 1) ^ -(value & 1);
  };
  while (at < records.length) {
    const size = readVarint();
    if (size < 0) return true;
    const end = at + size;
    at++; // attributes
    readVarint(); // timestamp delta
    readVarint(); // offset delta
    const keySize = readVarint();
    if (keySize >= idPrefixLength && records[at] === 0) return true;
    at += Math.max(0, keySize);
    if (readVarint() >= idPrefixLength && records[at] === 0) return true;
    at = end;
  }
  return false;
}
