import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import type { ParsedSchema } from '../model/format.ts';
import { parse, proto3 } from './testing.ts';

function compare(reader: ParsedSchema, writer: ParsedSchema, readerIsNew: boolean) {
  return finishSteps(reader.findIncompatibilities(writer, { readerIsNew, isLenient: false }));
}

const types = 'enum E { X = 0; } enum F { Y = 0; } message A {} message B {}';
const m3 = (fields: string) => proto3(`message M { ${fields} } ${types}`);
const m2 = (fields: string) => `message M { ${fields} } ${types}`;
const edition = (fields: string) => `edition = "2023"; message M { ${fields} }`;
const relabeled = 'FIELD_NUMERIC_LABEL_CHANGED M.a';
const [a, b, c] = ['int32 a = 1;', 'string b = 2;', 'bool c = 3;'];

/** The change, the old and the new schema, and the rules that BACKWARD and FORWARD report. */
const changes: [string, string, string, string, string][] = [
  ['adding a message', proto3('message A {}'), proto3('message A {} message B { message C {} }'), '', 'MESSAGE_REMOVED B'],
  ['removing a nested message', m3('message N {}'), m3(''), 'MESSAGE_REMOVED M.N', ''],
  ['moving a message', proto3('message A {} message B {}'), proto3('message B {} message A {}'), '', ''],
  ['changing enums', proto3('enum E { X = 0; Y = 1; } enum G { W = 0; }'), proto3('enum E { Z = 0; V = 2; }'), '', ''],
  ['adding a field', m3(a), m3(a + b), '', ''],
  ['removing a field', m3(a + b), m3(b), '', ''],
  ['renaming a field', m3(a), m3('int32 other = 1;'), '', ''],
  ['removing a map', m3('map<string, A> a = 1;'), m3(''), '', ''],
  ['renaming a map', m3('map<string, A> a = 1;'), m3('map<string, A> other = 1;'), '', ''],
  ['qualifying a type', m3('A a = 1;'), m3('.A a = 1;'), '', ''],
  ['adding a field to a oneof', m3(`oneof o { ${a} }`), m3(`oneof o { ${a} ${b} }`), '', 'ONEOF_FIELD_REMOVED M.b'],
  ['removing a field from a oneof', m3(`oneof o { ${a} ${b} }`), m3(`oneof o { ${a} }`), 'ONEOF_FIELD_REMOVED M.b', ''],
  ['moving one field into a new oneof', m3(a + b), m3(`oneof o { ${a} ${c} } ${b}`), '', ''],
  ['moving two fields into a new oneof', m3(a + b), m3(`oneof o { ${a} ${b} }`), 'MULTIPLE_FIELDS_MOVED_TO_ONEOF M.o', ''],
  ['dissolving a oneof', m3(`oneof o { ${a} ${b} }`), m3(a + b), '', 'MULTIPLE_FIELDS_MOVED_TO_ONEOF M.o'],
  ['renaming a oneof', m3(`oneof o { ${a} ${b} }`), m3(`oneof p { ${a} ${b} }`), '', ''],
  [
    'moving a field into an existing oneof',
    m3(`oneof o { ${a} } ${b}`),
    m3(`oneof o { ${a} ${b} }`),
    'FIELD_MOVED_TO_EXISTING_ONEOF M.b',
    'ONEOF_FIELD_REMOVED M.b',
  ],
  [
    'moving a field out of a oneof',
    m3(`oneof o { ${a} ${b} }`),
    m3(`oneof o { ${a} } ${b}`),
    'ONEOF_FIELD_REMOVED M.b',
    'FIELD_MOVED_TO_EXISTING_ONEOF M.b',
  ],
  ['changing the message of a field', m3('A a = 1;'), m3('B a = 1;'), 'FIELD_NAMED_TYPE_CHANGED M.a', 'FIELD_NAMED_TYPE_CHANGED M.a'],
  ['changing a message to bytes', m3('A a = 1;'), m3('bytes a = 1;'), 'FIELD_KIND_CHANGED M.a', 'FIELD_KIND_CHANGED M.a'],
  ['changing a message to an enum', m3('A a = 1;'), m3('E a = 1;'), 'FIELD_KIND_CHANGED M.a', 'FIELD_KIND_CHANGED M.a'],
  ['changing a map to a list', m3('map<bool, A> a = 1;'), m3('repeated A a = 1;'), 'FIELD_KIND_CHANGED M.a', 'FIELD_KIND_CHANGED M.a'],
  [
    'changing the values of a map',
    m3('map<bool, A> a = 1;'),
    m3('map<bool, B> a = 1;'),
    'FIELD_NAMED_TYPE_CHANGED M.a',
    'FIELD_NAMED_TYPE_CHANGED M.a',
  ],
  ['adding a required field', m2(''), m2(`required ${a}`), 'REQUIRED_FIELD_ADDED M.a', 'REQUIRED_FIELD_REMOVED M.a'],
  ['removing a required field', m2(`required ${a}`), m2(''), 'REQUIRED_FIELD_REMOVED M.a', 'REQUIRED_FIELD_ADDED M.a'],
  ['making a string required', m2(`optional ${b}`), m2(`required ${b}`), 'REQUIRED_FIELD_ADDED M.b', ''],
  [
    'changing the explicit label of a number',
    m3(`optional ${a}`),
    m3(`repeated ${a}`),
    'FIELD_NUMERIC_LABEL_CHANGED M.a',
    'FIELD_NUMERIC_LABEL_CHANGED M.a',
  ],
  [
    'changing the explicit label of a string or message',
    m3(`optional ${b} optional A a = 1;`),
    m3(`repeated ${b} repeated A a = 1;`),
    '',
    '',
  ],
  ['making a repeated number singular', m3(`repeated ${a}`), m3(a), relabeled, relabeled],
  ['making a singular enum repeated', m3('E a = 1;'), m3('repeated E a = 1;'), relabeled, relabeled],
  ['moving a repeated number into a oneof', m3(`repeated ${a}`), m3(`oneof o { ${a} }`), relabeled, relabeled],
  ['making a repeated number singular in an edition', edition(`repeated ${a}`), edition(a), relabeled, relabeled],
  ['making a singular string repeated', m3(b), m3(`repeated ${b}`), '', ''],
  ['unpacking a repeated number', m3(`repeated ${a}`), m3('repeated int32 a = 1 [packed = false];'), '', ''],
  ['giving a number a label', m3(a), m3(`optional ${a}`), '', ''],
  [
    'changing the package',
    proto3('package p; message M { M m = 1; }'),
    proto3('package q; message M { M m = 1; }'),
    'PACKAGE_CHANGED ',
    'PACKAGE_CHANGED ',
  ],
];

test.each(changes)('the compatibility of a schema change is checked in both directions: %s', (_, oldText, newText, backward, forward) => {
  const [before, after] = [parse(oldText), parse(newText)];

  const found = [compare(after, before, true), compare(before, after, false)];

  expect(found.map((list) => list.map(({ rule, field }) => `${rule} ${field}`).join())).toEqual([backward, forward]);
});

test('the type of a field can change only within its group of compatible types', () => {
  const groups = [
    'int32 int64 uint32 uint64 bool E F',
    'sint32 sint64',
    'string bytes',
    'fixed32 sfixed32',
    'fixed64 sfixed64',
    'float',
    'double',
  ];
  const schemas = groups.flatMap((group) => group.split(' ').map((type) => ({ type, group, schema: parse(m3(`${type} a = 1;`)) })));

  for (const reader of schemas) {
    for (const writer of schemas) {
      const rules = compare(reader.schema, writer.schema, true).map(({ rule }) => rule);
      expect(rules, `${writer.type} to ${reader.type}`).toEqual(reader.group === writer.group ? [] : ['FIELD_SCALAR_KIND_CHANGED']);
    }
  }
});

test('an incompatibility names the field, the rule and the fix, with the same words in both directions', () => {
  const [before, after] = [parse(m3('sint32 count = 1;')), parse(m3('string amount = 1;'))];
  const expected = {
    rule: 'FIELD_SCALAR_KIND_CHANGED',
    field: 'M.amount',
    problem: 'Field 1 is sint32 in the old schema, but string in the new schema.',
    fix: 'Use one of the types sint32, sint64, or add a field with a new number.',
  };

  expect([compare(after, before, true), compare(before, after, false)]).toEqual([[expected], [expected]]);
});

test('a change in an imported message affects compatibility if a field uses that message', () => {
  const text = proto3('import "a.proto"; message M { a.Used used = 1; }');
  const version = (type: string) =>
    parse(text, { 'a.proto': proto3(`package a; message Used { ${type} n = 1; Used next = 2; } message Unused { ${type} n = 1; }`) });

  expect(compare(version('string'), version('int32'), true).map(({ field }) => field)).toEqual(['a.Used.n']);
});

test('a comparison reports at most 20 incompatibilities', () => {
  const many = Array.from({ length: 30 }, (_, index) => `message M${index} {}`).join('');

  expect(compare(parse(proto3('')), parse(proto3(many)), true)).toHaveLength(20);
});
