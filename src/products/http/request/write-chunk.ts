import type { ServerResponse } from 'node:http';

/**
 * Writes a part of a streamed response. If the client cannot receive more now, returns a promise that resolves when it can, or when it has
 * disconnected.
 *
 * Waits for the callback of the write, because Node can omit `drain`. That happens if an earlier write ends in the same tick, so that the
 * response was full but its socket never is. With TLS, this is common.
 */
export function writeChunk(response: ServerResponse, text: string): Promise<void> | undefined {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (response.write(text, () => resolve())) return undefined;
  response.once('close', resolve);
  return promise.then(() => void response.off('close', resolve));
}
