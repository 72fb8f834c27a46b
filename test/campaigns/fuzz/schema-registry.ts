import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Starts a schema registry that has a large schema for every id. It runs until the process exits. @returns its URL */
export async function startSchemaRegistry(): Promise<string> {
  const body = JSON.stringify({ schema: JSON.stringify({ type: 'string', doc: 'x'.repeat(500_000) }) });
  const server = createServer((_, response) => response.end(body));
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
