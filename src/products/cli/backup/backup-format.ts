/** The texts that `backup status` and `backup verify` share. */
import type { PointReference } from '#bucket';
import { escapeControlCharacters } from '#util';

const maxListed = 20;
/**
 * The latest time that can be formatted: the last millisecond of the year 9999. Without this limit, the end of a long retention period
 * could overflow a Date.
 */
const maxTimeMs = 253_402_300_799_999;

/** Formats a time in the format of `restore --at`. Rounds up, so that passing the result to `--at` selects this restore point. */
export function formatPointTime(timeMs: number): string {
  return new Date(Math.min(Math.ceil(timeMs), maxTimeMs)).toISOString();
}

export function formatPoint({ sequence, timeMs }: PointReference): string {
  return `${formatPointTime(timeMs)} (point ${sequence})`;
}

/** Formats labelled values, one per line. Omits those that are undefined. */
export function formatFacts(facts: Readonly<Record<string, string | undefined>>): string {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined);
  const width = Math.max(...known.map(([label]) => label.length)) + 3;
  return known.map(([label, value]) => `${`${label}:`.padEnd(width)}${escapeControlCharacters(value!)}\n`).join('');
}

/**
 * Formats a heading and the first items of a list. Returns '' if there are no items. @param total the length of the whole list, if `items`
 * is only its beginning
 */
export function formatList(heading: string, items: readonly string[], total = items.length): string {
  if (total === 0) return '';
  const listed = items.slice(0, maxListed);
  const lines = total > listed.length ? [...listed, `and ${total - listed.length} more`] : listed;
  return `${heading}:\n${lines.map((line) => `  ${escapeControlCharacters(line)}\n`).join('')}`;
}

export function joinSections(sections: readonly string[]): string {
  return sections.filter((section) => section !== '').join('\n');
}
