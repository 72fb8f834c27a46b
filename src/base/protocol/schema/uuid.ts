/** The reserved UUID that means "no id": sixteen zero bytes. */
export const zeroUuid = 'AAAAAAAAAAAAAAAAAAAAAA';
/** Number of characters of a UUID in Kafka's text form. */
const textLength = 22;

/** A UUID as four 32-bit numbers. */
type UuidWords = readonly [number, number, number, number];

/** Number of UUIDs that are cached. The metadata records of a topic with thousands of partitions contain only a few different UUIDs. */
const maxCachedUuids = 256;
const wordsByText = new Map<string, UuidWords>();
const cachedTexts = new Array<string | undefined>(maxCachedUuids).fill(undefined);
const cachedWords = new Int32Array(maxCachedUuids * 4);

/** Parses a UUID in Kafka's text form (base64url without padding). @throws RangeError if the text is not a UUID */
export function uuidWords(text: string): UuidWords {
  const cached = wordsByText.get(text);
  if (cached !== undefined) return cached;
  const bytes = Buffer.allocUnsafe(16);
  if (text.length !== textLength || bytes.write(text, 'base64url') !== 16)
    throw new RangeError(`'${text}' is not a UUID in Kafka's text form`);
  const words: UuidWords = [bytes.readInt32BE(0), bytes.readInt32BE(4), bytes.readInt32BE(8), bytes.readInt32BE(12)];
  if (wordsByText.size >= maxCachedUuids) wordsByText.clear();
  wordsByText.set(text, words);
  return words;
}

/** Converts the 16 bytes at position `at` to a UUID in Kafka's text form. Cached UUIDs share one string, which saves memory. */
export function uuidText(bytes: Buffer, at: number): string {
  const first = bytes.readInt32BE(at);
  const second = bytes.readInt32BE(at + 4);
  const third = bytes.readInt32BE(at + 8);
  const fourth = bytes.readInt32BE(at + 12);
  const slot = (first ^ second ^ third ^ fourth) & (maxCachedUuids - 1);
  const word = slot * 4;
  const cached = cachedTexts[slot];
  if (
    cached !== undefined &&
    cachedWords[word] === first &&
    cachedWords[word + 1] === second &&
    cachedWords[word + 2] === third &&
    cachedWords[word + 3] === fourth
  )
    return cached;
  const text = bytes.toString('base64url', at, at + 16);
  cachedTexts[slot] = text;
  cachedWords.set([first, second, third, fourth], word);
  return text;
}
