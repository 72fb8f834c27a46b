import { hash, randomUUID } from 'node:crypto';

/**
 * Maximum length of a string whose content V8 hashes. V8 hashes a longer string only by its length, so an object or map with many such keys
 * takes quadratic time.
 */
export const maxHashedLength = 16_383;
/**
 * An id up to this length is used as a map key unchanged. Even a key that combines several such ids stays far below V8's limit for hashing
 * strings.
 */
const maxPlainLength = 1024;
/** A random salt, so that clients cannot predict keys and choose ids that fall into one bucket of a hash table. */
let salt: string | undefined;
/** Caches the last key, because a request often uses the same id for each of its partitions. */
let last = { id: '', key: '' };

/**
 * Converts a client-chosen id to a map key that is fast to look up. Kafka allows ids of 32,767 bytes, but V8 hashes strings above 16,383
 * characters by their length alone. Such keys collide, so a lookup would compare all of them. The key of a long id is valid only in this
 * process.
 */
export function idKey(id: string): string {
  if (id.length <= maxPlainLength) return id;
  // Pad the key beyond `maxPlainLength`, so that it can never equal a short id.
  if (id !== last.id) last = { id, key: hash('sha256', (salt ??= randomUUID()) + id).padStart(maxPlainLength + 1) };
  return last.key;
}

/** A map that stays fast if its keys are very long ids chosen by clients; see {@link idKey}. Use it for state that outlives a request. */
export class IdMap<Key, Value> extends Map<Key, Value> {
  /** Maps the hashed key of each long id back to the original id. */
  #longIds: Map<Key, Key> | undefined;

  constructor(entries: Iterable<readonly [Key, Value]> = []) {
    super();
    for (const [id, value] of entries) this.set(id, value);
  }

  override get(id: Key): Value | undefined {
    return super.get(keyOf(id));
  }

  override has(id: Key): boolean {
    return super.has(keyOf(id));
  }

  override set(id: Key, value: Value): this {
    const key = keyOf(id);
    if (key !== id) (this.#longIds ??= new Map()).set(key, id);
    return super.set(key, value);
  }

  override delete(id: Key): boolean {
    const key = keyOf(id);
    this.#longIds?.delete(key);
    return super.delete(key);
  }

  override clear(): void {
    this.#longIds = undefined;
    super.clear();
  }

  override *entries(): MapIterator<[Key, Value]> {
    for (const [key, value] of super.entries()) yield [this.#longIds?.get(key) ?? key, value];
  }

  override *keys(): MapIterator<Key> {
    for (const [id] of this.entries()) yield id;
  }

  override [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries();
  }

  override forEach(callback: (value: Value, id: Key, map: Map<Key, Value>) => void): void {
    for (const [id, value] of this.entries()) callback(value, id, this);
  }
}

/** A set that stays fast if its elements are very long ids chosen by clients; see {@link idKey}. */
export class IdSet<Id> {
  readonly #ids = new Map<Id, Id>();

  constructor(ids: Iterable<Id> = []) {
    for (const id of ids) this.add(id);
  }

  get size(): number {
    return this.#ids.size;
  }

  has(id: Id): boolean {
    return this.#ids.has(keyOf(id));
  }

  add(id: Id): void {
    this.#ids.set(keyOf(id), id);
  }

  delete(id: Id): boolean {
    return this.#ids.delete(keyOf(id));
  }

  clear(): void {
    this.#ids.clear();
  }

  [Symbol.iterator](): MapIterator<Id> {
    return this.#ids.values();
  }
}

function keyOf<Key>(id: Key): Key {
  return typeof id === 'string' ? (idKey(id) as Key) : id;
}
