import { parseDatetime, parseTime } from './time.ts';

/** A position in the partitions of a topic, as a user gives it. The client's `resolvePosition` converts it to offsets. */
export type PositionSpec =
  | { readonly at: 'beginning' | 'end' }
  | { readonly at: 'offset'; readonly offset: bigint }
  /** `+N`: N offsets after the log start offset. */
  | { readonly at: 'after beginning'; readonly count: bigint }
  /** `-N`: the last N records of each partition, as in kcat and rpk. */
  | { readonly at: 'before end'; readonly count: bigint }
  /** `newest:N`: the newest N records of all partitions together. */
  | { readonly at: 'newest'; readonly count: bigint }
  /** The first record with this or a later timestamp. */
  | { readonly at: 'time'; readonly timestamp: bigint }
  /** `group:NAME`: the committed offsets of a group. */
  | { readonly at: 'group'; readonly group: string };

/** Describes the syntax of positions, for error messages and help. */
export const positionSyntax =
  'earliest, latest, an offset, +N (after the earliest), -N (the last N records of each partition), newest:N (of all partitions together), group:NAME, or a time (2026-11-25T08:30:00Z, @1764057600000)';

/**
 * Parses a position. A plain number is always an offset. A timestamp in milliseconds needs the prefix `@`. Returns undefined if the text is
 * invalid.
 */
export function parsePosition(text: string): PositionSpec | undefined {
  if (text === 'earliest' || text === 'beginning' || text === 'start') return { at: 'beginning' };
  if (text === 'latest' || text === 'end') return { at: 'end' };
  if (/^group:./.test(text)) return { at: 'group', group: text.slice('group:'.length) };
  const [, prefix, digits] = /^([+-]|newest:)?([0-9]{1,18})$/.exec(text) ?? [];
  if (digits !== undefined) {
    const count = BigInt(digits);
    if (prefix === undefined) return { at: 'offset', offset: count };
    if (prefix === '+') return { at: 'after beginning', count };
    if (count === 0n) return { at: 'end' };
    return { at: prefix === '-' ? 'before end' : 'newest', count };
  }
  // Also accept the prefix `s@`, which kcat uses for a start time.
  const time = /^s?@/.test(text) ? parseTime(text.slice(text.indexOf('@') + 1)) : parseDatetime(text);
  return time === undefined ? undefined : { at: 'time', timestamp: BigInt(time) };
}
