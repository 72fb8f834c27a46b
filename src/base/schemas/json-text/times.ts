/**
 * Dates and times as ISO 8601 text. `digits` is the number of decimal places of the unit: 0 for seconds, 3 for milliseconds, 6 or 9. The
 * parsers return undefined for invalid text, and for text that is more precise than the unit.
 */

const secondsPerDay = 86_400;
/** The dates 0000-01-01 and 9999-12-31, as days since 1970. */
const firstDay = -719_528;
const lastDay = 2_932_896;

/** Formats days since 1970 as JSON, such as `"2026-12-22"`. Days outside the years 0 to 9999 stay numbers. */
export function dateToJson(days: number): string {
  return days < firstDay || days > lastDay ? String(days) : `"${formatSeconds(days * secondsPerDay).slice(0, 10)}"`;
}

/** Parses a date to days since 1970. */
export function parseDate(text: string): number | undefined {
  const time = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  // Check the day of the month, because Date.parse turns February 31 into a day in March.
  return new Date(time).getUTCDate() === Number(text.slice(8)) ? time / 1000 / secondsPerDay : undefined;
}

/** Formats units since midnight as JSON, such as `"08:30:00.123"`. Values outside one day stay numbers. */
export function timeOfDayToJson(value: bigint, digits: number): string {
  const { seconds, fraction } = splitSeconds(value, digits);
  return seconds < 0 || seconds >= secondsPerDay ? String(value) : `"${formatSeconds(seconds).slice(11)}${fraction}"`;
}

/** Parses a time such as `08:30` or `08:30:00.123` to units since midnight. */
export function parseTimeOfDay(text: string, digits: number): bigint | undefined {
  const [, hours, minutes, seconds = '0', fraction = ''] = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,18}))?)?$/.exec(text) ?? [];
  if (hours === undefined || /[1-9]/.test(fraction.slice(digits))) return undefined;
  return BigInt(`${Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)}${fraction.slice(0, digits).padEnd(digits, '0')}`);
}

/**
 * Formats a Unix timestamp as JSON, such as `"2026-12-22T08:30:00.123Z"`. A time outside the years 0 to 9999 is formatted as a number.
 * @param zone empty for a local time
 */
export function timestampToJson(value: bigint, digits: number, zone: 'Z' | '' = 'Z'): string {
  const { seconds, fraction } = splitSeconds(value, digits);
  const days = Math.floor(seconds / secondsPerDay);
  return days < firstDay || days > lastDay ? String(value) : `"${formatSeconds(seconds)}${fraction}${zone}"`;
}

/** Parses a date and time to units since 1970. A text without a time zone is in UTC. */
export function parseTimestamp(text: string, digits: number): bigint | undefined {
  const [, date = '', time = '', sign, hours = '0', minutes = '0'] =
    /^(.{10})[Tt ]([\d:.]{5,27})(?:[Zz]|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)?$/.exec(text) ?? [];
  const days = parseDate(date);
  const sinceMidnight = parseTimeOfDay(time, digits);
  if (days === undefined || sinceMidnight === undefined) return undefined;
  const offset = (sign === '-' ? -60 : 60) * (Number(hours) * 60 + Number(minutes));
  return BigInt(days * secondsPerDay - offset) * 10n ** BigInt(digits) + sinceMidnight;
}

/** Splits a time into whole seconds and a fraction. `fraction` includes the decimal point. */
function splitSeconds(value: bigint, digits: number): { seconds: number; fraction: string } {
  const perSecond = 10n ** BigInt(digits);
  const rest = ((value % perSecond) + perSecond) % perSecond;
  return { seconds: Number((value - rest) / perSecond), fraction: digits === 0 ? '' : `.${String(rest).padStart(digits, '0')}` };
}

function formatSeconds(seconds: number): string {
  return new Date(seconds * 1000).toISOString().slice(0, 19);
}
