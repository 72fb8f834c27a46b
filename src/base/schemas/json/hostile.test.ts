import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { RegistryError } from '../model/errors.ts';
import { Budget } from './budget.ts';
import { compilePattern } from './patterns.ts';
import { compare, draft2020, errorOf, parse } from './testing.ts';

/** Generates schemas and values from so few names and numbers that they often match. */
function createGenerator(seed: number) {
  const random = new SeededRandom(seed);
  const pick = <Item>(...items: Item[]) => items[random.below(items.length)]!;
  const some = <Item>(create: () => Item, min = 0) => Array.from({ length: min + random.below(3) }, create);
  const name = () => pick('a', 'b', '__proto__');
  const count = () => random.below(3);
  const value = (depth = 2): unknown => {
    const type = random.below(depth === 0 ? 1 : 4);
    if (type < 2) return pick<unknown>(null, true, 0, 1, 2, 1.5, '', 'a', 'ab');
    return type === 2 ? some(() => value(depth - 1)) : Object.fromEntries(some(() => [name(), value(depth - 1)]));
  };
  const schema = (depth = 2): unknown => {
    if (depth < 0 || random.below(8) === 0) return pick(true, true, false);
    const inner = () => schema(depth - 1);
    const child = () => (random.below(6) === 0 ? { $ref: '#' } : inner());
    const keyword = pick<() => [string, unknown]>(
      () => ['type', pick('object', 'array', 'string', 'integer', 'number', ['string', 'null'] as never)],
      () => ['enum', some(() => value(1), 1)],
      () => [pick('min', 'max') + pick('imum', 'Length', 'Items', 'Properties', 'Contains'), count()],
      () => [pick('exclusiveMinimum', 'multipleOf'), 1 + count()],
      () => pick<[string, unknown]>(['pattern', pick('^a', 'b$')], ['uniqueItems', true], ['required', [name()]]),
      () => [pick('items', 'contains', 'additionalProperties', 'propertyNames'), child()],
      () => [pick('properties', 'properties', 'patternProperties'), Object.fromEntries(some(() => [name(), child()]))],
      () => ['dependentSchemas', { [name()]: inner() }],
      () => [pick('allOf', 'anyOf', 'prefixItems'), some(inner, 1)],
      () => [pick('not', 'if', 'then', 'else'), inner()],
    );
    return Object.fromEntries([keyword(), ...some(() => pick(keyword, schemaKeyword)())]);
    function schemaKeyword(): [string, unknown] {
      return Object.entries(schema(depth - 1) as object)[0] ?? ['title', 't'];
    }
  };
  const root = () => JSON.stringify({ $schema: draft2020, ...(schema() as object) });
  return { random, pick, value, root };
}

const seed = Number(process.env['SEED'] ?? 1);

test("each random schema is compatible with itself, and a compatible reader schema accepts the writer schema's values", () => {
  const { root, value } = createGenerator(seed);
  const values = Array.from({ length: 60 }, () => JSON.stringify(value()));
  const schemas = Array.from({ length: 70 }, root).map((text) => {
    const parsed = parse(text);
    return { text, parsed, accepted: new Set(values.filter((json) => errorOf(parsed, json) === undefined)) };
  });
  let compatible = 0;

  for (const reader of schemas) {
    expect(compare(reader.parsed, parse(reader.text)), reader.text).toEqual([]);
    for (const writer of schemas) {
      if (compare(reader.parsed, writer.parsed).length > 0) continue;
      compatible++;
      const lost = [...writer.accepted].find((json) => !reader.accepted.has(json));
      if (lost !== undefined) expect.fail(`${reader.text} does not read ${lost} of ${writer.text}`);
    }
  }

  expect(compatible).toBeGreaterThan(200);
});

test("corrupt schemas and payloads throw only the registry's own error types", () => {
  const { random, pick, root, value } = createGenerator(seed);
  const pieces = [
    '1e999999999999',
    '-0',
    '"#"',
    '"#/%"',
    '"$ref"',
    '"$id"',
    '"oneOf"',
    '"unevaluatedProperties"',
    '"\\ud800"',
    '[]',
    '{}',
    'null',
    '"',
  ];
  const damage = (text: string) => text.replace(/"[^"]*"|\w+/g, (token) => (random.below(12) === 0 ? pick(...pieces) : token));
  let accepted = 0;

  for (let round = 0; round < 600; round++) {
    const text = damage(root());
    try {
      const schema = parse(text, {}, { isRegistered: round % 2 === 0 });
      accepted++;
      errorOf(schema, damage(JSON.stringify(value())));
      JSON.parse(schema.example());
      compare(schema, parse(root()));
    } catch (error) {
      if (!(error instanceof RegistryError)) throw new Error(text, { cause: error });
      expect(error.message).toMatch(/^Invalid schema at line 1, column \d+: /);
    }
  }

  expect(accepted).toBeGreaterThan(200);
});

/** Definitions 0 to `length`, each of which uses the next. */
function chain(length: number, link: (next: object) => object, last: object): object {
  const links = Array.from({ length }, (_, index) => link({ $ref: `#/definitions/${index + 1}` }));
  return { $ref: '#/definitions/0', definitions: { ...[...links, last] } };
}

const optionals = Array.from({ length: 400 }, (_, index) => `${String.fromCharCode(300 + index)}?`).join('');

test.each([
  ['a cycle without progress', { allOf: [{ $ref: '#' }] }, '1', 'more than 800 nested schemas'],
  ['a deep payload', { items: { $ref: '#' } }, '['.repeat(100_000), 'nested more than 200 levels deep'],
  ['a large pattern on a long text', { pattern: '(a|b)*a[ab]{900}c' }, `"${'a'.repeat(100_000)}"`, 'steps'],
  ['a pattern that backtracks', { pattern: '^(a+)+$' }, `"${'a'.repeat(100)}!"`, 'expected a string that matches'],
  [
    'patterns that are slow to compile',
    { allOf: Array.from({ length: 100 }, (_, index) => ({ pattern: `^${optionals}(${index})?$` })) },
    '""',
    'steps',
  ],
  ['a huge exponent', { multipleOf: 3 }, '1e999999999', 'expected a multiple of 3'],
  ['a huge number', { multipleOf: 3 }, '7'.repeat(100_000), 'a multiple of 3'],
])('validation ends for %s', (_, schema, payload, message) => {
  expect(errorOf(parse(schema), payload)).toContain(message);
});

test('a schema with a long chain of references is compared without recursion, and yields a valid example', () => {
  const [reader, writer] = ['string', 'integer'].map((type) => parse(chain(2000, (next) => ({ properties: { a: next } }), { type })));

  expect(compare(reader!, writer!)).toMatchObject([{ rule: 'TYPE_CHANGED' }]);
  expect(errorOf(reader!, reader!.example())).toBeUndefined();
});

test('a schema comparison that exceeds the work limit reports the schemas as incompatible', () => {
  const reader = parse({ allOf: Array(2000).fill({ minimum: 0 }) });
  const writer = parse({ enum: Array.from({ length: 2000 }, (_, index) => index) });

  expect(compare(reader, writer)).toMatchObject([{ rule: 'SCHEMA_TOO_COMPLEX' }]);
});

test('long strings are never used as Map keys, because V8 would compare each such key with all others', () => {
  const long = 'a'.repeat(16_384);

  expect(errorOf(parse({}), { [long]: 1 })).toContain('a key has more than 16383 characters');
  expect(new Budget(10_000).keyOf({ type: 'string', at: 0, value: long }).length).toBeLessThan(16_384);
  expect(errorOf(parse({ items: { enum: [long, `${long}b`] }, uniqueItems: true }), [long, `${long}b`, long])).toContain('equals item 0');
});

test('each JSON object counts as several values towards the limit on values', () => {
  expect(errorOf(parse({}), `[${'{},'.repeat(666_666)}{}]`)).toContain('more than 2000000 values');
});

test.each([
  ['^.{1,255}$', true],
  ['^[a-z][a-z0-9-]{0,62}$', true],
  ['@[a-z]{1,255}', true],
  ['a[a-z]{1,255}', false],
  ['@?[a-z]{1,255}', false],
  ['.{1,255}$', false],
  ['^a*.{1,255}$', false],
  ['^?.{1,255}$', false],
  ['^b|.{1,255}$', false],
])('whether the pattern %s is cheap to match per character is %s', (pattern, isCheap) => {
  expect(compilePattern(pattern).costPerCharacter < 2).toBe(isCheap);
});
