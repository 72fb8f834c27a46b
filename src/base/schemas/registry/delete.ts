/** Deletes versions, subjects and contexts. A soft-deleted schema keeps its id. A permanent deletion needs a soft deletion first. */
import type { Steps } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { RegistryOptions, Version } from '../model/registry.ts';
import { parseContext, qualifySubject, splitSubject } from '../model/subjects.ts';
import type { Change, Decision } from './decision.ts';
import { findReferrers, requireVersion, requireVersions } from './queries.ts';
import { checkWritable } from './settings.ts';
import type { RegistryState } from './state.ts';

export function* deleteVersion(
  state: RegistryState,
  subject: string,
  requested: Version,
  { permanent = false }: RegistryOptions,
): Steps<Decision<number>> {
  const isLatest = requested === 'latest' || requested === -1;
  const { version, schema, owner, isDeleted } = requireVersion(state, subject, requested, permanent || !isLatest);
  checkWritable(state, subject);
  const name = `Subject '${subject}' Version ${version}`;
  if (isDeleted && !permanent)
    throw new RegistryError('VERSION_SOFT_DELETED', `${name} was soft deleted. Set permanent=true to delete permanently`);
  if (!isDeleted && permanent)
    throw new RegistryError('VERSION_NOT_SOFT_DELETED', `${name} was not deleted first before being permanently deleted`);
  yield* checkUnreferenced(state, subject, [version], permanent);
  const { id, content, guid, hash } = schema;
  const value = { id, content, isDeleted: true, guid: guid === hash ? undefined : guid };
  return {
    records: permanent ? removeVersions(state, subject, [version]) : [{ type: 'SCHEMA', subject, version, value, owner }],
    result: version,
  };
}

export function* deleteSubject(state: RegistryState, subject: string, { permanent = false }: RegistryOptions): Steps<Decision<number[]>> {
  const all = requireVersions(state, subject, true).map(({ version }) => version);
  const live = state.versionsOf(subject).map(({ version }) => version);
  checkWritable(state, subject);
  if (live.length === 0 && !permanent)
    throw new RegistryError('SUBJECT_SOFT_DELETED', `Subject '${subject}' was soft deleted. Set permanent=true to delete permanently`);
  if (live.length > 0 && permanent)
    throw new RegistryError('SUBJECT_NOT_SOFT_DELETED', `Subject '${subject}' was not deleted first before being permanently deleted`);
  yield* checkUnreferenced(state, subject, permanent ? all : live, permanent);
  // Also include the versions that earlier records have deleted, because compaction keeps only the last DELETE_SUBJECT record of a subject.
  if (!permanent) return { records: [{ type: 'DELETE_SUBJECT', subject, value: all.at(-1)! }], result: live };
  const records = removeVersions(state, subject, all);
  return { records: [...records, { type: 'DELETE_SUBJECT', subject, value: null }, ...removeSettings(state, subject)], result: all };
}

export function deleteContext(state: RegistryState, name: string): Decision<void> {
  const context = parseContext(name);
  if (state.contexts().includes(context))
    throw new RegistryError('CONTEXT_NOT_EMPTY', `Context '${context}' is not empty. Delete its subjects permanently first.`);
  const declaration = state.declaredContexts.has(context) ? [{ type: 'CONTEXT', context, exists: false } as const] : [];
  return { records: [...removeSettings(state, qualifySubject(context, '')), ...declaration], result: undefined };
}

function removeVersions(state: RegistryState, subject: string, versions: readonly number[]): Change[] {
  const { context } = splitSubject(subject);
  const tombstones = versions.map((version): Change => ({ type: 'SCHEMA', subject, version, value: null }));
  return [{ type: 'HIGHEST_ID', context, id: state.highestId(context) }, ...tombstones];
}

function removeSettings({ configs, modes }: RegistryState, subject: string): Change[] {
  const types = [...(configs.has(subject) ? ['CONFIG' as const] : []), ...(modes.has(subject) ? ['MODE' as const] : [])];
  return types.map((type) => ({ type, subject, value: null }));
}

/**
 * Checks that no schema references these versions. References from soft-deleted schemas count too, because consumers can still read such a
 * schema by its id.
 */
function* checkUnreferenced(state: RegistryState, subject: string, versions: readonly number[], isPermanent: boolean): Steps<void> {
  const deleted = new Set(versions);
  const referrer = (yield* findReferrers(state, subject, versions)).find(
    (each) => (isPermanent || !each.isDeleted) && !(each.subject === subject && deleted.has(each.version)),
  );
  if (referrer === undefined) return;
  const fix = `Delete that schema ${referrer.isDeleted ? 'permanently ' : ''}first`;
  throw new RegistryError('REFERENCE_EXISTS', `The schema with id ${referrer.schema.id} references subject '${subject}'. ${fix}.`);
}
