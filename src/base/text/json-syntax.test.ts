import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { endOfValidValue, isJson, notJson } from './json-syntax.ts';
import { findJsonError } from './json-text.ts';
import { splitRecord, splitRecords } from './record-sources.ts';

const pieces = [...'{}[]",:\\ \n\t\0\x1f\u00a0-+.01eE/u', '', '\\u00e9', '\\u00g9', 'true', 'nul', '"a"', '"a":', '[]', '{}'];
const validJson = fc
  .tuple(fc.jsonValue({ maxDepth: 3 }), fc.constantFrom('', ' ', '\r\n\t'))
  .map(([value, space]) => JSON.stringify([{ key: value, value: [1, 'a', value], headers: { a: -1.5e-7, b: value } }, value], null, space));
/** Valid JSON in which a piece is inserted, or replaces one character. */
const damagedJson = fc.tuple(validJson, fc.nat(), fc.constantFrom(...pieces), fc.nat(1)).map(([text, position, piece, removed]) => {
  const at = 1 + (position % text.length);
  return text.slice(0, at) + piece + text.slice(at + removed);
});

function errorOf(read: () => unknown): unknown {
  try {
    return void read();
  } catch (error) {
    return error instanceof SyntaxError ? error.message : error;
  }
}

test('the syntax check accepts exactly the texts that JSON.parse accepts, and reports the same errors', async () => {
  await fc.assert(
    fc.property(damagedJson, (text) => {
      const expected = findJsonError(text);

      expect([isJson(text), isJson(` ${text}\n`)]).toEqual([expected === undefined, expected === undefined]);
      expect(errorOf(() => splitRecord(text))).toBe(expected);
      expect(errorOf(() => [...splitRecords(text, text.length)])).toBe(expected);
      expect(typeof errorOf(() => [...splitRecords(text, 0)])).toBe(typeof expected);
    }),
    { numRuns: 2_000, seed: 1 },
  );
});

test.each([
  { what: 'deep', wrap: (json: string) => `[[[[[${json}]]]]]` },
  { what: 'long', wrap: (json: string) => `["${'x'.repeat(20_000)}",${json}]` },
])('the syntax check of a $what value accepts the same texts as JSON.parse', async ({ wrap }) => {
  await fc.assert(
    fc.property(damagedJson.map(wrap), (text) => {
      expect(endOfValidValue(text, 0) === text.length).toBe(findJsonError(text) === undefined);
    }),
    { numRuns: 500, seed: 1 },
  );
});

test.each(['[1,]', '[1, ]', '[,]', '[1 2]', '{"a":1,}', '{"a":1, }', '{"a":1"b":2}', '{"a"}', '[{"a":1]}'])('%s is not JSON', (text) => {
  expect(endOfValidValue(text, 0)).toBe(notJson);
});

test.each(['{"value":1 "key":2}]', '{"value":1}]{}'])('the error in a later group names its position in the whole array: %s', (end) => {
  const text = `[{"value":"a"},\n{"value":"b"},\n${end}`;

  expect(errorOf(() => [...splitRecords(text, 0)])).toBe(findJsonError(text)!.replace(/ \(line .*/, ''));
});

test('the fields of a record keep their source text, with any white space', async () => {
  await fc.assert(
    fc.property(validJson, (json) => {
      const { key, value } = splitRecord(` { "key" : ${json} ,"value":0,\n"v\\u0061lue":${json}} `);

      expect([key, value]).toEqual([json, json]);
    }),
    { seed: 1 },
  );
});

test.each([
  { what: 'escapes in a string', text: `[${JSON.stringify('"\\'.repeat(2_000_000))},1]` },
  { what: 'escapes in a name', text: `{${JSON.stringify('\n'.repeat(2_000_000))}:1,"a":2}` },
  { what: 'elements', text: `[${'1,'.repeat(2_000_000)}1]` },
  { what: 'levels', text: '['.repeat(1_000_000) + ']'.repeat(1_000_000) },
])('a value with a million $what is checked without running out of stack', ({ text }) => {
  expect([endOfValidValue(text, 0), endOfValidValue(text.slice(0, -1), 0)]).toEqual([text.length, notJson]);
});
