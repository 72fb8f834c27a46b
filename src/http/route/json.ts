import type { Clock, Steps } from '#platform';

/** Serializes a response. Writes integers above 2^53 as strings, because many JSON parsers would round them. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? toJsonInteger(each) : each));
}

/** Minimum number of elements of a list that is serialized in time slices. */
const minLongList = 100;
/** Approximate number of characters that are serialized without a pause. */
const charactersPerStep = 16_384;

/** Serializes a response like {@link toJson}. If the response contains a long list, serializes it in time slices. */
export async function toJsonInTimeSlices(response: unknown, clock: Clock): Promise<string> {
  const isLong = (value: unknown) => Array.isArray(value) && value.length >= minLongList;
  if (typeof response !== 'object' || response === null || !Object.values(response).some(isLong)) return toJson(response);
  const fields: string[] = [];
  for (const [name, value] of Object.entries(response)) {
    const json = isLong(value) ? await clock.scheduler.run(serializeList(value)) : toJson(value);
    if (json !== undefined) fields.push(`${JSON.stringify(name)}:${json}`);
  }
  return `{${fields.join()}}`;
}

function* serializeList(list: readonly unknown[]): Steps<string> {
  const parts: string[] = [];
  for (let from = 0, count = 10; from < list.length; ) {
    const part = toJson(list.slice(from, from + count)).slice(1, -1);
    parts.push(part);
    from += count;
    count = Math.max(1, Math.floor((count * charactersPerStep) / part.length));
    yield;
  }
  return `[${parts.join()}]`;
}

/** Converts a 64-bit integer to a number, or to a string if a number cannot hold it exactly. */
export function toJsonInteger(value: bigint): number | string {
  return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER ? String(value) : Number(value);
}
