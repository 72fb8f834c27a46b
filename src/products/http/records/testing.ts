/** Test support: an HTTP server in front of an in-memory Kafka cluster. Not part of the program. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { FakeCluster, TickClock } from '#client/testing.ts';
import { silentLogger } from '#platform';
import { allApis } from '#protocol';
import { createHttpListener } from '../server/listener.ts';
import type { HttpListenerOptions } from '../server/listener-options.ts';
import { FakeBackend } from '../testing.ts';

/** Starts an HTTP server in front of an in-memory Kafka cluster. */
export async function startRecordServer(options: Partial<HttpListenerOptions> = {}) {
  const cluster = new FakeCluster(new TickClock());
  const { clock = cluster.clock } = options;
  let timestamp = 0n;
  const backend = new FakeBackend();
  backend.remote = cluster;
  backend.clock = clock;
  backend.intercept = ({ api, request, to }) => {
    const known = [...allApis.values()].find(({ name }) => name === api)!;
    return cluster.send(to, known, request as never);
  };
  const listener = createHttpListener({
    backend,
    clock,
    log: silentLogger,
    readyWaitMs: 10,
    retryTimeouts: { leaderMs: 300, outcomeMs: 600 },
    ...options,
  });
  const server = createServer();
  server.removeAllListeners('connection').on('connection', (socket) => listener.handle(socket));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    cluster,
    backend,
    listener,
    url,
    /** Appends records with increasing timestamps. Readers return the partition with the oldest records first. */
    append(topic: string, partition: number, ...values: string[]): void {
      cluster.append(topic, partition, { records: values.map((value) => ({ value: Buffer.from(value), timestamp: ++timestamp })) });
    },
    /** Starts to read a stream. */
    async read(path: string, accept: string, headers: Record<string, string> = {}) {
      const controller = new AbortController();
      // biome-ignore lint/style/noRestrictedGlobals: a test sends real requests
      const response = await fetch(url + path, { headers: { accept, ...headers }, signal: controller.signal });
      const stream = { status: response.status, headers: response.headers, text: '', isClosed: false, stop: () => controller.abort() };
      const receive = async () => {
        for await (const part of response.body!.pipeThrough(new TextDecoderStream())) stream.text += part;
      };
      void receive()
        .catch(() => {})
        .finally(() => {
          stream.isClosed = true;
        });
      return stream;
    },
    async close(): Promise<void> {
      server.close();
      await listener.close({ graceMs: 0 });
    },
  };
}

export type RecordServer = Awaited<ReturnType<typeof startRecordServer>>;

/** The events of a stream, without the initial position. */
export function eventsIn(text: string): { id: string; event: string | undefined; data: Record<string, unknown> }[] {
  return text.split('\n\n').flatMap((block) => {
    const field = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(block)?.[1];
    const data = field('data');
    return data === undefined || field('event') === 'position'
      ? []
      : [{ id: field('id')!, event: field('event'), data: JSON.parse(data) as Record<string, unknown> }];
  });
}
