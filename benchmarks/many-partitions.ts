/**
 * Measures three brokers with thousands of partitions and three replicas: creating, leaving them idle, restarting after a clean stop and after
 * kill -9, and deleting. Meanwhile, records are written to another topic.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { zeroUuid } from '#protocol';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { type BenchmarkedCluster, firstAddressOf, newClient } from './benchmarked-clusters.ts';
import { measureIdle } from './idle.ts';
import { runProducerLoad } from './producer-load.ts';
import { freshBundle } from './program.ts';
import { createTopic } from './topics.ts';

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '10000' },
    /** Records of 100 bytes that are written to the partitions before the restarts. */
    records: { type: 'string', default: '0' },
    /** Waits this long before the memory of idle brokers is measured. They return the garbage of a load only after a minute. */
    'idle-seconds': { type: 'string', default: '15' },
  },
});
const partitions = Number(values.partitions);
const records = Number(values.records);
const idleSeconds = Number(values['idle-seconds']);

const processes = await BrokerProcesses.start(3, { program: freshBundle() });
process.once('SIGINT', () => void processes.stop().finally(() => process.exit(130)));
const cluster: BenchmarkedCluster = {
  name: 'kafka-lite-cluster',
  bootstrap: processes.bootstrap,
  startMs: 0,
  processes,
  get pids() {
    return processes.ids.map((id) => processes.pid(id));
  },
  stop: () => processes.stop(),
};

try {
  console.log(`3 brokers, ${partitions} partitions with 3 replicas`);
  await createTopic(cluster, { name: 'other', partitions: 1, replicationFactor: 3 });
  const topic = { name: 'many', partitions, replicationFactor: 3 };

  await measureBesideWrites('create', () => createTopic(cluster, topic));
  if (records > 0) {
    const { recordsPerSecond } = await runProducerLoad(cluster, { topic: 'many', records, recordBytes: 100 });
    console.log(`produced ${records} records: ${recordsPerSecond.toFixed(0)} per second`);
  }
  await reportIdle();
  await restart('SIGTERM');
  await reportIdle();
  await restart('SIGKILL');
  await reportIdle(); // Before this, replicas are still joining the ISR.
  await measureBesideWrites('delete', deleteMany);
} finally {
  await processes.stop();
}

/** Measures an operation, and how long other writes wait during it and the second after it. */
async function measureBesideWrites(what: string, run: () => Promise<unknown>): Promise<void> {
  let isRunning = true;
  const writes = writeWhile(() => isRunning);
  await pause(500);
  const started = performance.now();
  await run();
  const seconds = (performance.now() - started) / 1000;
  await pause(1000);
  isRunning = false;
  console.log(`${what}: ${seconds.toFixed(2)} s, other writes waited at most ${(await writes).toFixed(0)} ms`);
}

/** Writes records over HTTP, one after another. @returns the longest time that a write took, in milliseconds */
async function writeWhile(isRunning: () => boolean): Promise<number> {
  let longestMs = 0;
  while (isRunning()) {
    const started = performance.now();
    const body = JSON.stringify({ topic: 'other', partition: 0, message: 'x' });
    const response = await fetch(processes.url(1, '/produce'), { method: 'POST', body, headers: { 'content-type': 'application/json' } });
    if (response.status !== 200) throw new Error(`POST /produce returned ${response.status}: ${await response.text()}`);
    await response.arrayBuffer();
    longestMs = Math.max(longestMs, performance.now() - started);
    await pause(2);
  }
  return longestMs;
}

async function reportIdle(): Promise<void> {
  await pause(idleSeconds * 1000);
  const { residentMb, idleCpuPercent } = await measureIdle(cluster, idleSeconds / 2);
  console.log(`idle: ${residentMb.toFixed(0)} MB and ${idleCpuPercent.toFixed(1)} % of a core per broker`);
}

/** Stops all brokers at the same time, and starts them until all are ready. */
async function restart(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  const stopping = performance.now();
  await Promise.all(processes.ids.map((id) => processes.kill(id, signal)));
  const starting = performance.now();
  for (const id of processes.ids) processes.startBroker(id);
  await processes.waitUntilReady(processes.ids, 300_000);
  const [stopSeconds, startSeconds] = [(starting - stopping) / 1000, (performance.now() - starting) / 1000];
  console.log(`${signal}: stopped in ${stopSeconds.toFixed(2)} s, all brokers ready after ${startSeconds.toFixed(2)} s`);
}

async function deleteMany(): Promise<void> {
  const client = newClient();
  try {
    const request = { topics: [{ name: 'many', topicId: zeroUuid }], topicNames: ['many'], timeoutMs: 60_000 };
    const { responses } = await client.send(firstAddressOf(cluster.bootstrap), deleteTopics, request, { timeoutMs: 60_000 });
    if (responses[0]!.errorCode !== 'NONE') throw new Error(`deleting the topic failed: ${responses[0]!.errorCode}`);
  } finally {
    client.close();
  }
}
