/** Finds subjects, versions and schemas. The "not found" messages are the same as Confluent's, because some clients compare their text. */
import type { Steps, Task } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { ParsedSchema, ParseOptions } from '../model/format.ts';
import { resolveReferences, subjectOfReference } from '../model/references.ts';
import type { RegistryOptions, SchemaContent, SubjectVersion, Version } from '../model/registry.ts';
import { defaultContext, splitSubject } from '../model/subjects.ts';
import type { SchemaId } from '../model/wire.ts';
import type { Core } from './decision.ts';
import type { RegistryState, StoredSchema, StoredVersion } from './state.ts';

const allContexts = ':*:';

export function toSubjectVersion({ subject, version, schema, isDeleted }: StoredVersion): SubjectVersion {
  return { subject, version, id: schema.id, guid: schema.guid, ...schema.content, ...(isDeleted && { deleted: true }) };
}

export function selectVersions(state: RegistryState, subject: string, { deleted, deletedOnly }: RegistryOptions): StoredVersion[] {
  const versions = state.versionsOf(subject, deleted || deletedOnly);
  return deletedOnly ? versions.filter(({ isDeleted }) => isDeleted) : versions;
}

/** @throws RegistryError SUBJECT_NOT_FOUND */
export function requireVersions(state: RegistryState, subject: string, includesDeleted: boolean | undefined): StoredVersion[] {
  const versions = state.versionsOf(subject, includesDeleted);
  if (versions.length === 0) throw new RegistryError('SUBJECT_NOT_FOUND', `Subject '${subject}' not found.`);
  return versions;
}

/** @throws RegistryError SUBJECT_NOT_FOUND, VERSION_NOT_FOUND */
export function requireVersion(state: RegistryState, subject: string, version: Version, includesDeleted?: boolean): StoredVersion {
  const versions = requireVersions(state, subject, includesDeleted);
  const found = version === 'latest' || version === -1 ? versions.at(-1) : versions.find((each) => each.version === version);
  if (found === undefined) throw versionNotFound(version);
  return found;
}

export function versionNotFound(version: Version): RegistryError {
  return new RegistryError('VERSION_NOT_FOUND', `Version ${version} not found.`);
}

/**
 * Finds a schema by id in the context of `subject`. If `subject` names no context, tries the default context first. If the subject does not
 * use the id in that context, searches the other contexts, as Confluent's clients expect. The broker's own schema cache never searches
 * other contexts.
 * @throws RegistryError SCHEMA_NOT_FOUND
 */
export function requireSchema(state: RegistryState, id: SchemaId, subject = ''): StoredSchema {
  const { context, name } = splitSubject(subject);
  const hasSubject = ({ versions }: StoredSchema) => name === '' || [...versions].some((each) => splitSubject(each.subject).name === name);
  const findById = (id: number) => {
    const found = state.schema(context, id);
    if (name !== subject || (found !== undefined && hasSubject(found))) return found;
    const others = state.contexts().sort();
    return others.flatMap((other) => state.schema(other, id) ?? []).find(hasSubject) ?? found;
  };
  const findByGuid = (schemas: readonly StoredSchema[]) => schemas.find((each) => each.context === context) ?? schemas[0];
  const found = typeof id === 'number' ? findById(id) : findByGuid(state.schemasWithGuid(id.toLowerCase()));
  if (found === undefined) throw new RegistryError('SCHEMA_NOT_FOUND', `Schema ${id} not found`);
  return found;
}

export function listVersionsOfSchema(state: RegistryState, id: SchemaId, { subject, deleted }: RegistryOptions): StoredVersion[] {
  const found = requireSchema(state, id, subject);
  return (typeof id === 'number' ? [found] : state.schemasWithGuid(found.guid))
    .flatMap(({ versions }) => [...versions])
    .filter(({ isDeleted }) => deleted || !isDeleted)
    .sort((a, b) => (a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1));
}

/** The subjects with a prefix, in sorted order. The prefix may start with a context, or with `:*:` for all contexts. */
function* findSubjects(subjects: Iterable<string>, prefix: string): Steps<string[]> {
  const wanted = prefix.startsWith(allContexts) ? { context: undefined, name: prefix.slice(allContexts.length) } : splitSubject(prefix);
  const found: string[] = [];
  for (const subject of subjects) {
    const { context, name } = splitSubject(subject);
    if (context === (wanted.context ?? context) && name.startsWith(wanted.name)) found.push(subject);
    yield;
  }
  return found.sort();
}

export function* listSubjects(state: RegistryState, options: RegistryOptions): Steps<string[]> {
  const isListed = (subject: string) => {
    if (options.withoutOwner && state.versionsOf(subject, true).every(({ owner }) => owner !== undefined)) return false;
    const isLive = state.versionsOf(subject).length > 0;
    return options.deletedOnly ? !isLive : isLive || options.deleted;
  };
  return (yield* findSubjects(state.subjects(), options.subjectPrefix ?? allContexts)).filter(isListed);
}

export function* listSchemas(state: RegistryState, options: RegistryOptions): Steps<SubjectVersion[]> {
  const found: SubjectVersion[] = [];
  const prefix = options.subjectPrefix ?? '';
  const aliasesOf = options.aliases ? yield* findAliases(state, prefix) : new Map<string, string[]>();
  for (const subject of new Set([...(yield* findSubjects(state.subjects(), prefix)), ...aliasesOf.keys()])) {
    const aliases = aliasesOf.get(subject);
    for (const version of selectVersions(state, subject, options).slice(options.latestOnly ? -1 : 0)) {
      found.push({ ...toSubjectVersion(version), ...(aliases && { aliases }) });
      yield;
    }
  }
  return found;
}

/** Finds the aliases that start with a prefix, grouped by their target subject. */
function* findAliases(state: RegistryState, prefix: string): Steps<Map<string, string[]>> {
  const aliasOf = (subject: string) => state.configs.get(subject)?.alias;
  const aliases = (yield* findSubjects(state.configs.keys(), prefix)).filter((each) => aliasOf(each) && splitSubject(each).name !== '');
  return Map.groupBy(aliases, (each) => subjectOfReference(aliasOf(each)!, each));
}

export function listContexts(state: RegistryState): string[] {
  return [...new Set([defaultContext, ...state.contexts(), ...state.declaredContexts])].sort();
}

/** Finds the schema versions that reference any of the given versions of a subject. The result includes soft-deleted versions. */
export function* findReferrers(state: RegistryState, subject: string, versions: readonly number[]): Steps<StoredVersion[]> {
  const wanted = new Set(versions);
  const referrers: StoredVersion[] = [];
  for (const other of state.subjects()) {
    for (const each of state.versionsOf(other, true)) {
      const { references = [] } = each.schema.content;
      if (references.some((to) => wanted.has(to.version) && subjectOfReference(to.subject, other) === subject)) referrers.push(each);
      yield;
    }
  }
  return referrers;
}

/** Parses a schema of `subject` with its references. @throws RegistryError INVALID_SCHEMA */
export function* parseContent({ state, parse }: Core, subject: string, content: SchemaContent, options: ParseOptions): Task<ParsedSchema> {
  const text = yield* resolveReferences(content, subject, function* (name, version) {
    yield;
    const found = state.version(name, version);
    if (found === undefined) throw missingReference(name, version);
    return found.schema.content;
  });
  return yield* parse(text, options);
}

export function missingReference(subject: string, version: number): RegistryError {
  const missing = `${version === -1 ? 'any version' : `version ${version}`} of subject '${subject}'`;
  return new RegistryError(
    'INVALID_SCHEMA',
    `Invalid schema: the registry does not have ${missing}, which it references. Register that first.`,
  );
}

/** Converts a schema to the form that the parameter `format` asks for: `resolved` for Avro, or `serialized` for Protobuf. */
export function* formatContent<Content extends SchemaContent>(
  core: Core,
  subject: string,
  content: Content,
  { format }: RegistryOptions,
): Task<Content> {
  const isResolved = format === 'resolved' && content.schemaType === 'AVRO' && content.references !== undefined;
  if (!isResolved && (format !== 'serialized' || content.schemaType !== 'PROTOBUF')) return content;
  const parsed = yield* parseContent(core, subject, content, { isRegistered: true });
  if (isResolved) return { ...content, schema: yield* parsed.resolvedText!(false) };
  // Use the same file name as Confluent. Clients replace it with the name that the reference gives the file.
  return { ...content, schema: yield* parsed.serializedText!('default') };
}
