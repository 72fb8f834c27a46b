/** Slow is not invalid: only a schema with a warning can refuse a valid record for its cost. */
import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import { errorOf, parse } from './testing.ts';

const explain = (schema: unknown) => finishSteps(parse(schema).explainCost!());
const string = (pattern: string) => ({ type: 'string', pattern });
const hex = (count: number) => `[0-9a-fA-F]{${count}}`;
const address = (index: number) => `customer.number${index}@example.com`;
const uuid = (index: number) => `123e4567-e89b-42d3-a456-${String(index).padStart(12, '0')}`;
/** Leap years and the lengths of months, as in the JSON Schema of zod 4. */
const date = String.raw`(?:(?:\d\d[2468][048]|\d\d[13579][26]|\d\d0[48]|[02468][048]00|[13579][26]00)-02-29|\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\d|30)|(?:02)-(?:0[1-9]|1\d|2[0-8])))`;
const group = '[0-9a-fA-F]{1,4}';
const shortened = [5, 4, 3, 2].map((count) => `(${group}:){1,${count}}(:${group}){1,${7 - count}}`).join('|');
const ipv6 = `((${group}:){7}${group}|(${group}:){1,7}:|(${group}:){1,6}:${group}|${shortened}|${group}:((:${group}){1,6})|:((:${group}){1,7}|:))`;
const minute = String.raw`(?:[01]\d|2[0-3]):[0-5]\d`;

test.each([
  ['IPv6 networks of zod', string(`^${ipv6}\\/(12[0-8]|1[01][0-9]|[1-9]?[0-9])$`), () => '::1/8'],
  [
    'local or offset timestamps of zod',
    string(String.raw`^${date}T(?:${minute}:[0-5]\d(?:\.\d+)?(?:Z|([+-]${minute}))|${minute}(?::[0-5]\d(?:\.\d+)?)?)$`),
    () => '2026-12-29T08:30:00+01:00',
  ],
  ['addresses with limits', string(String.raw`^[A-Za-z0-9._%+-]{1,64}@[A-Za-z0-9.-]{1,255}\.[A-Za-z]{2,63}$`), address],
  [
    'addresses of zod',
    string(String.raw`^(?!\.)(?!.*\.\.)([A-Za-z0-9_'+\-\.]*)[A-Za-z0-9_+-]@([A-Za-z0-9][A-Za-z0-9\-]*\.)+[A-Za-z]{2,}$`),
    address,
  ],
  ['UUIDs of zod', string(`^(${hex(8)}-${hex(4)}-[1-8]${hex(3)}-[89abAB]${hex(3)}-${hex(12)}|0{8}(-0{4}){3}-0{12})$`), uuid],
  [
    'timestamps of zod',
    string(String.raw`^${date}T(?:(?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d+)?)?(?:Z))$`),
    () => '2026-12-29T08:30:00.123Z',
  ],
  [
    'integers of zod',
    { type: 'integer', minimum: -Number.MAX_SAFE_INTEGER, maximum: Number.MAX_SAFE_INTEGER },
    (index: number) => index % 10,
  ],
  ['optional integers of pydantic', { anyOf: [{ type: 'integer', exclusiveMinimum: 0 }, { type: 'null' }] }, () => 1],
  ['UUIDs of pydantic', { type: 'string', format: 'uuid' }, uuid],
])('a list of 1 MB with %s is valid', (_, items, itemOf) => {
  const schema = { type: 'array', items };
  const length = Math.floor(1_000_000 / (JSON.stringify(itemOf(99_999)).length + 1));

  expect([
    explain(schema),
    errorOf(
      parse(schema),
      Array.from({ length }, (_, index) => itemOf(index)),
    ),
  ]).toEqual([undefined, undefined]);
});

test('a recursive oneOf checks each value once per branch, even if the discriminating property comes last', () => {
  const branch = (tag: number) => ({ properties: { child: { $ref: '#' }, tag: { const: tag } }, required: ['tag'] });
  const schema = { oneOf: [0, 1, 2, 3, 4].map(branch) };
  const nested = (tag: number) => `${'{"child":'.repeat(50)}{"tag":${tag}}${',"tag":4}'.repeat(50)}`;

  expect([explain(schema), errorOf(parse(schema), nested(0))]).toEqual([undefined, undefined]);
  expect(errorOf(parse(schema), nested(5))).toContain('matches no schema');
});

test.each([
  [{ pattern: '(a|b)*a[ab]{900}c' }, 'the pattern'],
  [{ pattern: '^(a?){300}$' }, 'the pattern'],
  [{ pattern: '(ab){300}c' }, 'the pattern'],
  [{ items: { oneOf: Array.from({ length: 300 }, (_, index) => ({ const: index })) } }, 'a long "oneOf"'],
  [{ allOf: Array.from({ length: 2000 }, (_, index) => ({ pattern: `^${index}$` })) }, 'too many patterns'],
])('explainCost says why a pathological schema is expensive (%#)', (schema, reason) => {
  expect(explain(schema)).toContain(reason);
});

const draft = (name: string) => `https://json-schema.org/draft/${name}/schema`;
const operators = (arg: object) => ['and', 'or', 'not'].map((op) => ({ properties: { arg, op: { const: op } }, required: ['op'] }));
const closed = { $ref: '#/$defs/E', unevaluatedProperties: false };

test.each([
  ['unevaluatedProperties', { $schema: draft('2020-12'), ...closed, $defs: { E: { oneOf: operators(closed) } } }, '"op":"or","x":1'],
  ['$dynamicRef', { $schema: draft('2020-12'), $dynamicAnchor: 'n', oneOf: operators({ $dynamicRef: '#n' }) }, '"op":"x"'],
  ['$recursiveRef', { $schema: draft('2019-09'), $recursiveAnchor: true, oneOf: operators({ $recursiveRef: '#' }) }, '"op":"x"'],
])('a recursive oneOf with %s takes linear time', (_, schema, invalid) => {
  const nested = (leaf: string) => `${'{"arg":'.repeat(50)}{${leaf}}${',"op":"not"}'.repeat(50)}`;

  expect([explain(schema), errorOf(parse(schema), nested('"op":"or"'))]).toEqual([undefined, undefined]);
  expect(errorOf(parse(schema), nested(invalid))).toContain('matches no schema');
});

test('uniqueItems in nested arrays reads a large innermost value only once, and still finds duplicates', () => {
  const schema = parse({ properties: { children: { uniqueItems: true, items: { $ref: '#' } } } });
  const tree = (leaves: string) => `${'{"children":[{},'.repeat(80)}${leaves}${']}'.repeat(80)}`;
  const name = JSON.stringify('x'.repeat(450_000));

  expect(errorOf(schema, tree(`{"name":${name},"n":1},{"name":${name},"n":2}`))).toBeUndefined();
  expect(errorOf(schema, tree(`{"name":${name},"n":1},{"n":1.0,"name":${name}}`))).toContain('equals item 1');
});

test('multipleOf checks a number with 300,000 digits', () => {
  const schema = parse({ multipleOf: 0.07 });

  expect(errorOf(schema, '1'.repeat(300_000))).toBeUndefined();
  expect(errorOf(schema, '1'.repeat(300_001))).toContain('a multiple of 0.07');
});
