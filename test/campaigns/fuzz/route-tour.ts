import type { SeededRandom } from '#platform';
import { generateHttpRequest, generateMinimalHttpRequest, type HttpContent } from './http-requests.ts';
import { type HttpRoute, httpRoutes, nameOfRoute } from './http-routes.ts';

/** Routes that create what the others need, in this order. */
const creatingRoutes = [
  'POST /v1/topics',
  'POST /v1/topics/{topic}/records',
  'PUT /v1/groups/{group}/offsets',
  'PATCH /v1/groups/{group}/config',
  'POST /v1/groups/{group}/claims',
  'POST /v1/groups/{group}/claims/renew',
  'POST /subjects/{subject}/versions',
  'PUT /config/{subject}',
  'PUT /mode/{subject}',
];
const orderedRoutes = httpRoutes.toSorted((a, b) => rankOf(a) - rankOf(b));

/** Values without which a route fails, although its schema does not require them. */
function neededValues(topic: string): Readonly<Record<string, Partial<HttpContent>>> {
  const withSchema = { body: { schema: '"string"', metadata: { properties: { a: 'b' } } } };
  const withMode = { body: { mode: 'READWRITE' } };
  return {
    'POST /subjects/{subject}/versions': withSchema,
    'POST /subjects/{subject}': withSchema,
    'POST /compatibility/subjects/{subject}/versions': withSchema,
    'POST /compatibility/subjects/{subject}/versions/{version}': withSchema,
    'PUT /config/{subject}': { body: { compatibility: 'FULL' } },
    'PUT /mode/{subject}': withMode,
    'PUT /mode': withMode,
    'PATCH /v1/topics/{topic}': { body: { partitions: 4 } },
    'PATCH /v1/groups/{group}/config': { body: { 'share.auto.offset.reset': 'earliest' } },
    'POST /v1/groups/{group}/claims': { query: { topic, wait: '1s' } },
    'POST /v1/groups/{group}/offsets/reset': { body: { to: 'earliest', topics: [topic] } },
    'POST /create-topic': { body: { topic: `${topic}-2`, partitions: 1 } },
    'POST /v1/acls': { body: { acls: [{ resourceType: 'topic', resourceName: topic, principal: 'User:user-1', operation: 'read' }] } },
    'DELETE /v1/acls': { query: { topic, user: 'user-1' } },
    'PATCH /v1/quotas': { body: { clients: { user: 'user-1' }, quotas: { producer_byte_rate: 1_000_000 } } },
  };
}

/**
 * Returns a request for every route, in an order in which each can succeed. Single random requests rarely find a claim to acknowledge, or
 * offsets to delete.
 * @param id makes the names of the topics and groups unique
 * @param isHostile true to follow each request with a hostile one for the same route and names
 */
export function tourRoutes(random: SeededRandom, id: string, isHostile: boolean): HttpContent[] {
  const topic = `fuzz-tour-${id}`;
  return orderedRoutes.flatMap((route) => {
    // A share group cannot have the id of a group with offsets.
    const names = { topic, group: `group-${/claims|config/.test(route.path) ? 'queue' : 'tour'}-${id}` };
    const valid = { ...generateMinimalHttpRequest(random, route, names), ...neededValues(topic)[nameOfRoute(route)] };
    return isHostile ? [valid, generateHttpRequest(random, route, names)] : [valid];
  });
}

/** Deletions come last, those of parts before those of the whole. */
function rankOf(route: HttpRoute): number {
  if (route.method === 'DELETE') return 1_000 - route.path.length;
  const index = creatingRoutes.indexOf(nameOfRoute(route));
  return index >= 0 ? index : creatingRoutes.length;
}
