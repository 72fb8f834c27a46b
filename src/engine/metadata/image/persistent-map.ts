import { ascending } from '#text';
import { idKey } from '#util';

const minBucketCount = 8;
const entriesPerBucket = 16;
/**
 * Only this many characters at the end of a key are hashed. Long keys still rarely share a hash bucket, because the key for a long id ends
 * with a digest of the id.
 */
const maxHashedLength = 256;

function hashOf(key: string | number): number {
  if (typeof key === 'number') return Math.imul(key, 0x9e3779b1) >>> 0;
  const text = idKey(key);
  let hash = 0x811c9dc5;
  for (let index = Math.max(0, text.length - maxHashedLength); index < text.length; index++)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return (hash ^ (hash >>> 15)) >>> 0;
}

/**
 * An immutable hash map. Each change returns a new map, which shares all unchanged buckets with the old map. A change therefore takes about
 * O(sqrt(n)) time instead of O(n).
 */
export class PersistentMap<K extends string | number, V> {
  readonly size: number;
  readonly #buckets: readonly ReadonlyMap<K, V>[];
  #sortedKeys: readonly K[] | undefined;
  #sortedValues: readonly V[] | undefined;

  private constructor(buckets: readonly ReadonlyMap<K, V>[], size: number) {
    this.#buckets = buckets;
    this.size = size;
  }

  static empty<K extends string | number, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(
      Array.from({ length: minBucketCount }, () => new Map<K, V>()),
      0,
    );
  }

  get(key: K): V | undefined {
    return this.#buckets[this.#bucketOf(key)]!.get(key);
  }

  has(key: K): boolean {
    return this.#buckets[this.#bucketOf(key)]!.has(key);
  }

  /** Returns a map with this entry, or the same map if it already contains the entry. */
  set(key: K, value: V): PersistentMap<K, V> {
    const index = this.#bucketOf(key);
    const old = this.#buckets[index]!;
    const known = old.has(key);
    if (known && old.get(key) === value) return this;
    const buckets = [...this.#buckets];
    buckets[index] = new Map(old).set(key, value);
    const size = known ? this.size : this.size + 1;
    return PersistentMap.#withEnoughBuckets(buckets, size);
  }

  /** Returns a map without this key, or the same map if the key does not exist. */
  delete(key: K): PersistentMap<K, V> {
    const index = this.#bucketOf(key);
    const old = this.#buckets[index]!;
    if (!old.has(key)) return this;
    const bucket = new Map(old);
    bucket.delete(key);
    const buckets = [...this.#buckets];
    buckets[index] = bucket;
    return new PersistentMap(buckets, this.size - 1);
  }

  /** Sets and deletes many entries. Copies each changed bucket only once. @param changes the new value for each key; undefined deletes it */
  with(changes: Iterable<readonly [K, V | undefined]>): PersistentMap<K, V> {
    const buckets = [...this.#buckets];
    const copied = new Map<number, Map<K, V>>();
    let { size } = this;
    for (const [key, value] of changes) {
      const index = this.#bucketOf(key);
      const bucket = copied.get(index) ?? new Map(buckets[index]!);
      if (!copied.has(index)) copied.set(index, bucket);
      buckets[index] = bucket;
      size -= bucket.size;
      if (value === undefined) bucket.delete(key);
      else bucket.set(key, value);
      size += bucket.size;
    }
    return PersistentMap.#withEnoughBuckets(buckets, size);
  }

  /** All keys in ascending order: numbers by value, strings by UTF-16 code unit. */
  keys(): readonly K[] {
    this.#sortedKeys ??= this.#buckets.flatMap((bucket) => [...bucket.keys()]).sort(ascending);
    return this.#sortedKeys;
  }

  /** All values, in the order of their keys. */
  values(): readonly V[] {
    this.#sortedValues ??= this.keys().map((key) => this.get(key)!);
    return this.#sortedValues;
  }

  #bucketOf(key: K): number {
    return hashOf(key) & (this.#buckets.length - 1);
  }

  /** Creates a map with these buckets. If they are too full, distributes the entries over four times as many buckets, or more. */
  static #withEnoughBuckets<K extends string | number, V>(buckets: readonly ReadonlyMap<K, V>[], size: number): PersistentMap<K, V> {
    let count = buckets.length;
    while (size > count * entriesPerBucket) count *= 4;
    if (count === buckets.length) return new PersistentMap(buckets, size);
    const more = Array.from({ length: count }, () => new Map<K, V>());
    for (const bucket of buckets) {
      for (const [key, value] of bucket) more[hashOf(key) & (more.length - 1)]!.set(key, value);
    }
    return new PersistentMap(more, size);
  }
}
