/** Kafka's config types. A config without a definition has the type `unknown`. */
export type ConfigType = 'unknown' | 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password';

/** Kafka's codes of config types in a DescribeConfigs response. */
export const configTypeCodes: Readonly<Record<ConfigType, number>> = {
  unknown: 0,
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};

/** Validation rule for a config value, in addition to its type. `text` completes the error message "must be ...". */
export interface ConfigRule {
  readonly text: string;
  /** True if only the default is valid, because the broker does not support any other value. */
  readonly isFixed?: true;
  accepts(value: ConfigValue): boolean;
}

/** A parsed config value: a number for int, short and double, a bigint for long, an array for list. */
export type ConfigValue = boolean | string | number | bigint | readonly string[];

/** The largest value of a `long` config, which usually means "no limit". */
export const maxLong = 9_223_372_036_854_775_807n;

/**
 * Whether a config has an effect in this version. An `inert` config is validated and stored, but has no effect. The description of the
 * config says why.
 */
export type ConfigEffect = 'acts' | 'inert';

export interface ConfigDefinition {
  readonly name: string;
  readonly type: ConfigType;
  /** Default value as text; null if there is none. */
  readonly default: string | null;
  readonly rule: ConfigRule | undefined;
  readonly effect: ConfigEffect;
  /** Description in DescribeConfigs responses and in the reference documentation. */
  readonly doc: string;
  /** True for broker configs that can be changed while the broker runs. */
  readonly dynamic: boolean;
  /** Broker configs that set the default of this topic or group config, in order of precedence. */
  readonly synonyms: readonly BrokerConfigSynonym[];
}

export interface BrokerConfigSynonym {
  readonly broker: string;
  /** Factor that converts the broker config to the unit of this config, such as 3,600,000 for hours to milliseconds. */
  readonly factor: number;
}

interface ConfigOptions {
  readonly rule?: ConfigRule;
  readonly effect?: ConfigEffect;
  readonly dynamic?: boolean;
  readonly synonyms?: readonly (string | BrokerConfigSynonym)[];
}

export function defineConfig(
  name: string,
  type: ConfigType,
  defaultValue: string | number | bigint | boolean | null,
  doc: string,
  options: ConfigOptions = {},
): ConfigDefinition {
  return {
    name,
    type,
    default: defaultValue === null ? null : String(defaultValue),
    rule: options.rule,
    effect: options.effect ?? 'acts',
    doc,
    dynamic: options.dynamic ?? false,
    synonyms: (options.synonyms ?? []).map((synonym) => (typeof synonym === 'string' ? { broker: synonym, factor: 1 } : synonym)),
  };
}

/** Indexes config definitions by name. @throws if two definitions have the same name */
export function indexByName(definitions: readonly ConfigDefinition[]): ReadonlyMap<string, ConfigDefinition> {
  const table = new Map(definitions.map((definition) => [definition.name, definition]));
  if (table.size !== definitions.length) throw new Error('two config definitions have the same name');
  return table;
}

export function atLeast(minimum: number): ConfigRule {
  return { text: `at least ${minimum}`, accepts: (value) => isNumericValue(value) && value >= minimum };
}

export function between(minimum: number, maximum: number): ConfigRule {
  return { text: `from ${minimum} to ${maximum}`, accepts: (value) => isNumericValue(value) && value >= minimum && value <= maximum };
}

export function oneOf(...words: readonly string[]): ConfigRule {
  return { text: `one of ${words.join(', ')}`, accepts: (value) => typeof value === 'string' && words.includes(value) };
}

/** Accepts lists that contain only these words. Empty lists and duplicates are valid, as in Kafka. */
export function listOfWords(...words: readonly string[]): ConfigRule {
  return {
    text: `a list of ${words.join(', ')}`,
    accepts: (value) => Array.isArray(value) && value.every((word) => words.includes(word)),
  };
}

/** Accepts only the default value. For configs of unsupported features. */
export function onlyDefault(value: string | boolean | number | readonly string[], why: string): ConfigRule {
  const wanted = toComparableText(value);
  return { text: `${wanted || 'empty'}: ${why}`, isFixed: true, accepts: (given) => toComparableText(given) === wanted };
}

/** Converts a config value to text. Sorts lists, so that the order of the elements does not matter when two values are compared. */
function toComparableText(value: ConfigValue): string {
  return Array.isArray(value) ? value.toSorted().join() : String(value);
}

export function matchingPattern(pattern: RegExp, text: string): ConfigRule {
  return { text, accepts: (value) => (Array.isArray(value) ? value : [value]).every((part) => pattern.test(String(part))) };
}

export function anyRule(...rules: readonly ConfigRule[]): ConfigRule {
  return { text: rules.map((rule) => rule.text).join(' or '), accepts: (value) => rules.some((rule) => rule.accepts(value)) };
}

function isNumericValue(value: ConfigValue): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}
