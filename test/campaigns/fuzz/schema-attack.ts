import type { SeededRandom } from '#platform';
import { mutateSchema, schemaShapes, validSchemas } from './hostile-schemas.ts';
import { pick, repeated, special } from './hostile-values.ts';
import type { HttpContent } from './http-requests.ts';
import type { CommonRequest, Value } from './request.ts';

const headers = { 'content-type': 'application/json' };
const counts = [3, 30, 60, 190, 1_000, 4_000, 12_000, 25_000];
/** Bytes that are repeated to form a payload: zeros, huge lengths and counts, endless nesting, and JSON. */
const payloadPatterns = ['00', '02', 'ff', 'feffffff0f', 'feffffffffffffff7f', '0a7f', '0b', '0a00', '1a00', '5b', '7b2261223a', '39'];
const hostileJson: readonly Value[] = [
  {},
  '1',
  { id: 1, name: special({ $: 'text', of: 'a', count: 900_000 }) },
  { id: 1, tags: repeated({ id: 1 }, 50_000, false) },
  repeated('tag', 60_000, true),
  special({ $: 'keys', key: 'a', of: null, count: 40_000 }),
  special({ $: 'nested', of: 'arrays', count: 180 }),
  special({ $: 'nested', of: 'objects', count: 50_000 }),
];

/**
 * Registers a hostile schema and a similar one, and reads them in every form. Then writes and reads hostile records with the schema, in a
 * topic that may validate them.
 */
export function useHostileSchema(random: SeededRandom, number: number): (HttpContent & Partial<CommonRequest>)[] {
  const topic = `fuzz-schema-${number}`;
  const params = { topic, subject: `${topic}-value`, version: 'latest' };
  const step = (method: string, path: string, body: Value = '', query: Record<string, Value> = {}) => ({
    method,
    path,
    params,
    query,
    headers,
    body,
    user: 'limited' as const,
    // Broker 3 uses an external registry.
    broker: 1 + (number % 2),
  });
  const [first, second] = pickSchemas(random);
  const bytes = () => {
    const payload = special({ $: 'payload', hex: pick(random, payloadPatterns), count: pick(random, [0, 1, 9, 300, 100_000]) });
    return { value: { base64: payload } };
  };
  const records = '/v1/topics/{topic}/records';
  return [
    step('POST', '/v1/topics', { name: topic, partitions: 1, config: { 'value.payload.validation': random.chance(0.5) } }),
    step('PUT', '/config/{subject}', { compatibility: 'FULL_TRANSITIVE' }),
    step('POST', '/subjects/{subject}/versions', first, { normalize: random.chance(0.5) }),
    step('POST', records, bytes()),
    step('POST', records, bytes()),
    step('POST', records, { value: pick(random, hostileJson) }),
    step('GET', records, '', { from: 'earliest', ...(random.chance(0.5) && { where: '$.id=1' }) }),
    step('GET', '/subjects/{subject}/versions/{version}', '', { format: 'serialized' }),
    step('GET', '/v1/subjects/{subject}/versions/{version}/example'),
    step('POST', '/subjects/{subject}', second, { normalize: true }),
    step('POST', '/subjects/{subject}/versions', second),
    step('DELETE', '/v1/topics/{topic}'),
    step('DELETE', '/subjects/{subject}'),
    step('DELETE', '/subjects/{subject}', '', { permanent: true }),
  ];
}

function pickSchemas(random: SeededRandom): [Value, Value] {
  if (random.chance(0.4)) {
    const { schemaType, schema } = pick(random, validSchemas);
    return [
      { schemaType, schema: random.chance(0.5) ? schema : mutateSchema(random, schema) },
      { schemaType, schema: mutateSchema(random, schema) },
    ];
  }
  const [shape, count] = [pick(random, schemaShapes), pick(random, counts)];
  const withCount = (count: number) => ({ schemaType: shape.split(' ')[0]!, schema: special({ $: 'schema', shape, count }) });
  return [withCount(count), withCount(count + 1)];
}
