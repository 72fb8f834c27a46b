import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import Type, { type Static, type TObject, type TSchema } from 'typebox';
import type { Facts } from '#text';
import type { HttpProblem } from '../errors/problem.ts';
import type { ByteRate } from '../server/client-quota.ts';
import { type Api, v1Api } from './apis.ts';
import type { RouteContext } from './context.ts';
import type { Feature } from './features.ts';
import { checkPreconditions, preconditionHeaders, type Target } from './preconditions.ts';
import { text } from './schemas.ts';

/** Groups of routes in the documentation. */
export type RouteTag = 'Cluster' | 'Topics' | 'Records' | 'Schemas' | 'Groups' | 'Transactions' | 'Security';

/** Description of a route, for the documentation, the generated client and the server. */
interface RouteDescription {
  /** Name of the method in the generated client, and `operationId` in the OpenAPI document. */
  readonly id: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path with its parameters, such as `/v1/topics/{topic}`. */
  readonly path: `/${string}`;
  /** The error format and other conventions of the route. Default: the conventions of `/v1`. */
  readonly api: Api;
  /** Routes without a tag are not in the OpenAPI document and the generated client. */
  readonly tag?: RouteTag;
  /** A summary of the route: one sentence without a full stop. */
  readonly summary: string;
  /** A longer description that follows the summary, in Markdown. */
  readonly description?: string;
  /** Set for a POST route that only reads, so that it also works in read-only mode. */
  readonly changesNothing?: true;
  /**
   * Whether `?ticket=` can replace the Authorization header. Such a route must do nothing but read the topics that its `topic` parameters
   * name.
   */
  readonly acceptsTickets?: true;
  /**
   * The byte-rate quota that applies to this route, in addition to request_percentage. `exempt` turns quotas off for monitoring routes,
   * which must always work.
   */
  readonly quota?: ByteRate | 'exempt';
  /** Set if the route works without a controller. Other routes wait until the cluster has one. */
  readonly worksWithoutController?: true;
  /** Schema of the path parameters. The default covers `{topic}`, `{group}`, `{user}` and `{transactionalId}`. */
  readonly params: TObject;
  /** Whether the last parameter in the path may contain slashes. */
  readonly isPathOpen?: true;
  /** Query parameters. Text is converted to numbers and booleans. */
  readonly query?: TObject;
  /** Request headers that the route reads, in lower case. */
  readonly headers?: TObject;
  /** Schema of the JSON body. */
  readonly body?: TSchema;
  /**
   * Key for the body in the input of the generated client. Not needed if the body is an object, because the input then contains the keys of
   * the body.
   */
  readonly bodyName?: string;
  /** The route exists only on servers with this feature. */
  readonly feature?: Feature;
  /** Custom error handler of the route. If it returns undefined, the error is sent in the API's usual format. */
  sendError?(problem: HttpProblem, request: FastifyRequest, reply: FastifyReply): FastifyReply | undefined;
  /**
   * Handles the request, and returns the response. A raw route may call `reply.hijack()` instead. If it returns a string, that is sent as
   * JSON, unless the handler sets another content type.
   */
  handle(
    input: RouteInput<unknown, unknown, unknown>,
    context: RouteContext,
    request: FastifyRequest,
    reply: FastifyReply,
  ): Promise<unknown>;
}

/** A checked request. */
export interface RouteInput<Params, Query, Body> {
  readonly params: Params;
  readonly query: Query;
  readonly body: Body;
  readonly headers: IncomingHttpHeaders;
  /** The facts that have passed If-Match. Pass them on if Kafka's request can carry them, so that no change fits in between. */
  readonly confirmed?: Facts | undefined;
}

/** A route with a JSON request and a JSON response. */
export interface JsonRoute extends RouteDescription {
  readonly kind: 'json';
  /** Schema of the response. Without it, the response has no body and the status 204. */
  readonly response?: TSchema;
  /** Status of a successful response (default 200, or 204 without a response body). */
  readonly status?: 200 | 201 | 202;
  /** Returns the path of the resource that the request has created, for the header Location. */
  location?(response: unknown): string;
}

/** A route that reads its body or writes its response as a stream, or that supports several content types. */
export interface RawRoute extends RouteDescription {
  readonly kind: 'raw';
  /**
   * Schema of the request body for each content type, for a route that reads `context.body` itself. The route must validate the body
   * itself.
   */
  readonly requests?: Readonly<Record<string, TSchema>>;
  /** Schema of the successful response by content type. */
  readonly responses: Readonly<Record<string, TSchema>>;
  /**
   * Whether the route accepts a request body of unlimited length, with one JSON value per line. Such a route tracks the memory of the body
   * itself.
   */
  readonly hasEndlessBody?: true;
}

export type Route = JsonRoute | RawRoute;

type Typed<T> = T extends TSchema ? Static<T> : undefined;
type Parameters<T> = T extends TObject ? Static<T> : Readonly<Record<string, string>>;

/** Defines a JSON route. The schemas determine the types of the handler. */
export function jsonRoute<
  Params extends TObject | undefined = undefined,
  Query extends TObject | undefined = undefined,
  Body extends TSchema | undefined = undefined,
  Response extends TSchema | undefined = undefined,
>(
  route: Omit<JsonRoute, 'kind' | 'api' | 'params' | 'query' | 'body' | 'response' | 'location' | 'handle'> & {
    readonly api?: Api;
    readonly params?: Params;
    readonly query?: Query;
    readonly body?: Body;
    readonly response?: Response;
    /** The thing that the route changes, for If-Match and If-None-Match. */
    readonly target?: Target<NoInfer<RouteInput<Parameters<Params>, Typed<Query>, Typed<Body>>>>;
    location?(response: Typed<Response>): string;
    handle(
      input: RouteInput<Parameters<Params>, Typed<Query>, Typed<Body>>,
      context: RouteContext,
      request: FastifyRequest,
    ): Promise<Typed<Response>>;
  },
): JsonRoute {
  const { target } = route;
  const handle: typeof route.handle = async (input, context, request) =>
    route.handle({ ...input, confirmed: await checkPreconditions(target!, input, context) }, context, request);
  return {
    kind: 'json',
    ...defaultsOf(route.path),
    ...route,
    ...(target && { headers: preconditionHeaders(target), handle }),
  } as unknown as JsonRoute;
}

/** Defines a raw route. The schemas determine the types of the handler. */
export function rawRoute<
  Params extends TObject | undefined = undefined,
  Query extends TObject | undefined = undefined,
  Body extends TSchema | undefined = undefined,
>(
  route: Omit<RawRoute, 'kind' | 'api' | 'params' | 'query' | 'body' | 'handle'> & {
    readonly api?: Api;
    readonly params?: Params;
    readonly query?: Query;
    readonly body?: Body;
    handle(
      input: RouteInput<Parameters<Params>, Typed<Query>, Typed<Body>>,
      context: RouteContext,
      request: FastifyRequest,
      reply: FastifyReply,
    ): Promise<unknown>;
  },
): RawRoute {
  return { kind: 'raw', ...defaultsOf(route.path), ...route } as unknown as RawRoute;
}

const commonParams = {
  topic: text('topicName'),
  group: text('groupId'),
  user: text('principal'),
  transactionalId: text('transactionalId'),
};

function defaultsOf(path: string): Pick<Route, 'api' | 'params'> {
  const params = Object.entries(commonParams).filter(([name]) => path.includes(`{${name}}`));
  return { api: v1Api, params: Type.Object(Object.fromEntries(params)) };
}
