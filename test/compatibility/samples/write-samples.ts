/** `npm run samples`: writes the samples of the version in package.json. See README.md. */
import assert from 'node:assert/strict';
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import kafkajs from 'kafkajs';
import { commitAsNonMember, scramMechanisms, setPassword } from '#admin';
import { encodeEntry } from '#bucket/format.ts';
import { createTopic } from '#client';
import { startCluster } from '#embed';
import { nodePlatform } from '#platform';
import { ownFiles } from '#storage';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { archiveOf, bucketKey, fullEntry, lastValue, readFiles, type SampleName, schema, settings, user, type Written } from './samples.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
const { clock, random } = nodePlatform();
const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;

if ((await runSuccessfully('git', ['tag', '--list', `v${version}`], { cwd: root })).trim() !== '') {
  console.error(`Version ${version} has a tag, so its samples must not change. Set the next version in package.json first.`);
  process.exit(1);
}
const work = mkdtempSync(join(tmpdir(), 'samples-'));
try {
  await writeBrokerSamples();
  await writeSnapshot();
  mkdirSync(join(import.meta.dirname, version), { recursive: true });
  for (const sample of ['stopped', 'killed', 'bucket', 'snapshot'] as const) await pack(sample);
  const written: Written = { atMs: clock.now(), bucketEntry: (await clock.scheduler.run(encodeEntry(fullEntry))).toString('base64') };
  writeFileSync(join(import.meta.dirname, version, 'written.json'), `${JSON.stringify(written, undefined, 2)}\n`);
  console.log(`Wrote test/compatibility/samples/${version}.`);
} finally {
  rmSync(work, { recursive: true });
}
// The producers with open transactions are still connected.
process.exit(0);

/** Runs one broker three times: until a clean shutdown, until a kill, and with a bucket. */
async function writeBrokerSamples(): Promise<void> {
  const args = Object.entries(settings).map(([name, value]) => `--config=${name}=${value}`);
  await using broker = await BrokerProcesses.start(1, { args });
  const data = broker.dataDirectoryOf(1);
  const restart = () => {
    broker.startBroker(1);
    return broker.waitUntilReady();
  };
  await fill(broker.bootstrap);
  assert.equal(await broker.kill(1, 'SIGTERM'), 0);
  cpSync(data, join(work, 'stopped'), { recursive: true });

  await restart();
  await append(broker.bootstrap, [lastValue], 2n);
  await broker.kill(1, 'SIGKILL');
  cpSync(data, join(work, 'killed'), { recursive: true });
  // Remove the appends that have had no fsync, as a power failure does. The broker may have written them before the kill.
  for (const log of globSync('{orders,__consumer_offsets}-0/*.log', { cwd: join(work, 'killed') }))
    truncateSync(join(work, 'killed', log), statSync(join(work, 'stopped', log)).size);
  assert.deepEqual(findFilesWith('killed', lastValue), [ownFiles.journal[0]]);

  writeFileSync(join(work, 'key'), bucketKey);
  args.push(`--bucket=${pathToFileURL(join(work, 'bucket'))}`, `--bucket-key-file=${join(work, 'key')}`);
  await restart();
  // A clean shutdown uploads all records.
  assert.equal(await broker.kill(1, 'SIGTERM'), 0);
  assert.deepEqual(findFilesWith('bucket', lastValue), []);
}

async function writeSnapshot(): Promise<void> {
  await using cluster = await startCluster({ config: settings });
  await fill(cluster.bootstrap);
  await cluster.snapshot(join(work, 'snapshot'));
}

/** Creates a user, a schema, records and a committed offset. Aborts one transaction, commits one, and leaves one open. */
async function fill(bootstrap: string): Promise<void> {
  const clients = await LoadClients.connect(bootstrap, undefined);
  const { cluster } = clients;
  await setPassword(cluster, { user: user.name, password: user.password, mechanisms: scramMechanisms, iterations: 4096, random });
  for (const name of ['orders', 'payments']) await createTopic(cluster, { name, partitions: 1 });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ schema }) };
  assert.equal((await fetch(`http://${bootstrap}/subjects/orders-value/versions`, request)).status, 200);
  await append(bootstrap, ['first', 'second'], 1n);
  const producer = clients.createKafkaJs().producer({ transactionalId: 'checkout', transactionTimeout: 900_000, createPartitioner });
  await producer.connect();
  for (const value of ['aborted', 'committed', 'open']) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'payments', messages: [{ value }] });
    if (value === 'aborted') await transaction.abort();
    if (value === 'committed') await transaction.commit();
  }
  clients.close();
}

/** Appends records to the topic `orders`, and commits an offset of the group `billing`. */
async function append(bootstrap: string, values: readonly string[], offset: bigint): Promise<void> {
  const clients = await LoadClients.connect(bootstrap, undefined);
  const producer = clients.createKafkaJs().producer({ createPartitioner });
  await producer.connect();
  await producer.send({ topic: 'orders', messages: values.map((value) => ({ value })) });
  await producer.disconnect();
  await commitAsNonMember(clients.cluster, 'billing', [{ topic: 'orders', partition: 0, offset }]);
  clients.close();
}

/** Uses an archive, because Git would lose empty directories and file modes, and ignores `.log` files. */
async function pack(sample: SampleName): Promise<void> {
  const directory = join(work, sample);
  // The first two files have only random bytes, and the third one names this machine.
  for (const name of [ownFiles.ballast, ownFiles.diskProbe, '.lock-holder'])
    for (const parent of ['', '1']) rmSync(join(directory, parent, name), { force: true });
  // A short host name would also match other bytes.
  const names = [hostname()].filter((name) => name.length > 5 && name !== 'localhost');
  for (const text of [root, `${tmpdir()}/`, ...names]) assert.deepEqual(findFilesWith(sample, text), [], `${sample} contains ${text}`);
  await runSuccessfully('tar', ['-czf', archiveOf(version, sample), '--owner=0', '--group=0', '--numeric-owner', '-C', directory, '.']);
}

function findFilesWith(sample: SampleName, text: string): string[] {
  return [...readFiles(join(work, sample))].filter(([, bytes]) => bytes?.includes(text)).map(([name]) => name);
}
