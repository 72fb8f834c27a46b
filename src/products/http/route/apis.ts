import { originalFormat, type ProblemFormat, problemDetails } from '../errors/problem-format.ts';
import type { BrowserBodies } from '../security/guard.ts';
import type { JsonSchema } from './json-schema.ts';

/** Conventions that a family of routes shares. Limits are not among them: those apply to all routes. */
export interface Api {
  readonly problems: ProblemFormat;
  /** Whether unknown parameters and keys are ignored. Otherwise they are rejected, because they are usually typing errors. */
  readonly ignoresUnknownKeys: boolean;
  /** Converts a body or a query before it is checked. */
  coerce?(value: unknown, schema: JsonSchema): unknown;
  /** The exact content type of successful responses. Default: JSON. */
  readonly contentType?: string;
  readonly browserBodies: BrowserBodies;
  /** Headers that web pages of allowed origins may send and read, as in the CORS headers of a response. */
  readonly cors: { readonly requestHeaders: string; readonly responseHeaders: string };
  /** The message of status 404. @param routes method and path of each route of this API */
  describeUnknownPath(path: string, routes: readonly string[]): string;
}

/** The routes in `/v1`. This is the default of a route. */
export const v1Api: Api = {
  problems: problemDetails,
  ignoresUnknownKeys: false,
  browserBodies: 'all except forms',
  // In CORS headers, * does not include Authorization.
  cors: { requestHeaders: '*, authorization', responseHeaders: '*' },
  describeUnknownPath: (path) => `The path ${path} does not exist.`,
};

/** Properties of the routes of the console and the documentation. They contain no data, and links to them may have any parameters. */
export const staticPage = {
  method: 'GET',
  api: { ...v1Api, ignoresUnknownKeys: true },
  needsLogin: () => false,
  worksWithoutController: true,
  responses: {},
} as const;

/** The routes that existed before `/v1`, health checks and metrics. Their responses never change. */
export const originalApi: Api = {
  problems: originalFormat,
  ignoresUnknownKeys: true,
  browserBodies: 'json',
  cors: { requestHeaders: 'authorization, content-type', responseHeaders: 'retry-after' },
  describeUnknownPath: (_, routes) =>
    `Unknown path. The API is in /v1, and /docs describes all routes. Paths outside /v1: ${routes.join(', ')}.`,
};
