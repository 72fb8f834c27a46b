import { expect, test } from 'vitest';
import { compare, draft2020, parse } from './testing.ts';

const string = { type: 'string' };
const integer = { type: 'integer' };
const open = (properties: object, more: object = {}) => ({ type: 'object', properties, ...more });
const closed = (properties: object, more: object = {}) => open(properties, { additionalProperties: false, ...more });
const modern = (schema: object) => ({ $schema: draft2020, ...schema });
const kind = (name: string, size: object = integer) => closed({ kind: { const: name }, size }, { required: ['kind'] });
const list = (value: object) => open({ value, next: { $ref: '#' } });

function rulesOf(reader: unknown, writer: unknown, isLenient = false): string[] {
  return compare(parse(reader), parse(writer), { isLenient }).map(({ rule, field }) => `${rule} ${field}`.trim());
}

test.each<[rule: string, wide: unknown, narrow: unknown]>([
  ['TYPE_NARROWED', { type: 'number' }, integer],
  ['TYPE_NARROWED', { type: ['string', 'null'] }, string],
  ['MAX_LENGTH_ADDED', string, { ...string, maxLength: 5 }],
  ['MAX_LENGTH_DECREASED', { maxLength: 6 }, { maxLength: 5 }],
  ['MIN_LENGTH_ADDED', {}, { minLength: 5 }],
  ['MIN_LENGTH_INCREASED', { minLength: 4 }, { minLength: 5 }],
  ['PATTERN_ADDED', {}, { pattern: 'a' }],
  ['MINIMUM_ADDED', {}, { minimum: 1 }],
  ['MINIMUM_INCREASED', { minimum: 1 }, { exclusiveMinimum: 1 }],
  ['MAXIMUM_ADDED', {}, { exclusiveMaximum: 1 }],
  ['MAXIMUM_DECREASED', '{"maximum":9007199254740993}', '{"maximum":9007199254740992}'],
  ['MULTIPLE_OF_ADDED', {}, { multipleOf: 2 }],
  ['MULTIPLE_OF_CHANGED', { multipleOf: 0.1 }, { multipleOf: 0.3 }],
  ['MIN_ITEMS_INCREASED', { minItems: 1 }, { minItems: 2 }],
  ['MAX_ITEMS_ADDED', {}, { maxItems: 2 }],
  ['UNIQUE_ITEMS_ADDED', { uniqueItems: false }, { uniqueItems: true }],
  ['MIN_PROPERTIES_ADDED', {}, { minProperties: 1 }],
  ['MAX_PROPERTIES_DECREASED', { maxProperties: 2 }, { maxProperties: 1 }],
  ['ENUM_ADDED', string, { enum: ['a'] }],
  ['ENUM_ARRAY_NARROWED', { enum: ['a', 'b'] }, { const: 'a' }],
  ['SUM_TYPE_NARROWED', { oneOf: [integer, string] }, { oneOf: [string] }],
  ['SUM_TYPE_NARROWED', { anyOf: [kind('a'), kind('b'), kind('c')] }, { anyOf: [kind('c'), kind('a')] }],
  ['TYPE_CHANGED', { oneOf: [{ type: 'null' }, string] }, string],
  ['TYPE_NARROWED size', { oneOf: [kind('a'), kind('b', { type: 'number' })] }, { oneOf: [kind('a'), kind('b')] }],
  ['COMBINED_TYPE_CHANGED', { anyOf: [string, { minLength: 1 }] }, { oneOf: [string, { minLength: 1 }] }],
  ['MAX_LENGTH_ADDED', { allOf: [string] }, { allOf: [{ maxLength: 1 }, string] }],
  ['REQUIRED_ATTRIBUTE_ADDED a', open({ a: string }), open({ a: string }, { required: ['a'] })],
  ['PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL b', open({ a: string }), open({ a: string, b: string })],
  ['PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL b', closed({ a: string, b: string }), closed({ a: string })],
  ['ADDITIONAL_PROPERTIES_REMOVED', open({ a: string }), closed({ a: string })],
  ['TYPE_NARROWED *', { additionalProperties: { type: 'number' } }, { additionalProperties: integer }],
  [
    'MAX_LENGTH_ADDED a',
    open({}, { additionalProperties: string }),
    open({ a: { ...string, maxLength: 1 } }, { additionalProperties: string }),
  ],
  ['TYPE_NARROWED a', open({ a: { type: 'number' } }, { additionalProperties: integer }), open({}, { additionalProperties: integer })],
  ['TYPE_NARROWED *', { patternProperties: { a: { type: 'number' } } }, { patternProperties: { a: integer } }],
  ['ADDITIONAL_PROPERTIES_REMOVED', closed({}, { patternProperties: { a: string } }), closed({})],
  ['PROPERTYNAMES_NARROWED', { propertyNames: { maxLength: 2 } }, { propertyNames: { maxLength: 1 } }],
  ['DEPENDENCY_NARROWED', { dependencies: { a: ['b'] } }, { dependencies: { a: ['b', 'c'] } }],
  ['TYPE_NARROWED a[].b', open({ a: { items: open({ b: { type: 'number' } }) } }), open({ a: { items: open({ b: integer }) } })],
  ['TYPE_CHANGED [1]', { items: [string, string], additionalItems: false }, { items: [string], additionalItems: false }],
  ['CONTAINS_NARROWED', { contains: { type: 'number' } }, { contains: integer }],
  ['NOT_NARROWED', { not: integer }, { not: { type: 'number' } }],
  ['IF_NARROWED', {}, { if: string, else: integer }],
  ['TYPE_NARROWED value', list({ type: 'number' }), list(integer)],
  [
    'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL b',
    modern({ allOf: [open({ a: string })], properties: { b: string }, unevaluatedProperties: false }),
    modern({ allOf: [open({ a: string })], unevaluatedProperties: false }),
  ],
])('%s: the schema %j can read all data of %j, but not the reverse', (rule, wide, narrow) => {
  expect(rulesOf(wide, narrow)).toEqual([]);
  expect(rulesOf(narrow, wide)).toEqual([rule]);
});

test.each<[unknown, unknown]>([
  [{ ...string, title: 'A', description: 'a', default: '', format: 'email' }, string],
  [open({ a: { $ref: '#/definitions/a' } }, { definitions: { a: string } }), open({ a: string })],
  [{ oneOf: [{ type: 'null' }, string] }, { type: ['string', 'null'] }],
  [{ oneOf: [{ const: 'a' }, { const: 'b' }] }, { enum: ['b', 'a'] }],
  [open({ a: { description: 'anything' } }), open({})],
  [open({ a: string }, { additionalProperties: string }), open({}, { additionalProperties: string })],
])('the schemas %j and %j are compatible in both directions', (a, b) => {
  expect([rulesOf(a, b), rulesOf(b, a)]).toEqual([[], []]);
});

test.each<[rule: string, unknown, unknown]>([
  ['TYPE_CHANGED', string, integer],
  ['PATTERN_CHANGED', { pattern: 'a' }, { pattern: 'b' }],
])('%s: the schemas %j and %j are incompatible in both directions', (rule, a, b) => {
  expect([rulesOf(a, b), rulesOf(b, a)]).toEqual([[rule], [rule]]);
});

test('adding a required property is compatible only if it has a default and the object allows no additional properties', () => {
  const [a, required] = [{ ...string, default: '' }, { required: ['a'] }];

  expect(rulesOf(closed({ a }, required), closed({}))).toEqual([]);
  expect(rulesOf(closed({}), closed({ a }, required))).toEqual(['PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL a']);
  expect(rulesOf(closed({ a: string }, required), closed({}))).toEqual(['REQUIRED_ATTRIBUTE_ADDED a']);
  expect(rulesOf(open({ a }, required), open({}))).toEqual(['PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL a']);
});

test('LENIENT allows adding and removing optional properties, and nothing else', () => {
  const required = { required: ['a'] };

  for (const object of [open, closed]) {
    expect(rulesOf(object({ a: string }), object({ b: string }), true)).toEqual([]);
    expect(rulesOf(object({ a: string }), object({ a: integer }), true)).toEqual(['TYPE_CHANGED a']);
    expect(rulesOf(object({ a: string }, required), object({}), true)).toEqual(['REQUIRED_ATTRIBUTE_ADDED a']);
  }
  expect(rulesOf(closed({}), closed({ a: string }, required), true)).toEqual(['PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL a']);
});

test.each([true, false])(
  'the error for a property that only one open JSON schema declares suggests two fixes (readerIsNew: %s)',
  (readerIsNew) => {
    const [found] = compare(parse(open({ a: string })), parse(open({})), { readerIsNew });

    expect(found!.problem).toMatch(readerIsNew ? /^The new schema declares the property/ : /^The old schema declares the property/);
    expect(found!.fix).toMatch(/compatibilityPolicy to LENIENT.*"additionalProperties": false/);
  },
);

test('the suggested fix changes the new schema, whether it is the reader or the writer', () => {
  const [reader, writer] = [parse({ maxLength: 5 }), parse({ maxLength: 9 })];

  expect(compare(reader, writer)).toMatchObject([
    { problem: 'The new schema has "maxLength" (5), but the old schema has 9.', fix: 'Remove "maxLength", or use 9.' },
  ]);
  expect(compare(reader, writer, { readerIsNew: false })).toMatchObject([{ fix: 'Keep "maxLength" as it was (5).' }]);
});

test('an incompatible change in a referenced schema is detected', () => {
  const withAddress = (zip: object) => parse(open({ address: { $ref: 'address.json' } }), { 'address.json': open({ zip }) });

  expect(compare(withAddress(string), withAddress(integer))).toMatchObject([{ rule: 'TYPE_CHANGED', field: 'address.zip' }]);
});

test('if two recursive schemas turn out to be incompatible, cached results that assumed their compatibility are dropped', () => {
  const [a, b] = [{ $ref: '#/definitions/a' }, { $ref: '#/definitions/b' }];
  const schemaWith = (value: object, first: object) => open({ first, b }, { definitions: { a: open({ b, value }), b: open({ a }) } });

  expect(rulesOf(schemaWith(string, { anyOf: [a, true] }), schemaWith(integer, a))).toEqual(['TYPE_CHANGED b.a.value']);
});
