import type { IncomingMessage, ServerResponse } from 'node:http';
import { onResponseEnd } from './response-end.ts';

/** For pipelined requests: the response to the previous request on the same connection. */
const earlierResponses = new WeakMap<IncomingMessage, ServerResponse>();

/** Remembers that a request arrived before the response to the previous one was sent. */
export function rememberOrder(request: IncomingMessage, earlier: ServerResponse): void {
  earlierResponses.set(request, earlier);
}

/**
 * Waits for the responses to earlier requests on the same connection. This keeps pipelined writes in order, even if some writes fail, or
 * must wait for a login or for memory.
 */
export async function afterEarlierRequests(request: IncomingMessage): Promise<void> {
  const earlier = earlierResponses.get(request);
  if (earlier !== undefined) await new Promise<void>((resolve) => onResponseEnd(earlier, resolve));
}
