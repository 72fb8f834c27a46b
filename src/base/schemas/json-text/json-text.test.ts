import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import * as json from './index.ts';

const parse = json.parsePayloadJson;

test('printing keeps the order of keys and the text of numbers', () => {
  const text = '{"b":[1.50,12345678901234567890,-0],"1":{},"__proto__":"a\\n","a":[true,false,null,[]]}';

  expect(json.printJson(parse(` ${text.replaceAll(',', ' ,\n')} `))).toBe(text);
  expect(json.printJson(parse('{"b":{"d":1,"c":2},"a":0,"a":3}'), { sortsKeys: true })).toBe('{"a":3,"b":{"c":2,"d":1}}');
});

test('the parser accepts the same texts as JSON.parse', async () => {
  const tokens = fc.constantFrom(...'{ } [ ] , : " "a" "a": \\ \\u00e9 0 1 - . e true nul null / \n \x01'.split(' '), ' ');
  const texts = fc.oneof(
    fc.json(),
    fc.array(tokens, { maxLength: 7 }).map((parts) => parts.join('')),
  );
  const outcome = (read: () => unknown) => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };
  const property = fc.property(texts, (text) => {
    const printed = outcome(() => json.printJson(parse(text)));
    expect(printed === undefined ? undefined : JSON.parse(printed as string)).toEqual(outcome(() => JSON.parse(text)));
  });
  await fc.assert(property, { numRuns: 2000 });
});

test.each([
  ['{\n  "a": 1,\n}', 'line 3, column 1: expected a key in double quotes, but found "}"'],
  ['[1,]', 'line 1, column 4: expected a JSON value, but found "]"'],
  ['// c\n1', 'line 1, column 1: expected a JSON value, but found "/"'],
  ['["a', 'line 1, column 2: the string is not closed'],
  ['['.repeat(1000), 'column 602: nested more than 601 levels deep'],
])('the error for an invalid schema contains a line and a column: %#', (text, message) => {
  expect(() => finishSteps(json.parseSchemaJson(text))).toThrow(message);
});

test('comments count as white space if the parser allows comments', () => {
  expect(json.printJson(parse('// a\n[1, /* b */ 2] // c', { allowsComments: true }))).toBe('[1,2]');
});

test.each([
  ['"12.3"', 2, 1230n],
  ['-1.5e-1', 2, -15n],
  ['0e999999999', 0, 0n],
  ['12.345', 2, undefined],
  ['1e999999999', 0, undefined],
  ['"1,5"', 2, undefined],
])('the decimal %s with scale %i is %s', (text, scale, expected) => {
  expect(json.decimalFromJson(parse(text), scale)).toBe(expected);
});

test('numbers and times survive a round trip', async () => {
  const read = (text: string, parseText: (text: string) => unknown) => (text[0] === '"' ? parseText(JSON.parse(text)) : BigInt(text));
  const property = fc.property(fc.bigInt(-(2n ** 63n), 2n ** 63n), fc.constantFrom(0, 3, 6, 9), fc.float(), (value, digits, float) => {
    expect(json.decimalFromJson(parse(json.decimalToJson(value, digits - 3)), digits - 3)).toBe(value);
    expect(json.integerFromJson(parse(String(value)))).toBe(value);
    expect(read(json.timestampToJson(value, digits), (text) => json.parseTimestamp(text, digits))).toBe(value);
    expect(read(json.timeOfDayToJson(value, digits), (text) => json.parseTimeOfDay(text, digits))).toBe(value);
    expect(Math.fround(json.doubleFromJson(parse(json.floatToJson(float)))!)).toBe(float);
  });
  await fc.assert(property, { numRuns: 500 });
});

test('times are ISO 8601, and are never rounded', () => {
  expect(json.timestampToJson(-1n, 6)).toBe('"1969-12-31T23:59:59.999999Z"');
  expect(json.dateToJson(json.parseDate('2024-02-29')!)).toBe('"2024-02-29"');
  expect(json.parseTimestamp('1970-01-01T01:30:01+01:30', 3)).toBe(1000n);
  expect(json.parseTimestamp('1970-01-01T00:00:00.0001Z', 3)).toBeUndefined();
  expect(json.parseDate('2026-02-29')).toBeUndefined();
});

test('a string is accepted as bytes only if it is base64', () => {
  const texts = ['"/+8="', '"_-8"', '""', '"a"', '"a b="', '"ab="', '1'];

  const read = texts.map((text) => json.bytesFromJson(parse(text))?.toString('hex'));

  expect(read).toEqual(['ffef', 'ffef', '', undefined, undefined, undefined, undefined]);
});

test('error messages contain the path of a value, and suggest a similar name', () => {
  expect(json.formatPath(['items', 2, 'a b', 'price'])).toBe('items[2]["a b"].price');
  expect(json.didYouMean('pricee', ['id', 'price'])).toBe('; did you mean "price"?');
});
