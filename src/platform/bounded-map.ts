/** A map that evicts the entry that was set longest ago. To evict the least recently used entry, read with {@link use}. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #maxSize: number;
  readonly #onEvict: ((value: Value, key: Key) => void) | undefined;

  constructor(maxSize: number, onEvict?: (value: Value, key: Key) => void) {
    super();
    this.#maxSize = maxSize;
    this.#onEvict = onEvict;
  }

  /** Makes the entry the newest. So do not call it while iterating over the map. */
  override set(key: Key, value: Value): this {
    this.delete(key);
    super.set(key, value);
    if (this.size > this.#maxSize) {
      const [oldestKey, oldest] = this.entries().next().value!;
      this.delete(oldestKey);
      this.#onEvict?.(oldest, oldestKey);
    }
    return this;
  }

  /** Like `get`, but makes the entry the newest. */
  use(key: Key): Value | undefined {
    const value = this.get(key);
    if (value !== undefined) this.set(key, value);
    return value;
  }
}
