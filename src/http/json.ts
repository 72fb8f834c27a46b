import type { Steps } from '#platform';

/** Serializes a response. Writes integers above 2^53 as strings, because many JSON parsers would round them. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? toJsonInteger(each) : each));
}

/** Serializes a response like {@link toJson}, with a step for each entry of its lists. */
export function* toJsonInSteps(response: unknown): Steps<string> {
  if (typeof response !== 'object' || response === null || Array.isArray(response)) return yield* serializeField(response);
  const fields: string[] = [];
  for (const [name, value] of Object.entries(response))
    if (value !== undefined) fields.push(`${JSON.stringify(name)}:${yield* serializeField(value)}`);
  return `{${fields.join()}}`;
}

function* serializeField(value: unknown): Steps<string> {
  if (!Array.isArray(value)) return toJson(value);
  const entries: string[] = [];
  for (const entry of value) {
    entries.push(toJson(entry ?? null));
    yield;
  }
  return `[${entries.join()}]`;
}

/** Converts a 64-bit integer to a number, or to a string if a number cannot hold it exactly. */
export function toJsonInteger(value: bigint): number | string {
  return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER ? String(value) : Number(value);
}
