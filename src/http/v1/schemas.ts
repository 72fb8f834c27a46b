import Type, { type TSchema } from 'typebox';

/** Schemas that many routes use. */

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
  return Type.Record(Type.String(), Type.Union([Type.String(), Type.Number(), Type.Boolean(), Type.Null()]), {
    description: `New values by name, such as \`${JSON.stringify(example)}\`. \`null\` resets a setting to its default`,
    examples: [example],
  });
}

/** One of several strings. */
export function oneOf<T extends string>(values: readonly T[], description?: string) {
  return Type.Unsafe<T>({ type: 'string', enum: [...values], ...(description !== undefined && { description }) });
}
