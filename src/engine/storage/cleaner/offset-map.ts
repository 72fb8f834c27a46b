import { hash } from 'node:crypto';

/** Each slot of the hash table has six 32-bit words: four for the key or its hash, and two for the offset. */
const wordsPerSlot = 6;
const wordsPerKey = 4;
export const bytesPerKey = wordsPerSlot * 4;
/** Maximum length of a key that the map stores directly. For a longer key, the map stores this many bytes of its SHA-256 hash instead. */
const maxPlainKeyBytes = 15;
const hashedKeyMarker = 0xff;

/**
 * Maps each record key to its latest offset (Kafka's OffsetMap). A hash table of fixed size, with 24 bytes per key. Two long keys count as
 * equal if the first 120 bits of their SHA-256 hashes are equal.
 */
export class OffsetMap {
  readonly #base: bigint;
  readonly #slots: number;
  readonly #maxSize: number;
  readonly #table: Uint32Array;
  /** Buffer for the key that is being looked up, so that lookups allocate no memory. */
  readonly #words = new Uint32Array(wordsPerKey);
  #size = 0;

  /**
   * @param base the lowest offset that will be added
   * @param slots number of slots in the hash table. Only the share `loadFactor` of the slots is used, because lookups in a full table are
   * slow
   */
  constructor({ base, slots, loadFactor = 0.75 }: { base: bigint; slots: number; loadFactor?: number }) {
    this.#base = base;
    this.#slots = Math.max(2, slots);
    // At least one slot must stay empty, because a lookup of an unknown key stops at the first empty slot.
    this.#maxSize = Math.min(this.#slots - 1, Math.max(1, Math.floor(this.#slots * loadFactor)));
    this.#table = new Uint32Array(this.#slots * wordsPerSlot);
  }

  /** Sets the latest offset of a key. Add records in ascending order of offsets. @returns false if the map is full */
  put(key: Uint8Array, offset: bigint): boolean {
    const at = this.#findSlot(key);
    const table = this.#table;
    if (isEmptySlot(table, at)) {
      if (this.#size >= this.#maxSize) return false;
      this.#size++;
      table.set(this.#words, at);
    }
    // Store the relative offset plus one, because zero marks an empty slot.
    const stored = Number(offset - this.#base) + 1;
    table[at + wordsPerKey] = Math.floor(stored / 2 ** 32);
    table[at + wordsPerKey + 1] = stored >>> 0;
    return true;
  }

  /** The latest offset of a key; undefined if the map does not contain the key. */
  offsetOf(key: Uint8Array): bigint | undefined {
    const at = this.#findSlot(key);
    const table = this.#table;
    if (isEmptySlot(table, at)) return undefined;
    return this.#base + BigInt(table[at + wordsPerKey]! * 2 ** 32 + table[at + wordsPerKey + 1]! - 1);
  }

  /** Position of the slot that contains the key, or of the empty slot where the key would be added. */
  #findSlot(key: Uint8Array): number {
    storeKeyOrHash(key, this.#words);
    const [a, b, c, d] = this.#words as unknown as [number, number, number, number];
    const table = this.#table;
    for (let slot = mix(a, b, c, d) % this.#slots; ; slot = slot + 1 === this.#slots ? 0 : slot + 1) {
      const at = slot * wordsPerSlot;
      if (isEmptySlot(table, at)) return at;
      if (table[at] === a && table[at + 1] === b && table[at + 2] === c && table[at + 3] === d) return at;
    }
  }
}

function isEmptySlot(table: Uint32Array, at: number): boolean {
  return table[at + wordsPerKey] === 0 && table[at + wordsPerKey + 1] === 0;
}

function storeKeyOrHash(key: Uint8Array, words: Uint32Array): void {
  words.fill(0);
  if (key.length <= maxPlainKeyBytes) {
    for (let i = 0; i < key.length; i++) words[i >> 2]! |= key[i]! << ((i & 3) * 8);
    words[3]! |= key.length << 24;
    return;
  }
  const digest = hash('sha256', key, 'binary');
  for (let i = 0; i < maxPlainKeyBytes; i++) words[i >> 2]! |= digest.charCodeAt(i) << ((i & 3) * 8);
  words[3]! |= hashedKeyMarker << 24;
}

/** Mixes all bits of a key into its hash (finalizer of MurmurHash3), because similar keys may differ in only a few bits. */
function mix(a: number, b: number, c: number, d: number): number {
  let mixed = a;
  for (const word of [b, c, d, 0]) {
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    mixed = (mixed ^ (mixed >>> 16)) + word;
  }
  return mixed >>> 0;
}
