import { type Clock, ignoreError, waitUpTo } from '#platform';
import { SingleFlight, TokenBucket, wait } from '#util';
import { parseSchema } from '../formats.ts';
import { RegistryError } from '../model/errors.ts';
import type { ParsedSchema, SchemaParser, SchemaText } from '../model/format.ts';
import { resolveReferences } from '../model/references.ts';
import type { BuiltInRegistry, SchemaContent, SchemaRegistry, Version } from '../model/registry.ts';
import { defaultContext, qualifySubject, splitSubject } from '../model/subjects.ts';
import type { SchemaId } from '../model/wire.ts';

/** Age at which a cached schema is read again in the background. This detects that the schema was deleted through another broker. */
const refreshAfterMs = 5_000;
/**
 * Age at which callers wait for a cached schema to be refreshed. They do not wait if the registry has failed. Only schemas that were not
 * used recently reach this age.
 */
const maxAgeMs = 10_000;
/**
 * Rate limit for repeating a registry lookup whose result can change, such as "not found" or the latest version. The limit applies after an
 * initial burst.
 */
const readsPerSecond = 1;
const burstSeconds = 20;
/** After a failed registry read, no new read starts for this long. Meanwhile, callers get the previous answer or the error. */
const failureTtlMs = 2_000;
/** How long a caller waits for a slow registry if there is a previous answer. */
const maxRereadWaitMs = 500;
const maxListedVersions = 100;
const defaultMaxBytes = 32 * 1024 * 1024;
/**
 * Estimated memory of one cache entry. `bytesPerCharacter` is the additional memory per character of schema text, including the parsed
 * schema.
 */
const entryBytes = 1024;
const bytesPerCharacter = { AVRO: 12, JSON: 30, PROTOBUF: 40 };

/** A registered schema that can validate, decode and encode payloads. */
export interface Codec {
  /** The id or GUID by which the schema was found. */
  readonly id: SchemaId;
  readonly text: SchemaText;
  readonly schema: ParsedSchema;
  /** The subjects that have a version with this schema. All of them are in the same schema context. */
  readonly subjects: ReadonlySet<string>;
  /** Like `subjects`, but including the subjects in which the schema is soft-deleted. */
  readonly allSubjects: ReadonlySet<string>;
}

/**
 * The codec for one version of a subject. `subjects` contains only the requested subject. If the requested subject is an alias, `subjects`
 * contains its target instead.
 */
export interface VersionCodec extends Codec {
  readonly id: number;
  readonly version: number;
}

export interface SchemaCodecsOptions {
  readonly registry: SchemaRegistry | BuiltInRegistry;
  readonly clock: Clock;
  /** Limit for the estimated memory of the cache. Default: 32 MiB. */
  readonly maxBytes?: number;
  /** Default: {@link parseSchema}. */
  readonly parse?: SchemaParser;
}

/** The last answer of the registry to one lookup. */
interface Entry {
  readonly key: string;
  readonly reads: SingleFlight;
  readonly rereads: TokenBucket;
  /** Resolves when the latest requested read has ended. */
  reading: Promise<void> | undefined;
  /** Undefined if the registry has no such schema. */
  codec: Codec | undefined;
  /** Monotonic time at which the cache requested `codec` from the registry; undefined until the registry has answered once. */
  readAt: number | undefined;
  /** Number of times that the cache had been invalidated before `codec` was read. */
  generation: number;
  failure: { readonly error: unknown; readonly until: number } | undefined;
  bytes: number;
  /** Whether the entry was used since the eviction scan last visited it. */
  isUsed: boolean;
}

type Read = (previous: Codec | undefined) => Promise<Codec | undefined>;

/**
 * A size-limited cache of parsed schemas, by id, GUID or version. At most one registry read per schema runs at a time. While the registry
 * is down, the cache returns its previous answers.
 * An id is looked up only in the schema context of the record's topic, because another context may assign the same id.
 */
export class SchemaCodecs {
  readonly #options: SchemaCodecsOptions;
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;
  #generation = 0;

  constructor(options: SchemaCodecsOptions) {
    this.#options = options;
    if ('onInvalidation' in options.registry) options.registry.onInvalidation(() => this.invalidate());
  }

  /** Returns the cached schema of an id, without waiting. Returns undefined on a cache miss. The caller must then call {@link load}. */
  cached(id: SchemaId, context: string): Codec | undefined {
    const entry = this.#entries.get(`id ${id} ${context}`);
    if (entry?.codec === undefined || entry.generation !== this.#generation) return undefined;
    entry.isUsed = true;
    const now = this.#options.clock.monotonic();
    if (entry.failure === undefined && now >= entry.readAt! + maxAgeMs) return undefined;
    if (entry.reading === undefined && now >= (entry.failure?.until ?? entry.readAt! + refreshAfterMs))
      this.#read(entry).catch(ignoreError);
    return entry.codec;
  }

  /**
   * Like {@link find}, but only for a schema that is in the cache, even if its entry has expired. Returns undefined at once for other
   * schemas. @throws RegistryError
   */
  refreshed(id: SchemaId, context: string): Codec | undefined | Promise<Codec | undefined> {
    return this.#entries.get(`id ${id} ${context}`)?.codec && this.find(id, context);
  }

  /**
   * Finds the schema of an id with a registry read that starts after this call. So the result reflects all registrations that completed
   * before the call.
   * @returns undefined if the registry has no such schema
   * @throws RegistryError
   */
  async load(id: SchemaId, context: string): Promise<Codec | undefined> {
    const entry = this.#entryOfId(id, context);
    await this.#read(entry);
    return entry.codec;
  }

  /**
   * Finds the schema with this id, from {@link cached} or else from {@link load}. If a missing id is requested often, the result may be up
   * to one second old. @throws RegistryError
   */
  find(id: SchemaId, context: string): Codec | undefined | Promise<Codec | undefined> {
    return this.cached(id, context) ?? this.#readUnlessFrequent(this.#entryOfId(id, context));
  }

  /**
   * Finds a version of a subject. If callers ask often, the answer may be a second old, unless `isCurrent` is set.
   * @returns undefined if the subject or the version does not exist
   * @throws RegistryError
   */
  async findVersion(subject: string, version: Version, { isCurrent = false } = {}): Promise<VersionCodec | undefined> {
    const entry = this.#entry(`version ${version} ${subject}`, (previous) => this.#readVersion(subject, version, previous));
    await (isCurrent ? this.#read(entry) : this.#readUnlessFrequent(entry));
    return entry.codec as VersionCodec | undefined;
  }

  /** The ids and GUIDs of the latest versions of a subject, including soft-deleted ones. They are not cached. @throws RegistryError */
  async listIds(subject: string): Promise<SchemaId[]> {
    const found = await this.#options.registry.listSchemas({ subjectPrefix: subject, deleted: true });
    const versions = found.filter((each) => this.#nameOf(each) === subject).sort((a, b) => b.version - a.version);
    return versions.slice(0, maxListedVersions).flatMap(({ id, guid }) => (guid === undefined ? [id] : [id, guid]));
  }

  /** Makes the next call for each schema ask the registry. Schemas that have not changed are not parsed again. */
  invalidate(): void {
    this.#generation++;
  }

  /** Forgets the latest version of a subject. Call it after a registration. */
  forgetLatest(subject: string): void {
    const entry = this.#entries.get(`version latest ${subject}`);
    if (entry !== undefined) this.#delete(entry);
  }

  #readUnlessFrequent(entry: Entry): Codec | undefined | Promise<Codec | undefined> {
    const { clock } = this.#options;
    const now = clock.monotonic();
    const hasAnswer = entry.readAt !== undefined && entry.generation === this.#generation;
    if (entry.failure !== undefined && now < entry.failure.until) return hasAnswer ? entry.codec : Promise.reject(entry.failure.error);
    if (!hasAnswer) return this.#read(entry).then(() => entry.codec);
    if (entry.rereads.available(readsPerSecond, now) < 1) return entry.codec;
    entry.rereads.take(1, readsPerSecond, now);
    return waitUpTo(clock, maxRereadWaitMs, this.#read(entry)).then(() => entry.codec);
  }

  #read(entry: Entry): Promise<void> {
    const reading: Promise<void> = entry.reads.run().finally(() => {
      if (entry.reading === reading) entry.reading = undefined;
    });
    entry.reading = reading;
    return reading;
  }

  #entryOfId(id: SchemaId, context: string): Entry {
    return this.#entry(`id ${id} ${context}`, (previous) => this.#readId(id, context, previous));
  }

  #entry(key: string, read: Read): Entry {
    const known = this.#entries.get(key);
    if (known !== undefined) {
      known.isUsed = true;
      return known;
    }
    const entry: Entry = {
      key,
      reads: new SingleFlight(() => this.#update(entry, read)),
      rereads: new TokenBucket(burstSeconds),
      reading: undefined,
      codec: undefined,
      readAt: undefined,
      generation: -1,
      failure: undefined,
      bytes: 0,
      isUsed: false,
    };
    this.#entries.set(key, entry);
    this.#resize(entry);
    return entry;
  }

  async #update(entry: Entry, read: Read): Promise<void> {
    const { clock } = this.#options;
    const started = { readAt: clock.monotonic(), generation: this.#generation };
    try {
      Object.assign(entry, started, { codec: await read(entry.codec), failure: undefined });
    } catch (error) {
      entry.failure = { error, until: clock.monotonic() + failureTtlMs };
      throw error;
    }
    if (this.#entries.get(entry.key) === entry) this.#resize(entry);
  }

  /**
   * Updates the memory count of an entry, and evicts other entries if the cache is too large. A recently used entry is skipped once
   * (second-chance eviction), so that a flood of unknown ids does not evict it.
   */
  #resize(resized: Entry): void {
    const bytes = entryBytes + bytesPerCharacter[resized.codec?.text.type ?? 'AVRO'] * (resized.key.length + lengthOf(resized.codec));
    this.#bytes += bytes - resized.bytes;
    resized.bytes = bytes;
    for (const entry of this.#entries.values()) {
      if (this.#bytes <= (this.#options.maxBytes ?? defaultMaxBytes)) return;
      if (entry === resized) continue;
      if (entry.isUsed) {
        entry.isUsed = false;
        this.#entries.delete(entry.key);
        this.#entries.set(entry.key, entry);
      } else this.#delete(entry);
    }
  }

  #delete(entry: Entry): void {
    this.#entries.delete(entry.key);
    this.#bytes -= entry.bytes;
  }

  async #readId(id: SchemaId, context: string, previous: Codec | undefined): Promise<Codec | undefined> {
    const { registry } = this.#options;
    // Omit the default context for an external registry, which may not support contexts. That registry may then return a schema from any
    // context, so the code below checks the context of the schema's subjects.
    const subject = context === defaultContext && !('onInvalidation' in registry) ? undefined : `:${context}:`;
    const content = await registry.getSchema(id, { subject }).catch(ignoreNotFound);
    if (content === undefined) return undefined;
    const list = async (deleted: boolean) =>
      (await registry.listVersionsOfSchema(id, { subject, deleted }).catch(ignoreNotFound))?.map((each) => this.#nameOf(each)) ?? [];
    const inContext = (names: readonly string[]) => new Set(names.filter((name) => splitSubject(name).context === context));
    const [live, all] = await Promise.all([list(false), list(true)]);
    const [subjects, allSubjects] = [inContext(live), inContext(all)];
    if (all.length > 0 && allSubjects.size === 0) return undefined;
    return { id, subjects, allSubjects, ...(await this.#parse(content, qualifySubject(context, ''), previous)) };
  }

  async #readVersion(subject: string, version: Version, previous: Codec | undefined): Promise<VersionCodec | undefined> {
    const found = await this.#options.registry.getVersion(subject, version).catch(ignoreNotFound);
    if (found === undefined) return undefined;
    const subjects = new Set([this.#nameOf(found)]);
    const parsed = await this.#parse(found, found.subject, previous);
    return { id: found.id, version: found.version, subjects, allSubjects: subjects, ...parsed };
  }

  /** Returns the subject name without its context prefix if the registry's URL names that context. Otherwise returns the full subject. */
  #nameOf({ subject }: { readonly subject: string }): string {
    const { context, name } = splitSubject(subject);
    return context === this.#options.registry.context ? name : subject;
  }

  async #parse(content: SchemaContent, subject: string, previous: Codec | undefined): Promise<Pick<Codec, 'text' | 'schema'>> {
    const { registry, clock, parse = parseSchema } = this.#options;
    // Resolve references without following subject aliases.
    const findVersion = (name: string, version: number) =>
      wait(registry.getVersion(name, version, { deleted: true, resolvedSubject: name }));
    const text = await clock.scheduler.run(resolveReferences(content, subject, findVersion));
    if (previous !== undefined && isSameText(previous.text, text)) return { text: previous.text, schema: previous.schema };
    return { text, schema: await clock.scheduler.run(parse(text, { isRegistered: true })) };
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.status === 404)) throw error;
}

function lengthOf(codec: Codec | undefined): number {
  if (codec === undefined) return 0;
  const { text, allSubjects } = codec;
  return [text.schema, ...text.references.map(({ schema }) => schema), ...allSubjects].reduce((sum, { length }) => sum + length, 0);
}

function isSameText(a: SchemaText, b: SchemaText): boolean {
  return (
    a.type === b.type &&
    a.schema === b.schema &&
    a.references.length === b.references.length &&
    a.references.every(({ name, schema }, index) => name === b.references[index]!.name && schema === b.references[index]!.schema)
  );
}
