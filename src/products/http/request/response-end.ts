import type { ServerResponse } from 'node:http';

/** Calls `callback` once, when the response was sent or the client has disconnected. If this has already happened, calls it immediately. */
export function onResponseEnd(response: ServerResponse, callback: () => void): void {
  if (response.closed || response.destroyed) {
    callback();
    return;
  }
  const end = () => {
    response.off('finish', end);
    response.off('close', end);
    callback();
  };
  response.on('finish', end);
  response.on('close', end);
}
