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

/**
 * Validation rule for a config value, in addition to its type. `text` completes the error message "must be ...". A rule rejects only values
 * that Apache Kafka rejects too, or that put data or access control at risk. Other unsupported values are replaced by a {@link
 * Substitution}.
 */
export interface ConfigRule<Word extends string = string> {
  readonly text: string;
  /** True if only the default is valid, because the broker does not support any other value. */
  readonly isFixed?: true;
  /** The allowed values, if the config is an enumeration. */
  readonly words?: readonly Word[];
  accepts(value: ConfigValue): boolean;
}

/**
 * Replaces a config value that is valid in Kafka but unsupported here. Each replacement causes a warning, and must not weaken security,
 * durability or retention.
 */
export interface Substitution {
  readonly reason: string;
  /** Returns the value that takes effect, which is usually `value` itself. Returns undefined if the default takes effect. */
  apply(value: ConfigValue): ConfigValue | undefined;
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

/**
 * The most specific level at which a broker config can be set. `listener` allows the prefix `listener.name.NAME.`. `mechanism` also allows
 * a SASL mechanism after that prefix. If the scope does not allow a prefix, code cannot read the config with it, and setting it causes a
 * warning.
 */
export type ConfigScope = 'broker' | 'listener' | 'mechanism';

/**
 * Who may set a config that holds private state of the cluster. `controller`: no request can set it. `broker`: only brokers, also on an
 * open cluster. `admin`: brokers, and tools whose user has ALTER on the cluster. Removing any kind needs ALTER on the cluster too, and
 * AlterConfigs keeps them if the request omits them.
 */
export type PrivateConfigWriter = 'controller' | 'broker' | 'admin';

export const perListener = { scope: 'listener' } as const;
export const perMechanism = { scope: 'mechanism' } as const;

export interface ConfigDefinition<
  Name extends string = string,
  Value = unknown,
  Synonym extends string = string,
  Scope extends ConfigScope = ConfigScope,
> {
  readonly name: Name;
  /** The TypeScript type of the parsed value. This field exists only at compile time. */
  readonly types?: { readonly value: Value };
  readonly type: ConfigType;
  /** Default value as text; null if there is none. */
  readonly default: string | null;
  readonly rule: ConfigRule | undefined;
  readonly substitution: Substitution | undefined;
  readonly effect: ConfigEffect;
  /** Description in DescribeConfigs responses and in the reference documentation. */
  readonly doc: string;
  /** True for broker configs that can be changed while the broker runs. */
  readonly dynamic: boolean;
  /** Set if the config is private state of the cluster, and not a setting for users. */
  readonly privateTo: PrivateConfigWriter | undefined;
  readonly scope: Scope;
  /** Broker configs that set the default of this topic or group config, in order of precedence. */
  readonly synonyms: readonly BrokerConfigSynonym<Synonym>[];
}

export interface BrokerConfigSynonym<Name extends string = string> {
  readonly broker: Name;
  /** Factor that converts the broker config to the unit of this config, such as 3,600,000 for hours to milliseconds. */
  readonly factor: number;
}

interface ConfigOptions<Word extends string, Synonym extends string, Scope extends ConfigScope> {
  readonly rule?: ConfigRule<Word>;
  readonly substitution?: Substitution;
  readonly effect?: ConfigEffect;
  readonly dynamic?: boolean;
  readonly privateTo?: PrivateConfigWriter;
  readonly scope?: Scope;
  readonly synonyms?: readonly (Synonym | BrokerConfigSynonym<Synonym>)[];
}

/** The TypeScript type of a parsed value of this config type. A `long` is clamped to the range of safe integers. */
type ValueOfType<Type extends ConfigType, Word> = Type extends 'boolean'
  ? boolean
  : Type extends 'int' | 'short' | 'long' | 'double'
    ? number
    : Type extends 'list'
      ? readonly string[]
      : Word;

export function defineConfig<
  Name extends string,
  Type extends ConfigType,
  Default extends string | number | bigint | boolean | null,
  Word extends string = string,
  Synonym extends string = never,
  Scope extends ConfigScope = 'broker',
>(
  name: Name,
  type: Type,
  defaultValue: Default,
  doc: string,
  options: ConfigOptions<Word, Synonym, Scope> = {},
): ConfigDefinition<Name, ValueOfType<Type, Word> | (Default extends null ? undefined : never), Synonym, NoInfer<Scope>> {
  return {
    name,
    type,
    default: defaultValue === null ? null : String(defaultValue),
    rule: options.rule,
    substitution: options.substitution,
    effect: options.effect ?? 'acts',
    doc,
    dynamic: options.dynamic ?? false,
    privateTo: options.privateTo,
    scope: options.scope ?? ('broker' as Scope),
    synonyms: (options.synonyms ?? []).map((synonym) => (typeof synonym === 'string' ? { broker: synonym, factor: 1 } : synonym)),
  };
}

/** The types of the values in a list of definitions, by name. */
export type ValuesOf<Definitions extends readonly ConfigDefinition[]> = {
  readonly [Definition in Definitions[number] as Definition['name']]: NonNullable<Definition['types']>['value'];
};

/** The names of the config definitions whose scope is `Scope`. */
export type NamesWithScope<Definitions extends readonly ConfigDefinition[], Scope extends ConfigScope> = Extract<
  Definitions[number],
  { readonly scope: Scope }
>['name'];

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

export function oneOf<const Word extends string>(...words: readonly Word[]): ConfigRule<Word> {
  return { text: `one of ${words.join(', ')}`, words, accepts: (value) => words.some((word) => word === value) };
}

/** Like {@link oneOf}, but ignores the case of the value. `words` must be in lower case. */
export function oneOfInAnyCase<const Word extends string>(...words: readonly Word[]): ConfigRule<Word> {
  const rule = oneOf(...words);
  return { ...rule, accepts: (value) => rule.accepts(String(value).toLowerCase()) };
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

/** Clamps a number to this range. */
export function nearestIn(minimum: number, maximum = Number.POSITIVE_INFINITY): Substitution {
  return {
    reason: `this broker supports values from ${minimum}${maximum < Number.POSITIVE_INFINITY ? ` to ${maximum}` : ''}`,
    apply: (value) => (Number(value) < minimum ? minimum : Number(value) > maximum ? maximum : value),
  };
}

/**
 * Like {@link nearestIn}, but replaces 0 and negative numbers with the default, because they mean "not set". Clamping them would give a
 * timeout of 1 ms, which would not work.
 */
export function positiveIn(minimum = 1, maximum?: number): Substitution {
  const { reason, apply } = nearestIn(minimum, maximum);
  return { reason, apply: (value) => (Number(value) > 0 ? apply(value) : undefined) };
}

/** Creates a substitution that ignores the configured value and always uses the default. */
export function alwaysDefault(reason: string): Substitution {
  return { reason, apply: () => undefined };
}

/** Omits the unsupported elements of a list. */
export function onlyElements(isSupported: (element: string) => boolean, reason: string): Substitution {
  return { reason, apply: (value) => (value as readonly string[]).filter(isSupported) };
}

function isNumericValue(value: ConfigValue): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}
