import { expect, test, vi } from 'vitest';
import { NodeClock } from '#platform';
import { parseSchema } from '../formats.ts';
import { qualifySubject, splitSubject } from '../model/subjects.ts';
import { createTestRegistry, MemorySchemaLog } from '../testing.ts';
import type { Core } from './decision.ts';

const fixed = (name: string, doc = '') => ({ schema: JSON.stringify({ type: 'fixed', name, size: 1, doc }) });

test('each spelling of a subject has one canonical name', () => {
  const parts = ['', ':.:', ':.', ':.x:', ':', 'a'];
  for (const subject of parts.flatMap((a) => parts.flatMap((b) => parts.flatMap((c) => parts.map((d) => a + b + c + d))))) {
    const { context, name } = splitSubject(subject);
    expect(splitSubject(qualifySubject(context, name)), subject).toEqual({ context, name });
  }
});

test('a subject with repeated context prefixes cannot overwrite an existing version or id', async () => {
  const registry = createTestRegistry();
  await registry.register(':.x:orders', fixed('Order'));

  await expect(registry.register(':.::.::.x:orders', fixed('Other'))).rejects.toMatchObject({ errorCode: 40901 });
  expect(await registry.register(':.::.::.x:mine', fixed('Mine'))).toMatchObject({ subject: ':.x:mine', id: 2 });
  expect((await registry.getSchema(1, { subject: ':.x:' })).schema).toContain('Order');
});

test('only two large schemas are parsed at a time, and small schemas and changes do not wait for them', async () => {
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  let started = 0;
  const parse: Core['parse'] = function* (text, options) {
    if (text.schema.includes('Slow')) {
      started++;
      yield resumed;
    }
    return yield* parseSchema(text, options);
  };
  const registry = createTestRegistry({ parse });
  const large = (name: string) => fixed(name, 'x'.repeat(40_000));

  const checks = Promise.all(Array.from({ length: 20 }, () => registry.checkCompatibility('a', undefined, large('Slow'))));
  await registry.checkCompatibility('b', undefined, fixed('Small'));
  await registry.register('c', large('Large'));

  expect(started).toBe(2);
  resume();
  expect(await checks).toHaveLength(20);
});

test('a compatibility check against many slow versions stops after 20 s, so that the next change can run', async () => {
  const clock = new NodeClock();
  let [skippedMs, parseMs] = [0, 0];
  vi.spyOn(clock, 'monotonic').mockImplementation(() => skippedMs);
  const parse: Core['parse'] = (text, options) => {
    skippedMs += parseMs;
    return parseSchema(text, options);
  };
  const registry = createTestRegistry({ clock, parse });
  await registry.updateConfig('a', { compatibilityLevel: 'FULL_TRANSITIVE' });
  for (let version = 1; version <= 5; version++) await registry.register('a', fixed('A', `${version}`));
  parseMs = 8_000;

  await expect(registry.register('a', fixed('A'))).rejects.toMatchObject({ errorCode: 50002 });
  expect(await registry.register('b', fixed('B'))).toMatchObject({ id: 6 });
});

test('look-ups parse each version only once', async () => {
  const parse = vi.fn(parseSchema);
  const log = new MemorySchemaLog();
  await log.create();
  const value = (id: number) => JSON.stringify({ id, schemaType: 'PROTOBUF', schema: `message M${id} {}` });
  log.add([1, 2, 3, 4, 5, 6].map((id) => ({ key: `{"keytype":"SCHEMA","subject":"a","version":${id},"magic":1}`, value: value(id) })));

  const registry = createTestRegistry({ log, parse });

  for (const schema of ['message Other {}', 'message Another {}'])
    await expect(registry.lookUp('a', { schemaType: 'PROTOBUF', schema })).rejects.toMatchObject({ errorCode: 40403 });
  expect(parse).toHaveBeenCalledTimes(2 + 6);
});

test.each(['{"defaultMetadata":{"tags":{"a":1}}}', '{"overrideRuleSet":{"domainRules":[null]}}'])('skips the config %s', async (value) => {
  const log = new MemorySchemaLog();
  await log.create();
  log.add([{ key: '{"keytype":"CONFIG","magic":0}', value }]);
  const registry = createTestRegistry({ log });
  await registry.takeOver();

  expect(await registry.register('a', fixed('A'))).toMatchObject({ id: 1 });
});

test("after taking over another registry's topic, ids that were deleted in a context are not reused", async () => {
  const log = new MemorySchemaLog();
  await log.create();
  const key = '{"keytype":"SCHEMA","subject":":.x:a","version":1,"magic":1}';
  log.add([JSON.stringify({ id: 7, schema: '"int"' }), null].map((value) => ({ key, value })));
  await createTestRegistry({ log }).takeOver();
  log.compact();

  expect(await createTestRegistry({ log }).register(':.x:b', fixed('B'))).toMatchObject({ id: 8 });
});

test.each([{ kind: 'CHECK' }, { mode: 'write' }])('the registry rejects the rule %o, because clients could not parse it', async (rule) => {
  const request = { ...fixed('A'), ruleSet: { domainRules: [{ name: 'r', ...rule }] } };

  await expect(createTestRegistry().register('a', request)).rejects.toMatchObject({ errorCode: 42210 });
});

test('one user can fill only a share of the registry, even after soft deletions and a restart', async () => {
  const log = new MemorySchemaLog();
  const start = () => createTestRegistry({ log, maxBytes: 400_000 });
  const large = (name: string) => ({ schema: JSON.stringify({ type: 'fixed', name, size: 1, doc: 'x'.repeat(60_000) }) });
  const [greedy, first] = [{ owner: 'greedy' }, start()];
  await first.register('a', large('A'), greedy);
  await first.updateConfig('b', { defaultMetadata: { properties: { note: 'x'.repeat(30_000) } } }, greedy);
  await first.deleteVersion('a', 1);
  log.compact();
  const registry = start();

  await expect(registry.register('c', large('C'), greedy)).rejects.toThrow('the share of one user');
  await registry.register('d', large('D'), { owner: 'shop' });
  await registry.deleteVersion('a', 1, { permanent: true });
  await registry.register('c', large('C'), greedy);
});

test('a broker with little memory rejects a long new schema, and a compatibility check that needs a long stored schema', async () => {
  const log = new MemorySchemaLog();
  const long = fixed('Long', 'x'.repeat(2_000));
  await createTestRegistry({ log }).register('stored', long);
  const registry = createTestRegistry({ log, smallBroker: { maxLength: 1_000, advice: 'raise memory.max.bytes' } });
  const tooLarge = { errorCode: 42209, message: expect.stringContaining('raise memory.max.bytes') };

  await expect(registry.register('new', long)).rejects.toMatchObject(tooLarge);
  await expect(registry.register('stored', fixed('Short'))).rejects.toMatchObject(tooLarge);
  expect(await registry.register('new', fixed('Short'))).toMatchObject({ id: 2 });
  expect((await registry.getSchema(1)).schema).toContain('Long');
});
