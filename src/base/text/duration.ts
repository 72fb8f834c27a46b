const second = 1_000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

const unitMs = new Map(
  Object.entries({
    ms: 1,
    s: second,
    sec: second,
    second,
    m: minute,
    min: minute,
    minute,
    h: hour,
    hour,
    d: day,
    day,
    w: 7 * day,
    week: 7 * day,
  }),
);

const iso8601 = /^P(?:\d{1,9}D)?(?:T(?:\d{1,9}H)?(?:\d{1,9}M)?(?:\d{1,9}(?:\.\d{1,3})?S)?)?$/i;
const withUnits = /^(?:\d{1,15}(?:\.\d{1,9})? ?[a-z]{1,7} ?){1,6}$/i;

/** For error messages. */
export const durationExamples = '500ms, 30s, 1h30m, 7d or PT90S';

/**
 * Parses a duration to milliseconds: numbers with units as in rpk (`30s`, `1h30m`, `7 days`), or ISO 8601 as in Kafka's tools (`PT90S`).
 * Returns undefined if the text is invalid.
 */
export function parseDuration(text: string): number | undefined {
  if (!iso8601.test(text) && !withUnits.test(text)) return undefined;
  // Reject the unit M. A user who writes retention.ms=6M means months, and six minutes would delete the records.
  if (/^\d.*M(?![A-Za-z])/.test(text)) return undefined;
  // Without the letters P and T, an ISO 8601 duration is also a list of numbers with units.
  const units = iso8601.test(text) ? text.replaceAll(/[PT]/gi, '') : text;
  const parts = Array.from(units.toLowerCase().matchAll(/([\d.]+) ?([a-z]+)/g), ([, number, unit]) => Number(number) * lengthOf(unit!));
  const totalMs = Math.round(parts.reduce((sum, partMs) => sum + partMs, 0));
  return parts.length > 0 && Number.isSafeInteger(totalMs) ? totalMs : undefined;
}

function lengthOf(unit: string): number {
  return unitMs.get(unit) ?? unitMs.get(unit.replace(/s$/, '')) ?? Number.NaN;
}

/** Formats a duration with two units at most, such as `3 min 20 s`. */
export function formatDuration(seconds: number | null | undefined): string {
  if (seconds === null || seconds === undefined) return '-';
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 60) return `${seconds < 10 ? Number(seconds.toFixed(1)) : Math.round(seconds)} s`;
  const [size, unit, restUnit, restSize] =
    seconds < 3600
      ? ([60, 'min', 's', 1] as const)
      : seconds < 86_400
        ? ([3600, 'h', 'min', 60] as const)
        : ([86_400, 'd', 'h', 3600] as const);
  const whole = Math.floor(seconds / size);
  const rest = Math.floor((seconds % size) / restSize);
  return rest === 0 ? `${whole} ${unit}` : `${whole} ${unit} ${rest} ${restUnit}`;
}
