/**
 * Measures the cost of the schema registry in one broker: schema validation of large produce requests, loading many schemas, and the start
 * of a broker that never uses the registry. Reports the CPU time of the broker's process, because it depends little on other load.
 * `--baseline PATH` also starts another version of the program, such as the dist/main.js of a release.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { buildRecordBatch, type Codec } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { produce } from '#protocol/apis/produce.ts';
import { addIdPrefix, parseSchema } from '#schemas';
import { finishSteps } from '#util';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { type BenchmarkedCluster, firstAddressOf, measureStartTime, newClient, startLiteCluster } from './benchmarked-clusters.ts';
import { restart } from './idle.ts';
import { freshBundle } from './program.ts';
import { readProcessUsage } from './usage.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'ids,payloads,load,start' },
    rounds: { type: 'string', default: '5' },
    megabytes: { type: 'string', default: '1000' },
    schemas: { type: 'string', default: '10000' },
    baseline: { type: 'string' },
  },
});
const rounds = Number(values.rounds);
const recordBytes = 200;
/** Almost 1 MB, the default of max.message.bytes. */
const recordsPerBatch = 4500;
const requestsInTurn = 8;
const warmupTurns = 10;

// The brokers collect garbage after SIGUSR2, so that their heap shows only live data.
const collectOnSignal = `--expose-gc --import=data:text/javascript,process.on('SIGUSR2',()=>gc())`;

const parts: Record<string, () => Promise<void>> = {
  ids: () => withBroker(measureIdCheck),
  payloads: () => withBroker(measurePayloadCheck),
  load: () => withBroker(measureLoad),
  start: measureStarts,
};
console.log('one broker');
for (const name of values.only.split(',')) await parts[name]!();

async function withBroker(measure: (cluster: BenchmarkedCluster) => Promise<void>): Promise<void> {
  const cluster = await startLiteCluster(1);
  try {
    await measure(cluster);
  } finally {
    await cluster.stop();
  }
}

async function measureIdCheck(cluster: BenchmarkedCluster): Promise<void> {
  console.log(`id check, in requests of ${recordsPerBatch} records of ${recordBytes} bytes (goal: at most 15 % more CPU time)`);
  for (const codec of ['none', 'lz4'] as const) {
    const [before, after] = (await cpuSecondsPerRecord(cluster, codec, [{}, { 'confluent.value.schema.validation': 'true' }], 1)) as [
      number,
      number,
    ];
    const perGb = (seconds: number) => `${((seconds / recordBytes) * 1e9).toFixed(2)} s/GB`;
    console.log(
      `  compression ${codec}: ${perGb(before)} without, ${perGb(after)} with: ${(100 * (after / before - 1)).toFixed(1)} % more`,
    );
  }
}

async function measurePayloadCheck(cluster: BenchmarkedCluster): Promise<void> {
  console.log(`payload check of Avro records of ${recordBytes} bytes, with the whole request (goal: 100,000 records per CPU second)`);
  for (const codec of ['none', 'lz4'] as const) {
    const [seconds] = await cpuSecondsPerRecord(cluster, codec, [{ 'value.payload.validation': 'true' }], 1 / 4);
    console.log(`  compression ${codec}: ${Math.round(1 / seconds!).toLocaleString('en')} records per CPU second`);
  }
}

async function measureLoad(cluster: BenchmarkedCluster): Promise<void> {
  const count = Number(values.schemas);
  console.log(`first request after a restart, with Avro schemas of ${orderSchema(0).length} bytes (goal for 10,000: 2 s and 50 MB)`);
  process.env['NODE_OPTIONS'] = collectOnSignal;
  await register(cluster, 'orders-0-value', orderSchema(0));
  // With one schema, the numbers are those of loading the code.
  await measureFirstRequest(cluster, 1);
  let next = 1;
  const registerMore = async () => {
    for (let index = next++; index < count; index = next++) await register(cluster, `orders-${index}-value`, orderSchema(index));
  };
  await Promise.all(Array.from({ length: 8 }, registerMore));
  await measureFirstRequest(cluster, count);
  delete process.env['NODE_OPTIONS'];
}

async function measureFirstRequest(cluster: BenchmarkedCluster, count: number): Promise<void> {
  await restart(cluster);
  const liveBefore = await readLiveMb(cluster);
  const before = readProcessUsage(cluster.pids);
  const started = performance.now();
  await request(cluster, `/subjects/orders-${count - 1}-value/versions/latest`);
  const seconds = (performance.now() - started) / 1000;
  const cpuSeconds = readProcessUsage(cluster.pids).cpuSeconds - before.cpuSeconds;
  const liveMb = (await readLiveMb(cluster)) - liveBefore;
  const megabytes = readProcessUsage(cluster.pids).residentMb - before.residentMb;
  console.log(
    `  ${count} registered: ${seconds.toFixed(2)} s, ${cpuSeconds.toFixed(2)} s of CPU time, ${liveMb.toFixed(0)} MB more live data, ${megabytes.toFixed(0)} MB more resident memory`,
  );
}

/** The heap and the buffers of the broker, after a garbage collection. */
async function readLiveMb({ bootstrap, pids }: BenchmarkedCluster): Promise<number> {
  const scrape = async () => (await fetch(`http://${bootstrap}/metrics`)).text();
  await scrape(); // loads the HTTP API
  process.kill(pids[0]!, 'SIGUSR2');
  await pause(2000);
  const lines = [...(await scrape()).matchAll(/^nodejs_(?:heap_size_used|external_memory)_bytes\S* (\d+)$/gm)];
  if (lines.length !== 2) throw new Error('/metrics does not show the memory of Node.js');
  return lines.reduce((sum, [, bytes]) => sum + Number(bytes), 0) / 1e6;
}

async function measureStarts(): Promise<void> {
  console.log('start until the first record is acknowledged, without using the registry (goal: as before)');
  const programs = [
    { name: 'this version', program: freshBundle() },
    ...(values.baseline === undefined ? [] : [{ name: 'baseline', program: values.baseline }]),
  ];
  const samples = programs.map(() => [] as Awaited<ReturnType<typeof measureStart>>[]);
  for (let round = 0; round < rounds; round++)
    for (const [index, each] of programs.entries()) samples[index]!.push(await measureStart(each));
  for (const [index, { name }] of programs.entries()) {
    const of = (field: 'startMs' | 'cpuSeconds' | 'residentMb') => median(samples[index]!.map((sample) => sample[field]));
    console.log(
      `  ${name}: ${of('startMs').toFixed(0)} ms, ${of('cpuSeconds').toFixed(2)} s of CPU time, ${of('residentMb').toFixed(0)} MB when idle`,
    );
  }
}

async function measureStart({ program }: { readonly program?: string }) {
  const processes = await BrokerProcesses.prepare(1, program === undefined ? {} : { program });
  try {
    const started = performance.now();
    processes.startBroker(1);
    const startMs = await measureStartTime(processes, started);
    await pause(1000);
    return { startMs, ...readProcessUsage([processes.pid(1)]) };
  } finally {
    await processes.stop();
  }
}

/**
 * Sends the same batch many times to a topic for each of the settings. The topics take short turns, so that other load affects all alike.
 * @param share of `--megabytes` to send to each topic
 */
async function cpuSecondsPerRecord(
  cluster: BenchmarkedCluster,
  codec: Codec,
  settings: readonly object[],
  share: number,
): Promise<number[]> {
  const client = newClient();
  const to = firstAddressOf(cluster.bootstrap);
  try {
    const topics = settings.map((each, index) => {
      const configs = Object.entries(each).map(([name, value]) => ({ name, value }));
      return { name: `orders-${codec}-${index}`, numPartitions: 1, replicationFactor: 1, assignments: [], configs };
    });
    const ids = await Promise.all(topics.map(({ name }) => register(cluster, `${name}-value`, orderSchema(0))));
    const records = buildOrders(ids[0]!, codec);
    const created = (await client.send(to, createTopics, { topics, timeoutMs: 30_000 })).topics;
    const send = async (topicId: string) => {
      const topicData = [{ topicId, partitionData: [{ index: 0, records }] }];
      const { responses } = await client.send(to, produce, { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData });
      const { errorCode, errorMessage } = responses[0]!.partitionResponses[0]!;
      if (errorCode !== 'NONE') throw new Error(`${errorCode}: ${errorMessage}`);
    };
    const turns = Math.ceil((share * Number(values.megabytes) * 1e6) / (recordsPerBatch * recordBytes * requestsInTurn));
    const seconds = settings.map(() => 0);
    for (let turn = -warmupTurns; turn < turns; turn++)
      for (const [index, { topicId }] of created.entries()) {
        const before = readProcessUsage(cluster.pids).cpuSeconds;
        await Promise.all(Array.from({ length: requestsInTurn }, () => send(topicId)));
        if (turn >= 0) seconds[index]! += readProcessUsage(cluster.pids).cpuSeconds - before;
      }
    await client.send(to, deleteTopics, {
      topics: created.map(({ topicId }) => ({ name: null, topicId })),
      topicNames: [],
      timeoutMs: 30_000,
    });
    return seconds.map((sum) => sum / (turns * requestsInTurn * recordsPerBatch));
  } finally {
    client.close();
  }
}

/** An Avro record with 13 fields, among them a union, an enum and an array of records. */
function orderSchema(index: number): string {
  const field = (name: string, type: unknown) => ({ name, type });
  const item = { type: 'record', name: 'Item', fields: [field('sku', 'string'), field('quantity', 'int'), field('price', 'double')] };
  return JSON.stringify({
    type: 'record',
    name: `Order${index}`,
    namespace: 'com.example.shop',
    fields: [
      field('id', 'long'),
      field('customer', 'string'),
      field('email', ['null', 'string']),
      field('createdAt', { type: 'long', logicalType: 'timestamp-millis' }),
      field('status', { type: 'enum', name: 'Status', symbols: ['NEW', 'PAID', 'SHIPPED'] }),
      field('isGift', 'boolean'),
      field('total', 'double'),
      field('country', 'string'),
      field('items', { type: 'array', items: item }),
      field('note', 'string'),
    ],
  });
}

function buildOrders(id: number, compression: Codec): Buffer {
  const schema = finishSteps(parseSchema({ type: 'AVRO', schema: orderSchema(0), references: [] }, {}));
  const records = Array.from({ length: recordsPerBatch }, (_, index) => {
    const items = [1, 2, 3].map((quantity) => ({
      sku: `SKU-${(index * 7919 * quantity) % 1_000_000}`,
      quantity,
      price: (index % 997) / 7,
    }));
    const customer = { customer: `customer-${(index * 31) % 5000}`, email: `user${index}@example.com`, country: 'DE' };
    const order = { id: index, ...customer, createdAt: 1.8e12 + index, status: 'PAID', isGift: false, total: index / 3, items };
    const encode = (note: string) => addIdPrefix(id, schema.encode(JSON.stringify({ ...order, note })));
    return { value: encode('Leave it at the door. '.repeat(9).slice(0, recordBytes - encode('').length - 1)) };
  });
  return buildRecordBatch({ records, compression, timestamp: Date.now() });
}

async function register(cluster: BenchmarkedCluster, subject: string, schema: string): Promise<number> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ schema }) };
  return ((await request(cluster, `/subjects/${subject}/versions`, init)) as { id: number }).id;
}

async function request({ bootstrap }: BenchmarkedCluster, path: string, init?: RequestInit): Promise<unknown> {
  const response = await fetch(`http://${bootstrap}${path}`, init);
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  return response.json();
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)]!;
}
