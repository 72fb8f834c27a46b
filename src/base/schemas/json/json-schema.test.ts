import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import { draft2020, errorOf, parse } from './testing.ts';

const string = { type: 'string' };
const draft4 = 'http://json-schema.org/draft-04/schema#';
const draft2019 = 'https://json-schema.org/draft/2019-09/schema';

describe('parsing', () => {
  test.each([
    ['{\n  "type": "strng"\n}', 'line 2, column 11: unknown type "strng"; did you mean "string"?'],
    ['{"type": "object",}', 'line 1, column 19: expected a key in double quotes'],
    ['"string"', 'line 1, column 1: a schema is an object or a boolean, not "string"'],
    ['{"properties": {"a": "string"}}', 'column 22: "properties" needs a schema, which is an object or a boolean, but has "string"'],
    ['{"required": true}', 'column 14: "required" needs an array of property names, but has true'],
    ['{"minLength": -1}', 'column 15: "minLength" needs an integer of at least 0, but has -1'],
    ['{"multipleOf": 0}', '"multipleOf" needs a number above 0'],
    ['{"anyOf": []}', '"anyOf" must not be empty'],
    ['{"pattern": "(a"}', 'column 13: "(a" is not a valid regular expression'],
    ['{"$ref": "#/definitions/a"}', 'column 10: the target of "$ref" does not exist: "#/definitions/a"'],
    ['{"$ref": "http://localhost/a#/b"}', 'Schemas are never fetched. Register it, and add a reference with the name "http://localhost/a"'],
    ['{"$ref": "#/a", "a": {"$ref": "#"}}', '"$ref" leads back to itself'],
  ])('%s is rejected with 42201', (text, message) => {
    expect(() => parse(text)).toThrow(expect.objectContaining({ errorCode: 42201, message: expect.stringContaining(message) }));
  });

  test('the message for an error in a referenced schema contains the name of the reference', () => {
    expect(() => parse({}, { 'a.json': { type: 1 } })).toThrow('column 9: "type" needs a string, but has 1 (in the reference "a.json")');
  });

  test('in a registered schema, invalid keywords are ignored, and the other keywords still apply', () => {
    const schema = parse({ type: 'object', required: true, properties: { a: { $ref: 'http://localhost/a' } } }, {}, { isRegistered: true });

    expect(errorOf(schema, { a: 1 })).toBeUndefined();
    expect(errorOf(schema, [])).toBe('expected an object, but found an array');
  });

  test('the canonical text keeps the order of keys and the numbers, and normalize sorts the keys', () => {
    const schema = parse('{ "title": "Order",\n "maximum": 9007199254740993, "properties": {"b": true, "1": {}} }');

    expect(finishSteps(schema.canonicalText(false))).toBe('{"title":"Order","maximum":9007199254740993,"properties":{"b":true,"1":{}}}');
    expect(finishSteps(schema.canonicalText(true))).toBe('{"maximum":9007199254740993,"properties":{"1":{},"b":true},"title":"Order"}');
    expect(schema.recordNames).toEqual(['Order']);
  });

  test.each([
    ['a pointer', { $ref: '#/definitions/a~1b%20c', definitions: { 'a/b c': string } }, {}],
    ['an unknown keyword', { $ref: '#/components/0', components: [string] }, {}],
    ['an anchor', { $schema: draft2020, $ref: '#a', $defs: { a: { $anchor: 'a', ...string } } }, {}],
    ['an id of draft 4', { $schema: draft4, allOf: [{ $ref: '#a' }], definitions: { a: { id: '#a', ...string } } }, {}],
    ['a nested $id', { $id: 'http://x/a/b', allOf: [{ $ref: 'c' }], definitions: { c: { $id: '/a/c', ...string } } }, {}],
    ['a reference by its text', { $id: 'http://x/a', allOf: [{ $ref: 'b.json#/c' }] }, { 'b.json': { c: string } }],
    ['a reference by its URI', { $id: 'http://x/a', allOf: [{ $ref: 'b' }] }, { 'http://x/b': string }],
    ['a reference by its $id', { $ref: 'urn:b' }, { other: { $id: 'urn:b', ...string } }],
    ['a reference of a reference', { $ref: 'a/b' }, { c: string, 'a/b': { $ref: 'c' } }],
  ])('$ref resolves %s', (_, schema, references) => {
    expect(errorOf(parse(schema, references), '1')).toBe('expected a string, but found 1');
  });
});

describe('validation', () => {
  const modern = (schema: object) => ({ $schema: draft2020, ...schema });
  const kind = (name: string) => ({ properties: { kind: { const: name }, size: { type: 'integer' } } });
  test.each<[schema: unknown, valid: unknown, invalid: unknown, message: string]>([
    [{ type: ['integer', 'null'] }, '1.0', '1.5', 'expected an integer or null, but found 1.5'],
    [{ enum: [{ a: 1, b: 2 }, 'x'] }, '{"b":2.0,"a":1}', '"y"', 'expected one of an object, "x", but found "y"'],
    [
      '{"maximum":9007199254740992}',
      '9007199254740992',
      '9007199254740993',
      'expected at most 9007199254740992, but found 9007199254740993',
    ],
    [{ $schema: draft4, minimum: 1, exclusiveMinimum: true }, '1.1', '1', 'expected more than 1, but found 1'],
    [{ multipleOf: 0.01 }, '19.99', '19.999', 'expected a multiple of 0.01, but found 19.999'],
    [{ maxLength: 1 }, '"😀"', '"ab"', 'expected at most 1 character, but found 2'],
    [{ pattern: '^\\u0061\\s[^]$' }, '"a\u00a0\\n"', '"a b "', 'expected a string that matches "^\\\\u0061\\\\s[^]$", but found "a b "'],
    [{ items: { properties: { a: string } } }, [{ a: '' }], [{}, { a: 1 }], 'field [1].a: expected a string, but found 1'],
    [{ items: [string], additionalItems: false }, ['a'], ['a', 1], 'field [1]: expected no value, but found 1'],
    [{ uniqueItems: true }, [1, '1'], '[1,1.0]', 'field [1]: expected unique items, but this one equals item 0'],
    [modern({ contains: string, maxContains: 1 }), [1, ''], ['', ''], 'expected at most 1 item matching "contains", but found 2'],
    [{ required: ['__proto__'] }, '{"__proto__":1}', {}, 'field __proto__: the property is required, but missing'],
    [
      { properties: { price: true }, patternProperties: { '^x-': string }, additionalProperties: false },
      { price: 1, 'x-a': '' },
      { pricee: 1 },
      'field pricee: the schema has no such property; did you mean "price"?',
    ],
    [
      { propertyNames: { maxLength: 1 } },
      { a: 1 },
      { ab: 1 },
      'field ab: invalid property name: expected at most 1 character, but found 2',
    ],
    [{ dependencies: { a: ['b'] } }, { c: 1 }, { a: 1 }, 'field b: the property is required, but missing'],
    [
      { oneOf: [{ type: 'null' }, kind('a'), kind('b')] },
      { kind: 'b' },
      { kind: 'b', size: '' },
      'field size: expected an integer, but found ""',
    ],
    [{ oneOf: [string, { minLength: 1 }] }, '""', '"a"', 'found "a", which matches more than one schema of "oneOf"'],
    [{ not: string }, '1', '""', 'found "", which "not" forbids'],
    ['{"if":{"minimum":5},"then":{"const":9},"else":{"const":1}}', '1', '6', 'expected 9, but found 6'],
    [{ $ref: '#/definitions/a', maxLength: 0, definitions: { a: string } }, '"a"', '1', 'expected a string, but found 1'],
    [modern({ $ref: '#/$defs/a', maxLength: 0, $defs: { a: string } }), '""', '"a"', 'expected at most 0 characters, but found 1'],
    [
      modern({ anyOf: [kind('a'), true], unevaluatedProperties: false }),
      { kind: 'a' },
      { kind: 'b' },
      'field kind: the schema has no such property',
    ],
    [modern({ allOf: [{ prefixItems: [true] }], unevaluatedItems: string }), [1, ''], [1, 2], 'field [1]: expected a string, but found 2'],
    [
      {
        $schema: draft2019,
        $recursiveAnchor: true,
        maxItems: 1,
        $ref: 'a',
        $defs: { a: { $id: 'a', $recursiveAnchor: true, items: { $recursiveRef: '#' } } },
      },
      [[1]],
      [[1, 2]],
      'field [0]: expected at most 1 item, but found 2',
    ],
  ])('%j accepts %j, and rejects %j', (json, valid, invalid, message) => {
    const schema = parse(json);

    expect(errorOf(schema, valid)).toBeUndefined();
    expect(errorOf(schema, invalid)).toBe(message);
  });

  test.each([
    '^(?=b)',
    '^(?!b)',
    '^(?!\\s*$).+',
    '^(?=.*a)(?=.*1)(?!.*b).{3,}$',
    '^(?!a|b(1|a))(a|b|1)+$',
    '^(?=[)|])',
    '^(?!\\.)(?!.*\\.\\.)[a.]+$',
  ])('the pattern %s, which starts with a lookahead, accepts the same strings as in JavaScript', (pattern) => {
    const schema = parse({ pattern });
    const letters = ['', 'a', 'b', '1', '.', ' ', '|'];
    const texts = letters.flatMap((first) => letters.flatMap((second) => letters.map((third) => first + second + third)));

    const accepted = texts.filter((text) => errorOf(schema, JSON.stringify(text)) === undefined);

    expect(accepted).toEqual(texts.filter((text) => new RegExp(pattern).test(text)));
    expect(finishSteps(schema.findIgnoredPattern!())).toBeUndefined();
  });

  test.each(['a(?=b)', '^(?=b)|c', '^(?=b)?c', '^(?=(?!a))', '^(b)\\1', '(?i)^b', '^b++', '^(b{100}){100}'])(
    'the pattern %s, which RE2 does not support, causes no validation errors',
    (pattern) => {
      const others = [{ not: { pattern } }, { oneOf: [{ pattern }, string] }, { if: { pattern }, else: false }];
      const schema = parse({ pattern, allOf: others, maxLength: 1 });

      expect(errorOf(schema, '"a"')).toBeUndefined();
      expect(errorOf(schema, '"aa"')).toBe('expected at most 1 character, but found 2');
      expect(finishSteps(schema.findIgnoredPattern!())).toBe(JSON.stringify(pattern));
      expect(errorOf(parse({ patternProperties: { [pattern]: false }, additionalProperties: false }), { a: 1 })).toBeUndefined();
    },
  );

  test('encoding and decoding keep all digits, and check the value', () => {
    const schema = parse({ items: { type: 'number' } });

    expect(schema.decode(schema.encode('[ 12345678901234567890, 1.10 ]'))).toBe('[12345678901234567890,1.10]');
    expect(() => schema.encode('[true]')).toThrow('field [0]: expected a number');
    expect(() => schema.decode(Buffer.from('[1] x'))).toThrow('invalid JSON at position 4');
    expect(() => schema.decode(Buffer.from([0x22, 0xff, 0x22]))).toThrow('not UTF-8');
  });
});

test('an example has a valid value for each property, and is finite for a recursive schema', () => {
  const properties = {
    name: string,
    at: { type: 'string', format: 'date-time' },
    sku: { type: 'string', pattern: '^(ab|c)-[A-Z]{2}\\d+$' },
    price: { type: 'number', exclusiveMinimum: 5, multipleOf: 0.1 },
    state: { enum: ['new', 'paid'] },
    note: { oneOf: [{ type: 'null' }, { type: 'string', default: 'none' }] },
    sizes: { type: 'array', items: { type: 'integer' }, minItems: 2, uniqueItems: true },
    parent: { $ref: '#' },
  };

  expect(JSON.parse(parse({ type: 'object', properties, required: ['name'] }).example())).toEqual({
    ...{ name: 'name', at: '2026-01-01T12:00:00Z', sku: 'ab-AA1', price: 5.1, state: 'new', note: 'none', sizes: [1, 2] },
    parent: { name: 'name' },
  });
});
