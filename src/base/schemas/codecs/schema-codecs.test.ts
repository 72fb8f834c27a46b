import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { RegistryError } from '../model/errors.ts';
import type { ParsedSchema } from '../model/format.ts';
import type { BuiltInRegistry } from '../model/registry.ts';
import { createTestRegistry } from '../testing.ts';
import { SchemaCodecs } from './schema-codecs.ts';

class StoppedClock extends NodeClock {
  time = 0;

  override monotonic(): number {
    return this.time;
  }
}

/** A registry with the subject `a-value`, whose version numbers are the ids. Each read sees the state at its start. */
function createCodecs(maxBytes = 1_000_000) {
  const state = { schemas: ['"int"'], reads: 0, parses: 0, isDown: false, invalidate: () => {} };
  const read = async (id: number) => {
    state.reads++;
    const schema = state.schemas[id - 1];
    await undefined;
    if (state.isDown) throw new RegistryError('STORE_ERROR', 'down');
    if (schema === undefined) throw new RegistryError('SCHEMA_NOT_FOUND', 'missing');
    return { subject: 'a-value', version: id, id, schemaType: 'AVRO' as const, schema };
  };
  const registry: Partial<BuiltInRegistry> = {
    getSchema: (id) => read(id as number),
    getVersion: (_, version) => read(version === 'latest' ? state.schemas.length : version),
    listVersionsOfSchema: async (_, options) =>
      (options?.deleted ? ['a-value', 'old'] : ['a-value']).map((subject) => ({ subject, version: 1 })),
    onInvalidation: (listener) => void (state.invalidate = listener),
  };
  const clock = new StoppedClock();
  function* parse() {
    yield;
    state.parses++;
    return {} as ParsedSchema;
  }
  return { codecs: new SchemaCodecs({ registry: registry as BuiltInRegistry, clock, maxBytes, parse }), state, clock };
}

test('a loaded schema is available without waiting, with its subjects', async () => {
  const { codecs } = createCodecs();
  expect(codecs.cached(1, '.')).toBeUndefined();

  await codecs.load(1, '.');

  expect(codecs.cached(1, '.')).toMatchObject({ subjects: new Set(['a-value']), allSubjects: new Set(['a-value', 'old']) });
});

test('load() does not reuse a registry read that is already running, and the waiting calls share the next read', async () => {
  const { codecs, state } = createCodecs();
  const early = codecs.load(2, '.');
  state.schemas.push('"long"');

  const later = await Promise.all([codecs.load(2, '.'), codecs.load(2, '.'), codecs.load(2, '.')]);

  await early;
  expect(later.map((codec) => codec?.text.schema)).toEqual(['"long"', '"long"', '"long"']);
  expect(state.reads).toBe(2);
});

test('after an invalidation the registry is asked again, and only a changed schema is parsed again', async () => {
  const { codecs, state } = createCodecs();
  await codecs.load(1, '.');

  state.invalidate();
  expect(codecs.cached(1, '.')).toBeUndefined();
  await codecs.find(1, '.');
  expect(state.parses).toBe(1);

  state.schemas[0] = '"string"';
  state.invalidate();
  expect((await codecs.find(1, '.'))?.text.schema).toBe('"string"');
  expect(state.parses).toBe(2);
});

test('an old cache entry is refreshed in the background, so a deleted schema disappears from the cache', async () => {
  const { codecs, state, clock } = createCodecs();
  await codecs.load(1, '.');
  state.schemas.pop();
  clock.time += 5_000;

  expect(codecs.cached(1, '.')).toBeDefined();
  await expect.poll(() => codecs.cached(1, '.')).toBeUndefined();
});

test('the latest version is read from the registry on each call, but only once per second after a burst of calls', async () => {
  const { codecs, state, clock } = createCodecs();
  await codecs.findVersion('a-value', 'latest');
  state.schemas.push('"long"');
  expect((await codecs.findVersion('a-value', 'latest'))?.version).toBe(2);

  for (let count = 0; count < 200; count++) await codecs.findVersion('a-value', 'latest');
  state.schemas.push('"double"');
  expect(state.reads).toBe(21);

  clock.time += 1_000;
  expect((await codecs.findVersion('a-value', 'latest'))?.version).toBe(3);
});

test('while the registry is down, cached results are still returned, and a failed lookup is not retried immediately', async () => {
  const { codecs, state } = createCodecs();
  await codecs.findVersion('a-value', 'latest');
  state.isDown = true;

  expect((await codecs.findVersion('a-value', 'latest'))?.id).toBe(1);
  await expect(codecs.find(1, '.')).rejects.toThrow('down');
  await expect(codecs.find(1, '.')).rejects.toThrow('down');
  expect(state.reads).toBe(3);
});

test('large schemas are evicted by their size, and unknown ids do not evict a schema in use', async () => {
  const { codecs, state } = createCodecs(200_000);
  state.schemas.push('x'.repeat(10_000), 'y'.repeat(10_000));
  await codecs.load(2, '.');
  await codecs.load(3, '.');
  expect(codecs.cached(2, '.')).toBeUndefined();

  for (let id = 100; id < 400; id++) {
    expect(codecs.cached(3, '.')).toBeDefined();
    await codecs.load(id, '.');
  }
});

test('a schema id is never resolved in another context, even if the registry searches other contexts', async () => {
  const builtIn = createTestRegistry();
  await builtIn.register(':.prod:a-value', { schema: '"long"' });
  const remote = { getSchema: builtIn.getSchema.bind(builtIn), listVersionsOfSchema: builtIn.listVersionsOfSchema.bind(builtIn) };

  for (const registry of [builtIn, remote as BuiltInRegistry]) {
    const codecs = new SchemaCodecs({ registry, clock: new StoppedClock() });
    expect([await codecs.load(1, '.'), (await codecs.load(1, '.prod'))?.text.schema]).toEqual([undefined, '"long"']);
  }
});
