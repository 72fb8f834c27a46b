/**
 * A schema registry, with the names and shapes of Confluent's REST API. Implemented by the built-in registry and by the client for external
 * registries.
 */
import type { SchemaType } from './format.ts';
import type { SchemaId } from './wire.ts';

export const compatibilityLevels = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export type CompatibilityLevel = (typeof compatibilityLevels)[number];

/** With LENIENT, optional properties may be added to and removed from each object of a JSON schema. */
export const compatibilityPolicies = ['STRICT', 'LENIENT'] as const;

export const modes = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const;
export type Mode = (typeof modes)[number];

export type Version = number | 'latest';

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  /** -1 in a request means the latest version. */
  readonly version: number;
}

export interface SchemaMetadata {
  readonly tags?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly properties?: Readonly<Record<string, string>> | undefined;
  readonly sensitive?: readonly string[] | undefined;
}

/** A rule of a schema's rule set. Clients execute rules, and the registry only stores them. */
export type Rule = Readonly<Record<string, unknown>>;

export interface RuleSet {
  readonly migrationRules?: readonly Rule[] | undefined;
  readonly domainRules?: readonly Rule[] | undefined;
  readonly encodingRules?: readonly Rule[] | undefined;
}

/** A schema in a request. `id`, `guid` and `version` are for the mode IMPORT. */
export interface SchemaRequest {
  readonly schema?: string | undefined;
  /** Default: AVRO. */
  readonly schemaType?: string | undefined;
  readonly references?: readonly SchemaReference[] | undefined;
  readonly metadata?: SchemaMetadata | undefined;
  readonly ruleSet?: RuleSet | undefined;
  readonly id?: number | undefined;
  readonly guid?: string | undefined;
  readonly version?: number | undefined;
}

/** The content that determines the id of a schema. Empty parts are absent. */
export interface SchemaContent {
  readonly schemaType: SchemaType;
  readonly references?: readonly SchemaReference[] | undefined;
  readonly metadata?: SchemaMetadata | undefined;
  readonly ruleSet?: RuleSet | undefined;
  readonly schema: string;
}

/** A version of a subject. A subject outside the default context has the form `:.context:name`. */
export interface SubjectVersion extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Absent in registries before Confluent 8. */
  readonly guid?: string | undefined;
  /** Only present if the version is soft-deleted. */
  readonly deleted?: true | undefined;
  /**
   * The subjects that are aliases of this subject. Only present in the results of a list request with the option {@link
   * RegistryOptions.aliases}.
   */
  readonly aliases?: readonly string[] | undefined;
}

/** The result of a registration. */
export interface Registration extends SubjectVersion {
  /** False if the subject already had the schema. */
  readonly isNew?: boolean;
  /** For a new schema: a warning that validation ignores one of its patterns, or can be too expensive for large records. */
  readonly warning?: string | undefined;
}

/** A change of a config. Null removes a property. */
export type ConfigChange = { readonly [Name in keyof RegistryConfig]?: RegistryConfig[Name] | null };

export interface RegistryConfig {
  readonly compatibilityLevel?: CompatibilityLevel | undefined;
  readonly alias?: string | undefined;
  readonly normalize?: boolean | undefined;
  readonly validateFields?: boolean | undefined;
  /** If false, the registry accepts new schemas with mistakes that do not affect the data. */
  readonly validateNewSchemas?: boolean | undefined;
  readonly validateRules?: boolean | undefined;
  readonly compatibilityGroup?: string | undefined;
  readonly compatibilityPolicy?: (typeof compatibilityPolicies)[number] | undefined;
  readonly defaultMetadata?: SchemaMetadata | undefined;
  readonly overrideMetadata?: SchemaMetadata | undefined;
  readonly defaultRuleSet?: RuleSet | undefined;
  readonly overrideRuleSet?: RuleSet | undefined;
}

/** The query parameters of the REST API. Each method uses only the parameters that its REST route supports. */
export interface RegistryOptions {
  /** Include soft-deleted versions. */
  readonly deleted?: boolean | undefined;
  readonly deletedOnly?: boolean | undefined;
  /** Default for listing subjects: `:*:`, which means all contexts. Default for listing schemas: the default context. */
  readonly subjectPrefix?: string | undefined;
  /** Only for the built-in registry: omit a subject if all of its versions have an {@link owner}. */
  readonly withoutOwner?: boolean | undefined;
  readonly latestOnly?: boolean | undefined;
  /**
   * Also list the target subject of each alias that starts with the subject prefix. The result includes the name of the alias. Older
   * registries ignore this option.
   */
  readonly aliases?: boolean | undefined;
  readonly normalize?: boolean | undefined;
  /**
   * The format of the returned schema. `serialized` returns a Protobuf schema as a FileDescriptorProto in base64. `resolved` returns an
   * Avro schema with its referenced types inlined.
   */
  readonly format?: string | undefined;
  /** A subject that selects the context in which a schema id is looked up. */
  readonly subject?: string | undefined;
  readonly fetchMaxId?: boolean | undefined;
  readonly permanent?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly defaultToGlobal?: boolean | undefined;
  /**
   * The result of an earlier {@link SchemaRegistry.resolveSubject} call, which the caller has used for its authorization check. The
   * registry uses this subject even if the alias has changed since.
   */
  readonly resolvedSubject?: string | undefined;
  /**
   * The user whose storage quota is charged for a change in the built-in registry. Undefined for a user who may fill the whole registry.
   */
  readonly owner?: string | undefined;
}

/**
 * A schema registry. It does not check authorization, and it returns complete lists, so callers must filter and page them. For configs and
 * modes, an undefined subject means the global setting. All methods throw RegistryError.
 */
export interface SchemaRegistry {
  /** The schema context for subject names that have no context prefix. If undefined, the default context is used. */
  readonly context?: string | undefined;
  /** Resolves an alias: returns its target subject, or the subject itself if it is not an alias. */
  resolveSubject(subject: string): Promise<string>;
  register(subject: string, request: SchemaRequest, options?: RegistryOptions): Promise<Registration>;
  lookUp(subject: string, request: SchemaRequest, options?: RegistryOptions): Promise<SubjectVersion>;
  /**
   * Checks the compatibility of a schema, and returns a message for each incompatibility.
   * @param version the version to compare with. If undefined, uses the same versions as a registration would
   */
  checkCompatibility(subject: string, version: Version | undefined, request: SchemaRequest, options?: RegistryOptions): Promise<string[]>;
  listSubjects(options?: RegistryOptions): Promise<string[]>;
  listVersions(subject: string, options?: RegistryOptions): Promise<number[]>;
  listSchemas(options?: RegistryOptions): Promise<SubjectVersion[]>;
  getVersion(subject: string, version: Version, options?: RegistryOptions): Promise<SubjectVersion>;
  /** The latest version whose metadata has these properties. */
  getVersionWithMetadata(subject: string, properties: Readonly<Record<string, string>>, options?: RegistryOptions): Promise<SubjectVersion>;
  /** The ids of the schemas that reference a version. */
  listReferrers(subject: string, version: Version, options?: RegistryOptions): Promise<number[]>;
  getSchema(id: SchemaId, options?: RegistryOptions): Promise<SchemaContent & { readonly guid?: string; readonly maxId?: number }>;
  /** The versions that have this schema. */
  listVersionsOfSchema(id: SchemaId, options?: RegistryOptions): Promise<{ subject: string; version: number }[]>;
  listIdsOfGuid(guid: string): Promise<{ context: string; id: number }[]>;
  deleteSubject(subject: string, options?: RegistryOptions): Promise<number[]>;
  deleteVersion(subject: string, version: Version, options?: RegistryOptions): Promise<number>;
  getConfig(subject: string | undefined, options?: RegistryOptions): Promise<RegistryConfig>;
  /** Changes only the properties that are present. */
  updateConfig(subject: string | undefined, config: ConfigChange, options?: RegistryOptions): Promise<void>;
  /** Returns the deleted config. */
  deleteConfig(subject: string | undefined): Promise<RegistryConfig>;
  getMode(subject: string | undefined, options?: RegistryOptions): Promise<Mode>;
  setMode(subject: string | undefined, mode: Mode, options?: RegistryOptions): Promise<void>;
  /** Returns the deleted mode. */
  deleteMode(subject: string | undefined): Promise<Mode>;
  listContexts(): Promise<string[]>;
  deleteContext(context: string): Promise<void>;
}

/** The registry of a broker, whose state is in the topic `_schemas`. */
export interface BuiltInRegistry extends SchemaRegistry {
  /**
   * Explains why the registry rejects all changes, and how to fix that. Returns undefined if it accepts changes. The mode READONLY is not
   * reported here.
   */
  explainReadOnly(): Promise<string | undefined>;
  /** Makes this registry the writer of a `_schemas` topic that another registry has created or written to. */
  takeOver(): Promise<void>;
  /** Calls `listener` when a cache may be stale, because this broker has seen a deletion or a replaced topic. */
  onInvalidation(listener: () => void): void;
}
