/** Reads the schema of a request, without validating it. */
import type { Task } from '#util';
import { RegistryError } from '../model/errors.ts';
import { type ParsedSchema, type ParseOptions, type SchemaType, schemaTypes } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import { subjectOfReference } from '../model/references.ts';
import type { RegistryOptions, SchemaContent, SchemaReference, SchemaRequest } from '../model/registry.ts';
import { mergeMetadata, mergeRuleSets, tidyContent } from './content.ts';
import type { Core } from './decision.ts';
import { missingReference, parseContent } from './queries.ts';
import { checkRuleSets, effectiveConfig } from './settings.ts';
import type { RegistryState } from './state.ts';

export interface RequestedSchema {
  readonly subject: string;
  readonly request: SchemaRequest;
  /** The schema text as the client sent it, together with any inherited metadata and rules. */
  readonly content: SchemaContent;
  readonly isNormalized: boolean;
}

/** @param options.isImport if true, the schema inherits no metadata or rules @throws RegistryError */
export function readRequest(
  state: RegistryState,
  subject: string,
  request: SchemaRequest,
  { normalize, isImport = false }: RegistryOptions & { isImport?: boolean },
): RequestedSchema {
  const config = isImport ? undefined : effectiveConfig(state, subject);
  const previous = isImport ? undefined : state.versionsOf(subject).at(-1)?.schema.content;
  // If the request has metadata or rules but no schema, reuse the schema of the previous version.
  const {
    schema,
    schemaType,
    references = [],
  } = request.schema || !(request.metadata || request.ruleSet) ? request : (previous ?? request);
  if (!schema) throw new RegistryError('INVALID_SCHEMA', 'Invalid schema: the request has no schema. Send it as a string in "schema".');
  checkRuleSets(request.ruleSet);
  const isNormalized = normalize || config?.normalize === true;
  const resolved = references.map((reference) => resolveVersion(state, subject, reference));
  const content = tidyContent({
    schemaType: checkType(schemaType),
    schema: checkLength(schema),
    references: isNormalized ? sortReferences(resolved) : resolved,
    metadata: mergeMetadata(config?.defaultMetadata, request.metadata ?? previous?.metadata, config?.overrideMetadata),
    ruleSet: mergeRuleSets(config?.defaultRuleSet, request.ruleSet ?? previous?.ruleSet, config?.overrideRuleSet),
  });
  return { subject, request, content, isNormalized };
}

/** @throws RegistryError INVALID_SCHEMA */
export function* parseRequest(core: Core, { subject, request, content }: RequestedSchema, options: ParseOptions): Task<ParsedSchema> {
  try {
    return yield* parseContent(core, subject, content, options);
  } catch (error) {
    throw request.schemaType ? error : suggestType(error, content.schema);
  }
}

export function sortReferences(references: readonly SchemaReference[]): SchemaReference[] {
  return references.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** @throws RegistryError SCHEMA_TOO_LARGE */
export function checkLength(schema: string): string {
  if (schema.length <= schemaLimits.maxLength) return schema;
  const limit = `The schema has ${schema.length} characters, but the limit is ${schemaLimits.maxLength}`;
  throw new RegistryError('SCHEMA_TOO_LARGE', `${limit}. Move some of its types into references.`);
}

/**
 * Adds a hint to a parse error if the text looks like Protobuf or JSON Schema. The text was parsed as Avro only because the request has no
 * schema type.
 */
function suggestType(error: unknown, schema: string): unknown {
  if (!(error instanceof RegistryError && error.is('INVALID_SCHEMA'))) return error;
  const [found, protobuf] = /^(syntax|edition|message)\b|"\$schema"|"type"\s*:\s*"object"/m.exec(schema) ?? [];
  if (found === undefined) return error;
  const fix = `The default type is AVRO. Add "schemaType": "${protobuf === undefined ? 'JSON' : 'PROTOBUF'}" to the request.`;
  return new RegistryError('INVALID_SCHEMA', `${error.message.replace(/[^.?]$/, '$&.')} ${fix}`, { cause: error });
}

/** Resolves the version of a schema reference. Version -1 means the latest version. */
function resolveVersion(state: RegistryState, referrer: string, reference: SchemaReference): SchemaReference {
  const subject = subjectOfReference(reference.subject, referrer);
  const found = reference.version === -1 ? state.versionsOf(subject).at(-1) : state.version(subject, reference.version);
  if (found === undefined) throw missingReference(subject, reference.version);
  return { ...reference, version: found.version };
}

function checkType(name: string | undefined): SchemaType {
  const type = schemaTypes.find((each) => each === (name || 'AVRO'));
  if (type === undefined) throw new RegistryError('INVALID_SCHEMA', `Invalid schema type ${name}. Use ${schemaTypes.join(', ')}.`);
  return type;
}
