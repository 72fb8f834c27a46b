import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { RawConnection } from '../../support/raw-connection.ts';
import { BrokerLinks } from './links.ts';

/** The link through which broker 1 connects to broker 2. An echo server takes the place of broker 2. */
let links: BrokerLinks;
let server: Server;
let accepted: Socket[];
let port: number;

beforeEach(async () => {
  accepted = [];
  const [targetPort] = await freePorts(1);
  server = createServer((socket) => {
    accepted.push(socket);
    socket.on('error', () => {});
    socket.pipe(socket);
  });
  server.listen(targetPort, '127.0.0.1');
  await once(server, 'listening');
  links = new BrokerLinks();
  port = await links.open(1, 2, { targetPort: targetPort! });
});
afterEach(() => {
  links.close();
  server.close();
  for (const socket of accepted) socket.destroy();
});

const buildFrame = (text: string) => Buffer.concat([Buffer.from([0, 0, 0, text.length]), Buffer.from(text)]);
const expectNoData = (connection: RawConnection, ms: number) => expect(connection.next(ms)).rejects.toThrow('did not close the connection');

test('a link without faults transfers data in both directions, and closes the connection when one side closes it', async () => {
  const connection = await RawConnection.open(port);

  connection.send(buildFrame('hello'));
  expect((await connection.next()).toString()).toBe('hello');
  connection.finish();

  expect(await connection.next()).toBe('closed');
});

test('a link that is cut in one direction holds back the data of that direction until the cut ends', async () => {
  const connection = await RawConnection.open(port);
  connection.send(buildFrame('a'));
  await connection.next();

  links.set(2, 1, { isCut: true });
  connection.send(buildFrame('b'));
  await expect.poll(() => accepted[0]!.bytesRead).toBe(10);
  await expectNoData(connection, 100);
  links.removeAllConditions();

  expect((await connection.next()).toString()).toBe('b');
});

test('a cut link delays the close of a connection until the cut ends', async () => {
  const connection = await RawConnection.open(port);
  connection.send(buildFrame('a'));
  await connection.next();

  links.set(2, 1, { isCut: true });
  accepted[0]!.resetAndDestroy();
  await expectNoData(connection, 100);
  links.removeAllConditions();

  expect(await connection.next()).toBe('closed');
});

test('no connection reaches the target broker while the link is cut in either direction', async () => {
  links.set(2, 1, { isCut: true });
  const connection = await RawConnection.open(port);
  connection.send(buildFrame('a'));

  await expectNoData(connection, 100);
  expect(accepted).toEqual([]);
  links.removeAllConditions();

  expect(await connection.next()).toBe('closed');
});

test('a frame of 14 bytes takes more than 230 ms through a link with a delay of 100 ms and a limit of 100 bytes per second', async () => {
  const connection = await RawConnection.open(port);
  links.set(1, 2, { delayMs: 100, bytesPerSecond: 100 });
  const start = performance.now();

  connection.send(buildFrame('0123456789'));
  await connection.next();

  expect(performance.now() - start).toBeGreaterThan(230);
});

test('BrokerLinks.reset closes open connections, and the proxy of a stopped broker refuses connections until the broker restarts', async () => {
  const connection = await RawConnection.open(port);
  connection.send(buildFrame('a'));
  await connection.next();

  links.reset(1, 2);
  expect(await connection.next()).toBe('closed');

  await links.refuseConnectionsTo(2);
  await expect(RawConnection.open(port)).rejects.toThrow('ECONNREFUSED');
  await links.acceptConnectionsTo(2);
  const again = await RawConnection.open(port);
  again.send(buildFrame('b'));
  expect((await again.next()).toString()).toBe('b');
});

test('dial-through-links.ts redirects only connections to ports in CHAOS_LINKS', async () => {
  const { port: targetPort } = server.address() as { port: number };
  const program = `import net from 'node:net'; net.connect({ host: 'localhost', port: ${targetPort} }, function () { console.log(this.remotePort); this.end(); });`;
  const args = ['--import', join(import.meta.dirname, 'dial-through-links.ts'), '--input-type=module', '-e', program];

  const through = await runSuccessfully(process.execPath, args, { env: { CHAOS_LINKS: JSON.stringify([[targetPort, port]]) } });
  const directly = await runSuccessfully(process.execPath, args, { env: { CHAOS_LINKS: '[]' } });

  expect([Number(through), Number(directly)]).toEqual([port, targetPort]);
});
