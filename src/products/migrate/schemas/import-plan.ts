/** Compares two registries, and decides what `schema import` must write. It changes nothing. */
import { isDeepStrictEqual } from 'node:util';
import { nodePlatform } from '#platform';
import {
  ifFound,
  isSameContent,
  listAllVersions,
  type Mode,
  parseSchema,
  qualifySubject,
  type RegistryConfig,
  RegistryError,
  resolveReferences,
  type SchemaRegistry,
  type SubjectVersion,
  splitSubject,
  subjectOfReference,
  tidyContent,
  versionKey,
} from '#schemas';
import { Semaphore, type Task, wait } from '#util';

const maxParallelRequests = 8;
/** The special context whose config and mode are the defaults of all other contexts. */
const globalContext = ':.__GLOBAL:';

/** What a config or mode applies to: a subject, a context such as `:.staging:`, or the whole registry (undefined). */
export type Scope = string | undefined;

interface Settings {
  readonly config: RegistryConfig | undefined;
  /** Undefined if the scope inherits its mode. */
  readonly mode: Mode | undefined;
}

export interface RegistryContent {
  readonly versions: readonly SubjectVersion[];
  readonly settings: ReadonlyMap<Scope, Settings>;
}

export interface ImportPlan {
  /** The versions that the target lacks, in dependency order: a referenced version comes first. */
  readonly missing: readonly SubjectVersion[];
  /** The versions to soft-delete after the import. Each version is listed before the versions that it references. */
  readonly deletions: readonly SubjectVersion[];
  /** Number of versions that the target already has. */
  readonly existing: number;
  readonly configs: ReadonlyMap<Scope, RegistryConfig>;
  /** The modes that are set in the source registry, but not in the target registry. */
  readonly modes: ReadonlyMap<Scope, Mode>;
  /**
   * The scopes that must be in IMPORT mode during the import, each with the mode to restore afterwards. Undefined means that the scope
   * inherits its mode again.
   */
  readonly importScopes: ReadonlyMap<Scope, Mode | undefined>;
  /** Scopes that were in IMPORT mode before this import, for example because an earlier run was killed. `importScopes` includes them. */
  readonly leftInImport: readonly Scope[];
  /** One message for each schema version that cannot keep its schema id or its version number in the target registry. */
  readonly conflicts: readonly string[];
}

/** Called after each request for the settings of a scope. */
type OnProgress = (done: number, total: number) => void;

/**
 * Reads everything from a registry that Confluent's API can list. The API cannot list the settings of a subject without versions, unless
 * the subject is an alias.
 */
export async function readContent(registry: SchemaRegistry, onProgress?: OnProgress): Promise<RegistryContent> {
  const versions = await listAllVersions(registry, { deleted: true });
  const contexts = (await registry.listContexts()).map((context) => qualifySubject(context, '') || undefined);
  // Ask for the aliases of all contexts at once, because the registry's list of contexts omits a context that has only aliases. Older
  // registries support neither the prefix `:*:` nor aliases.
  const targets = await ifSupported(
    registry.listSchemas({ subjectPrefix: ':*:', aliases: true, latestOnly: true, deleted: true }),
    [400, 422],
  );
  const subjects = [...versions.map(({ subject }) => subject), ...(targets ?? []).flatMap(({ aliases = [] }) => aliases)];
  const scopes = new Set([undefined, globalContext, ...contexts, ...subjects.flatMap((subject) => [contextScopeOf(subject), subject])]);
  return { versions, settings: await readSettings(registry, [...scopes], onProgress) };
}

async function readSettings(registry: SchemaRegistry, scopes: readonly Scope[], onProgress?: OnProgress): Promise<Map<Scope, Settings>> {
  const requests = new Semaphore(maxParallelRequests);
  const failure = new AbortController();
  let done = 0;
  const read = async (scope: Scope) => {
    const settings = { config: await ifSupported(registry.getConfig(scope)), mode: await ifSupported(registry.getMode(scope)) };
    onProgress?.(++done, scopes.length);
    return [scope, settings] as const;
  };
  try {
    return new Map(await Promise.all(scopes.map((scope) => requests.run(() => read(scope), failure.signal))));
  } finally {
    failure.abort();
  }
}

/**
 * Returns the result of a request, or undefined if the request fails with 404 or one of the given statuses. For example, older registries
 * reject the names of contexts.
 */
function ifSupported<T>(request: Promise<T>, statuses = [422]): Promise<T | undefined> {
  return ifFound(request).catch((error) =>
    error instanceof RegistryError && statuses.includes(error.status) ? undefined : Promise.reject(error),
  );
}

function contextScopeOf(subject: string): Scope {
  return qualifySubject(splitSubject(subject).context, '') || undefined;
}

/** Returns a key that consists of the context and the schema id, because each context has its own ids. */
function idKey({ subject, id }: SubjectVersion): string {
  return `${splitSubject(subject).context} ${id}`;
}

/** The keys of the versions that a version references directly. */
export function referencedKeys({ subject: referrer, references = [] }: SubjectVersion): string[] {
  return references.map(({ subject, version }) => versionKey({ subject: subjectOfReference(subject, referrer), version }));
}

/** @throws RegistryError if a request to the target registry fails */
export async function planImport(source: RegistryContent, target: SchemaRegistry, onProgress?: OnProgress): Promise<ImportPlan> {
  const present = await listAllVersions(target, { deleted: true });
  const settings = await readSettings(target, [...source.settings.keys()], onProgress);
  const byVersion = new Map(present.map((version) => [versionKey(version), version]));
  const byId = Map.groupBy(present, idKey);
  const missing: SubjectVersion[] = [];
  const deletions: SubjectVersion[] = [];
  const conflicts: string[] = [];
  for (const version of inReferenceOrder(source.versions)) {
    const key = versionKey(version);
    const own = byVersion.get(key);
    const sameId = byId.get(idKey(version)) ?? [];
    if (own !== undefined && own.id !== version.id) conflicts.push(`${key} has id ${version.id} in the source, but id ${own.id} here.`);
    else if (sameId.length > 0 && !(await hasSameContent(target, own ?? sameId[0]!, version)))
      conflicts.push(
        `${key} has id ${version.id} in the source. Here, this id belongs to another schema: ${versionKey(own ?? sameId[0]!)}.`,
      );
    // Skip a soft-deleted version if its subject has another version with the same schema. A registry would remove such a soft-deleted
    // version anyway.
    else if (own !== undefined || !version.deleted || !sameId.some(({ subject }) => subject === version.subject)) {
      if (own === undefined) missing.push(version);
      if (version.deleted && !own?.deleted) deletions.push(version);
    }
  }
  const configs = new Map<Scope, RegistryConfig>();
  const modes = new Map<Scope, Mode>();
  for (const [scope, { config, mode }] of source.settings) {
    const own = settings.get(scope)!;
    const differs = ([name, value]: [string, unknown]) =>
      value !== undefined && !isDeepStrictEqual(own.config?.[name as keyof RegistryConfig], value);
    if (config !== undefined && Object.entries(config).some(differs)) configs.set(scope, config);
    // Do not copy the global mode, because the source is often read-only just for the migration. Treat READWRITE like a missing mode in the
    // target, because some registries report READWRITE for every subject.
    const isCopied = scope !== undefined && scope !== globalContext && mode !== undefined && mode !== 'IMPORT';
    if (isCopied && mode !== (own.mode ?? 'READWRITE')) modes.set(scope, mode);
  }
  const leftInImport = [...settings].filter(([, { mode }]) => mode === 'IMPORT').map(([scope]) => scope);
  // Put the context into IMPORT mode, so that clients of the target cannot take the schema ids in the meantime. A subject that has its own
  // mode needs IMPORT mode too.
  const changed = [...missing, ...deletions].flatMap(({ subject }) =>
    settings.get(subject)!.mode === undefined ? [contextScopeOf(subject)] : [contextScopeOf(subject), subject],
  );
  const isReadOnly = (scope: Scope) =>
    (settings.get(scope)!.mode ?? settings.get(scope && contextScopeOf(scope))!.mode)?.startsWith('READONLY');
  const restored = (scope: Scope) => {
    const { mode } = settings.get(scope)!;
    return mode === 'IMPORT' ? undefined : mode;
  };
  const scopes = [...changed, ...[...configs.keys()].filter(isReadOnly), ...leftInImport];
  return {
    missing,
    deletions: deletions.reverse(),
    existing: source.versions.length - missing.length - conflicts.length,
    configs,
    modes,
    importScopes: new Map(scopes.map((scope) => [scope, restored(scope)])),
    leftInImport,
    conflicts,
  };
}

/**
 * Compares two schemas after normalizing them, because registries print the same schema in different ways. The registry's schema lookup
 * would not work, because it rejects references to soft-deleted versions.
 */
async function hasSameContent(target: SchemaRegistry, own: SubjectVersion, other: SubjectVersion): Promise<boolean> {
  if (!isSameContent(tidyContent(own), tidyContent({ ...other, schema: own.schema }))) return false;
  function* normalize(version: SubjectVersion): Task<string> {
    const findVersion = (subject: string, number: number) => wait(target.getVersion(subject, number, { deleted: true }));
    const parsed = yield* parseSchema(yield* resolveReferences(version, own.subject, findVersion), { isRegistered: true });
    return yield* parsed.canonicalText(true);
  }
  if (own.schema === other.schema) return true;
  const { scheduler } = nodePlatform().clock;
  const texts = await ifSupported(Promise.all([own, other].map(async (version) => scheduler.run(normalize(version)))));
  return texts !== undefined && texts[0] === texts[1];
}

/**
 * Orders the versions so that each comes after the versions that it references, and after the earlier versions of its subject. @param
 * versions must be sorted
 */
function inReferenceOrder(versions: readonly SubjectVersion[]): SubjectVersion[] {
  const indexes = new Map(versions.map((version, index) => [versionKey(version), index]));
  const visited = new Set<number>();
  const ordered: SubjectVersion[] = [];
  // Use a stack, because a chain of references can be too long for recursion.
  const stack = [...versions.keys()].reverse();
  for (let index = stack.pop(); index !== undefined; index = stack.pop()) {
    // A negative entry (`~index`) means that the dependencies of this version are done.
    if (index < 0) ordered.push(versions[~index]!);
    if (index < 0 || visited.has(index)) continue;
    visited.add(index);
    stack.push(~index, ...referencedKeys(versions[index]!).flatMap((key) => indexes.get(key) ?? []));
    if (versions[index - 1]?.subject === versions[index]!.subject) stack.push(index - 1);
  }
  return ordered;
}
