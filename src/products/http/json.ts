import type { Steps } from '#util';

/** Strings longer than this are escaped or encoded in slices of this length. */
const sliceLength = 128 * 1024;

/** Serializes a response. Writes integers above 2^53 as strings, because many JSON parsers would round them. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? toJsonInteger(each) : each));
}

/**
 * Serializes a response like {@link toJson}, but can pause after each list entry and after each slice of a long string.
 * @returns text, or a buffer with UTF-8 if the response is longer than a slice
 */
export function* toJsonInSteps(response: unknown): Steps<string | Buffer> {
  const output = new Output();
  yield* writeObject(response, output);
  return yield* output.finish();
}

/** Collects JSON as UTF-8 chunks. Building one large string instead would block the event loop with copies and garbage collections. */
class Output {
  readonly #encoded: Buffer[] = [];
  #text = '';

  write(text: string): void {
    this.#text += text;
    if (this.#text.length <= sliceLength) return;
    this.#encoded.push(Buffer.from(this.#text));
    this.#text = '';
  }

  *finish(): Steps<string | Buffer> {
    if (this.#encoded.length === 0) return this.#text;
    const parts = [...this.#encoded, Buffer.from(this.#text)];
    const bytes = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const part of parts) {
      offset += part.copy(bytes, offset);
      yield;
    }
    return bytes;
  }
}

function* writeObject(object: unknown, output: Output): Steps<void> {
  if (typeof object !== 'object' || object === null || Array.isArray(object)) return yield* writeField(object, output);
  output.write('{');
  let separator = '';
  for (const [name, value] of Object.entries(object)) {
    if (value === undefined) continue;
    output.write(`${separator}${JSON.stringify(name)}:`);
    yield* writeField(value, output);
    separator = ',';
  }
  output.write('}');
}

function* writeField(value: unknown, output: Output): Steps<void> {
  if (isLongString(value)) return yield* writeLongString(value, output);
  if (!Array.isArray(value)) return output.write(toJson(value));
  output.write('[');
  for (const [index, entry] of value.entries()) {
    if (index > 0) output.write(',');
    if (hasLongString(entry)) yield* writeObject(entry, output);
    else output.write(toJson(entry ?? null));
    yield;
  }
  output.write(']');
}

function* writeLongString(text: string, output: Output): Steps<void> {
  output.write('"');
  for (const slice of slicesOf(text)) {
    output.write(JSON.stringify(slice).slice(1, -1));
    yield;
  }
  output.write('"');
}

/** Encodes the parts of a text as UTF-8. It never joins them, because copying megabytes into one string cannot be interrupted. */
export function* encodeInSteps(parts: readonly string[]): Steps<Buffer> {
  let byteCount = 0;
  for (const part of parts) {
    for (const slice of slicesOf(part)) {
      yield;
      byteCount += Buffer.byteLength(slice);
    }
  }
  const bytes = Buffer.allocUnsafe(byteCount);
  let offset = 0;
  for (const part of parts) {
    for (const slice of slicesOf(part)) {
      yield;
      offset += bytes.write(slice, offset);
    }
  }
  return bytes;
}

/** Returns the length of a text that consists of these parts. */
export function lengthOf(parts: readonly string[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

/** Splits a text into slices that are short enough for one step. It never splits a surrogate pair. */
function* slicesOf(text: string): Generator<string> {
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + sliceLength;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
    yield text.slice(start, end);
  }
}

function isLongString(value: unknown): value is string {
  return typeof value === 'string' && value.length > sliceLength;
}

function hasLongString(entry: unknown): boolean {
  return typeof entry === 'object' && entry?.constructor === Object && Object.values(entry).some(isLongString);
}

/** Converts a 64-bit integer to a number, or to a string if a number cannot hold it exactly. */
export function toJsonInteger(value: bigint): number | string {
  return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER ? String(value) : Number(value);
}
