/**
 * Finds the registered version that matches the schema in a request, ignoring differences in formatting. The validation rules for new
 * schemas do not apply to this lookup.
 */
import { createHash } from 'node:crypto';
import type { Steps, Task } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { ParsedSchema } from '../model/format.ts';
import { subjectOfReference } from '../model/references.ts';
import type { SchemaContent, SchemaMetadata } from '../model/registry.ts';
import { isBuiltInFile } from '../protobuf/link/built-in-files.ts';
import { isSamePart, mergeMetadata, mergeRuleSets } from './content.ts';
import type { Core } from './decision.ts';
import { parseContent } from './queries.ts';
import { parseRequest, type RequestedSchema, sortReferences } from './request.ts';
import type { StoredSchema, StoredVersion } from './state.ts';

/** The metadata property that contains a copy of the version number. */
export const versionProperty = 'confluent:version';

const lenient = { isRegistered: true };
/**
 * Cache of the identity (the hash of the normalized text) of each stored schema. The identity is null for a schema from another registry
 * that this registry cannot parse.
 */
const identities = new WeakMap<StoredSchema, string | null>();

/**
 * Returns the newest version with the same text, or else the newest version with the same normalized text. @throws RegistryError
 * INVALID_SCHEMA
 */
export function* findVersion(core: Core, versions: readonly StoredVersion[], wanted: RequestedSchema): Task<StoredVersion | undefined> {
  const candidates: StoredVersion[] = [];
  for (const each of versions.toReversed()) {
    if (hasRequestedParts(each.schema.content, wanted)) candidates.push(each);
    yield;
  }
  if (candidates.length === 0) return undefined;
  const hasSameReferences = ({ schema }: StoredVersion) =>
    isSamePart(referencesOf(schema.content, wanted.content, wanted.subject), referencesOf(wanted.content, schema.content, wanted.subject));
  const withText = (text: string) => candidates.find((each) => each.schema.content.schema === text && hasSameReferences(each));
  const verbatim = withText(wanted.content.schema);
  if (verbatim !== undefined) return verbatim;
  const parsed = yield* parseRequest(core, wanted, lenient);
  // Prefer a version with exactly the same text. Another registry may have stored several versions with the same normalized text, and each
  // producer must keep getting the same id.
  const canonical = withText(yield* parsed.canonicalText(wanted.isNormalized));
  if (canonical !== undefined) return canonical;
  const identity = yield* identityOf(parsed);
  // Java's Avro serializer sends the schema with the referenced types inlined.
  const isWrittenOut = parsed.resolvedText !== undefined && wanted.content.references === undefined;
  for (const each of candidates) {
    if ((isWrittenOut || hasSameReferences(each)) && (yield* storedIdentityOf(core, each)) === identity) return each;
    yield;
  }
  return undefined;
}

/**
 * Whether a stored schema has the type, metadata and rules of the request. Metadata and rules are compared only if the request has them,
 * because serializers do not know them.
 */
function hasRequestedParts({ schemaType, metadata, ruleSet }: SchemaContent, { request, content }: RequestedSchema): boolean {
  const compared = (part: SchemaMetadata | undefined) => {
    const { [versionProperty]: _, ...properties } = part?.properties ?? {};
    return request.metadata?.properties?.[versionProperty] === undefined ? mergeMetadata({ ...part, properties }) : mergeMetadata(part);
  };
  return (
    schemaType === content.schemaType &&
    (!request.metadata || [content.metadata, request.metadata].some((part) => isSamePart(compared(metadata), compared(part)))) &&
    (!request.ruleSet || [content.ruleSet, mergeRuleSets(request.ruleSet)].some((part) => isSamePart(ruleSet, part)))
  );
}

/**
 * Returns the references to compare. A reference to a built-in file is compared only if both schemas have it. Serializers omit such
 * references, but other tools register them.
 */
function referencesOf({ schemaType, references = [] }: SchemaContent, other: SchemaContent, referrer: string) {
  const isOptional = (name: string) => schemaType === 'PROTOBUF' && isBuiltInFile(name);
  const compared = references.filter(({ name }) => !isOptional(name) || other.references?.some((each) => each.name === name));
  return sortReferences(compared.map((reference) => ({ ...reference, subject: subjectOfReference(reference.subject, referrer) })));
}

/** The identity of a schema: a hash of its normalized text, with the referenced types inlined if the format supports that. */
function* identityOf(parsed: ParsedSchema): Steps<string> {
  const text = yield* parsed.resolvedText?.(true) ?? parsed.canonicalText(true);
  return createHash('sha256').update(text).digest('base64');
}

function* storedIdentityOf(core: Core, { subject, schema }: StoredVersion): Task<string | null> {
  try {
    if (!identities.has(schema)) identities.set(schema, yield* identityOf(yield* parseContent(core, subject, schema.content, lenient)));
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    identities.set(schema, null);
  }
  return identities.get(schema)!;
}
