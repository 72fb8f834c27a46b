import type { JsonSchema } from '#http/route/json-schema.ts';
import { routes } from '#http/route-table.ts';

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

/** Every route of the route table. */
export const httpRoutes: readonly HttpRoute[] = routes
  .filter(({ feature }) => feature === undefined)
  .map((route): HttpRoute => {
    const { method, path, params, query, headers, body } = route;
    const bodies = body === undefined ? (route.kind === 'raw' ? route.requests : undefined) : { 'application/json': body };
    const accepts = route.kind === 'raw' ? Object.keys(route.responses) : undefined;
    return { method, path, params, query, headers, bodies, accepts };
  });

export function nameOfRoute({ method, path }: Pick<HttpRoute, 'method' | 'path'>): string {
  return `${method} ${path}`;
}
