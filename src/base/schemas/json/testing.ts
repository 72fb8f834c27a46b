import { finishSteps } from '#util';
import { PayloadError } from '../model/errors.ts';
import type { ParsedSchema, ParseOptions } from '../model/format.ts';
import { parseJsonSchema } from './index.ts';

export const draft2020 = 'https://json-schema.org/draft/2020-12/schema';

/** Strings are JSON text already. */
function toText(json: unknown): string {
  return typeof json === 'string' ? json : JSON.stringify(json);
}

export function parse(schema: unknown, references: Record<string, unknown> = {}, options?: ParseOptions): ParsedSchema {
  const texts = Object.entries(references).map(([name, json]) => ({ name, schema: toText(json) }));
  return finishSteps(parseJsonSchema({ type: 'JSON', schema: toText(schema), references: texts }, options));
}

/** The message of the PayloadError; undefined if the value is valid. */
export function errorOf(schema: ParsedSchema, value: unknown): string | undefined {
  const bytes = Buffer.from(`..${toText(value)}..`);
  try {
    schema.validate(bytes, 2, bytes.length - 2);
    return undefined;
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    return error.message;
  }
}

export function compare(reader: ParsedSchema, writer: ParsedSchema, { readerIsNew = true, isLenient = false } = {}) {
  return finishSteps(reader.findIncompatibilities(writer, { readerIsNew, isLenient }));
}
