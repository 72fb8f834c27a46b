import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { runHttpLoad } from './http-load.ts';
import { freshBundle } from './program.ts';
import { readProcessUsage } from './usage.ts';

const usage = `npm run benchmark http-batches -- [--connections N] [--seconds N] [--records N] [--rounds N] [--keys]
Measures POST /v1/topics/{topic}/records with an array of small records per request, on one broker. Compares it with a bare node:http server that
only reads and parses the same bodies, and returns a response of the same size. With --keys, the records have keys, so that each request writes to three partitions.`;

const { values } = parseArgs({
  options: {
    connections: { type: 'string' },
    seconds: { type: 'string' },
    records: { type: 'string' },
    rounds: { type: 'string' },
    keys: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const connections = Number(values.connections ?? 32);
const seconds = Number(values.seconds ?? 5);
const count = Number(values.records ?? 100);
const rounds = Number(values.rounds ?? 2);
const records = Array.from({ length: count }, (_, index) => ({
  ...(values.keys && { key: `customer-${index}` }),
  value: `order ${index} was paid with a card`,
}));
const body = JSON.stringify(records);

const bareServer = `
const server = require('node:http').createServer((request, response) => {
  const chunks = [];
  request.on('data', (chunk) => chunks.push(chunk));
  request.on('end', () => {
    const records = JSON.parse(Buffer.concat(chunks).toString());
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(records.map((_, offset) => ({ partition: 0, offset: 1e7 + offset }))));
  });
});
server.listen(0, '127.0.0.1', () => process.send(server.address().port));
`;

async function measure(name: string, port: number, path: string, pid: number): Promise<void> {
  for (let round = 1; round <= rounds; round++) {
    const before = readProcessUsage([pid]).cpuSeconds;
    let results = 0;
    const { latencies, seconds: elapsed } = await runHttpLoad({
      port,
      path,
      body,
      connections,
      seconds,
      check(text) {
        results += text.split('"offset":').length - 1;
      },
    });
    if (results !== latencies.length * count) throw new Error(`expected ${latencies.length * count} results, but received ${results}`);
    const cpu = readProcessUsage([pid]).cpuSeconds - before;
    const p99 = latencies[Math.floor(latencies.length * 0.99)]!;
    console.log(
      `${name}, round ${round}: ${((latencies.length * count) / elapsed).toFixed(0)} records/s, p99 ${p99.toFixed(1)} ms, ${((cpu / results) * 1e6).toFixed(2)} us CPU per record, ${((results / cpu) | 0).toLocaleString('en')} records per CPU second`,
    );
  }
}

const bare: ChildProcess = spawn(process.execPath, ['-e', bareServer], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
try {
  const [port] = (await once(bare, 'message')) as [number];
  await measure('node:http', port, '/', bare.pid!);
} finally {
  bare.kill();
}

const cluster = await BrokerProcesses.start(1, { program: freshBundle() });
try {
  const response = await fetch(cluster.url(1, '/create-topic'), { method: 'POST', body: JSON.stringify({ topic: 'http', partitions: 3 }) });
  if (response.status !== 200) throw new Error(`could not create the topic: ${await response.text()}`);
  await measure('kafka-lite-cluster', cluster.port(1), '/v1/topics/http/records', cluster.pid(1));
} finally {
  await cluster.stop();
}
