import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { createHttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

test('an HTTP/1.0 client can omit the Host header', async () => {
  const backend = new FakeBackend();
  backend.addTopic('test', 3);
  const listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger });
  const server = createServer((socket) => listener.handle(socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('GET /list-topics HTTP/1.0\r\n\r\n');
  let text = '';
  for await (const bytes of socket) text += bytes;
  server.close();

  expect(text).toContain('{"topics":["test"]}');
});
