/**
 * Parses dates and times. `digits` is the number of decimal places of the unit: 0 for seconds, 3 for milliseconds, 6 or 9. The parsers
 * return undefined for invalid text, and for text that is more precise than the unit.
 */

/** For error messages. */
export const datetimeExamples = '2026-11-25T08:30:00.000, in UTC unless a time zone such as +01:00 follows';

/** Parses a date to days since 1970. */
export function parseDate(text: string): number | undefined {
  const time = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  // Check the day of the month, because Date.parse turns February 31 into a day in March.
  return new Date(time).getUTCDate() === Number(text.slice(8)) ? time / 86_400_000 : undefined;
}

/** Parses a time such as `08:30` or `08:30:00.123` to units since midnight. */
export function parseTimeOfDay(text: string, digits: number): bigint | undefined {
  const [, hours, minutes, seconds = '0', fraction = ''] = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,18}))?)?$/.exec(text) ?? [];
  if (hours === undefined || /[1-9]/.test(fraction.slice(digits))) return undefined;
  return BigInt(`${Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)}${fraction.slice(0, digits).padEnd(digits, '0')}`);
}

/** Parses a date and time to units since 1970. A text without a time zone is in UTC. */
export function parseTimestamp(text: string, digits: number): bigint | undefined {
  const [, date = '', time = '', sign, hours = '0', minutes = '0'] =
    /^(.{10})[Tt ]([\d:.]{5,27})(?: ?(?:[Zz]|UTC|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?))?$/.exec(text) ?? [];
  const days = parseDate(date);
  const sinceMidnight = parseTimeOfDay(time, digits);
  if (days === undefined || sinceMidnight === undefined) return undefined;
  const offset = (sign === '-' ? -60 : 60) * (Number(hours) * 60 + Number(minutes));
  return BigInt(days * 86_400 - offset) * 10n ** BigInt(digits) + sinceMidnight;
}

/**
 * Parses a date, or a date and time, as people type them and logs print them, to milliseconds since 1970. A date alone means the start of
 * that day. Digits below a millisecond are dropped. Assumes UTC if the text has no time zone, as Kafka's tools do.
 */
export function parseDatetime(text: string): number | undefined {
  const time = parseTimestamp(
    text
      .trim()
      .replace(/^.{10}$/, '$&T00:00')
      .replace(/^(.{11})(?=\d:)/, (date) => `${date}0`)
      .replace(/[.,](\d{1,3})\d*/, '.$1'),
    3,
  );
  return time === undefined ? undefined : Number(time);
}

/** Whether a number of milliseconds since 1970 was meant as seconds: it is a time from January to April 1970, or from 1973 to 2286. */
export function isInSeconds(time: number | bigint): boolean {
  return time >= 1e8 && time < 1e10;
}

/**
 * Parses a number since 1970, or a date and time as {@link parseDatetime} does, to milliseconds. The size of a number tells its unit:
 * seconds, milliseconds, or for the years 2001 to 2065 also microseconds and nanoseconds.
 */
export function parseTime(text: string): bigint | undefined {
  const [, whole = '', fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(text.trim()) ?? [];
  // Refuse a date without its dashes, which would be a time in 1970.
  if (/^20\d{6}$/.test(whole)) return undefined;
  if (isInSeconds(Number(whole))) return BigInt(whole + fraction.padEnd(3, '0').slice(0, 3));
  if (/^[12](\d{15}|\d{18})$/.test(whole)) return BigInt(whole.slice(0, 13));
  const time = /^\d{1,18}$/.test(whole) && fraction === '' ? whole : parseDatetime(text);
  return time === undefined ? undefined : BigInt(time);
}
