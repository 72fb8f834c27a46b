/** A parsed schema cannot be sent to another thread. So each task carries the schema's text, and the thread parses each text once. */
import { getHeapStatistics } from 'node:v8';
import type { ParsedSchema, SchemaText } from '#schemas/model/format.ts';
import { finishSteps } from '#util';

/**
 * Maximum total text length of the parsed schemas that are cached between tasks. A parsed schema needs up to 50 bytes per character, so the
 * cache uses at most a quarter of the heap.
 */
const maxParsedLength = Math.min(4_000_000, getHeapStatistics().heap_size_limit / 200);

export interface SentSchema {
  readonly text: SchemaText;
  /**
   * Identifies the schema text within this process. A schema id is not unique enough, because each registry and context has its own ids.
   */
  readonly serial: number;
}

const serials = new WeakMap<SchemaText, number>();
let lastSerial = 0;
const parsedSchemas = new Map<number, ParsedSchema>();
let parsedLength = 0;

/** Prepares a schema for sending to the worker thread, by adding a serial number. Runs on the main thread. */
export function toSentSchema(text: SchemaText): SentSchema {
  if (!serials.has(text)) serials.set(text, ++lastSerial);
  return { text, serial: serials.get(text)! };
}

/** Parses a schema in the worker thread, and caches the result. Loads the code for the schema formats on first use. */
export async function parseOnce({ text, serial }: SentSchema): Promise<ParsedSchema> {
  if (!parsedSchemas.has(serial)) {
    const { parseSchema } = await import('#schemas/formats.ts');
    if (parsedLength + textLengthOf(text) > maxParsedLength) {
      parsedSchemas.clear();
      parsedLength = 0;
    }
    parsedSchemas.set(serial, finishSteps(parseSchema(text, { isRegistered: true })));
    parsedLength += textLengthOf(text);
  }
  return parsedSchemas.get(serial)!;
}

export function textLengthOf({ schema, references }: SchemaText): number {
  // Add a fixed overhead per schema, so that the size limit also bounds the number of tiny schemas.
  return references.reduce((sum, reference) => sum + reference.schema.length, schema.length + 1_000);
}
