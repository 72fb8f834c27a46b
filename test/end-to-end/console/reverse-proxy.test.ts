import { once } from 'node:events';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { createClient } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

let cluster: BrokerProcesses;
let proxy: Server;
let origin: string;
/** The requests that have left the paths of the proxy. */
const strayRequests: string[] = [];

/**
 * Starts a proxy that replaces the Host header. Below /named it sends X-Forwarded-Prefix. Below /tools/console it does not, and requires a
 * cookie.
 */
async function startProxy(port: number): Promise<Server> {
  const server = createServer((incoming, response) => {
    const [, prefix, rest = ''] = /^(\/named|\/tools\/console)\/?(.*)$/.exec(incoming.url!) ?? [];
    if (prefix === undefined) strayRequests.push(incoming.url!);
    if (prefix !== '/named' && incoming.headers.cookie !== 'proxy=login') return void response.writeHead(403).end();
    const named = prefix === '/named' && { 'x-forwarded-prefix': prefix, 'x-forwarded-host': incoming.headers.host };
    const headers = { ...incoming.headers, host: `127.0.0.1:${port}`, 'x-forwarded-for': '192.0.2.1', ...named };
    const outgoing = request({ host: '127.0.0.1', port, method: incoming.method, path: `/${rest}`, headers }, (answer) => {
      response.writeHead(answer.statusCode!, answer.headers).flushHeaders();
      answer.pipe(response);
    });
    outgoing.on('error', () => response.destroy());
    response.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1);
  proxy = await startProxy(cluster.port(1));
  origin = `http://localhost:${(proxy.address() as AddressInfo).port}`;
});

afterAll(async () => {
  proxy?.close().closeAllConnections();
  await cluster?.stop();
});

test.skipIf(!hasChromium)(
  'the console works under a path prefix that the proxy does not tell the broker',
  { timeout: 60_000 },
  async () => {
    const base = `${origin}/tools/console`;
    await createClient(cluster.url(1)).createTopic({ name: 'orders', partitions: 1 });
    await using browser = await ConsoleBrowser.launch();
    const page = await browser.open('about:blank');
    await page.context().addCookies([{ name: 'proxy', value: 'login', url: origin }]);

    for (const path of ['', '/', '/console']) {
      await page.goto(base + path, { waitUntil: 'commit' });
      await page.waitForURL(`${base}/console/overview`);
    }
    await page.getByRole('link', { name: 'Topics', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    await page.getByRole('link', { name: 'orders' }).click();
    await page.getByText(`curl ${base}/v1/topics/orders/records`).waitFor();
    await page.goto(`${base}/console/topics/orders/records?from=live`);
    await page.getByText('Live', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Send record' }).click();
    await page.getByRole('dialog').getByLabel('Value', { exact: true }).fill('"paid"');
    await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
    await page.locator('.received').getByText('1 received').waitFor();
    await page.locator('a[href$="/docs"]').click();
    await page.getByRole('link', { name: 'Errors', exact: true }).click();
    await page.getByRole('link', { name: 'All routes' }).click();

    await page.waitForURL(`${base}/docs`);
    expect(await page.locator('pre.command').first().textContent()).toContain(`curl ${base.replace('http://', '')}/v1`);
    expect(browser.errors).toEqual([]);
    expect(strayRequests).toEqual([]);
  },
);

test('the URLs in responses have the path prefix that the proxy tells the broker', async () => {
  const base = `${origin}/named`;
  const client = createClient(`${base}/`);
  const created = await fetch(`${base}/v1/topics`, { method: 'POST', body: '{"name":"bills","partitions":1}' });
  const lines = await fetch(`${base}/v1/topics/bills/records?wait=0s`, { headers: { accept: 'application/x-ndjson' } });
  const browser = await fetch(base, { headers: { accept: 'text/html' }, redirect: 'manual' });
  const { servers } = (await (await fetch(`${base}/openapi.json`)).json()) as { servers: { url: string }[] };

  expect(created.headers.get('location')).toBe('/named/v1/topics/bills');
  expect(lines.headers.get('link')).toMatch(/^<\/named\/v1\/topics\/bills\/records\?/);
  expect(await browser.text()).toContain('<a href="console/">');
  expect(new URL(servers[0]!.url, `${base}/openapi.json`).href).toBe(`${base}/`);
  expect((await client.listTopics({ limit: 1 })).next).toMatch(/^\/named\/v1\/topics\?/);
  expect((await client.readRecordsPage({ topic: 'bills' })).next).toMatch(/^\/named\/v1\/topics\/bills\/records\?/);
  expect((await client.getServer()).links).toMatchObject({ topics: '/named/v1/topics', docs: '/named/docs' });
  expect(await (await fetch(base)).json()).toMatchObject({ api: '/named/v1' });
});

test('the interactive producer takes the URL of a proxy', async () => {
  await createClient(cluster.url(1)).createTopic({ name: 'typed', partitions: 1 });
  const producer = runMain(['producer', `--meta=${origin}/named/`]);

  producer.type('typed\n0\nHello\nexit\n');

  expect([await producer.ended, producer.errors]).toEqual([0, '']);
  expect(producer.output).toContain('offset: 0');
});
