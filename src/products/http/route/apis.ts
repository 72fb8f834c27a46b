import { originalFormat, type ProblemFormat, problemDetails } from '../errors/problem-format.ts';
import type { BrowserBodies } from '../security/guard.ts';
import type { JsonSchema } from './json-schema.ts';

/**
 * Conventions that a family of routes shares, such as the error format. Limits are not included, because the same limits apply to all
 * routes.
 */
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

/** The conventions of the routes in `/v1`. A route uses them by default. */
export const v1Api: Api = {
  problems: problemDetails,
  ignoresUnknownKeys: false,
  browserBodies: 'all except forms',
  // List Authorization explicitly, because the CORS wildcard `*` does not include this header.
  cors: { requestHeaders: '*, authorization', responseHeaders: '*' },
  describeUnknownPath: (path) => `The path ${path} does not exist.`,
};

/**
 * Route properties for the console and the documentation. These pages contain no cluster data, and links to them may have any query
 * parameters.
 */
export const staticPage = {
  method: 'GET',
  api: { ...v1Api, ignoresUnknownKeys: true },
  worksWithoutController: true,
  responses: {},
} as const;

/** The conventions of health checks, metrics, and the routes that existed before `/v1`. The format of their responses never changes. */
export const originalApi: Api = {
  problems: originalFormat,
  ignoresUnknownKeys: true,
  browserBodies: 'json',
  cors: { requestHeaders: 'authorization, content-type', responseHeaders: 'retry-after' },
  describeUnknownPath: (_, routes) =>
    `Unknown path. The API is in /v1, and /docs describes all routes. Paths outside /v1: ${routes.join(', ')}.`,
};
