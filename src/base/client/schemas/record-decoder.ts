import type { Clock } from '#platform';
import type { Codec, SchemaCodecs } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import { qualifySubject } from '#schemas/model/subjects.ts';
import { findPayload, type RecordPart, type SchemaId } from '#schemas/model/wire.ts';
import type { DecodedRecord } from '#text';
import { BoundedMap, TokenBucket } from '#util';
import type { PayloadRunner } from '../thread/payload-runner.ts';
import { type FoundSchema, namesSchema, type RecordBytes, type RecordSchemas } from './decode-record.ts';

/** How long a reader reuses its most recent schema without checking the schema cache and the user's permissions again. */
const reuseMs = 1_000;
/**
 * Rate limit for registry lookups that find no schema. Plain binary data, such as int64 keys, can look like a different schema id in every
 * record. Each of these ids would cause a lookup.
 */
const missesPerSecond = 1;
const missBurstSeconds = 50;
/**
 * How long a reader caches the schema ids of the subjects `TOPIC-key` and `TOPIC-value`. Lookups of these ids are exempt from the rate
 * limit for registry lookups.
 */
const ownIdsTtlMs = 10_000;
/** How long a reader uses only the cache after a registry failure, so that not every record waits for a timeout. */
const failureTtlMs = 5_000;

/** How a reader or writer of records gets schemas. */
export interface SchemaAccess {
  readonly clock: Clock;
  /** False if it is certain that no schemas exist. In that case, the code for schemas is not loaded. */
  hasRegistry(): boolean | Promise<boolean>;
  codecs(): Promise<SchemaCodecs>;
  /** Returns the schema registry context that a topic uses. @throws KafkaError, NetworkError */
  contextOf(topic: string): string | Promise<string>;
  readonly payloads: PayloadRunner;
  /** Whether the caller may see a schema. Without this check, a caller could craft a record to reveal the field names of any schema. */
  mayRead(codec: Codec, topic: string): boolean | Promise<boolean>;
}

/**
 * Result of a schema lookup: the schema, or the reason why none was found. Undefined if there is no registry. `hasFailed` means that the
 * registry did not respond.
 */
export type SchemaLookup = FoundSchema<Codec> | { readonly error: string; readonly hasFailed: true } | undefined;

interface PartState {
  readonly misses: TokenBucket;
  last: { readonly topic: string; readonly id: SchemaId; readonly found: SchemaLookup; readonly until: number } | undefined;
}

/**
 * Decodes the records of one reader. The decoder contacts the registry and loads the schema code only when it sees the first record with a
 * schema id.
 */
export class RecordDecoder {
  readonly #access: SchemaAccess;
  readonly #parts: Record<RecordPart, PartState> = {
    key: { misses: new TokenBucket(missBurstSeconds), last: undefined },
    value: { misses: new TokenBucket(missBurstSeconds), last: undefined },
  };
  readonly #ownIds = new BoundedMap<string, { ids: ReadonlySet<SchemaId> | Promise<ReadonlySet<SchemaId>>; readonly until: number }>(100);
  #codecs: SchemaCodecs | undefined;
  #failure: { readonly found: SchemaLookup; readonly until: number } | undefined;

  constructor(access: SchemaAccess) {
    this.#access = access;
  }

  /**
   * Decodes a record. Returns undefined if the record has no schema id. Returns a promise only if a schema must be loaded or decoding takes
   * long.
   */
  decode(topic: string, record: RecordBytes): DecodedRecord | undefined | Promise<DecodedRecord> {
    const schemas = this.findSchemas(topic, record);
    if (schemas instanceof Promise) return schemas.then((loaded) => this.decodeWith(loaded, record));
    return schemas && this.decodeWith(schemas, record);
  }

  /** Decodes a record with schemas that were already looked up. This is the second step of {@link decode}. */
  decodeWith(schemas: RecordSchemas<Codec>, record: RecordBytes): DecodedRecord | Promise<DecodedRecord> {
    const decode = (part: RecordPart) => {
      const found = schemas[part];
      if (found === undefined || 'error' in found) return found;
      return this.#access.payloads.run(found, { action: 'decodePart', ...findPayload(part, record[part], record.headers)! });
    };
    return both(decode('key'), decode('value'));
  }

  /** Looks up the schemas of a record's key and value. This is the first step of {@link decode}. */
  findSchemas(topic: string, record: RecordBytes): RecordSchemas<Codec> | undefined | Promise<RecordSchemas<Codec>> {
    if (!namesSchema(record)) return undefined;
    const find = (part: RecordPart) => {
      const id = findPayload(part, record[part], record.headers)?.id;
      return id === undefined ? undefined : this.lookUp(topic, part, id);
    };
    const [key, value] = [find('key'), find('value')];
    return key === undefined && value === undefined ? undefined : both(key, value);
  }

  /** Looks up the schema for a schema id that was found in a record of this topic. */
  lookUp(topic: string, part: RecordPart, id: SchemaId): SchemaLookup | Promise<SchemaLookup> {
    const { clock } = this.#access;
    const state = this.#parts[part];
    const now = clock.monotonic();
    const { last, misses } = state;
    if (last?.id === id && last.topic === topic && now < last.until) return last.found;
    const remember = (found: SchemaLookup) => {
      state.last = { topic, id, found, until: clock.monotonic() + reuseMs };
      return found;
    };
    // Skip the lookup of the topic's schema context until a registry is known to exist.
    const context = this.#codecs && this.#access.contextOf(topic);
    if (context instanceof Promise) return context.then(() => this.lookUp(topic, part, id));
    const cached = context === undefined ? undefined : this.#codecs!.cached(id, context);
    if (cached !== undefined) {
      const found = this.#authorize(topic, id, cached);
      return found instanceof Promise ? found.then(remember) : remember(found);
    }
    if (this.#failure !== undefined && now < this.#failure.until) return this.#failure.found;
    const load = (hasRegistry: boolean) => (hasRegistry ? this.#load(topic, id, misses).then(remember) : undefined);
    if (misses.available(missesPerSecond, now) < 1) {
      const error = `Schema ${id} was not looked up, because too many earlier records named unknown schemas.`;
      const loadIfOwn = (ids: ReadonlySet<SchemaId>) => (ids.has(id) ? load(true) : { error });
      const ids = this.findOwnIds(topic, part);
      return ids instanceof Promise ? ids.then(loadIfOwn) : loadIfOwn(ids);
    }
    const hasRegistry = this.#access.hasRegistry();
    return hasRegistry instanceof Promise ? hasRegistry.then(load) : load(hasRegistry);
  }

  /**
   * Returns the schema ids of the subject `TOPIC-key` or `TOPIC-value`. Returns an empty set if the registry fails. Used when a topic has
   * so many unknown schema ids that they cannot be looked up one by one.
   */
  findOwnIds(topic: string, part: RecordPart): ReadonlySet<SchemaId> | Promise<ReadonlySet<SchemaId>> {
    const subject = `${topic}-${part}`;
    const now = this.#access.clock.monotonic();
    let entry = this.#ownIds.get(subject);
    if (entry === undefined || now >= entry.until) {
      const ids = this.#listIds(topic, subject).then((listed): ReadonlySet<SchemaId> => (entry!.ids = new Set(listed)));
      entry = { ids, until: now + ownIdsTtlMs };
      this.#ownIds.set(subject, entry);
    }
    return entry.ids;
  }

  async #listIds(topic: string, name: string): Promise<SchemaId[]> {
    try {
      return await (await this.#access.codecs()).listIds(qualifySubject(await this.#access.contextOf(topic), name));
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      return [];
    }
  }

  async #load(topic: string, id: SchemaId, misses: TokenBucket): Promise<SchemaLookup> {
    const { clock } = this.#access;
    try {
      this.#codecs = await this.#access.codecs();
      const codec = await this.#codecs.find(id, await this.#access.contextOf(topic));
      const found = await this.#authorize(topic, id, codec);
      // If the reader may not see a schema, count the lookup towards the rate limit as if the schema were missing. Otherwise, the reader
      // could find out that the schema exists.
      if ('error' in found) misses.take(1, missesPerSecond, clock.monotonic());
      return found;
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      // Omit the error details, because they reveal parts of the schema, which the reader may not be allowed to see.
      if (error.status === 422) return { error: `Schema ${id} cannot be parsed.` };
      const found = { error: `The schema cannot be read. ${error.message}`, hasFailed: true } as const;
      this.#failure = { found, until: clock.monotonic() + failureTtlMs };
      return found;
    }
  }

  #authorize(topic: string, id: SchemaId, codec: Codec | undefined): FoundSchema<Codec> | Promise<FoundSchema<Codec>> {
    const may = codec !== undefined && this.#access.mayRead(codec, topic);
    const select = (isAllowed: boolean) => (isAllowed ? codec! : { error: unknownSchemaMessage(id) });
    return may instanceof Promise ? may.then(select) : select(may);
  }
}

function both<Part>(
  key: Part | Promise<Part>,
  value: Part | Promise<Part>,
): { key: Part; value: Part } | Promise<{ key: Part; value: Part }> {
  if (key instanceof Promise || value instanceof Promise) return Promise.all([key, value]).then(([key, value]) => ({ key, value }));
  return { key, value };
}

export function unknownSchemaMessage(id: SchemaId): string {
  return `Schema ${id} does not exist in the context of the topic (confluent.schema.validation.context.name), or you may not read any of its subjects.`;
}
