/** Registers schemas. A registration returns an existing schema, adds a new schema, or imports a schema from another registry. */
import type { Task } from '#util';
import { RegistryError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { subjectOfReference } from '../model/references.ts';
import type {
  Registration,
  RegistryOptions,
  SchemaContent,
  SchemaReference,
  SchemaRequest,
  SubjectVersion,
  Version,
} from '../model/registry.ts';
import { defaultContext, qualifySubject, splitSubject } from '../model/subjects.ts';
import { isDescriptor } from '../protobuf/descriptor/read.ts';
import { type Candidate, findIncompatibilities } from './compatibility.ts';
import { guidOf, isSameContent, mergeMetadata, spareGuidOf } from './content.ts';
import type { Change, Core, Decision } from './decision.ts';
import { findVersion, versionProperty } from './find.ts';
import { findReferrers, listContexts, missingReference, requireVersions, toSubjectVersion, versionNotFound } from './queries.ts';
import { checkLength, parseRequest, type RequestedSchema, readRequest } from './request.ts';
import { checkSubject, checkWritable, effectiveConfig, effectiveMode } from './settings.ts';
import type { RegistryState, StoredVersion } from './state.ts';

const maxNumber = 2 ** 31 - 1;

export function* register(core: Core, subject: string, request: SchemaRequest, options: RegistryOptions): Task<Decision<Registration>> {
  const { state } = core;
  checkSubject(subject);
  // Some clients send 0 or -1 for an absent number.
  const [id, version] = [request.id, request.version].map((number) => (number !== undefined && number > 0 ? number : undefined));
  const isImport = effectiveMode(state, subject) === 'IMPORT';
  if (isImport && id !== undefined) return yield* copy(core, readRequest(state, subject, request, { isImport }), id, version);
  const wanted = readRequest(state, subject, request, options);
  // Look for an existing version first. Serializers register their schema each time they start, and this must also work in a read-only
  // registry.
  const existing = yield* findVersion(core, state.versionsOf(subject), wanted);
  if (existing !== undefined && (id ?? existing.schema.id) !== existing.schema.id)
    throw new RegistryError('ID_MISMATCH', `Subject '${subject}' already has this schema with the id ${existing.schema.id}, not ${id}.`);
  if (existing !== undefined && (version ?? existing.version) === existing.version) return unchanged(existing);
  const { content, parsed } = yield* readCandidate(core, wanted, existing);
  checkWritable(state, subject);
  checkNewContext(state, subject);
  if (isImport)
    throw notPermitted(`Subject '${subject}' is in import mode, so a schema needs an id. Set the mode to READWRITE after the import.`);
  if (id !== undefined) throw notPermitted(`Subject '${subject}' is not in import mode. Remove the id, or set the mode to IMPORT.`);
  const next = nextVersion(state, subject);
  if (version !== undefined && version !== next)
    throw new RegistryError('INVALID_SCHEMA', `The next version of subject '${subject}' is ${next}, not ${version}. Remove the version.`);
  const messages = yield* findIncompatibilities(core, subject, { content, parsed });
  if (messages.length > 0) throw incompatible(state, subject, messages);
  const warning = yield* findWarning(parsed);
  const { records, result } = yield* addVersion(state, subject, next, withVersionProperty(content, next));
  return { records, result: { ...result, ...(warning && { warning }) } };
}

function* findWarning(parsed: Candidate['parsed']): Task<string | undefined> {
  const cost = parsed.explainCost && (yield* parsed.explainCost());
  if (cost) return `Large valid records can be too expensive to validate or decode with this schema, because ${cost}.`;
  const pattern = parsed.findIgnoredPattern && (yield* parsed.findIgnoredPattern());
  return pattern && `Validation ignores the pattern ${pattern}, because RE2 cannot run it. See docs/schemas/formats.md.`;
}

/**
 * Returns the result of a registration if the schema is already registered, so that nothing changes. Returns undefined if the registration
 * must go through the write path.
 */
export function* findRegistered(
  core: Core,
  subject: string,
  request: SchemaRequest,
  options: RegistryOptions,
): Task<Registration | undefined> {
  const versions = core.state.versionsOf(subject);
  if (versions.length === 0 || (request.id ?? 0) > 0 || (request.version ?? 0) > 0) return undefined;
  const found = yield* findVersion(core, versions, readRequest(core.state, subject, request, options));
  return found && unchanged(found).result;
}

export function* lookUp(core: Core, subject: string, request: SchemaRequest, options: RegistryOptions): Task<SubjectVersion> {
  const versions = requireVersions(core.state, subject, options.deleted);
  const found = yield* findVersion(core, versions, readRequest(core.state, subject, request, options));
  if (found === undefined) throw new RegistryError('SCHEMA_NOT_FOUND', 'Schema not found');
  return toSubjectVersion(found);
}

/**
 * Checks the compatibility of a schema. Also checks a schema that is an earlier version of the subject, so that users can test a rollback
 * in advance. Registration skips the check for such a schema.
 */
export function* checkCompatibility(
  core: Core,
  subject: string,
  version: Version | undefined,
  request: SchemaRequest,
  options: RegistryOptions,
): Task<string[]> {
  const versions = core.state.versionsOf(subject);
  const isLatest = version === 'latest' || version === -1;
  const only = isLatest ? versions.at(-1) : versions.find((each) => each.version === version);
  if (only === undefined && version !== undefined && !isLatest) throw versionNotFound(version);
  const wanted = readRequest(core.state, subject, request, options);
  const candidate = yield* readCandidate(core, wanted, yield* findVersion(core, versions, wanted));
  return yield* findIncompatibilities(core, subject, candidate, only);
}

/**
 * Parses the schema of a request, and computes its canonical text. The validation rules for new schemas apply only if the subject does not
 * have this schema yet.
 */
function* readCandidate(core: Core, wanted: RequestedSchema, existing: StoredVersion | undefined): Task<Candidate> {
  const { subject, content, isNormalized } = wanted;
  const newReferences = existing === undefined ? content.references : undefined;
  for (const { subject: name, version } of newReferences ?? []) {
    const referenced = subjectOfReference(name, subject);
    if (core.state.version(referenced, version)?.isDeleted) throw missingReference(referenced, version);
  }
  const isRegistered = existing !== undefined || effectiveConfig(core.state, subject).validateNewSchemas === false;
  const parsed = yield* parseRequest(core, wanted, { isRegistered });
  return { parsed, content: { ...content, schema: checkLength(yield* parsed.canonicalText(isNormalized)) } };
}

/**
 * Checks the mode of the whole registry before a new context is created. Otherwise, a client could bypass that mode by creating a context,
 * which has no mode of its own yet.
 */
function checkNewContext(state: RegistryState, subject: string): void {
  const { context } = splitSubject(subject);
  if (!state.modes.has(qualifySubject(context, '')) && !listContexts(state).includes(context)) checkWritable(state, '');
}

function withVersionProperty(content: SchemaContent, version: number): SchemaContent {
  if (content.metadata?.properties?.[versionProperty] === undefined) return content;
  return { ...content, metadata: mergeMetadata(content.metadata, { properties: { [versionProperty]: String(version) } }) };
}

/**
 * Adds a version to a subject. If an equal schema exists, its id is reused. The new version replaces a soft-deleted version with the same
 * schema.
 */
function* addVersion(state: RegistryState, subject: string, version: number, content: SchemaContent): Task<Decision<Registration>> {
  const { context } = splitSubject(subject);
  const id = state.schemaWithContent(context, content)?.id ?? state.highestId(context) + 1;
  if (id > maxNumber) throw notPermitted(`An import has used the highest id, ${maxNumber}. Register new schemas in another context.`);
  const { records, result } = newVersion(state, subject, version, id, content);
  const replaced = state.versionsOf(subject, true).flatMap((each) => (each.isDeleted && each.schema.id === id ? [each.version] : []));
  const isReferenced = (to: SchemaReference) => subjectOfReference(to.subject, subject) === subject;
  if (replaced.length === 0 || content.references?.some(isReferenced) || (yield* findReferrers(state, subject, replaced)).length > 0)
    return { records, result };
  return { records: [...records, ...replaced.map((old): Change => ({ type: 'SCHEMA', subject, version: old, value: null }))], result };
}

/**
 * Copies a schema from another registry. Keeps its text, id and GUID, because records depend on them. Never assigns a different schema to
 * an existing id or version, even if the version is soft-deleted.
 */
function* copy(core: Core, wanted: RequestedSchema, id: number, version: number | undefined): Task<Decision<Registration>> {
  const { state } = core;
  const { subject, request, content: given } = wanted;
  const parsed = yield* parseRequest(core, wanted, { isRegistered: true });
  // Convert a descriptor to text, because no registry stores descriptors, and clients expect text.
  const isBinary = given.schemaType === 'PROTOBUF' && isDescriptor(given.schema);
  const content = isBinary ? { ...given, schema: checkLength(yield* parsed.canonicalText(false)) } : given;
  const holder = state.schema(splitSubject(subject).context, id);
  if (holder !== undefined && !isSameContent(holder.content, content))
    throw notPermitted(
      `Overwriting the schema with id ${id} is not permitted. Import into another context, or delete that schema permanently.`,
    );
  const existing =
    version === undefined ? state.versionsOf(subject).findLast(({ schema }) => schema === holder) : state.version(subject, version);
  if (existing !== undefined && existing.schema !== holder)
    throw notPermitted(`Version ${version} of subject '${subject}' has the id ${existing.schema.id}. Delete it permanently first.`);
  if (existing?.isDeleted === false) return unchanged(existing);
  const guid = request.guid?.toLowerCase();
  if (guid !== undefined && isTaken(state, guid, content))
    throw notPermitted(`Another schema has the GUID ${guid}. Remove the GUID, or delete that schema permanently.`);
  return newVersion(state, subject, version ?? nextVersion(state, subject), id, content, guid);
}

function newVersion(
  state: RegistryState,
  subject: string,
  version: number,
  id: number,
  content: SchemaContent,
  givenGuid?: string,
): Decision<Registration> {
  if (state.versionsOf(subject, true).length >= schemaLimits.maxVersions)
    throw notPermitted(`Subject '${subject}' has ${schemaLimits.maxVersions} versions, which is the limit. Delete old ones permanently.`);
  const hash = guidOf(content);
  const { context } = splitSubject(subject);
  const guid = state.schema(context, id)?.guid ?? givenGuid ?? (isTaken(state, hash, content) ? spareGuidOf(content) : hash);
  const isDeclared = context === defaultContext || state.declaredContexts.has(context);
  return {
    records: [
      ...(isDeclared ? [] : [{ type: 'CONTEXT', context, exists: true } as const]),
      { type: 'SCHEMA', subject, version, value: { id, content, isDeleted: false, guid: guid === hash ? undefined : guid } },
    ],
    result: { subject, version, id, guid, ...content, isNew: true },
  };
}

/**
 * Whether the GUID already belongs to a schema with different content. A GUID must be unambiguous, because a record can identify its schema
 * by the GUID alone.
 */
function isTaken(state: RegistryState, guid: string, content: SchemaContent): boolean {
  return state.schemasWithGuid(guid).some((other) => !isSameContent(other.content, content));
}

function unchanged(existing: StoredVersion): Decision<Registration> {
  return { records: [], result: { ...toSubjectVersion(existing), isNew: false } };
}

function nextVersion(state: RegistryState, subject: string): number {
  const highest = state.versionsOf(subject, true).at(-1)?.version ?? 0;
  if (highest === maxNumber) throw notPermitted(`Subject '${subject}' has the highest version, ${maxNumber}. Use a new subject.`);
  return highest + 1;
}

function incompatible(state: RegistryState, subject: string, messages: readonly string[]): RegistryError {
  const level = effectiveConfig(state, subject).compatibilityLevel;
  const summary = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`;
  return new RegistryError('INCOMPATIBLE_SCHEMA', `${summary}, at the compatibility level ${level}. ${messages.join(' ')}`);
}

function notPermitted(message: string): RegistryError {
  return new RegistryError('OPERATION_NOT_PERMITTED', message);
}
