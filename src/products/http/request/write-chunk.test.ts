import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { writeChunk } from './write-chunk.ts';

/** Starts a response on a socket whose writes end only when the test says so, and fills its buffer with two chunks. */
async function fillResponse() {
  const writes: (() => void)[] = [];
  const socket = new Duplex({ writableHighWaterMark: 1_000, read() {}, writev: (_chunks, done) => void writes.push(done) });
  const server = createServer();
  server.emit('connection', socket);
  socket.push('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n');
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse];
  const first = writeChunk(response, 'a'.repeat(600));
  await setImmediate();
  const second = writeChunk(response, 'b'.repeat(600));
  const state = () => Promise.race([second?.then(() => 'resolved'), setImmediate('waiting')]);
  return { socket, response, first, state, endWrite: () => writes.shift()!() };
}

test('a stream continues after its last write, even if an earlier write ended in the tick in which the buffer filled', async () => {
  const { response, first, state, endWrite } = await fillResponse();

  endWrite();
  const afterFirst = await state();
  const listeners = response.listenerCount('close');
  endWrite();

  expect([first, afterFirst, await state()]).toEqual([undefined, 'waiting', 'resolved']);
  expect(response.listenerCount('close')).toBe(listeners - 1);
});

test('a stream stops waiting when its client disconnects', async () => {
  const { socket, state } = await fillResponse();

  await once(socket.destroy(), 'close');

  expect(await state()).toBe('resolved');
});
