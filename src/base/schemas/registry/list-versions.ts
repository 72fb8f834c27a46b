import { RegistryError } from '../model/errors.ts';
import type { SchemaRegistry, SubjectVersion } from '../model/registry.ts';
import { defaultContext, qualifySubject, splitSubject } from '../model/subjects.ts';

interface ListOptions {
  /** A prefix without a context applies to the subject names in all contexts. */
  readonly prefix?: string | undefined;
  readonly deleted?: boolean;
  readonly latestOnly?: boolean;
}

/** Lists the versions of all contexts, sorted by subject and version. The default context comes first. */
export async function listAllVersions(
  registry: SchemaRegistry,
  { prefix = '', deleted, latestOnly }: ListOptions,
): Promise<SubjectVersion[]> {
  const { context: only, name } = splitSubject(prefix);
  const contexts = name === prefix ? new Set([defaultContext, ...(await registry.listContexts())]) : [only];
  const all: SubjectVersion[][] = [];
  // List each context separately, because older registries do not support the prefix `:*:` for all contexts.
  for (const context of contexts) {
    const subjectPrefix = qualifySubject(context, name) || undefined;
    const listed = await registry.listSchemas({ subjectPrefix, deleted, latestOnly });
    const versions = listed.filter(({ subject }) => splitSubject(subject).context === context);
    const marked = deleted && versions.length > 0 ? await markDeleted(registry, versions, subjectPrefix) : versions;
    all.push(marked.toSorted((a, b) => (a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1)));
  }
  return all.flat();
}

/** Marks the soft-deleted versions. Other registries list such versions without marking them. */
async function markDeleted(registry: SchemaRegistry, versions: SubjectVersion[], subjectPrefix: string | undefined) {
  const active = new Set((await registry.listSchemas({ subjectPrefix })).map(versionKey));
  // Confirm with a second request that a version is deleted, because the paged listing can miss active versions. A concurrent deletion
  // moves other versions to an earlier page.
  for (const subject of new Set(versions.filter((each) => !each.deleted && !active.has(versionKey(each))).map(({ subject }) => subject)))
    for (const version of (await ifFound(registry.listVersions(subject))) ?? []) active.add(versionKey({ subject, version }));
  return versions.map((each): SubjectVersion => (active.has(versionKey(each)) ? each : { ...each, deleted: true }));
}

/** Identifies a version, in maps and in messages. */
export function versionKey({ subject, version }: Pick<SubjectVersion, 'subject' | 'version'>): string {
  return `${subject} version ${version}`;
}

export function isNotFound(error: unknown): boolean {
  return error instanceof RegistryError && error.status === 404 && error.errorCode !== 404;
}

/** Returns undefined if the subject, version, schema, config or mode of a request does not exist. */
export function ifFound<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)));
}
