const prime1 = 0x9e3779b1 | 0;
const prime2 = 0x85ebca77 | 0;
const prime3 = 0xc2b2ae3d | 0;
const prime4 = 0x27d4eb2f | 0;
const prime5 = 0x165667b1 | 0;

const stripeBytes = 16;

/** Computes the xxHash32 of `bytes[from..to)` with seed 0, as an unsigned number. LZ4 frames use this checksum. */
export function xxhash32(bytes: Uint8Array, from = 0, to = bytes.length): number {
  const hash = new Xxhash32();
  hash.update(bytes, from, to);
  return hash.digest();
}

/** Computes {@link xxhash32} of data that arrives in pieces. */
export class Xxhash32 {
  #lanes: [number, number, number, number] = [(prime1 + prime2) | 0, prime2, 0, -prime1 | 0];
  /** Input bytes that are not hashed yet, because they do not fill a complete 16-byte stripe. */
  readonly #rest = new Uint8Array(stripeBytes);
  #length = 0;

  update(bytes: Uint8Array, from = 0, to = bytes.length): void {
    for (let at = from; at < to;) {
      const size = this.#length % stripeBytes === 0 ? to - at - ((to - at) % stripeBytes) : 0;
      if (size > 0) {
        this.#mixStripes(bytes, at, (at += size));
        this.#length += size;
      } else {
        this.#rest[this.#length++ % stripeBytes] = bytes[at++]!;
        if (this.#length % stripeBytes === 0) this.#mixStripes(this.#rest, 0, stripeBytes);
      }
    }
  }

  digest(): number {
    const [lane1, lane2, lane3, lane4] = this.#lanes;
    const bytes = this.#rest;
    const to = this.#length % stripeBytes;
    let hash =
      this.#length < stripeBytes ? prime5 : rotateLeft(lane1, 1) + rotateLeft(lane2, 7) + rotateLeft(lane3, 12) + rotateLeft(lane4, 18);
    let at = 0;
    hash = (hash + this.#length) | 0;
    for (; at + 4 <= to; at += 4) hash = Math.imul(rotateLeft((hash + Math.imul(word(bytes, at), prime3)) | 0, 17), prime4);
    for (; at < to; at++) hash = Math.imul(rotateLeft((hash + Math.imul(bytes[at]!, prime5)) | 0, 11), prime1);
    hash = Math.imul(hash ^ (hash >>> 15), prime2);
    hash = Math.imul(hash ^ (hash >>> 13), prime3);
    return (hash ^ (hash >>> 16)) >>> 0;
  }

  #mixStripes(bytes: Uint8Array, from: number, to: number): void {
    let [lane1, lane2, lane3, lane4] = this.#lanes;
    for (let at = from; at < to; at += stripeBytes) {
      lane1 = mixWord(lane1, word(bytes, at));
      lane2 = mixWord(lane2, word(bytes, at + 4));
      lane3 = mixWord(lane3, word(bytes, at + 8));
      lane4 = mixWord(lane4, word(bytes, at + 12));
    }
    this.#lanes = [lane1, lane2, lane3, lane4];
  }
}

function mixWord(lane: number, input: number): number {
  return Math.imul(rotateLeft((lane + Math.imul(input, prime2)) | 0, 13), prime1);
}

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function word(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
