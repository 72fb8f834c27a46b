import { IdMap, IdSet } from '#util';

/**
 * A copy of a map that is created in constant time: it stores only the changes, and reads all other entries from the original. The original
 * must not change while the copy is used.
 */
export class MapFork<K, V> extends IdMap<K, V> {
  readonly #original: ReadonlyMap<K, V>;
  /** Keys of the original that were changed or deleted in this copy. */
  readonly #hidden = new IdSet<K>();

  constructor(original: ReadonlyMap<K, V>) {
    super();
    this.#original = original;
  }

  override get size(): number {
    return super.size + this.#original.size - this.#hidden.size;
  }

  override has(key: K): boolean {
    return super.has(key) || (!this.#hidden.has(key) && this.#original.has(key));
  }

  override get(key: K): V | undefined {
    return super.has(key) || this.#hidden.has(key) ? super.get(key) : this.#original.get(key);
  }

  override set(key: K, value: V): this {
    if (this.#original.has(key)) this.#hidden.add(key);
    return super.set(key, value);
  }

  override delete(key: K): boolean {
    const existed = this.has(key);
    if (this.#original.has(key)) this.#hidden.add(key);
    super.delete(key);
    return existed;
  }

  override clear(): void {
    for (const key of this.#original.keys()) this.#hidden.add(key);
    super.clear();
  }

  override *entries(): MapIterator<[K, V]> {
    for (const entry of this.#original) if (!this.#hidden.has(entry[0])) yield entry;
    yield* super.entries();
  }

  override *values(): MapIterator<V> {
    for (const [, value] of this.entries()) yield value;
  }
}
