/** A child process of single-records.ts. Parses POST /produce and GET /consume, and responds as a broker does, but stores nothing. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

const message = 'm'.repeat(100);
let nextOffset = 0;

const server = createServer((request, response) => {
  const respond = (result: object) => response.setHeader('content-type', 'application/json').end(JSON.stringify(result));
  if (request.method === 'GET') {
    const query = new URLSearchParams(request.url!.split('?')[1]);
    respond({ offset: Number(query.get('offset')), message });
    return;
  }
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.on('end', () => {
    JSON.parse(Buffer.concat(chunks).toString());
    respond({ offset: nextOffset++ });
  });
});
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));
