/**
 * Validates the responses of another registry. The results have only the fields that `SchemaRegistry` describes, and no extra fields of
 * that registry.
 */
import { RegistryError } from '../model/errors.ts';
import { type SchemaType, schemaTypes } from '../model/format.ts';
import type { CompatibilityLevel, Mode, RegistryConfig, SchemaContent, SchemaReference, SubjectVersion } from '../model/registry.ts';

export function objectOf(json: unknown): Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null && !Array.isArray(json) ? (json as Record<string, unknown>) : unexpected('an object');
}

export function listOf<Item>(json: unknown, read: (item: unknown) => Item): Item[] {
  return Array.isArray(json) ? Array.from(json, (item) => read(item)) : unexpected('a list');
}

export function textOf(json: unknown): string {
  return typeof json === 'string' ? json : unexpected('a string');
}

export function integerOf(json: unknown): number {
  return Number.isInteger(json) ? (json as number) : unexpected('an integer');
}

export function contentOf(json: unknown): SchemaContent & { guid?: string; maxId?: number } {
  const { schema, schemaType = 'AVRO', references = [], metadata, ruleSet, guid, maxId } = objectOf(json);
  if (typeof schema !== 'string') return unexpected('a schema');
  if (!schemaTypes.includes(schemaType as SchemaType)) return unexpected(`one of the schema types ${schemaTypes.join(', ')}`);
  const referenced = listOf(references, referenceOf);
  return {
    ...(typeof guid === 'string' && { guid }),
    schemaType: schemaType as SchemaType,
    ...(referenced.length > 0 && { references: referenced }),
    ...(metadata !== undefined && { metadata: objectOf(metadata) }),
    ...(ruleSet !== undefined && { ruleSet: objectOf(ruleSet) }),
    schema,
    ...(maxId !== undefined && { maxId: integerOf(maxId) }),
  };
}

export function versionOf(json: unknown): SubjectVersion {
  const { id, deleted, aliases } = objectOf(json);
  return {
    ...versionNameOf(json),
    id: integerOf(id),
    ...contentOf(json),
    ...(deleted === true && { deleted }),
    ...(Array.isArray(aliases) && { aliases: listOf(aliases, textOf) }),
  };
}

export function versionNameOf(json: unknown): { subject: string; version: number } {
  const { subject, version } = objectOf(json);
  return { subject: textOf(subject), version: integerOf(version) };
}

function referenceOf(json: unknown): SchemaReference {
  return { name: textOf(objectOf(json)['name']), ...versionNameOf(json) };
}

/**
 * Reads a config from a response. When a config is deleted, older registries return its compatibility level as a plain string, or under the
 * key `compatibility`.
 */
export function configOf(json: unknown): RegistryConfig {
  if (typeof json === 'string') return { compatibilityLevel: json as CompatibilityLevel };
  const { compatibility, ...config } = objectOf(json);
  return { ...(compatibility !== undefined && { compatibilityLevel: textOf(compatibility) as CompatibilityLevel }), ...config };
}

export function modeOf(json: unknown): Mode {
  return textOf(typeof json === 'string' ? json : objectOf(json)['mode']) as Mode;
}

function unexpected(what: string): never {
  throw new RegistryError('FORWARDING_FAILED', `The response of the schema registry lacks ${what}. Check its address.`);
}
