import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type RecordServer, startRecordServer } from '../records/testing.ts';
import { parseStoredState } from './stored-state.ts';

const valid = { writer: 'w', contentType: 'text/plain', tail: 3 };
const source = { topic: 'stream-source', topicId: 'id' };
const parse = (changes: object) => parseStoredState(JSON.stringify({ ...valid, ...changes }), { offset: 2, end: 3 });

test.each([
  { because: 'its tail is after its batch', changes: { tail: 4 } },
  { because: 'its content type would split the response', changes: { contentType: 'text/plain\r\nset-cookie: a' } },
  { because: 'its expiry is not a date', changes: { expiresAt: 1e300 } },
  { because: 'its list of forks is a cycle', changes: { lastFork: { ...source, previous: 2 } } },
  { because: 'its source is not a stream', changes: { base: 1, inherited: [{ ...source, topic: 'salaries', base: 0, until: 1 }] } },
  { because: 'no topic has its first positions', changes: { base: 1 } },
  { because: 'its source would have negative offsets', changes: { base: 1, inherited: [{ ...source, base: 5, until: 1 }] } },
])('a stored stream state is invalid if $because', ({ changes }) => {
  expect(parse(changes)).toBeUndefined();
});

test('unknown fields of a stored stream state are dropped, so that appends do not copy them', () => {
  expect(parse({ padding: 'x' })).toEqual(valid);
});

let server: RecordServer;
beforeAll(async () => {
  server = await startRecordServer();
  server.cluster.addTopic('stream-source', 1);
  server.append('stream-source', 0, 'a', 'b');
});
afterAll(() => server.close());

test('a read of a stream with arbitrary record headers ends after a few requests, and deletes nothing', async () => {
  const number = fc.oneof({ weight: 8, arbitrary: fc.nat(4) }, fc.constantFrom(-1, 0.5, 2 ** 50, 2 ** 53, 1e300));
  let run = 0;
  const { topics } = server.cluster;
  const idOf = async (name: string) => (await (await server.listener.inject(`/v1/topics/${name}`)).json()).id as string;
  const pointer = {
    topic: fc.constantFrom('stream-source', 'stream-missing'),
    topicId: fc.constantFrom(await idOf('stream-source'), 'id'),
  };
  const inherited = fc
    .record({ ...pointer, until: number })
    .map((part) => ({ base: part.until, tail: part.until, inherited: [{ ...part, base: 0 }] }));
  const fields = fc.record(
    {
      tail: number,
      ttl: number,
      expiresAt: number,
      removal: fc.constantFrom('deleted', 'gone'),
      lastFork: fc.record({ ...pointer, previous: number }),
    },
    { requiredKeys: [] },
  );
  const names = fc.constantFrom('tail', 'base', 'contentType', 'inherited', 'lastFork', 'producers', 'expiresAt', 'writer');
  const change = fc.oneof(fields, inherited, fc.dictionary(names, fc.jsonValue(), { maxKeys: 1 }));
  const state = fc.array(change, { maxLength: 2 }).map((changes) => JSON.stringify(Object.assign({ ...valid, tail: 1 }, ...changes)));
  const header = fc.oneof({ weight: 8, arbitrary: state }, fc.json(), fc.string());
  const statuses = new Set<number>();

  const property = fc.asyncProperty(fc.array(header, { minLength: 1, maxLength: 4 }), async (headers) => {
    const name = `fuzz-${run++}`;
    server.cluster.addTopic(`stream-${name}`, 1);
    for (const [offset, value] of headers.entries()) {
      const both = [
        { key: 'offset', value: String(offset) },
        { key: 'stream', value },
      ];
      server.cluster.append(`stream-${name}`, 0, { records: [{ value: 'x', timestamp: Date.now(), headers: both }] });
    }
    server.cluster.sent.length = 0;

    for (const method of ['GET', 'HEAD'] as const)
      statuses.add((await server.listener.inject({ method, url: `/v1/stream/${name}` })).statusCode);

    expect([200, 404, 410]).toEqual(expect.arrayContaining([...statuses]));
    expect(server.cluster.sent.length).toBeLessThan(50);
    expect(server.cluster.sent.filter(({ api }) => api.startsWith('Delete'))).toEqual([]);
    expect(topics.has(`stream-${name}`)).toBe(true);
  });
  await fc.assert(property, { numRuns: 300 });

  expect(statuses).toEqual(new Set([200, 404, 410]));
}, 30_000);
