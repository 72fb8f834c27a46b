import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { batchesIn } from '#protocol';
import { gatherText } from '../../compatibility/clients/local-text.ts';
import { freePorts } from '../../support/ports.ts';
import { collectOutput, run } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const usage = `usage: npm run campaign retention -- [--minutes 5]
Starts a cluster with npm start. kcat writes text files of this machine to a topic with small segments and retention.bytes. Two consumers keep
reading the oldest records, one with kcat and one over HTTP. Meanwhile, broker 3 gets an empty disk. At the end, every partition must be
online, and all replicas must be identical above the highest log start offset.`;

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '5' }, help: { type: 'boolean' } } });
const durationMs = Number(values.minutes) * 60_000;
if (values.help || !(durationMs > 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

const mebibyte = 1024 * 1024;
const bytesPerSecond = 10 * mebibyte;
const brokerIds = [1, 2, 3];
const partitionIds = [0, 1, 2];
const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-retention-'));
const [port] = (await freePorts(brokerIds.length)) as [number];
const kcatArguments = ['-b', `localhost:${port}`, '-t', 'text'];
const text = readFileSync(gatherText(50 * mebibyte, 1, directory).parts[0]!);

interface PartitionState {
  readonly leader: number | null;
  readonly isr: readonly number[];
  readonly earliestOffset: number;
  readonly latestOffset: number;
}

const settings = ['log.retention.check.interval.ms=200', 'log.segment.delete.delay.ms=0'].map((setting) => `--config=${setting}`);
const cluster = spawn('npm', ['start', '--', `--port=${port}`, `--data=${directory}`, ...settings], { detached: true });
const [stdout, stderr] = [collectOutput(cluster, 'stdout'), collectOutput(cluster, 'stderr')];
// Like Ctrl-C in a terminal, the signal must reach the child process of npm.
const stopCluster = () => cluster.exitCode === null && cluster.signalCode === null && process.kill(-cluster.pid!, 'SIGINT');
process.on('exit', stopCluster);
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

await until(() => stdout().includes('are ready'), { forMs: 120_000, details: stderr });
// Together, the partitions keep more records than the tail cache, so the oldest ones are read from files.
const topicSettings = { 'segment.bytes': mebibyte, 'retention.bytes': 25 * mebibyte };
await ask('POST', '/v1/topics', { name: 'text', partitions: partitionIds.length, config: topicSettings });
const endTime = performance.now() + durationMs;
const isRunning = () => performance.now() < endTime;
const [written, overHttp, withKcat] = await Promise.all([write(), readOverHttp(), readWithKcat(), replaceDisk(3)]);
console.log(`wrote ${Math.round(written / 1e6)} MB; read ${overHttp} old records over HTTP and ${withKcat} with kcat`);
assert(overHttp > 0 && withKcat > 0, 'a consumer has read no records');

let partitions: PartitionState[] = [];
const isOnline = ({ leader, isr }: PartitionState) => leader !== null && isr.length === brokerIds.length;
await until(
  async () => {
    ({ partitions } = await ask<{ partitions: PartitionState[] }>('GET', '/v1/topics/text/partitions'));
    return partitions.every(isOnline);
  },
  { forMs: 60_000, details: () => `${JSON.stringify(partitions)}\n${stderr()}` },
);
stopCluster();
await once(cluster, 'close');
assert.doesNotMatch(stderr(), /is corrupt/);
for (const partition of partitionIds) compareReplicas(partition, partitions[partition]!);
rmSync(directory, { recursive: true });
console.log('every partition is online, and all replicas are identical');

async function ask<Body>(method: string, path: string, body?: unknown): Promise<Body> {
  const response = await fetch(`http://localhost:${port}${path}`, {
    method,
    ...(body !== undefined && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
  });
  const content = await response.text();
  assert(response.ok, `${method} ${path}: ${response.status} ${content}`);
  return JSON.parse(content || 'null');
}

/** Writes the text again and again, one record per line. @returns the number of bytes */
async function write(): Promise<number> {
  const kcat: ChildProcess = spawn('kcat', ['-P', ...kcatArguments, '-X', 'enable.idempotence=true'], {
    stdio: ['pipe', 'inherit', 'pipe'],
  });
  const errors = collectOutput(kcat, 'stderr');
  const closed = once(kcat, 'close');
  let bytes = 0;
  while (isRunning()) {
    const start = bytes % text.length;
    const chunk = text.subarray(start, start + bytesPerSecond / 10);
    await Promise.all([new Promise((resolve) => kcat.stdin!.write(chunk, resolve)), sleep(100)]);
    bytes += chunk.length;
  }
  kcat.stdin!.end();
  assert.equal((await closed)[0], 0, `kcat could not write all records: ${errors()}`);
  return bytes;
}

/** Reads three pages from the oldest offset, again and again. @returns the number of records */
async function readOverHttp(): Promise<number> {
  let count = 0;
  while (isRunning()) {
    let path = '/v1/topics/text/records?from=earliest&limit=1000&value=text';
    for (let page = 0; page < 3; page++) {
      const response = await fetch(`http://localhost:${port}${path}`);
      const content = await response.text();
      // A partition has no leader for a moment when a broker stops.
      if (response.status === 503) break;
      assert(response.ok, `GET ${path}: ${response.status} ${content}`);
      const { records, next } = JSON.parse(content) as { records: unknown[]; next: string };
      count += records.length;
      path = next;
      await sleep(50);
    }
  }
  return count;
}

/** Reads some megabytes from the oldest offset, again and again. @returns the number of records */
async function readWithKcat(): Promise<number> {
  const args = ['-C', ...kcatArguments, '-o', 'beginning', '-e', '-f', '.', '-X', 'auto.offset.reset=earliest'];
  let count = 0;
  while (isRunning()) {
    // Kill kcat instead of using `-c`, because it can hang on exit (probably librdkafka issue 4514).
    count += (await run('kcat', [...args, '-X', 'check.crcs=true'], { killAfterBytes: 100_000 })).stdout.length;
    await sleep(200);
  }
  return count;
}

async function replaceDisk(id: number): Promise<void> {
  await sleep(durationMs / 2);
  await ask('PUT', `/v1/faults/${id}`, { state: 'stopped' });
  const data = join(directory, String(id));
  await until(() => readdirSync(data).includes('.kafka_cleanshutdown'), { forMs: 60_000, details: stderr });
  rmSync(data, { recursive: true, maxRetries: 5 });
  await ask('PUT', `/v1/faults/${id}`, { state: 'running' });
  console.log(`broker ${id} has restarted with an empty disk`);
}

/** Compares the log files of the stopped brokers. */
function compareReplicas(partition: number, { latestOffset }: PartitionState): void {
  const logs = brokerIds.map((id) => {
    const path = join(directory, String(id), `text-${partition}`);
    const segments = readdirSync(path).filter((name) => name.endsWith('.log'));
    return Buffer.concat(segments.sort().map((name) => readFileSync(join(path, name))));
  });
  const start = logs.map((log) => batchesIn(log).next().value!.baseOffset).reduce((a, b) => (a > b ? a : b));
  const replicas = logs.map((log) => {
    const batches = [...batchesIn(log)].filter(({ baseOffset }) => baseOffset >= start);
    const checksum = createHash('sha256').update(log.subarray(batches[0]!.position)).digest('hex');
    return { end: batches.at(-1)!.lastOffset + 1n, checksum };
  });
  assert(start > 0n, `retention has deleted nothing from text-${partition}; run for a longer time`);
  for (const replica of replicas) assert.deepEqual(replica, { end: BigInt(latestOffset), checksum: replicas[0]!.checksum });
  console.log(`text-${partition}: offsets ${start} to ${latestOffset} are identical on ${replicas.length} brokers`);
}
