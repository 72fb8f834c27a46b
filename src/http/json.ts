import type { Steps } from '#platform';

/** A longer string is escaped or encoded in slices of this length. */
const sliceLength = 128 * 1024;

/** Serializes a response. Writes integers above 2^53 as strings, because many JSON parsers would round them. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? toJsonInteger(each) : each));
}

/** Serializes a response like {@link toJson}, with a step for each entry of its lists, and for each slice of a long string. */
export function* toJsonInSteps(response: unknown): Steps<string> {
  if (typeof response !== 'object' || response === null || Array.isArray(response)) return yield* serializeField(response);
  const fields: string[] = [];
  for (const [name, value] of Object.entries(response))
    if (value !== undefined) fields.push(`${JSON.stringify(name)}:${yield* serializeField(value)}`);
  return `{${fields.join()}}`;
}

function* serializeField(value: unknown): Steps<string> {
  if (isLongString(value)) return yield* serializeLongString(value);
  if (!Array.isArray(value)) return toJson(value);
  const entries: string[] = [];
  for (const entry of value) {
    entries.push(hasLongString(entry) ? yield* toJsonInSteps(entry) : toJson(entry ?? null));
    yield;
  }
  return `[${entries.join()}]`;
}

function* serializeLongString(text: string): Steps<string> {
  let json = '';
  for (const slice of slicesOf(text)) {
    json += JSON.stringify(slice).slice(1, -1);
    yield;
  }
  return `"${json}"`;
}

/** Splits a text into slices that are short enough for one step. It never splits a surrogate pair. */
export function* slicesOf(text: string): Generator<string> {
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
