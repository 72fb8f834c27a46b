import { finishSteps } from '#util';
import type { ParsedSchema, ParseOptions } from '../model/format.ts';
import { parseAvro } from './index.ts';

/** Parses a schema. A string that starts like JSON or a comment is the text of the schema. Any other value is converted to JSON. */
export function avro(schema: unknown, references: readonly unknown[] = [], options?: ParseOptions): ParsedSchema {
  const referenced = references.map((reference, index) => ({ name: `r${index}`, schema: textOf(reference) }));
  return finishSteps(parseAvro({ type: 'AVRO', schema: textOf(schema), references: referenced }, options));
}

function textOf(schema: unknown): string {
  return typeof schema === 'string' && /^\s*["[{/]/.test(schema) ? schema : JSON.stringify(schema);
}

/** A record schema. A field is its type, or its attributes in `field()`. */
export function record(name: string, fields: Record<string, unknown>, attributes: object = {}): object {
  const list = Object.entries(fields).map(([name, type]) => ({ name, ...(type instanceof Map ? Object.fromEntries(type) : { type }) }));
  return { type: 'record', name, fields: list, ...attributes };
}

/** A field with attributes, for {@link record}. */
export function field(type: unknown, attributes: object): Map<string, unknown> {
  return new Map(Object.entries({ type, ...attributes }));
}

export const array = (items: unknown) => ({ type: 'array', items });
export const map = (values: unknown) => ({ type: 'map', values });
export const enumOf = (name: string, symbols: readonly string[], attributes: object = {}) => ({
  type: 'enum',
  name,
  symbols,
  ...attributes,
});
export const fixed = (name: string, size: number, attributes: object = {}) => ({ type: 'fixed', name, size, ...attributes });
export const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
