/** Attacks on the memory for connections and requests. Each sends the same request on many connections, and leaves them open for a while. */
import type { SeededRandom } from '#platform';
import { pick, special } from './hostile-values.ts';
import type { Step, Value } from './request.ts';

const topic = 'fuzz-1';
/** The sender replaces the digits in each copy, so each has another user. */
const wrongLogin = `Basic -s000000${btoa(':wrong')}`;

const bytes = (count: number): Value => special({ $: 'bytes', base64: 'AA==', count });
const text = (count: number): Value => special({ $: 'text', of: 'x', count });
const int64 = (value: number): Value => special({ $: 'int64', value: String(value) });

function get(path: string, headers: Record<string, Value> = {}, query: Record<string, Value> = {}): Step {
  return { method: 'GET', path, params: { topic }, query, headers: { connection: 'keep-alive', ...headers }, body: '' };
}

/** Connections that never log in. They pipeline their requests, and read no response. */
export function crowdWithoutLogin(random: SeededRandom): Step[] {
  const cookie = text(pick(random, [1, 30_000]));
  const parameters = Object.fromEntries(Array.from({ length: pick(random, [500, 1_199, 6_000]) }, (_, index) => [index.toString(36), '']));
  const request = pick<Step>(random, [
    get('/v1/topics', { authorization: wrongLogin }, parameters),
    get('/readyz/safe-to-stop', {}, { ...parameters, wait: '60s' }),
    get('/docs', { 'x-forwarded-host': text(15_000) }),
    get('/v1/topics', { authorization: wrongLogin, cookie }),
    get('/v1/topics', { authorization: `Basic ${btoa('nobody:wrong')}`, cookie }),
    get('/healthz', { cookie }),
    get('/openapi.json'),
    get('/readyz/safe-to-stop', { cookie }, { wait: '60s' }),
    { api: 'ApiVersions', version: 3, body: { clientSoftwareName: 'fuzz', clientSoftwareVersion: '1' } },
    { api: 'SaslHandshake', version: 1, body: { mechanism: 'PLAIN' } },
    { api: 'SaslAuthenticate', version: 1, body: { authBytes: bytes(pick(random, [8_000, 500_000])) } },
  ]);
  return [{ ...request, user: 'unauthenticated', delivery: 'crowd' }];
}

/** Large requests of a user that only wait: for records, for the other members of a group, or for their own last byte. */
export function crowdThatWaits(random: SeededRandom, number: number): Step[] {
  const partition = { partition: 0, fetchOffset: int64(0), partitionMaxBytes: 1 };
  const partitions = [special({ $: 'repeat', of: partition, count: pick(random, [1, 200, 10_000]), isNumbered: false })];
  const fetch = { maxWaitMs: 60_000, minBytes: 2 ** 30, rackId: text(30_000), topics: [{ topic, partitions }] };
  const protocols = [{ name: 'range', metadata: bytes(pick(random, [100, 60_000, 900_000])) }];
  const join = { groupId: `group-crowd-${number}`, sessionTimeoutMs: 6_000, rebalanceTimeoutMs: 6_000, memberId: '', protocolType: 'fuzz' };
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: bytes(pick(random, [1e6, 10e6, 20e6])) }] }];
  const request = pick<Step>(random, [
    { api: 'Fetch', version: 12, body: fetch },
    { api: 'JoinGroup', version: 3, body: { ...join, protocols } },
    { api: 'Produce', version: 9, body: { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData }, delivery: 'stalled crowd' },
    get('/v1/topics/{topic}/records', { cookie: text(30_000) }, { wait: '60s', from: 'latest' }),
    get('/v1/topics/{topic}/records', { 'content-length': 4_000_000 }, { wait: '60s', from: 'latest' }),
    { ...get('/v1/topics/{topic}/records'), method: 'POST', body: text(1e6), delivery: 'stalled crowd' },
  ]);
  const create = { method: 'POST', path: '/v1/topics', headers: {}, body: { name: topic, partitions: 1 } };
  return [
    { ...create, user: 'limited', delivery: 'whole' },
    { user: 'limited', delivery: 'crowd', ...request },
  ];
}
