import { routes as otherRoutes } from '#http/application.ts';
import { routes } from '#http/v1/routes.ts';
import type { JsonSchema } from '#http/v1/schema.ts';

/** The inputs of an HTTP route. */
export interface HttpRoute {
  readonly method: string;
  readonly path: string;
  readonly params?: JsonSchema | undefined;
  readonly query?: JsonSchema | undefined;
  readonly headers?: JsonSchema | undefined;
  /** Schema of the body by content type. */
  readonly bodies?: Readonly<Record<string, JsonSchema>> | undefined;
  /** Content types of the response, if the client can choose. */
  readonly accepts?: readonly string[] | undefined;
}

const text = { type: 'string' };
const integer = { type: 'integer' };
const all = (properties: Record<string, JsonSchema>): JsonSchema => ({ type: 'object', properties, required: Object.keys(properties) });
const some = (properties: Record<string, JsonSchema>): JsonSchema => ({ type: 'object', properties });

/** Inputs that the route table does not declare. Durable Streams define their headers in their own specification. */
const undeclaredInputs: Readonly<Record<string, Partial<HttpRoute>>> = {
  'POST /create-topic': { bodies: { 'application/json': all({ topic: text, partitions: integer }) } },
  'POST /produce': { bodies: { 'application/json': all({ topic: text, partition: integer, message: text }) } },
  'GET /consume': { query: all({ topic: text, partition: integer, offset: integer }) },
  'GET /metrics': { query: some({ detail: { enum: ['partition'] } }) },
  'PUT /v1/stream/{name}': { headers: some({ 'stream-ttl': integer, 'stream-expires-at': text, 'stream-closed': { type: 'boolean' } }) },
  'POST /v1/stream/{name}': {
    headers: { anyOf: [some({ 'stream-seq': text }), all({ 'producer-id': text, 'producer-epoch': integer, 'producer-seq': integer })] },
  },
};

/** Every route of the route table, and the pages outside it. */
export const httpRoutes: readonly HttpRoute[] = [
  ...routes
    .filter(({ feature }) => feature === undefined)
    .map((route): HttpRoute => {
      const { method, path, params, query, headers } = route;
      const bodies = route.kind === 'raw' ? route.requests : route.body && { 'application/json': route.body };
      return { method, path, params, query, headers, bodies, accepts: route.kind === 'raw' ? Object.keys(route.responses) : undefined };
    }),
  ...otherRoutes.map(({ method, path }) => ({ method, path })),
  ...['/openapi.json', '/docs', '/docs/errors'].map((path) => ({ method: 'GET', path })),
].map((route) => ({ ...route, ...undeclaredInputs[`${route.method} ${route.path}`] }));
