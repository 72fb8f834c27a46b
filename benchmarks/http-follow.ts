import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { freePorts } from '../test/support/ports.ts';
import { EventReaders } from './event-readers.ts';
import { freshBundle } from './program.ts';
import { readProcessUsage } from './usage.ts';

const usage = `npm run benchmark follow -- [--readers N] [--rate N] [--seconds N]
Measures how one broker delivers the records of a topic to many clients with Server-Sent Events: by default 10 records of about 100 bytes per
second to 1,000 readers, for 100 seconds. Then measures a bare node:http server that writes the same events.`;

const { values } = parseArgs({
  options: { readers: { type: 'string' }, rate: { type: 'string' }, seconds: { type: 'string' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const readerCount = Number(values.readers ?? 1_000);
const rate = Number(values.rate ?? 10);
const seconds = Number(values.seconds ?? 100);
const path = '/v1/topics/orders/records';
const padding = 'p'.repeat(60);
const warmUpSeconds = 2;

interface MeasuredServer {
  readonly name: string;
  readonly pid: number;
  readonly port: number;
  write(value: string): Promise<void>;
}

const cluster = await BrokerProcesses.start(1, { program: freshBundle() });
try {
  const post = async (route: string, body: unknown) => {
    const response = await fetch(cluster.url(1, route), { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${route} failed: ${await response.text()}`);
  };
  await post('/create-topic', { topic: 'orders', partitions: 1 });
  const write = (value: string) => post('/produce', { topic: 'orders', partition: 0, message: value });
  await measure({ name: 'kafka-lite-cluster', pid: cluster.pid(1), port: cluster.port(1), write });
} finally {
  await cluster.stop();
}

const [barePort] = (await freePorts(1)) as [number];
const bare = fork(join(import.meta.dirname, 'bare-event-server.ts'), [String(barePort)]);
try {
  await once(bare, 'message');
  const write = async (value: string) => {
    const record = `{"topic":"orders","partition":0,"offset":1234,"timestamp":${Date.now()},"key":null,"value":${value},"headers":[]}`;
    await fetch(`http://localhost:${barePort}`, { method: 'POST', body: `id: ya.${'c'.repeat(36)}\ndata: ${record}\n\n` });
  };
  await measure({ name: 'bare node:http server', pid: bare.pid!, port: barePort, write });
} finally {
  bare.kill();
}

async function measure(server: MeasuredServer): Promise<void> {
  const before = readProcessUsage([server.pid]).residentMb;
  const readers = await EventReaders.open(server.port, path, readerCount);
  let number = 0;
  const writeFor = async (durationSeconds: number) => {
    const startedAt = performance.now();
    // One after another, so that the records are in order.
    let writing = Promise.resolve();
    for (let index = 0; index < durationSeconds * rate; index++) {
      await sleep(startedAt + (index * 1000) / rate - performance.now());
      const value = JSON.stringify({ n: number++, sentAt: Date.now(), padding });
      writing = writing.then(() => server.write(value));
    }
    await writing;
    const expected = durationSeconds * rate * readerCount;
    for (let waits = 0; readers.count < expected && waits < 100; waits++) await sleep(100);
    return (performance.now() - startedAt) / 1000;
  };
  await writeFor(warmUpSeconds);
  readers.reset();
  await longestDelayMs(server.port);
  const cpuBefore = readProcessUsage([server.pid]).cpuSeconds;
  let maxMb = 0;
  const sampling = setInterval(() => (maxMb = Math.max(maxMb, readProcessUsage([server.pid]).residentMb)), 500);
  const elapsed = await writeFor(seconds);
  clearInterval(sampling);
  const cpu = readProcessUsage([server.pid]).cpuSeconds - cpuBefore;
  const blockedMs = await longestDelayMs(server.port);
  const { count, delays, sequenceErrors } = readers.reset();
  readers.close();
  const quantile = (share: number) => delays[Math.floor((delays.length - 1) * share)];
  console.log(
    `${server.name}: ${count} of ${seconds * rate * readerCount} deliveries, ${sequenceErrors} sequence errors, ${(count / elapsed).toFixed(0)}/s; ` +
      `delay p50 ${quantile(0.5)}, p99 ${quantile(0.99)}, maximum ${quantile(1)} ms; CPU ${((cpu / count) * 1e6).toFixed(0)} us per delivery; ` +
      `memory ${before.toFixed(0)} MB before, at most ${maxMb.toFixed(0)} MB; event loop blocked for at most ${blockedMs.toFixed(0)} ms`,
  );
}

/** Returns the longest delay of the event loop since the previous call. */
async function longestDelayMs(port: number): Promise<number> {
  const page = await (await fetch(`http://localhost:${port}/metrics`)).text();
  const [, delaySeconds] = /^kafkalite_event_loop_lag_seconds\{.*quantile="1".*\} (\S+)$/m.exec(page) ?? [];
  return Number(delaySeconds) * 1000;
}
