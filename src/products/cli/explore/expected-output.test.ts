import { expect, test } from 'vitest';
import type { ReadRecord } from '#embed';
import { ExpectedOutput, type KeyRules } from './expected-output.ts';

/** @param text records as `key=value`, separated by spaces. A key alone is a tombstone */
function recordsOf(text: string): ReadRecord[] {
  return text.split(' ').map((each) => {
    const [key = '', value = null] = each.split('=');
    return { key, value, keyBytes: Buffer.from(key), valueBytes: value === null ? null : Buffer.from(value) } as ReadRecord;
  });
}

const stream: KeyRules = { isTable: false, ordered: 'all' };
const table: KeyRules = { isTable: true, ordered: 'all' };

test.each([
  { rules: stream, actual: 'b=1 a=1 a=2', lines: [], because: 'keys have no order among each other' },
  { rules: stream, actual: 'a=2 b=1 a=1', lines: ['out has another order: "a: 2", "a: 1"'], because: 'a key has an order' },
  { rules: { ...stream, ordered: new Set(['b']) }, actual: 'a=2 b=1 a=1', lines: [], because: 'the input of this key has no order' },
  { rules: stream, actual: 'b=1 a=2', lines: ['out lacks: "a: 1"'], because: 'each record of a stream counts' },
  { rules: stream, actual: 'a=1 b=1 b=1 a=2', lines: ['out also has: "b: 1"'], because: 'repeats count' },
  { rules: table, actual: 'b=1 a=2', lines: [], because: 'a table may leave out updates' },
  { rules: table, actual: 'c=1 b=1 a=2 c', lines: [], because: 'a tombstone deletes its key from a table' },
  { rules: table, actual: 'b=1 a=2 a=3', lines: ['out lacks: "a: 2"', 'out also has: "a: 3"'], because: 'the last update counts' },
])('the output $actual differs from the expected a=1 b=1 a=2 in $lines.length places: $because', ({ rules, actual, lines }) => {
  expect(new ExpectedOutput('out', recordsOf('a=1 b=1 a=2'), rules).compare(recordsOf(actual))).toEqual(lines);
});
