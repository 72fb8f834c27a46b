/** JSON for all formats: a parser that keeps positions, key order and the text of numbers, and the JSON forms of values. */

export { parseDate, parseTimeOfDay, parseTimestamp } from '#text';
export * from './nodes.ts';
export * from './numbers.ts';
export * from './parse.ts';
export * from './times.ts';
export * from './values.ts';
