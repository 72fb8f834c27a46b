import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { finishSteps } from '#util';
import { PayloadError, RegistryError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { ByteWriter } from './binary.ts';
import { array, avro, enumOf, field, fixed, hex, map, record } from './testing.ts';

const backward = { readerIsNew: true, isLenient: false };
const times = <Item>(length: number, create: (index: number) => Item) => Array.from({ length }, (_, index) => create(index));
const nest = (levels: number, inner: unknown, wrap: (inner: unknown, level: number) => unknown) =>
  times(levels, Number).reduce(wrap, inner);

function long(value: bigint | number): Buffer {
  const writer = new ByteWriter();
  writer.writeLong(BigInt(value));
  return writer.finish();
}

/** A record with 2^levels values. */
const doubling = (levels: number, leaf: unknown, attributes: object = {}) =>
  nest(levels, record('R0', { a: field(leaf, attributes) }), (inner, level) => {
    const own = 'default' in attributes ? { default: {} } : {};
    return record(`R${level + 1}`, { a: field(inner, own), b: field(`R${level}`, own) });
  });

const list = record('List', { next: ['null', 'List'] });

test.each<[string, unknown, Buffer, string]>([
  ['an array of 2^60 nulls', array('null'), Buffer.concat([long(2n ** 60n), hex('00')]), 'more than 1000320 steps'],
  ['an array of 2^60 empty records', array(record('R', {})), long(-(2n ** 60n)), 'ends too early'],
  ['many arrays of many nulls', array(array('null')), hex(`28${'fe7f00'.repeat(20)}`.repeat(10)), 'steps'],
  ['a string of 2^62 bytes', 'string', long(2n ** 62n), 'ends too early'],
  ['a fixed of 2 GiB', fixed('F', 2 ** 31 - 1), hex('00'), 'ends too early'],
  ['a list with 100,000 links', list, Buffer.alloc(100_000, 2), 'nested more than 200 levels'],
  ['a record that always contains itself', record('R', { a: 'R' }), hex(''), 'nested more than 200 levels'],
  ['2^100 nulls in no bytes', doubling(100, 'null'), hex(''), 'more than'],
])('%s is refused', (_, schema, payload, message) => {
  expect(() => avro(schema).validate(payload, 0, payload.length)).toThrow(message);
  expect(() => avro(schema).decode(payload)).toThrow(message);
});

test('validation skips values that take no bytes, so tiny payloads are cheap', () => {
  const schema = avro(record('R', { nulls: array('null'), empty: doubling(17, 'null') }));
  const payload = Buffer.concat([long(500_000), hex('00')]);

  // Visiting each value would take minutes, and exceed the time limit of the test.
  for (let count = 0; count < 50_000; count++) schema.validate(payload, 0, payload.length);

  expect(() => schema.validate(Buffer.concat([long(900_000), hex('00')]), 0, 4)).toThrow('steps');
});

test('long names cannot make the JSON of a payload huge', () => {
  const schema = avro(array(record('R', { ['a'.repeat(1000)]: 'null' })));

  expect(() => schema.decode(Buffer.concat([long(400_000), hex('00')]))).toThrow('more than 8388608 characters');
});

test('huge decimals are refused before any arithmetic', () => {
  const decimal = avro({ type: 'bytes', logicalType: 'decimal', precision: 2_000_000_000, scale: 1_000_000_000 });
  const big = avro({ type: 'bytes', logicalType: 'big-decimal' });

  expect(() => decimal.decode(Buffer.concat([long(1_000_000), Buffer.alloc(1_000_000, 7)]))).toThrow('at most 415 bytes');
  expect(() => decimal.encode('1')).toThrow(PayloadError);
  expect(() => avro(array({ type: 'bytes', logicalType: 'big-decimal' })).decode(hex('02 00 00'))).toThrow('ends too early');
  expect(() => big.encode('9'.repeat(1_000_000))).toThrow(PayloadError);
  expect(decimal.decode(decimal.encode(decimal.example()))).toBe(decimal.example());
  expect(big.decode(big.encode('1e2000000000'))).toBe('"1e2000000000"');
});

test('defaults and examples that grow exponentially are refused', () => {
  expect(() => avro(doubling(100, 'null', { default: null })).encode('{}')).toThrow('steps');
  expect(() => avro(doubling(100, 'string', { default: 'a'.repeat(100_000) })).encode('{}')).toThrow('more than 16777216 bytes');
  expect(() => avro(doubling(100, 'int')).example()).toThrow(PayloadError);
  expect(() => avro(fixed('F', 2 ** 31 - 1)).example()).toThrow(PayloadError);
  expect(() => avro(record('R', { a: 'R' })).example()).toThrow('no finite value');
  expect(() => avro(record('R', { a: field('R', { default: {} }) })).encode('{}')).toThrow('nested more than 200 levels');
});

test('the generated example for a schema with 100 nested optional records stays small', () => {
  const optional = nest(100, record('R0', {}), (inner, level) => record(`R${level + 1}`, { a: ['null', inner], b: array(`R${level}`) }));

  expect(avro(optional).example().length).toBeLessThan(10_000);
});

test('unions cannot cause exponential time when a default is checked or a value is encoded', () => {
  const value = nest(60, 1, (inner) => ({ a: inner }));
  const twins = record('A', { a: ['A', record('B', { a: ['A', 'B'] })] });
  const wrapped = record('a', { a: ['null', 'a'] });

  expect(() => avro(record('R', { f: field(twins, { default: value }) }))).toThrow('too complex to check');
  expect(() => avro(wrapped).encode(JSON.stringify(value))).toThrow('steps');
});

test('a schema at the maximum depth works, and a deeper schema is refused', () => {
  const deep = (levels: number) => nest(levels, 'int', (inner, level) => record(`R${level}`, { a: ['null', inner] }));
  const schema = avro(deep(schemaLimits.maxDepth));
  const payload = Buffer.alloc(schemaLimits.maxDepth + 1, 2);

  expect(schema.encode(schema.decode(payload))).toEqual(payload);
  expect(finishSteps(avro(finishSteps(schema.canonicalText(true))).findIncompatibilities(schema, backward))).toEqual([]);
  expect(() => avro(deep(schemaLimits.maxDepth + 1))).toThrow('nested more than 200 levels');
  expect(() => avro('['.repeat(100_000))).toThrow('nested more than 1000 levels');
  expect(() => avro(record(`${'a'.repeat(1000)}.R`, {}))).toThrow('more than 1000 characters');
});

test('a chain of 5,000 named types does not overflow the stack', () => {
  const chain = (leaf: string) => times(5000, (index) => record(`R${index}`, { a: index === 0 ? leaf : `R${index - 1}` }));
  const [reader, writer] = [avro(chain('int').reverse()), avro(chain('long').reverse())];

  expect(finishSteps(reader.findIncompatibilities(writer, backward))).toMatchObject([{ field: 'R4999...a.a.a.a.a.a.a.a.a.a' }]);
  expect(() => finishSteps(reader.canonicalText(false))).toThrow(RegistryError);
  expect(() => reader.validate(hex('0000'), 0, 2)).toThrow(PayloadError);
  expect(() => reader.example()).toThrow(PayloadError);
});

test('a comparison of very many type pairs often yields to the event loop, and ends with COMPARISON_TOO_COMPLEX', () => {
  const events = (leaf: string) => avro(times(1200, (index) => record(`n${index}.Event`, { a: leaf })));
  const steps = events('int').findIncompatibilities(events('string'), backward);

  let pauses = 0;
  let step = steps.next();
  for (; !step.done; step = steps.next()) pauses++;

  expect(step.value).toMatchObject([{ rule: 'COMPARISON_TOO_COMPLEX' }]);
  expect(pauses).toBeGreaterThan(500);
});

test("corrupt schemas, payloads and JSON throw only the registry's own error types, and accepted payloads round-trip", () => {
  const random = new SeededRandom(process.env['SEED'] ?? 1);
  const pick = <Item>(items: readonly Item[]) => items[random.below(items.length)]!;
  const original = record('shop.Order', {
    id: field('long', { default: 1, aliases: ['key'] }),
    at: ['null', 'double', { type: 'long', logicalType: 'timestamp-micros' }],
    price: { type: 'bytes', logicalType: 'decimal', precision: 999, scale: 2 },
    state: field(enumOf('State', ['NEW', 'PAID'], { default: 'NEW' }), { default: 'NEW' }),
    events: array([record('Paid', { int: ['int', 'float'] }), record('Lost', {}), fixed('Id', 2), 'boolean', 'string']),
    tags: map(['string', map('State')]),
    next: field(['null', 'Order'], { default: null }),
  });
  const words = [
    'null',
    '"null"',
    '[]',
    '{}',
    '"__proto__"',
    '"Order"',
    '"map"',
    '"int"',
    '"record"',
    '-1',
    '1e999',
    '""',
    '"\\ud800"',
    '["int"]',
  ];
  const damageText = (text: string) => {
    const tokens = text.match(/"[^"]*"|[\w.]+|./g)!;
    tokens[random.below(tokens.length)] = pick([pick(words), pick(words), pick(tokens)]);
    return tokens.join('');
  };
  const damageBytes = (bytes: Buffer) => {
    const at = random.below(bytes.length + 1);
    const inserted = pick([random.bytes(1), long(random.below(4)), long(2n ** BigInt(21 + random.below(42))), hex('')]);
    return Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + pick([0, 1, 1]))]);
  };
  const attempt = <Result>(work: () => Result): Result | undefined => {
    try {
      return work();
    } catch (error) {
      if (error instanceof RegistryError || error instanceof PayloadError) return undefined;
      throw error;
    }
  };
  const first = avro(original);
  let accepted = 0;

  for (let round = 0; round < Number(process.env['ROUNDS'] ?? 400); round++) {
    const schema = attempt(() => avro(damageText(JSON.stringify(original)), [], { isRegistered: round % 2 === 0 })) ?? first;
    const reparsed = avro(finishSteps(schema.canonicalText(round % 3 === 0)), [], { isRegistered: true });
    // If the damage turns the alias of one field into the name of another, the schema cannot read itself. That is so in Apache Avro too.
    const { fields = [] } = JSON.parse(finishSteps(schema.canonicalText(false))) as { fields?: { name: string; aliases?: string[] }[] };
    const ambiguous = fields.filter((field) => fields.some((other) => other !== field && field.aliases?.includes(other.name)));
    const rules = finishSteps(reparsed.findIncompatibilities(schema, backward)).map(({ rule }) => rule);
    expect(rules).toEqual(ambiguous.map(() => 'AMBIGUOUS_FIELD_ALIAS'));
    finishSteps(schema.findIncompatibilities(first, backward));
    const example = attempt(() => schema.example());
    if (example === undefined) continue;
    for (const payload of [damageBytes(schema.encode(example)), attempt(() => schema.encode(damageText(example))) ?? hex('')]) {
      const json = attempt(() => schema.decode(payload));
      expect(attempt(() => schema.validate(payload, 0, payload.length) ?? true)).toBe(json === undefined ? undefined : true);
      if (json === undefined) continue;
      accepted++;
      expect(JSON.parse(reparsed.decode(reparsed.encode(json)))).toEqual(JSON.parse(json));
    }
  }

  expect(accepted).toBeGreaterThan(50);
});

test('the allowed number of values grows with the payload size only up to a cap, because large payloads can compress well', () => {
  const schema = avro(array(array('null')));
  const validate = (nulls: number, emptyArrays: number) => () => {
    const payload = Buffer.concat([long(1 + emptyArrays), long(nulls), Buffer.alloc(emptyArrays + 2)]);
    schema.validate(payload, 0, payload.length);
  };

  expect(validate(20_000_000, 1_000_000)).not.toThrow();
  expect(validate(70_000_000, 3_000_000)).toThrow('more than 68108864 steps');
});

test.each([
  ['an array of null', array('null'), 'array of null'],
  ['records that double', doubling(30, 'null'), 'has more than 1000000 values'],
  ['a recursive list', list, undefined],
  ['an array of booleans', array('boolean'), undefined],
])('explainCost says why a schema is expensive: %s', (_, schema, message) => {
  expect(finishSteps(avro(schema).explainCost!())).toEqual(message && expect.stringContaining(message));
});

test('rows that omit many fields are encoded, even if the field defaults do not match the first union branch', () => {
  const fields = Array.from({ length: 40 }, (_, index) => ({ name: `f${index}`, type: ['int', 'null'], default: null }));
  const schema = avro({ type: 'array', items: { type: 'record', name: 'Row', fields } });

  const payload = schema.encode(JSON.stringify(Array(20_000).fill({ f1: 1 })));

  expect(payload).toHaveLength(3 + 20_000 * 41 + 1);
});
