import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import { PayloadError, RegistryError } from '../model/errors.ts';
import type { ParsedSchema } from '../model/format.ts';
import { Writer } from './payload/wire.ts';
import { bytes, descriptorOf, parse, proto3, samples, textOf } from './testing.ts';

/** Set both variables to explore. */
const runs = { seed: Number(process.env['SEED'] ?? 1), numRuns: Number(process.env['FUZZ_RUNS'] ?? 200) };
const texts = Object.values(samples);

/** Generates mutations of a sequence: it removes, replaces, inserts or duplicates a few items. */
function mutations<Item>(original: readonly Item[], item: fc.Arbitrary<Item>): fc.Arbitrary<Item[]> {
  const index = fc.noBias(fc.nat(original.length - 1));
  const copied = fc.tuple(index, fc.nat(8)).map(([start, length]) => original.slice(start, start + length));
  const edit = fc.tuple(index, fc.constantFrom(0, 1, 1, 1, 5), fc.oneof(fc.tuple(item), fc.tuple(item), copied));
  return fc
    .array(edit, { minLength: 1, maxLength: 2 })
    .map((edits) => edits.reduce((items, [start, count, added]) => items.toSpliced(start, count, ...added), [...original]));
}

function mutatedBytes(original: Buffer): fc.Arbitrary<Buffer> {
  return mutations([...original], fc.oneof(fc.nat(255), fc.nat(20))).map((items) => Buffer.from(items));
}

function mutatedText(text: string, extraTokens: string): fc.Arbitrary<string> {
  const tokens: string[] = text.match(/"(?:[^"\\]|\\.)*"|[\w.-]+|\S/g)!;
  return mutations(tokens, fc.constantFrom(...tokens, ...extraTokens.split(' '))).map((items) => items.join(' '));
}

/** Returns undefined if `run` throws the only error that it may throw. */
function unlessRejected<Result>(type: typeof RegistryError | typeof PayloadError, run: () => Result): Result | undefined {
  try {
    return run();
  } catch (error) {
    if (error instanceof type) return undefined;
    throw error;
  }
}

/** The registry stores the canonical text of a schema, so the text must be valid and must mean the same. */
function checkSchema(source: string, isRegistered: boolean): void {
  const parseAgain = (text: string) => parse(text, {}, { isRegistered });
  const schema = unlessRejected(RegistryError, () => parseAgain(source));
  if (schema === undefined) return;
  const [text, normalized] = [textOf(schema), textOf(schema, true)];
  const descriptor = descriptorOf(schema);
  expect(finishSteps(schema.findIncompatibilities(schema, { readerIsNew: true, isLenient: false }))).toEqual([]);
  for (const name of schema.recordNames) unlessRejected(PayloadError, () => schema.decode(schema.encode(schema.example(name), name)));
  if (isRegistered) return;
  expect(textOf(parseAgain(text))).toBe(text);
  expect(textOf(parseAgain(text), true)).toBe(normalized);
  expect(textOf(parseAgain(normalized), true)).toBe(normalized);
  const fromDescriptor = textOf(parseAgain(descriptor), true);
  expect(textOf(parseAgain(descriptorOf(parseAgain(fromDescriptor))), true)).toBe(fromDescriptor);
}

function checkPayload(schema: ParsedSchema, payload: Buffer): void {
  const isValid = unlessRejected(PayloadError, () => schema.validate(payload, 0, payload.length) ?? true) ?? false;
  const json = unlessRejected(PayloadError, () => schema.decode(payload));
  expect(json !== undefined).toBe(isValid);
  if (json !== undefined) expect(schema.decode(schema.encode(json, schema.recordNameOf(payload)))).toBe(json);
}

describe('mutated input is rejected with the right error, or survives the round trip', () => {
  test('text', async () => {
    const extraTokens = '__proto__ map group stream max 0 -1 536870912 1e999 "\\0" optional required repeated default map_entry';
    await fc.assert(fc.property(fc.oneof(...texts.map((text) => mutatedText(text, extraTokens))), fc.boolean(), checkSchema), runs);
  });

  test('descriptors', async () => {
    const descriptors = texts.map((text) => mutatedBytes(Buffer.from(descriptorOf(parse(text)), 'base64')));
    const encoded = fc.oneof(...descriptors).map((descriptor) => descriptor.toString('base64'));
    await fc.assert(fc.property(encoded, fc.boolean(), checkSchema), runs);
  });

  const messages = [
    { schema: parse(samples.proto3), name: 'shop.v1.Order' },
    { schema: parse(samples.proto2), name: 'old.Search' },
    { schema: parse(samples.editions), name: 'next.Event' },
  ];

  test.each(messages)('payloads of $name', async ({ schema, name }) => {
    const payloads = mutatedBytes(schema.encode(schema.example(name), name));
    await fc.assert(
      fc.property(payloads, (payload) => checkPayload(schema, payload)),
      runs,
    );
  });

  test.each(messages)('JSON of $name', async ({ schema, name }) => {
    const json = mutatedText(schema.example(name), 'null -0 1e400 1e30 0.5 {} [] "__proto__" "@type" "@unknown" "CAE=" "\\ud800" "NaN"');
    const property = fc.property(json, (json) => {
      const payload = unlessRejected(PayloadError, () => schema.encode(json, name));
      if (payload !== undefined) checkPayload(schema, payload);
    });
    await fc.assert(property, runs);
  });
});

describe('limits', () => {
  const repeat = (count: number, item: (index: number) => string) => Array.from({ length: count }, (_, index) => item(index)).join('');
  /** Field `number` inside itself. */
  function nested(number: number, depth: number, head: Buffer = Buffer.alloc(0)): Buffer {
    const writer = new Writer();
    const starts = Array.from({ length: depth }, () => writer.raw(head).startLength(number));
    for (const start of starts.reverse()) writer.endLength(start);
    return writer.finish();
  }
  const longName = `${'a'.repeat(990)}`;

  test.each([
    ['nested messages', 'message M {'.repeat(50_000), 'nested more than 100 levels'],
    ['nested options', `option a = ${'{a'.repeat(50_000)}`, 'more than 100 levels'],
    ['many options', 'option a = 1;'.repeat(5000), 'more than 5000 parts'],
    ['a long number', `option a = ${'1'.repeat(900_000)};`, 'more than 1000 characters'],
    ['a long name', `package ${'a.'.repeat(400_000)}a;`, 'more than 1000 characters'],
    ['many uses of a long name', `package ${longName}; message M { ${repeat(5000, (n) => `M f${n} = ${n + 1};`)} }`, 'Shorten them'],
    [
      'a nested descriptor',
      new Writer()
        .tag(4, 2)
        .lengthAndBytes(nested(3, 1000, bytes('0a014d')))
        .finish()
        .toString('base64'),
      'nested more than 100 levels',
    ],
  ])('a schema with %s is rejected', (_, text, message) => {
    expect(() => parse(text)).toThrow(message);
  });

  test('the limit on the number of definitions also counts the definitions in referenced schemas', () => {
    const half = `message M { reserved ${'1,'.repeat(25_000)} 1; }`;

    expect(() => parse(half, { 'a.proto': half })).toThrow('more than 50000 definitions');
  });

  test('options are rejected if their normalized text would be too deep to parse', () => {
    const head =
      'import "google/protobuf/descriptor.proto"; message R { repeated R r = 1; } extend google.protobuf.FileOptions { optional R r = 1000; }';

    expect(() => parse(`${head} option (r) = { ${'r {'.repeat(60)} ${'}'.repeat(60)} };`)).toThrow('too deeply nested');
  });

  test('a message with a required field of its own type has no example', () => {
    expect(() => parse('message M { required M a = 1; required M b = 2; }').example()).toThrow('M has no example');
  });

  test('referenced files may import each other, and may form a chain of 500 files', () => {
    const chain = Object.fromEntries(Array.from({ length: 500 }, (_, n) => [`${n}`, `import public "${(n + 1) % 500}"; message M${n} {}`]));

    expect(parse(proto3('import "0"; message Top { M499 last = 1; }'), chain).example()).toBe('{"last":{}}');
  });

  const recursive = parse(proto3('message M { repeated bool list = 1; M m = 2; }'));

  test.each([
    ['nested messages', nested(2, 5000), 'nested more than 100 levels'],
    ['nested unknown groups', Buffer.alloc(100_000, 0x1b), 'nested more than 100 levels'],
    ['a false length', bytes('12 ffffffff0f'), 'expected 4294967295 bytes, but only 0 remain'],
    ['too many values', new Writer().tag(1, 2).lengthAndBytes(Buffer.alloc(18_000_000)).finish(), 'too many values'],
  ])('a payload with %s is rejected', (_, payload, message) => {
    expect(() => recursive.validate(payload, 0, payload.length)).toThrow(message);
    expect(() => recursive.decode(payload)).toThrow(message);
  });

  test('JSON with too many levels is rejected', () => {
    expect(() => recursive.encode(`${'{"m":'.repeat(200)}{}${'}'.repeat(200)}`)).toThrow('nested more than 100 levels');
  });

  test('a small payload whose JSON would be huge is rejected', () => {
    const schema = parse(proto3(`message M { repeated M list = 1; ${repeat(100, (n) => `bool ${longName}${n} = ${n + 2};`)} }`));

    expect(() => schema.decode(bytes(`00${'0a00'.repeat(1000)}`))).toThrow('the JSON has more than');
  });

  test('the example stays small for a schema whose number of values doubles with each nesting level', () => {
    const schema = parse(proto3(`${repeat(60, (n) => `message M${n} { M${n + 1} a = 1; M${n + 1} b = 2; }`)} message M60 {}`));

    expect(schema.example().length).toBeLessThan(10_000);
  });

  test('__proto__ is an ordinary name', () => {
    const schema = parse(proto3('message __proto__ { map<string, __proto__> __proto__ = 1; }'));
    const json = '{"__proto__":{"__proto__":{"__proto__":{}}}}';

    expect(schema.decode(schema.encode(json, '__proto__'))).toBe(json);
  });
});
