import { KafkaError } from '#protocol/records/index.ts';

/** Maximum length of a pattern. Searching for a longer pattern would be slow in text that repeats parts of the pattern. */
export const maxPatternBytes = 250;
const chunkBytes = 64 * 1024;
/** Size of the first chunk after a match. It is small, because the next match is often near the previous one. */
const bytesAfterMatch = 1024;

/**
 * Buffer for a lower-case copy of the text that is being searched. All searches share this buffer, which is safe because a search is
 * synchronous.
 */
const chunk = Buffer.from(new ArrayBuffer(chunkBytes));
const words = new Int32Array(chunk.buffer);

/** Letters outside ASCII that have an upper and a lower case. */
export const otherCasedLetters = /(?![a-zA-Z])\p{Changes_When_Casemapped}/u;

/** Creates a function that finds a text in bytes, ignoring the case of all letters. @throws KafkaError if the text is too long */
export function createTextSearch(text: string): (bytes: Buffer) => boolean {
  const pattern = new TextPattern(text);
  if (!otherCasedLetters.test(text)) return (bytes) => pattern.isIn(bytes);
  // Replace the final sigma, because its lower case depends on the next letter.
  const fold = (each: string) => each.toLowerCase().replaceAll('ς', 'σ');
  const folded = fold(text);
  return (bytes) => fold(bytes.toString()).includes(folded);
}

/** Text to find in bytes, ignoring the case of ASCII letters. */
export class TextPattern {
  readonly #bytes: Buffer;

  /** @throws KafkaError INVALID_REQUEST if the text is too long */
  constructor(text: string | Buffer) {
    this.#bytes = Buffer.from(text as string);
    if (this.#bytes.length > maxPatternBytes)
      throw new KafkaError('INVALID_REQUEST', `The search text can have at most ${maxPatternBytes} bytes, not ${this.#bytes.length}.`);
    const length = copyInLowerCase(this.#bytes, 0, chunkBytes);
    chunk.copy(this.#bytes, 0, 0, length);
  }

  isIn(bytes: Buffer): boolean {
    return this.indexIn(bytes, 0) < Number.POSITIVE_INFINITY;
  }

  /** Returns the position of the first match at or after `from`; Infinity if there is no match. */
  indexIn(bytes: Buffer, from: number): number {
    for (let at = from, length = from > 0 ? bytesAfterMatch : chunkBytes; at + this.#bytes.length <= bytes.length; length = chunkBytes) {
      const copied = copyInLowerCase(bytes, at, length);
      const found = chunk.subarray(0, copied).indexOf(this.#bytes);
      if (found >= 0) return at + found;
      // Let the chunks overlap, because a match can start in one and end in the next.
      at += copied - this.#bytes.length + 1;
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Copies up to `maxBytes` to the chunk. Changes A to Z to lower case, four bytes at a time. Returns the number of copied bytes. */
function copyInLowerCase(bytes: Buffer, from: number, maxBytes: number): number {
  const length = bytes.copy(chunk, 0, from, from + maxBytes);
  const count = (length + 3) >> 2;
  for (let index = 0; index < count; index++) {
    const word = words[index]!;
    const ascii = word & 0x7f7f7f7f;
    // The first addition sets the high bit of each byte that is at least A (0x41). The second addition sets the high bit of each byte above
    // Z (0x5a).
    const upperCase = (ascii + 0x3f3f3f3f) & ~(ascii + 0x25252525) & ~word & 0x80808080;
    words[index] = word | (upperCase >>> 2);
  }
  return length;
}
