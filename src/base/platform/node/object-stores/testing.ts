import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export interface ReceivedRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
  /** Differs between connections. */
  readonly clientPort: number | undefined;
}

/** Starts an HTTP server on loopback for one test. */
export async function fakeEndpoint(respond: (response: http.ServerResponse, request: ReceivedRequest) => unknown) {
  const requests: ReceivedRequest[] = [];
  const server = http.createServer(async (incoming, response) => {
    const { method = '', url = '', headers, socket } = incoming;
    const parts = await incoming.toArray().catch(() => undefined);
    // Ignore a request whose connection was closed before its body was read.
    if (parts === undefined) return;
    const body = String(Buffer.concat(parts));
    requests.push({ method, url: new URL(url, 'http://host'), headers, body, clientPort: socket.remotePort });
    respond(response, requests.at(-1)!);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, server };
}

/** Creates a directory for one test. */
export function temporaryDirectory(): string {
  const directory = fs.mkdtempSync(join(tmpdir(), 'object-store-'));
  onTestFinished(() => fs.rmSync(directory, { recursive: true, force: true }));
  return directory;
}
