/** The typed client in a web page of another origin. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import { build, type Rolldown } from 'vite';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import type * as client from '#http/client/index.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

declare const kafka: typeof client;

describe.skipIf(!hasChromium)('the typed client in Chromium', { timeout: 60_000 }, () => {
  const servers: Server[] = [];
  let cluster: KafkaCluster;
  let browser: ConsoleBrowser;
  let origin: string;
  let page: Page;

  async function listen(server: Server): Promise<string> {
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `http://localhost:${(server.address() as AddressInfo).port}`;
  }

  beforeAll(async () => {
    const lib = { entry: 'src/products/http/client/index.ts', name: 'kafka', formats: ['iife' as const] };
    const bundles = (await build({ configFile: false, logLevel: 'warn', build: { lib, write: false } })) as Rolldown.RolldownOutput[];
    origin = await listen(createServer((_, response) => response.setHeader('content-type', 'text/html').end('<title>App</title>')));
    cluster = await startCluster({ topics: ['orders'] });
    browser = await ConsoleBrowser.launch();
    page = await browser.open(origin);
    await page.addScriptTag({ content: bundles[0]!.output[0].code });
  }, 120_000);

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.close();
    for (const server of servers) server.close();
  });

  test('if the origin is not allowed, reads, writes and streams throw an error that names the flag', async () => {
    const errors = await page.evaluate(
      (url) => {
        const api = kafka.createClient(url, { retryTimeoutMs: Number.POSITIVE_INFINITY });
        const calls = [
          api.listTopics(),
          api.writeRecords({ topic: 'orders', records: { value: 1 }, idempotencyKey: 'first' }),
          api.readRecords({ topic: 'orders' })[Symbol.asyncIterator]().next(),
        ];
        return Promise.all(calls.map((call) => call.catch(({ code, retriable, message }) => ({ code, retriable, message }))));
      },
      cluster.httpUrl.replace('127.0.0.1', 'localhost'),
    );

    const error = {
      code: 'ORIGIN_NOT_ALLOWED',
      retriable: false,
      message: expect.stringContaining(`--config http.allowed.origins=${origin}`),
    };
    expect(errors).toEqual([error, error, error]);
  });

  test("a request succeeds after a lost connection, and after a proxy's error page without CORS headers", async () => {
    const failures = ['reset', 'proxy'];
    const url = await listen(
      createServer((request, response) => {
        response.setHeader('connection', 'close');
        const [failure] = failures;
        // The client asks for /healthz after each failure.
        if (request.url === '/healthz') failures.shift();
        if (failure === 'reset') request.socket.destroy();
        else if (failure === 'proxy') response.writeHead(502).end('Bad Gateway');
        else response.setHeader('access-control-allow-origin', origin).end('{"total":1}');
      }),
    );

    expect(await page.evaluate((address) => kafka.createClient(address).listTopics(), url)).toEqual({ total: 1 });
    expect(failures).toEqual([]);
  });
});
