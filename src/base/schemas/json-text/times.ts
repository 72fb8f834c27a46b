/** Formats dates and times as ISO 8601. `digits` is the number of decimal places of the unit: 0 for seconds, 3 for milliseconds, 6 or 9. */

const secondsPerDay = 86_400;
/** The dates 0000-01-01 and 9999-12-31, as days since 1970. */
const firstDay = -719_528;
const lastDay = 2_932_896;

/** Formats days since 1970 as JSON, such as `"2026-12-22"`. Days outside the years 0 to 9999 stay numbers. */
export function dateToJson(days: number): string {
  return days < firstDay || days > lastDay ? String(days) : `"${formatSeconds(days * secondsPerDay).slice(0, 10)}"`;
}

/** Formats units since midnight as JSON, such as `"08:30:00.123"`. Values outside one day stay numbers. */
export function timeOfDayToJson(value: bigint, digits: number): string {
  const { seconds, fraction } = splitSeconds(value, digits);
  return seconds < 0 || seconds >= secondsPerDay ? String(value) : `"${formatSeconds(seconds).slice(11)}${fraction}"`;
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

/** Splits a time into whole seconds and a fraction. `fraction` includes the decimal point. */
function splitSeconds(value: bigint, digits: number): { seconds: number; fraction: string } {
  const perSecond = 10n ** BigInt(digits);
  const rest = ((value % perSecond) + perSecond) % perSecond;
  return { seconds: Number((value - rest) / perSecond), fraction: digits === 0 ? '' : `.${String(rest).padStart(digits, '0')}` };
}

function formatSeconds(seconds: number): string {
  return new Date(seconds * 1000).toISOString().slice(0, 19);
}
