import type { SeededRandom } from '#platform';
import { pick, special, surrogateMarker } from './hostile-values.ts';
import { fuzzTopics } from './kafka-requests.ts';
import type { HttpRequest, Value } from './request.ts';

type GeneratedRequest = Pick<HttpRequest, 'method' | 'path' | 'headers' | 'body'>;

const partition = { topic: 'fuzz-1', partition: 0 };
const json = 'Content-Type: application/json';
const record = { value: { a: 1 }, key: 'a', headers: [['a', 'b']], timestamp: 1_800_000_000_000 };
interface ValidRequest {
  readonly method: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, Value>>;
  readonly body?: Readonly<Record<string, Value>>;
  readonly headers?: readonly string[];
}

/** Valid requests for the routes of the HTTP API. */
const validRequests: readonly ValidRequest[] = [
  { method: 'POST', path: '/create-topic', body: { topic: 'fuzz-1', partitions: 3 } },
  { method: 'GET', path: '/list-topics' },
  { method: 'GET', path: '/metadata' },
  { method: 'POST', path: '/produce', body: { ...partition, message: 'Hello' } },
  { method: 'GET', path: '/consume', query: { ...partition, offset: 0 } },
  { method: 'GET', path: '/v1/groups' },
  { method: 'GET', path: '/v1/groups/group-1' },
  { method: 'GET', path: '/v1/groups/group-1/offsets' },
  { method: 'PUT', path: '/v1/groups/group-1/offsets', body: { offsets: [{ ...partition, offset: 0, metadata: 'm' }] } },
  { method: 'POST', path: '/v1/groups/group-1/offsets/reset', body: { topics: ['fuzz-1'], to: 'earliest' } },
  { method: 'POST', path: '/v1/groups/group-1/offsets/reset', body: { allTopics: true, byDuration: 'PT1H' } },
  { method: 'DELETE', path: '/v1/groups/group-1/offsets', query: partition },
  { method: 'DELETE', path: '/v1/groups/group-1' },
  { method: 'GET', path: '/readyz' },
  { method: 'GET', path: '/metrics', query: { detail: 'partition' } },
  ...['/v1/topics/fuzz-1/records', '/v1/topics/fuzz-2/records'].flatMap((path): ValidRequest[] => [
    { method: 'POST', path, headers: [json], body: record },
    { method: 'POST', path, headers: [json, 'Idempotency-Key: fuzz'], body: record },
    { method: 'POST', path, headers: [json, 'If-Match: "0"'], body: { ...record, partition: 0 } },
    { method: 'POST', path, headers: ['Content-Type: application/x-ndjson'], body: record },
    { method: 'POST', path, headers: ['Content-Type: text/plain'], query: { key: 'a', partition: 0, header: 'a:b' }, body: record },
    { method: 'GET', path, query: { from: '-3', limit: 5, maxBytes: 1000, wait: '10ms', key: 'a', header: 'a:b', value: 'base64' } },
    { method: 'GET', path, query: { from: '5.AQAC' } },
    { method: 'GET', path, query: { partition: 0, offset: 1 }, headers: ['Accept: application/x-ndjson'] },
    { method: 'GET', path, headers: ['Accept: text/event-stream', 'Last-Event-ID: 0.AQAC'] },
  ]),
  { method: 'GET', path: '/v1/records', query: { topic: 'fuzz-1' }, headers: ['Accept: text/event-stream'] },
  { method: 'GET', path: '/v1/topics', query: { search: 'f', sort: '-bytes', limit: 2, totals: true } },
  { method: 'POST', path: '/v1/topics', headers: [json], body: { name: 'fuzz-1', partitions: 3, replicas: 1, settings: {} } },
  { method: 'PATCH', path: '/v1/topics/fuzz-1/settings', headers: [json], body: { 'retention.ms': '60000' } },
  { method: 'DELETE', path: '/v1/topics/fuzz-1/records' },
  { method: 'GET', path: '/v1/topics/fuzz-1/partitions/0/records/0' },
  { method: 'GET', path: '/v1/groups', query: { search: 'g', limit: 1 } },
  { method: 'PUT', path: '/v1/groups/group-1/offsets', headers: [json], body: { offsets: [{ ...partition, offset: 0 }] } },
  { method: 'POST', path: '/v1/groups/group-1/offsets/reset', headers: [json], body: { topics: ['fuzz-1'], to: 'earliest' } },
  { method: 'PUT', path: '/v1/stream/fuzz', headers: [json], body: record },
  { method: 'POST', path: '/v1/stream/fuzz', headers: [json, 'Producer-Id: a', 'Producer-Epoch: 0', 'Producer-Seq: 0'], body: record },
  { method: 'GET', path: '/v1/stream/fuzz', query: { offset: '-1', live: 'sse' } },
];
const methods = ['HEAD', 'OPTIONS', 'TRACE', 'PATCH', 'CONNECT', 'get', 'PUT', 'X'.repeat(5_000)];
const paths = [
  '*',
  '//',
  '/..%2f..',
  '/v1/groups/%00',
  '/v1/groups/%',
  '/v1/groups/%ff%fe',
  '/v1/groups/__proto__',
  'http://example.com/metadata',
  '/metadata#x',
];
const jsonValues: readonly Value[] = [
  null,
  true,
  -1,
  0,
  0.5,
  1e308,
  2 ** 31,
  2 ** 53,
  '',
  'a\0b',
  surrogateMarker,
  '__proto__',
  [],
  {},
  special({ $: 'int64', value: '9223372036854775808' }),
  special({ $: 'text', of: 'x', count: 300_000 }),
  special({ $: 'text', of: 'x', count: 5_000_000 }),
  [special({ $: 'repeat', of: { topic: 'fuzz-1', partition: 0, offset: 0 }, count: 50_000, isNumbered: true })],
  [special({ $: 'repeat', of: 'fuzz-1', count: 100_000, isNumbered: false })],
];
const queryValues = ['', '-1', '1e3', '99999999999999999999', '%00', '%', '0&offset=1', 'NaN', `${'9'.repeat(9_000)}`];
const headers: readonly Value[] = [
  'Host: ',
  'Host: evil.example',
  'Host: a\0b',
  'Origin: http://evil.example',
  'Origin: null',
  'Content-Length: -1',
  'Content-Length: 5',
  'Content-Length: 99999999999',
  'Transfer-Encoding: chunked',
  'Expect: 100-continue',
  'Connection: Upgrade',
  'Upgrade: h2c',
  'Content-Encoding: gzip',
  'Content-Type: text/plain; charset=utf-16',
  'Range: bytes=0-0',
  special({ $: 'text', of: 'X-Long: x ', count: 20_000 }),
];
const texts: readonly Value[] = [
  '{',
  '[]',
  'null',
  '{"topic":"fuzz-1",}',
  '\u0000',
  special({ $: 'text', of: '{"a":', count: 500_000 }),
  special({ $: 'text', of: '[', count: 4_000_000 }),
];

/** Returns a valid HTTP request for a random route, with hostile keys, parameters, headers or paths. */
export function generateHttpRequest(random: SeededRandom): GeneratedRequest {
  const valid = pick(random, validRequests);
  const query: Record<string, Value> = { ...valid.query };
  const body: Record<string, Value> | undefined = structuredClone(valid.body);
  for (const values of [query, body]) if (values?.['topic'] !== undefined) values['topic'] = pick(random, fuzzTopics);
  if (random.chance(0.6)) {
    if (body !== undefined) body[pick(random, Object.keys(body))] = pick(random, jsonValues);
    else if (Object.keys(query).length > 0) query[pick(random, Object.keys(query))] = pick(random, queryValues);
  }
  const search = Object.entries(query).map(([name, value]) => `${name}=${value}`);
  return {
    method: random.chance(0.05) ? pick(random, methods) : valid.method,
    path: random.chance(0.1) ? pick(random, paths) : `${valid.path}${search.length === 0 ? '' : `?${search.join('&')}`}`,
    headers: [
      ...(valid.headers ?? []),
      ...(random.chance(0.2) ? Array.from({ length: 1 + random.below(2) }, () => pick(random, headers)) : []),
    ],
    body: random.chance(0.1) ? pick(random, texts) : (body ?? ''),
  };
}
