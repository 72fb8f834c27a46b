/** For error messages. */
export const datetimeExamples = '2026-11-25T08:30:00.000, in UTC unless a time zone such as +01:00 follows';

/**
 * Parses an ISO 8601 date, or date and time, to milliseconds since 1970. A date without a time means the start of that day. Assumes UTC if
 * the text has no time zone, as Kafka's tools do. Returns undefined if the text is invalid.
 */
export function parseDatetime(text: string): number | undefined {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return parseDatetime(`${text}T00:00`);
  const [, moment, zone] = /^(\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?)(Z|[+-]\d\d(?::?\d\d)?)?$/.exec(text) ?? [];
  if (moment === undefined) return undefined;
  // Check the day of the month, because Date.parse accepts February 31, and turns it into a day in March.
  if (new Date(moment.slice(0, 10)).getUTCDate() !== Number(moment.slice(8, 10))) return undefined;
  const time = Date.parse(moment + normalizeTimeZone(zone));
  return Number.isNaN(time) ? undefined : time;
}

function normalizeTimeZone(zone: string | undefined): string {
  if (zone === undefined || zone === 'Z') return 'Z';
  const digits = zone.slice(1).replace(':', '').padEnd(4, '0');
  return `${zone[0]}${digits.slice(0, 2)}:${digits.slice(2)}`;
}

/** Parses milliseconds since 1970, or a date and time as {@link parseDatetime} does. */
export function parseTime(text: string): bigint | undefined {
  const time = /^[0-9]{1,18}$/.test(text) ? text : parseDatetime(text);
  return time === undefined ? undefined : BigInt(time);
}
