import Type, { type TSchema, type TSchemaOptions, type TStringOptions } from 'typebox';
import { type ErrorName, maxBytesOfKind } from '#protocol';

/** Schemas that many routes use. */

/**
 * The kind of a string in a request. The kind determines the maximum length. `data` is the content of a record or a token, and is limited
 * only by the request size. All other kinds correspond to strings in Kafka's protocol.
 */
export type TextKind = keyof typeof maxBytesOfKind | 'data';

/**
 * A string in a request. Its kind determines its maximum length in bytes of UTF-8.
 * @param options.x-error the error if the string is too long. Default: INVALID_TOPIC_EXCEPTION for topics, otherwise INVALID_REQUEST
 */
export function text(kind: TextKind, options: TStringOptions & { 'x-error'?: ErrorName } = {}) {
  return Type.String({ 'x-kind': kind, ...(kind !== 'data' && { maxLength: maxBytesOfKind[kind] }), ...options });
}

/** Schema of a map in a request: an object whose keys the client chooses. */
export function mapOf<Value extends TSchema>(keys: TextKind, values: Value, options: TSchemaOptions & { maxProperties: number }) {
  return Type.Record(Type.String(), values, { propertyNames: text(keys), ...options });
}

/** Maximum length of lists of partitions, offsets or ACLs in a request. */
export const maxListItems = 10_000;

export const Int64 = Type.Unsafe<bigint | number | string>({
  title: 'Int64',
  description: 'An integer. Above 2^53 it is a string, because many JSON parsers would round it',
  anyOf: [{ type: 'integer' }, { type: 'string' }],
});

export function nullable<T extends TSchema>(schema: T, description?: string) {
  return Type.Union([schema, Type.Null()], description === undefined ? {} : { description });
}

/** The query parameter `dryRun`, for changes that Kafka can validate without making them. */
export const dryRun = Type.Optional(Type.Boolean({ description: 'Check the request, but change nothing' }));

/** New values of settings by name. */
export const SettingChanges = settingChanges({ 'retention.ms': '3600000' });

/** New values of settings by name, with an example. */
export function settingChanges(example: Readonly<Record<string, string>>) {
  return mapOf('configName', Type.Union([text('text'), Type.Number(), Type.Boolean(), Type.Null()]), {
    maxProperties: 1_000,
    description: `New values by name, such as \`${JSON.stringify(example)}\`. Durations and sizes can have a unit, as in \`7d\` or \`1GiB\`. \`null\` resets a setting to its default`,
    examples: [example],
  });
}

/** Creates the schema of a string that must be one of `values`. */
export function oneOf<T extends string>(values: readonly T[], description?: string) {
  return Type.Unsafe<T>({ type: 'string', enum: [...values], ...(description !== undefined && { description }) });
}
