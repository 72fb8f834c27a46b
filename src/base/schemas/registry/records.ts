/**
 * The records of `_schemas`, in the format of Confluent's registry. The order of the properties in a key must never change, because
 * compaction compares keys as bytes. If a tombstone had different key bytes, the deleted schema could reappear.
 */
import { isNestedDeeper } from '#text';
import { schemaTypes } from '../model/format.ts';
import { compatibilityLevels, type Mode, modes, type RegistryConfig, type SchemaContent } from '../model/registry.ts';
import { qualifySubject, splitSubject } from '../model/subjects.ts';
import { mergeMetadata, mergeRuleSets, tidyContent, withoutEmpty } from './content.ts';

export interface VersionValue {
  readonly id: number;
  readonly content: SchemaContent;
  readonly isDeleted: boolean;
  /** The GUID that another registry has stored. */
  readonly guid?: string | undefined;
}

/** A value of null is a tombstone. The subject of a global config or mode is empty. */
export type RegistryRecord = RecordContent & {
  /** The user whose storage quota in the registry is charged for the record. Other registries ignore this property. */
  readonly owner?: string | undefined;
};

type RecordContent =
  | { readonly type: 'SCHEMA'; readonly subject: string; readonly version: number; readonly value: VersionValue | null }
  | { readonly type: 'CONFIG'; readonly subject: string; readonly value: RegistryConfig | null }
  | { readonly type: 'MODE'; readonly subject: string; readonly value: Mode | null }
  /** Soft-deletes all versions up to this one. */
  | { readonly type: 'DELETE_SUBJECT'; readonly subject: string; readonly value: number | null }
  /** Whether a context exists. Confluent's registry lists only the contexts that have this record. */
  | { readonly type: 'CONTEXT'; readonly context: string; readonly exists: boolean }
  /** Removes soft-deleted versions. Only other registries write it. */
  | { readonly type: 'CLEAR_SUBJECT'; readonly subject: string }
  /**
   * The highest id that a context has ever had. Without this record, the id of a permanently deleted schema would be reused after
   * compaction. The key has the type NOOP, which other registries skip.
   */
  | { readonly type: 'HIGHEST_ID'; readonly context: string; readonly id: number };

export interface EncodedRecord {
  readonly key: string;
  readonly value: string | null;
}

const maxNesting = 20;
const highestIdSubject = '__highest_id';

export function encodeRecord(record: Exclude<RegistryRecord, { type: 'CLEAR_SUBJECT' }>): EncodedRecord {
  const { owner } = record;
  const encode = (key: object, value: object | null) => ({ key: JSON.stringify(key), value: value && JSON.stringify({ ...value, owner }) });
  if (record.type === 'CONTEXT') {
    const value = { tenant: 'default', context: record.context };
    return encode({ keytype: 'CONTEXT', ...value, magic: 0 }, record.exists ? value : null);
  }
  if (record.type === 'HIGHEST_ID')
    return encode({ keytype: 'NOOP', subject: qualifySubject(record.context, highestIdSubject), magic: 0 }, { highestId: record.id });
  const { type: keytype } = record;
  const subject = record.subject || undefined;
  const key = { keytype, subject, magic: 0 };
  switch (record.type) {
    case 'SCHEMA': {
      const { version, value } = record;
      // Omit schemaType for Avro, because registries before Confluent 5.5 do not know this property.
      const schemaType = value?.content.schemaType === 'AVRO' ? undefined : value?.content.schemaType;
      return encode(
        { keytype, subject, version, magic: 1 },
        value && { subject, version, id: value.id, guid: value.guid, ...value.content, schemaType, deleted: value.isDeleted },
      );
    }
    case 'CONFIG':
      return encode(key, record.value && { subject, ...record.value });
    case 'MODE':
      return encode(key, record.value && { subject, mode: record.value });
    case 'DELETE_SUBJECT':
      return encode(key, record.value === null ? null : { subject, version: record.value });
  }
}

/**
 * Decodes a record of `_schemas`. Returns undefined for a record that does not affect the state. @throws Error if the record is malformed
 */
export function decodeRecord(keyText: string, valueText: string | null): RegistryRecord | undefined {
  const { keytype: type, subject: name, version, context: named } = JSON.parse(keyText);
  const value = valueText === null ? null : JSON.parse(valueText);
  check(typeof (name ?? '') === 'string', 'subject');
  const { context, name: unqualified } = splitSubject(name ?? '');
  const subject = qualifySubject(context, unqualified);
  const owner = typeof value?.owner === 'string' ? value.owner : undefined;
  switch (type) {
    case 'CONTEXT':
      return typeof named === 'string' && /^\.[^:]*$/.test(named) ? { type, context: named, exists: value !== null } : undefined;
    case 'SCHEMA':
      check(isNumber(version) && unqualified !== '', 'key');
      return { type, subject, version, value: value && decodeVersion(value), owner };
    case 'CONFIG':
      return { type, subject, value: value === null ? null : decodeConfig(value), owner };
    case 'MODE':
      check(value === null || modes.includes(value.mode), 'mode');
      return { type, subject, value: value?.mode ?? null, owner };
    case 'DELETE_SUBJECT':
      check(value === null || isNumber(value.version), 'version');
      return { type, subject, value: value?.version ?? null };
    case 'CLEAR_SUBJECT':
      return value === null ? undefined : { type, subject };
    case 'NOOP':
      return unqualified === highestIdSubject && isNumber(value?.highestId)
        ? { type: 'HIGHEST_ID', context, id: value.highestId }
        : undefined;
    default:
      return undefined;
  }
}

/** Keeps only the known properties that have a value. */
export function tidyConfig(config: RegistryConfig): RegistryConfig {
  const {
    alias,
    normalize,
    validateFields,
    validateNewSchemas,
    validateRules,
    compatibilityLevel,
    compatibilityPolicy,
    compatibilityGroup,
  } = config;
  const { defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet } = config;
  const text = (value: unknown) => (typeof value === 'string' && value !== '' ? value : undefined);
  const known = {
    ...{ alias: text(alias), normalize, validateFields, validateNewSchemas, validateRules, compatibilityLevel, compatibilityPolicy },
    ...{ compatibilityGroup: text(compatibilityGroup), defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet },
  };
  return withoutEmpty(known) ?? {};
}

function decodeConfig(value: RegistryConfig): RegistryConfig {
  check(typeof value === 'object' && compatibilityLevels.includes(value.compatibilityLevel ?? 'NONE'), 'config');
  // Merge the config's metadata and rules now, as each schema registration will do later. An invalid config is then rejected once, instead
  // of failing every registration.
  const metadata = mergeMetadata(value.defaultMetadata, value.overrideMetadata);
  checkNesting(metadata, mergeRuleSets(value.defaultRuleSet, value.overrideRuleSet));
  return tidyConfig(value);
}

function decodeVersion(value: Partial<SchemaContent> & { id?: unknown; guid?: unknown; deleted?: unknown }): VersionValue {
  const { id, guid, schema, metadata, ruleSet } = value;
  const schemaType = value.schemaType ?? 'AVRO';
  const references = value.references ?? [];
  check(isNumber(id), 'id');
  check(typeof schema === 'string' && schema !== '' && schemaTypes.includes(schemaType), 'schema');
  check(
    references.every(({ name, subject, version }) => typeof name === 'string' && typeof subject === 'string' && isNumber(version)),
    'references',
  );
  const content = tidyContent({ schemaType, references, metadata, ruleSet, schema });
  checkNesting(content.metadata, content.ruleSet);
  return { id, content, isDeleted: value.deleted === true, guid: typeof guid === 'string' ? guid : undefined };
}

/** Rejects parts that are nested too deeply to compare. This must happen before the state changes. */
function checkNesting(...parts: unknown[]): void {
  if (parts.some(Boolean)) check(!isNestedDeeper(JSON.stringify(parts), maxNesting), 'metadata or rules');
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && (value | 0) === value;
}

function check(isValid: boolean, part: string): asserts isValid {
  if (!isValid) throw new Error(`invalid ${part}`);
}
