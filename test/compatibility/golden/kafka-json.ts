import { errorName, type Message, zeroUuid } from '#protocol';

type Field = Message['fields'][string];
type Json = null | boolean | string | JsonNumber | Json[] | { [name: string]: Json };

/** A JSON number, stored as text because a JavaScript number cannot represent every int64. */
class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Suffix of JSON fields for record batches. Kafka's JSON contains only the size of the batches, not their content. */
const recordsSuffix = /SizeInBytes$/;

/** The value that replaces record batches in a decoded message. Kafka's JSON contains only the size of the batches. */
export interface RecordsSize {
  readonly sizeInBytes: number;
}

export function parseJson(text: string): Json {
  return JSON.parse(text, (_name, value, context?: { source?: string }) =>
    typeof value === 'number' ? new JsonNumber(context!.source!) : value,
  );
}

/**
 * Builds the expected decoded value from the output of Kafka's JSON converter, which omits unset tagged fields and fields that the version
 * does not have.
 */
export function expectedValue(fields: Message['fields'], json: { [name: string]: Json }): Record<string, unknown> {
  const unknown = Object.keys(json).filter((name) => fields[name.replace(recordsSuffix, '')] === undefined);
  if (unknown.length > 0) throw new Error(`Kafka's JSON contains fields that the message schema in src/base/protocol lacks: ${unknown}`);
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => {
      const jsonValue = json[field.kind === 'records' ? `${name}SizeInBytes` : name];
      return [name, jsonValue === undefined ? defaultValue(field) : fieldValue(field, jsonValue)];
    }),
  );
}

function fieldValue(field: Field, json: Json): unknown {
  if (json === null) return null;
  switch (field.kind) {
    case 'struct':
      return expectedValue(field.fields!, json as { [name: string]: Json });
    case 'array':
      return (json as Json[]).map((element) => fieldValue(field.element!, element));
    case 'bytes':
      return Buffer.from(json as string, 'base64');
    case 'records':
      return { sizeInBytes: Number((json as JsonNumber).text) } satisfies RecordsSize;
    case 'int64':
      return BigInt((json as JsonNumber).text);
    case 'errorCode':
      return errorName(Number((json as JsonNumber).text));
    case 'bool':
    case 'string':
    case 'uuid':
      return json;
    default:
      return Number((json as JsonNumber).text);
  }
}

function defaultValue(field: Field): unknown {
  if (field.explicitDefault !== undefined) return field.explicitDefault;
  switch (field.kind) {
    case 'struct':
      return expectedValue(field.fields!, {});
    case 'array':
      return [];
    case 'bytes':
      return Buffer.alloc(0);
    case 'records':
      return field.nullable ? null : { sizeInBytes: 0 };
    case 'int64':
      return 0n;
    case 'errorCode':
      return 'NONE';
    case 'bool':
      return false;
    case 'string':
      return '';
    case 'uuid':
      return zeroUuid;
    default:
      return 0;
  }
}

/** Replaces the record batches in a decoded message by their size, for comparison with {@link expectedValue}. */
export function withRecordsAsSizes(fields: Message['fields'], value: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withSizes(fields[name]!, one)]));
}

function withSizes(field: Field, value: unknown): unknown {
  if (value === null) return null;
  if (field.kind === 'records') return { sizeInBytes: (value as Buffer).length } satisfies RecordsSize;
  if (field.kind === 'array') return (value as unknown[]).map((element) => withSizes(field.element!, element));
  if (field.kind === 'struct') return withRecordsAsSizes(field.fields!, value as Record<string, unknown>);
  return value;
}
