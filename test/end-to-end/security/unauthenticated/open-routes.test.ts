/** What HTTP clients get from a broker with logins, before and without their login. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { maxWaitingProbes } from '#http/cluster/waiting-probes.ts';
import { routes } from '#http/route-table.ts';
import { openRoutes } from '#http/security/open-routes.ts';
import { memoryDisk, nodePlatform } from '#platform';
import { hangTimeoutMs } from '../../../support/until.ts';
import { acls, host } from '../broker-fixtures.ts';

const authorization = `Basic ${btoa('admin:secret')}`;
let broker: Broker;
let url: string;

beforeAll(async () => {
  const platform = { ...nodePlatform(), disk: memoryDisk() };
  const settings = {
    ...acls,
    'super.users': 'User:admin',
    'listener.security.protocol.map': 'CLIENTS:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.clients.plain.sasl.jaas.config': 'PlainLoginModule required user_admin="secret";',
  };
  const properties = new Map(Object.entries(settings));
  broker = await Broker.start({
    platform,
    config: { nodeId: 1, port: 0, hosts: [host], listenerName: 'CLIENTS', peers: [], directory: '/data', properties },
    http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
  });
  await broker.whenReady(hangTimeoutMs);
  url = `http://${host}:${broker.port}`;
  await fetch(`${url}/v1/topics`, { method: 'POST', headers: { authorization }, body: '{"name":"orders","partitions":1}' });
});

afterAll(() => broker.stop());

const pathOf = (pattern: string) => pattern.replace('/console/{path}', '/console/').replaceAll(/\{\w+\}/g, '1');

test('exactly the open routes work without a login', async () => {
  const served = [];

  for (const { method, path } of routes) {
    const response = await fetch(url + pathOf(path), { method, headers: { accept: 'text/html' }, redirect: 'manual' });
    await response.arrayBuffer();
    if (response.status !== 401) served.push(`${method} ${path}`);
  }

  expect(served.sort()).toEqual(
    Object.keys(openRoutes)
      .sort()
      .map((path) => `GET ${path}`),
  );
});

test.each([...Object.keys(openRoutes), '/console/assets/zebra', '/zebra%'])(
  'the response to %s repeats nothing of the request',
  async (path) => {
    const headers = { accept: 'text/html', 'x-forwarded-host': 'zebra', 'x-forwarded-prefix': '/zebra', cookie: 'zebra' };

    const response = await fetch(`${url}${pathOf(path)}?zebra=zebra`, { headers, redirect: 'manual' });

    expect(`${[...response.headers]} ${await response.text()}`).not.toContain('zebra');
  },
);

test('a probe names topics only after a login', async () => {
  const read = async (headers = {}) => (await fetch(`${url}/readyz/safe-to-stop`, { headers })).text();

  expect(await read({ authorization })).toContain('orders-0');
  expect(await read()).not.toContain('orders');
  expect(await read({ authorization: `Basic ${btoa('admin:wrong')}` })).toEqual(await read());
});

test('only a few probes wait without a login, and further probes still get their answer', async () => {
  const stop = new AbortController();
  const codes: string[] = [];
  const wait = async () => {
    const response = await fetch(`${url}/readyz/safe-to-stop?wait=10m`, { signal: stop.signal });
    codes.push(((await response.json()) as { code: string }).code);
  };
  const waiting = Promise.allSettled(Array.from({ length: maxWaitingProbes + 20 }, wait));
  await expect.poll(() => codes).toEqual(Array(20).fill('OVERLOADED'));

  const probes = ['/readyz', '/readyz/caught-up?wait=60s', '/readyz/safe-to-stop?ignorePermanent=true&wait=60s'];

  for (const path of probes) expect((await fetch(url + path)).status).toBe(200);
  stop.abort();
  await waiting;
});

test('a write gets its response after the client has closed its side of the connection', async () => {
  const body = '{"topic":"orders","partition":0,"message":"paid"}';
  const socket = connect({ host, port: broker.port, allowHalfOpen: true });

  socket.end(
    `POST /produce HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${authorization}\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );

  expect(await text(socket)).toMatch(/^HTTP\/1.1 200 /);
});

test("a client that reads only after it has sent a large body gets status 401, as Python's urllib does", async () => {
  const body = Buffer.alloc(30e6);
  const socket = connect({ host, port: broker.port, allowHalfOpen: true });
  socket.write(`POST /produce HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`);

  await once(socket.end(body), 'finish');

  expect(await text(socket)).toMatch(/^HTTP\/1.1 401 /);
});
