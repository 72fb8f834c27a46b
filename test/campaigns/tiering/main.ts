import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { crc32 } from 'node:zlib';
import { buildRecordBatch } from '#protocol';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import buildTestProgram from '../../../packaging/test-program.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { peakResidentMegabytes } from '../../support/memory.ts';
import { MetricsPage } from '../../support/metrics-page.ts';
import { startObjectServer } from '../../support/object-servers.ts';
import { until } from '../../support/until.ts';
import { readers } from './readers.ts';

const usage = `usage: npm run campaign tiering -- [--megabytes 5000] [--server minio|seaweedfs]
Writes a tiered topic to three brokers with 256 MiB of memory each. They keep a tenth of it on their disks, and the S3 server has all of it.
Java, kcat and HTTP then read it from its first offset. Meanwhile, a leader is killed, and another broker gets an empty disk and leads again.
Checks the checksums, the peak memory, the size of the local logs, and that the new replica has copied only the local records.`;

const { values } = parseArgs({
  options: { megabytes: { type: 'string', default: '5000' }, server: { type: 'string', default: 'minio' }, help: { type: 'boolean' } },
});
const { server: serverKind } = values;
if (values.help || !(Number(values.megabytes) >= 100) || (serverKind !== 'minio' && serverKind !== 'seaweedfs')) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

const mebibyte = 1024 * 1024;
const memoryMebibytes = 256;
const topic = 'archive';
const partitions = [0, 1, 2];
const valueBytes = 20_000;
const recordsPerBatch = 25;
const batchBytes = valueBytes * recordsPerBatch;
const batchesPerPartition = Math.ceil((Number(values.megabytes) * 1e6) / batchBytes / partitions.length);
const count = batchesPerPartition * recordsPerBatch * partitions.length;
const totalBytes = count * valueBytes;
/** For all partitions of a broker together. */
const localRetentionBytes = totalBytes / 10;
const segmentBytes = Math.max(mebibyte, Math.round(localRetentionBytes / partitions.length / 10));
/** Retention deletes only whole segments. */
const maxLocalBytes = 1.01 * localRetentionBytes + partitions.length * segmentBytes;
/** The campaign fails if nothing is written or read for this long. */
const stallMs = 180_000;

const startedAt = performance.now();
const megabytes = (bytes: number) => `${Math.round(bytes / 1e6)} MB`;
const say = (line: string) => console.log(`${String(Math.round((performance.now() - startedAt) / 1000)).padStart(4)} s  ${line}`);

/** The CRC-32 of the values of each partition, in their order. A value starts with its partition. */
class Checksums {
  readonly crcs = partitions.map(() => 0);
  bytes = 0;

  add(value: Buffer): void {
    const partition = Number(value.toString('latin1', 0, 1));
    this.crcs[partition] = crc32(value, this.crcs[partition]);
    this.bytes += value.length;
  }
}

// Users run the bundle, which needs less memory than the sources.
process.on('exit', await buildTestProgram());
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
const server = await startObjectServer(serverKind);
const settings = [
  `memory.max.bytes=${memoryMebibytes * mebibyte}`,
  'bucket.upload.interval.ms=1000',
  'log.retention.check.interval.ms=500',
];
const brokers = await BrokerProcesses.start(3, {
  program: process.env['TEST_PROGRAM']!,
  args: [`--bucket=${server.url}/tiering`, ...settings.map((setting) => `--config=${setting}`)],
  launch: () => ({ nodeArgs: [], env: server.environment }),
  logsToFiles: true,
});
process.on('exit', () => {
  for (const id of brokers.ids) void brokers.kill(id);
});
const clients = await LoadClients.connect(brokers.bootstrap, undefined);
const client = clients.createKafkaClient();
const written = new Checksums();
const readings = Object.entries(readers).map(([name, read]) => ({ name, read, checksums: new Checksums() }));
const peakMebibytes = new Map<number, number>();
let peakLocalBytes = 0;
/** The readers pause at this size, so that each fault happens while all of them have records left. */
let readLimitBytes = 0;

let isPassed = false;
try {
  await Promise.race([runCampaign(), reportProgress()]);
  isPassed = true;
} catch (error) {
  console.error(error);
  console.error(`The data and the logs of the brokers are in ${brokers.directory}`);
}
await brokers.stop({ keep: !isPassed }).finally(() => server.stop());
process.exit(isPassed ? 0 : 1);

async function runCampaign(): Promise<void> {
  await write();
  await waitForLocalBytes(maxLocalBytes);
  say(`wrote ${megabytes(written.bytes)}; the brokers keep ${brokers.ids.map((id) => megabytes(localBytesOf(id))).join(', ')}`);
  await Promise.all([...readings.map(read), causeFaults()]);
  await waitForLocalBytes(maxLocalBytes);
  for (const id of brokers.ids) notePeakMemory(id);
  say(`peak memory: ${Array.from(peakMebibytes, ([id, peak]) => `broker ${id} ${Math.round(peak)} MiB`).join(', ')}`);
  say(`largest local logs of a broker: ${megabytes(peakLocalBytes)}, with a retention of ${megabytes(localRetentionBytes)}`);
  assert(Math.max(...peakMebibytes.values()) <= memoryMebibytes, `a broker has used more than ${memoryMebibytes} MiB`);
  say('all readers have the right checksums');
}

async function write(): Promise<void> {
  const configs = {
    'remote.storage.enable': 'true',
    'local.retention.bytes': String(Math.round(localRetentionBytes / partitions.length)),
    'segment.bytes': String(segmentBytes),
    'file.delete.delay.ms': '0',
  };
  assert.equal(await client.createTopic(topic, partitions.length, configs), 'NONE');
  await until(async () => (await findLeaders()).length === partitions.length, { forMs: stallMs });
  const text = Buffer.from(randomBytes(mebibyte).toString('base64'));
  const { producerId, producerEpoch } = await retry(() => client.initProducerId());
  const writeBatch = async (partition: number, baseSequence: number) => {
    const records = Array.from({ length: recordsPerBatch }, (_, index) => {
      const start = Math.floor(Math.random() * (text.length - valueBytes));
      const value = Buffer.from(text.subarray(start, start + valueBytes));
      value.write(`${partition} ${baseSequence + index} `);
      written.add(value);
      return { value };
    });
    const batch = buildRecordBatch({ records, timestamp: Date.now(), producerId, producerEpoch, baseSequence });
    await retry(() => client.produce(topic, partition, batch));
  };
  for (let batch = 0; batch < batchesPerPartition; batch++) {
    await Promise.all(partitions.map((partition) => writeBatch(partition, batch * recordsPerBatch)));
    // Producers never wait for the bucket, so one that is faster than the upload would fill the disks.
    if (batch % 4 === 0) await waitForLocalBytes(maxLocalBytes + Math.max(localRetentionBytes / 2, 20e6));
  }
}

/** Repeats an idempotent request until it succeeds. A busy machine can cause elections. */
async function retry<Response extends { errorCode: string }>(send: () => Promise<Response>): Promise<Response> {
  for (;;) {
    const response = await send().catch(String);
    if (typeof response !== 'string' && response.errorCode === 'NONE') return response;
    say(`retrying after ${typeof response === 'string' ? response : response.errorCode}`);
    await sleep(500);
    await client.refresh().catch(String);
  }
}

async function read({ name, read: readValues, checksums }: (typeof readings)[number]): Promise<void> {
  for await (const value of readValues({ bootstrap: brokers.bootstrap, topic, count, aheadBytes: Math.min(totalBytes / 10, 200e6) })) {
    checksums.add(value);
    while (checksums.bytes >= readLimitBytes) await sleep(50);
  }
  assert.deepEqual(checksums, written, `${name} has read other records`);
  say(`${name} has read ${megabytes(checksums.bytes)} with the right checksums`);
}

async function causeFaults(): Promise<void> {
  const readUpTo = async (share: number) => {
    readLimitBytes = share * totalBytes;
    while (readings.some(({ checksums }) => checksums.bytes < readLimitBytes)) await sleep(50);
  };
  const kill = async (id: number) => {
    notePeakMemory(id);
    await brokers.kill(id);
  };
  await readUpTo(0.2);
  const [leader] = (await findLeaders()) as [number];
  await kill(leader);
  say(`killed broker ${leader}, the leader of ${topic}-0`);
  await Promise.all([readUpTo(0.4), until(async () => ((await findLeaders())[0] ?? leader) !== leader, { forMs: stallMs })]);
  brokers.startBroker(leader);
  await waitUntilInSync(leader);
  const replaced = client.partitionsOf(topic).find(({ replicas }) => replicas[0] !== leader)!.replicas[0]!;
  await kill(replaced);
  rmSync(brokers.dataDirectoryOf(replaced), { recursive: true });
  brokers.startBroker(replaced);
  say(`broker ${replaced} has an empty disk`);
  await Promise.all([readUpTo(0.6), waitUntilInSync(replaced)]);
  const copiedBytes = await readCopiedBytes(replaced);
  say(`broker ${replaced} is in sync, and has copied ${megabytes(copiedBytes)}`);
  assert(copiedBytes >= localRetentionBytes / 2 && copiedBytes <= maxLocalBytes, 'the new replica must copy exactly the local records');
  const leadsAgain = async () => {
    await clients.cluster.send('controller', electLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 10_000 }).catch(String);
    return (await findLeaders()).includes(replaced);
  };
  await until(leadsAgain, { forMs: stallMs });
  say(`broker ${replaced} leads a partition`);
  readLimitBytes = Number.POSITIVE_INFINITY;
}

/** The leaders of the partitions; empty while one of them has none. */
async function findLeaders(): Promise<number[]> {
  await client.refresh().catch(String);
  const leaders = client.partitionsOf(topic).map(({ leader }) => leader);
  return leaders.includes(-1) ? [] : leaders;
}

async function waitUntilInSync(restarted: number): Promise<void> {
  await brokers.waitUntilReady([restarted], stallMs, ({ votes }) => votes);
  await brokers.waitUntilInSync();
  const isInSync = async () => (await findLeaders()).length > 0 && client.partitionsOf(topic).every(({ isr }) => isr.length === 3);
  await until(isInSync, { forMs: stallMs });
}

async function readCopiedBytes(id: number): Promise<number> {
  const { samples } = new MetricsPage(await (await fetch(brokers.url(id, '/metrics'))).text());
  const name = 'kafka_server_brokertopicmetrics_replicationbytesin_total';
  return samples.find((sample) => sample.name === name && sample.labels['topic'] === topic)?.value ?? 0;
}

/** The size of all files of the topic on a broker. */
function localBytesOf(id: number): number {
  const directories = partitions.map((partition) => join(brokers.dataDirectoryOf(id), `${topic}-${partition}`)).filter(existsSync);
  const paths = directories.flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)));
  const bytes = paths.reduce((sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0);
  peakLocalBytes = Math.max(peakLocalBytes, bytes);
  return bytes;
}

function waitForLocalBytes(maxBytes: number): Promise<void> {
  const details = () => `the local logs have ${brokers.ids.map(localBytesOf).map(megabytes)}, but should have ${megabytes(maxBytes)}`;
  return until(() => brokers.ids.every((id) => localBytesOf(id) <= maxBytes), { forMs: stallMs / 2, details });
}

function notePeakMemory(id: number): void {
  peakMebibytes.set(id, Math.max(peakMebibytes.get(id) ?? 0, peakResidentMegabytes(brokers.pid(id))));
}

/** Never resolves. @throws if the campaign stalls */
async function reportProgress(): Promise<never> {
  for (let last = { line: '', at: performance.now() }; ;) {
    await sleep(10_000);
    const amounts = [{ name: 'written', checksums: written }, ...readings].map(
      ({ name, checksums }) => `${name} ${megabytes(checksums.bytes)}`,
    );
    const line = amounts.join(', ');
    const running = brokers.ids.filter((id) => brokers.isRunning(id));
    for (const id of running) notePeakMemory(id);
    const localBytes = Math.max(...running.map(localBytesOf));
    say(`${line}; local ${megabytes(localBytes)}; peak memory ${Math.round(Math.max(...peakMebibytes.values()))} MiB`);
    if (line !== last.line) last = { line, at: performance.now() };
    assert(performance.now() - last.at < stallMs, 'nothing was written or read for too long');
  }
}
