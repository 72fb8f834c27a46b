/** Conventions in the names and records of services. All guesses from such conventions are here. */

/** What the name of a topic says about it: `dead-letter` topics keep records for good, and `retry` topics for later. */
export function roleOfTopic(name: string): 'dead-letter' | 'retry' | 'streams' | undefined {
  if (/-(changelog|repartition)$/.test(name)) return 'streams';
  if (/(^|[._-])(dead|dlq|dlt|poison)($|[._-])|dead.?letter/i.test(name)) return 'dead-letter';
  return /retr[yi]|error|fail/i.test(name) ? 'retry' : undefined;
}

/** A date with a time, or the seconds, milliseconds, microseconds or nanoseconds from 1970 to a time between 2023 and 2033. */
export const timeInText = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]*|\b1[7-9]\d{8}(\d{3}){0,3}(\.\d+)?\b/g;

/** Matches binary times in bytes read as Latin-1: a Protobuf Timestamp, or epoch milliseconds as a varint or fixed64. */
export const timeInBytes =
  /[\x06-\x0c]\x08[\x80-\xff]{4}[\x06\x07](\x10[\x80-\xff]{0,4}[^\x80-\xff])?|[\x80-\xff]{5}[1-:b-t]|.{4}[\x8b-\xd1]\x01\0\0/gs;

const dayMs = 86_400_000;

/** Whether a text has a time within a day of `now`. */
export function hasRecentTime(text: string, now: number): boolean {
  // The first ten digits of a number are its seconds, whatever its unit.
  const toMs = (time: string) => (time.includes('-') ? Date.parse(time) : 1000 * Number(time.slice(0, 10)));
  return text.match(timeInText)?.some((time) => Math.abs(toMs(time) - now) < dayMs) ?? false;
}
