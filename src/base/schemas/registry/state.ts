import type { Mode, RegistryConfig, SchemaContent } from '../model/registry.ts';
import { splitSubject } from '../model/subjects.ts';
import { guidOf, isSameContent } from './content.ts';
import type { RegistryRecord, VersionValue } from './records.ts';

/** Estimated memory of a schema, version or setting, without its text. */
const entryBytes = 500;

/** A schema with an id. It exists as long as any version uses it, including a soft-deleted version. */
export interface StoredSchema {
  readonly context: string;
  readonly id: number;
  /** The GUID that clients see. */
  readonly guid: string;
  /** The GUID that this registry computes. Another registry may have stored a different GUID. */
  readonly hash: string;
  readonly content: SchemaContent;
  readonly versions: Set<StoredVersion>;
}

export interface StoredVersion {
  readonly subject: string;
  readonly version: number;
  readonly schema: StoredSchema;
  readonly owner: string | undefined;
  isDeleted: boolean;
}

/** The state of the registry. Only {@link apply} changes it, so a replay of `_schemas` rebuilds it, before and after compaction. */
export class RegistryState {
  /** Configs by subject. The key of a context is its prefix, such as `:.staging:`. The key of the default context is empty. */
  readonly configs = new Map<string, RegistryConfig>();
  readonly modes = new Map<string, Mode>();
  /** The contexts that have a CONTEXT record in `_schemas`. */
  readonly declaredContexts = new Set<string>();
  /** The versions of each subject in ascending order, including soft-deleted ones. No list is empty. */
  readonly #subjects = new Map<string, StoredVersion[]>();
  readonly #contexts = new Map<string, { highestId: number; readonly schemas: Map<number, StoredSchema> }>();
  readonly #byGuid = new Map<string, StoredSchema[]>();
  /** The user whose memory usage includes each setting, keyed by setting type and subject. */
  readonly #ownersOfSettings = new Map<string, string>();
  readonly #bytesByOwner = new Map<string, number>();
  #bytes = 0;

  /** Estimated memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Estimated memory of the entries that a user has added. A schema is counted once for each version that uses it. */
  bytesOf(owner: string): number {
    return this.#bytesByOwner.get(owner) ?? 0;
  }

  subjects(): string[] {
    return [...this.#subjects.keys()];
  }

  /** Returns the versions of a subject in ascending order. The list is a copy, so it stays valid while the caller yields to other work. */
  versionsOf(subject: string, includesDeleted = false): StoredVersion[] {
    return this.#subjects.get(subject)?.filter(({ isDeleted }) => includesDeleted || !isDeleted) ?? [];
  }

  /** Finds a version of a subject, even if the version is soft-deleted. */
  version(subject: string, version: number): StoredVersion | undefined {
    return this.#subjects.get(subject)?.findLast((each) => each.version === version);
  }

  schema(context: string, id: number): StoredSchema | undefined {
    return this.#contexts.get(context)?.schemas.get(id);
  }

  schemasWithGuid(guid: string): readonly StoredSchema[] {
    return this.#withGuidOrHash(guid).filter((each) => each.guid === guid);
  }

  #withGuidOrHash(key: string): readonly StoredSchema[] {
    return this.#byGuid.get(key) ?? [];
  }

  schemaWithContent(context: string, content: SchemaContent): StoredSchema | undefined {
    return this.#withGuidOrHash(guidOf(content)).find((each) => each.context === context && isSameContent(each.content, content));
  }

  /** The contexts that contain a schema. */
  contexts(): string[] {
    return [...this.#contexts].flatMap(([name, { schemas }]) => (schemas.size > 0 ? [name] : []));
  }

  /** The highest id that the context has ever had; 0 if none. */
  highestId(context: string): number {
    return this.#contexts.get(context)?.highestId ?? 0;
  }

  /** The contexts whose highest schema id belongs to a permanently deleted schema. */
  contextsWithDeletedId(): string[] {
    return [...this.#contexts].flatMap(([name, { highestId, schemas }]) => (schemas.has(highestId) ? [] : [name]));
  }

  /** @returns whether a version was deleted or replaced */
  apply(record: RegistryRecord): boolean {
    switch (record.type) {
      case 'SCHEMA': {
        const old = this.version(record.subject, record.version);
        if (old !== undefined) this.#removeVersion(old);
        if (record.value !== null) this.#addVersion(record.subject, record.version, record.value, record.owner);
        return old !== undefined;
      }
      case 'DELETE_SUBJECT':
        for (const each of this.versionsOf(record.subject)) if (each.version <= (record.value ?? -1)) each.isDeleted = true;
        return true;
      case 'CLEAR_SUBJECT':
        for (const subject of this.subjectsIn(record.subject))
          for (const each of this.versionsOf(subject, true)) if (each.isDeleted) this.#removeVersion(each);
        return true;
      case 'CONFIG':
        this.#set(this.configs, record);
        return false;
      case 'MODE':
        this.#set(this.modes, record);
        return false;
      case 'CONTEXT':
        if (record.exists) this.declaredContexts.add(record.context);
        else this.declaredContexts.delete(record.context);
        return false;
      case 'HIGHEST_ID':
        this.#noteId(record.context, record.id);
        return false;
    }
  }

  /** The subjects to which a setting applies. @param scope a subject, or the prefix of a context */
  subjectsIn(scope: string): string[] {
    const { context, name } = splitSubject(scope);
    return name === '' ? this.subjects().filter((subject) => splitSubject(subject).context === context) : [scope];
  }

  #addVersion(subject: string, version: number, { id, content, guid, isDeleted }: VersionValue, owner: string | undefined): void {
    const { context } = splitSubject(subject);
    const schemas = this.#noteId(context, id);
    let schema = schemas.get(id);
    // Another registry may have assigned the same id to two schemas. Each version then keeps its own text, and the id refers to the later
    // schema.
    if (schema === undefined || !isSameContent(schema.content, content)) {
      const hash = guidOf(content);
      schema = { context, id, guid: guid ?? hash, hash, content, versions: new Set() };
      schemas.set(id, schema);
      for (const key of new Set([schema.guid, hash])) this.#byGuid.set(key, [...this.#withGuidOrHash(key), schema]);
      this.#bytes += sizeOf(content);
    }
    const added = { subject, version, schema, owner, isDeleted };
    this.#charge(owner, sizeOfVersion(added));
    schema.versions.add(added);
    const versions = this.#subjects.get(subject);
    if (versions === undefined) this.#subjects.set(subject, [added]);
    else versions.splice(versions.findLastIndex((each) => each.version < version) + 1, 0, added);
    this.#bytes += entryBytes + subject.length;
  }

  #removeVersion(removed: StoredVersion): void {
    const { subject, schema } = removed;
    const versions = this.#subjects.get(subject)!;
    versions.splice(versions.lastIndexOf(removed), 1);
    if (versions.length === 0) this.#subjects.delete(subject);
    this.#bytes -= entryBytes + subject.length;
    this.#charge(removed.owner, -sizeOfVersion(removed));
    schema.versions.delete(removed);
    if (schema.versions.size > 0) return;
    const { schemas } = this.#contexts.get(schema.context)!;
    if (schemas.get(schema.id) === schema) schemas.delete(schema.id);
    for (const key of [schema.guid, schema.hash]) {
      const others = this.#withGuidOrHash(key).filter((each) => each !== schema);
      if (others.length === 0) this.#byGuid.delete(key);
      else this.#byGuid.set(key, others);
    }
    this.#bytes -= sizeOf(schema.content);
  }

  /**
   * Records that an id has been used in a context.
   * @returns the schemas of the context
   */
  #noteId(name: string, id: number): Map<number, StoredSchema> {
    let context = this.#contexts.get(name);
    if (context === undefined) {
      context = { highestId: 0, schemas: new Map() };
      this.#contexts.set(name, context);
      this.#bytes += entryBytes + name.length;
    }
    context.highestId = Math.max(context.highestId, id);
    return context.schemas;
  }

  #set<Value extends object | string>(
    settings: Map<string, Value>,
    { type, subject, value, owner }: { type: string; subject: string; value: Value | null; owner?: string | undefined },
  ): void {
    const size = (each: Value | null | undefined) => (each ? entryBytes + subject.length + 2 * JSON.stringify(each).length : 0);
    const [key, added, removed] = [`${type} ${subject}`, size(value), size(settings.get(subject))];
    this.#bytes += added - removed;
    this.#charge(this.#ownersOfSettings.get(key), -removed);
    this.#charge(owner, added);
    if (owner === undefined) this.#ownersOfSettings.delete(key);
    else this.#ownersOfSettings.set(key, owner);
    if (value === null) settings.delete(subject);
    else settings.set(subject, value);
  }

  #charge(owner: string | undefined, bytes: number): void {
    if (owner === undefined) return;
    const total = this.bytesOf(owner) + bytes;
    if (total === 0) this.#bytesByOwner.delete(owner);
    else this.#bytesByOwner.set(owner, total);
  }
}

function sizeOfVersion({ subject, schema, owner }: StoredVersion): number {
  return owner === undefined ? 0 : entryBytes + subject.length + sizeOf(schema.content);
}

/**
 * Estimates the memory of a schema's content. Metadata, rules and references consist of small objects, which need about four times the size
 * of their JSON.
 */
function sizeOf({ schema, ...parts }: SchemaContent): number {
  return entryBytes + Buffer.byteLength(schema) + 4 * JSON.stringify(parts).length;
}
