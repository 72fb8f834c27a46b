import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { runHttpLoad } from './http-load.ts';
import { freshBundle } from './program.ts';
import { readProcessUsage } from './usage.ts';

const usage = `npm run benchmark http -- [--connections N] [--seconds N]
Measures POST /produce with one 100-byte message per request, over keep-alive connections with one request in flight each. Sends to the partition
leader, and to another broker that forwards to it. Uses two brokers and one replica. Every response must be a 200 with a unique offset.`;

const { values } = parseArgs({
  options: { connections: { type: 'string' }, seconds: { type: 'string' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const connections = Number(values.connections ?? 64);
const seconds = Number(values.seconds ?? 5);
const topic = 'http';
const message = 'm'.repeat(100);

const cluster = await BrokerProcesses.start(2, { program: freshBundle(), args: ['--config', 'default.replication.factor=1'] });
try {
  await postJson(cluster.url(1, '/create-topic'), { topic, partitions: 2 });
  const { topic_partitions } = (await (await fetch(cluster.url(1, '/metadata'))).json()) as {
    topic_partitions: Record<string, { partition: number; broker: string }[]>;
  };
  const leaderPort = Number(
    topic_partitions[topic]!.find(({ partition }) => partition === 0)!
      .broker.split(':')
      .at(-1),
  );
  const owner = cluster.ids.find((id) => cluster.port(id) === leaderPort)!;
  const other = cluster.ids.find((id) => id !== owner)!;
  const offsets = new Set<number>();
  for (const round of [1, 2]) {
    for (const [name, id] of [['leader', owner] as const, ['forwarded', other] as const]) {
      const pids = cluster.ids.map((each) => cluster.pid(each));
      const before = readProcessUsage(pids).cpuSeconds;
      const { latencies, seconds: elapsed } = await runHttpLoad({
        port: cluster.port(id),
        path: '/produce',
        body: JSON.stringify({ topic, partition: 0, message }),
        connections,
        seconds,
        check(body) {
          const offset = Number(/^\{"offset":(\d+)\}$/.exec(body)?.[1]);
          if (Number.isNaN(offset) || offsets.has(offset)) throw new Error(`expected a new offset, but received: ${body}`);
          offsets.add(offset);
        },
      });
      const cpuPerRequest = ((readProcessUsage(pids).cpuSeconds - before) / latencies.length) * 1e6;
      const p99 = latencies[Math.floor(latencies.length * 0.99)]!;
      console.log(
        `${name}, round ${round}: ${(latencies.length / elapsed).toFixed(0)} requests/s, p99 ${p99.toFixed(1)} ms, ${cpuPerRequest.toFixed(0)} us CPU per request in all brokers`,
      );
    }
  }
  console.log(`${offsets.size} messages, each with a unique offset`);
} finally {
  await cluster.stop();
}

async function postJson(url: string, body: unknown): Promise<void> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  if (response.status !== 200) throw new Error(`POST ${url} failed with status ${response.status}: ${text}`);
}
