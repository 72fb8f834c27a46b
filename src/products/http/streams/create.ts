import { mediaTypeOf } from './messages.ts';
import type { Position } from './offset.ts';
import type { StreamState } from './stream-state.ts';

export const defaultContentType = 'application/octet-stream';

/** The headers Stream-Forked-From, Stream-Fork-Offset and Stream-Fork-Sub-Offset. */
export interface ForkRequest {
  readonly stream: string;
  /** The position at which to fork. Default: the end of the source stream. */
  readonly offset: Position | undefined;
  /** Number of messages (JSON) or bytes that the fork inherits after `offset`. */
  readonly subOffset: number;
}

/** A request to create a stream, with its options and optional first messages. */
export interface CreateRequest {
  readonly contentType: string | undefined;
  /** Seconds. */
  readonly ttl: number | undefined;
  /** Milliseconds since 1970. */
  readonly expiresAt: number | undefined;
  readonly closes: boolean;
  /**
   * Splits the request body into the first messages of the stream, according to `contentType`. The caller passes the content type, because
   * a forked stream may inherit it from its source stream.
   */
  readonly readMessages: (contentType: string) => Promise<Buffer[]>;
  readonly fork: ForkRequest | undefined;
}

/** Describes how an existing stream differs from the requested one. Returns undefined if the request would create the same stream. */
export function findDifference(state: StreamState, request: CreateRequest): string | undefined {
  const { fork, ttl, expiresAt, contentType = fork === undefined ? defaultContentType : state.contentType } = request;
  if (mediaTypeOf(contentType) !== mediaTypeOf(state.contentType)) return `the content type ${state.contentType}`;
  // A fork inherits the expiry of its source.
  const isInherited = fork !== undefined && ttl === undefined && expiresAt === undefined;
  if (!isInherited && (ttl !== state.ttl || expiresAt !== state.expiresAt)) return 'another expiry';
  if (request.closes !== (state.isClosed ?? false)) return state.isClosed ? 'the status closed' : 'the status open';
  const { stream, offset, subOffset } = state.forkedFrom ?? {};
  if (stream === fork?.stream && subOffset === fork?.subOffset && (fork?.offset ?? offset) === offset) return undefined;
  return stream === undefined ? 'no source' : `the source ${stream}`;
}
