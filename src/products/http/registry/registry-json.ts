/** The JSON of Confluent's API. */
import Type from 'typebox';
import { mapOf, nullable, text } from '../route/schemas.ts';

const maxItems = 1_000;
const name = text('identifier');
const names = Type.Array(name, { maxItems });
const int32 = Type.Integer({ minimum: -1, maximum: 2 ** 31 - 1 });
const properties = mapOf('identifier', text('data'), { maxProperties: maxItems });
const some = <Keys extends Parameters<typeof Type.Object>[0]>(keys: Keys) => Type.Partial(Type.Object(keys));

const Metadata = some({ tags: mapOf('identifier', names, { maxProperties: maxItems }), properties, sensitive: names });
const Rule = some({
  name,
  doc: text('data'),
  kind: name,
  mode: name,
  type: name,
  tags: names,
  params: properties,
  expr: text('data'),
  onSuccess: name,
  onFailure: name,
  disabled: Type.Boolean(),
});
const Rules = Type.Array(Rule, { maxItems });
const RuleSet = some({ migrationRules: Rules, domainRules: Rules, encodingRules: Rules });
const References = Type.Array(Type.Object({ name, subject: name, version: int32 }), { maxItems });

export const SchemaRequestJson = some({
  schema: text('data'),
  schemaType: name,
  references: References,
  metadata: Metadata,
  ruleSet: RuleSet,
  id: int32,
  guid: text('identifier', { pattern: '^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$' }),
  version: int32,
});

/** Null removes a key. */
export const ConfigJson = some({
  compatibility: nullable(name),
  compatibilityLevel: nullable(name),
  alias: nullable(name),
  normalize: nullable(Type.Boolean()),
  validateFields: nullable(Type.Boolean()),
  validateNewSchemas: nullable(Type.Boolean()),
  validateRules: nullable(Type.Boolean()),
  compatibilityGroup: nullable(name),
  compatibilityPolicy: nullable(name),
  defaultMetadata: nullable(Metadata),
  overrideMetadata: nullable(Metadata),
  defaultRuleSet: nullable(RuleSet),
  overrideRuleSet: nullable(RuleSet),
});

/**
 * Creates a response schema with the given keys, whose values may have any type. The registry's interface already defines the types, and
 * the routes pass its results on.
 */
function withKeys(...keys: readonly string[]) {
  return Type.Unsafe<object>(some(Object.fromEntries(keys.map((key) => [key, Type.Unknown()]))));
}

const contentKeys = ['guid', 'schemaType', 'references', 'metadata', 'ruleSet', 'schema'];
export const RegisteredJson = withKeys('id', 'version', ...contentKeys, 'warning');
export const VersionJson = withKeys('subject', 'version', 'id', 'deleted', 'aliases', ...contentKeys);
export const SchemaJson = withKeys('subject', 'version', 'maxId', ...contentKeys);
export const ConfigResponseJson = Type.Unsafe<object>({ type: 'object' });
export const Names = Type.Array(Type.String());
export const Numbers = Type.Array(Type.Integer());

const flag = Type.Boolean();
const parameters = {
  deleted: flag,
  deletedOnly: flag,
  deletedAsNegative: flag,
  latestOnly: flag,
  aliases: flag,
  normalize: flag,
  verbose: flag,
  fetchMaxId: flag,
  permanent: flag,
  force: flag,
  defaultToGlobal: flag,
  subject: name,
  subjectPrefix: name,
  format: name,
  key: names,
  value: Type.Array(text('data'), { maxItems }),
  offset: Type.Integer({ minimum: 0 }),
  /** A negative limit means no limit. */
  limit: Type.Integer(),
};

/** Builds the schema of a query string in which all the selected parameters are optional. */
export function queryWith<const Name extends keyof typeof parameters>(...selected: readonly Name[]) {
  const keys = Object.fromEntries(selected.map((each) => [each, Type.Optional(parameters[each])]));
  return Type.Object(keys as { [Each in Name]: Type.TOptional<(typeof parameters)[Each]> });
}

export const subjectParameter = text('identifier', { minLength: 1 });
