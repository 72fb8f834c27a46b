import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { buildRecordBatch } from '#protocol';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { KafkaClient } from '../test/support/kafka-client.ts';
import { residentMegabytes } from '../test/support/memory.ts';
import { newClient } from './benchmarked-clusters.ts';
import type { MemoryLoad } from './memory-load.ts';

const usage = `npm run benchmark memory -- [--memory-mb 512] [--seconds 30] [--groups 10000] [--producers 20] [--unread 1000]
Starts one broker with memory.max.bytes. Producers send batches of 10 MB, connections request records without reading them, and /metrics is
scraped. Prints the resident memory of the broker, and the latency of a small client that produces and consumes one record at a time.
The exit code is 1 if the memory exceeds the limit or the p99 latency exceeds 1 s.`;

const { values } = parseArgs({
  options: {
    'memory-mb': { type: 'string', default: '512' },
    seconds: { type: 'string', default: '30' },
    groups: { type: 'string', default: '10000' },
    producers: { type: 'string', default: '20' },
    unread: { type: 'string', default: '1000' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const memoryMegabytes = Number(values['memory-mb']);
const batchBytes = 10_000_000;
const maxP99Ms = 1000;

const settings = {
  'memory.max.bytes': memoryMegabytes * 1024 * 1024,
  'message.max.bytes': 2 * batchBytes,
  'log.retention.check.interval.ms': 1000,
};
await using cluster = await BrokerProcesses.start(1, {
  args: ['--log-level=info', ...Object.entries(settings).map(([name, value]) => `--config=${name}=${value}`)],
});
const port = cluster.port(1);
const pid = cluster.pid(1);
const client = new KafkaClient(cluster.bootstrap, 120_000);
await client.createTopic('large', 4, { 'retention.bytes': '100000000', 'segment.bytes': '50000000' });
await client.createTopic('small', 1);
await client.refresh();
console.log(`idle: ${residentMegabytes(pid).toFixed(0)} MB`);
await commitOffsets(Number(values.groups));
console.log(`with ${values.groups} groups: ${residentMegabytes(pid).toFixed(0)} MB`);

const load: MemoryLoad = { port, producers: Number(values.producers), batchBytes, unreadConnections: Number(values.unread) };
const worker = new Worker(new URL('./memory-load.ts', import.meta.url), { workerData: load });
await once(worker, 'message');
worker.on('error', (error) => console.error(error));
const latencies: number[] = [];
let largestMegabytes = 0;
const endsAt = performance.now() + Number(values.seconds) * 1000;
while (performance.now() < endsAt) {
  const startedAt = performance.now();
  const { errorCode, baseOffset } = await client.produce(
    'small',
    0,
    buildRecordBatch({ records: [{ value: 'x' }], timestamp: Date.now() }),
  );
  if (errorCode !== 'NONE') throw new Error(`the small client could not produce a record: ${errorCode}\n${cluster.stderr(1).slice(-6000)}`);
  if ((await client.fetch('small', 0, baseOffset)).length === 0) throw new Error('the small client could not read its record');
  latencies.push(performance.now() - startedAt);
  largestMegabytes = Math.max(largestMegabytes, residentMegabytes(pid));
  await pause(20);
}
const peakMegabytes = process.platform === 'linux' ? peakResidentMegabytes(pid) : largestMegabytes;
const stored = await client.endOffset('large', 0);
await worker.terminate();
client.close();

latencies.sort((a, b) => a - b);
const [p50, p99, max] = [0.5, 0.99, 1].map((share) => latencies[Math.ceil(share * latencies.length) - 1]!);
console.log(`under load: at most ${peakMegabytes.toFixed(0)} MB of ${memoryMegabytes} MB; ${stored} large batches in partition 0`);
console.log(
  `small client: ${latencies.length} records, p50 ${p50!.toFixed(0)} ms, p99 ${p99!.toFixed(0)} ms, maximum ${max!.toFixed(0)} ms`,
);
process.exitCode = peakMegabytes > memoryMegabytes || p99! > maxP99Ms ? 1 : 0;

/** Creates groups by committing an offset for each of them. */
async function commitOffsets(groups: number): Promise<void> {
  const committing = newClient();
  const partitions = [{ partitionIndex: 0, committedOffset: 0n }];
  const commit = (id: number) =>
    committing.send(
      { host: 'localhost', port },
      offsetCommit,
      { groupId: `group-${id}`, memberId: '', topics: [{ name: 'small', partitions }] },
      { maxVersion: 8 },
    );
  while ((await client.coordinatorOf('group-0')) < 0) await pause(100); // creates __consumer_offsets
  while ((await commit(0)).topics[0]!.partitions[0]!.errorCode !== 'NONE') await pause(100);
  for (let id = 0; id < groups; id += 100) await Promise.all(Array.from({ length: 100 }, (_, index) => commit(id + index)));
  committing.close();
}

/** The highest resident memory of a process since it started. */
function peakResidentMegabytes(id: number): number {
  return Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))![1]) / 1024;
}
