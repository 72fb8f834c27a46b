import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '#platform';
import { missingPrograms, thirdParty } from '../../compatibility/clients/installed.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { longestPause, percentile } from '../../support/load/pauses.ts';
import { testSeed } from '../../support/seed.ts';
import { ChaosCluster } from './cluster.ts';
import { waitUntilInSync } from './in-sync.ts';
import { type MeasuredClient, startClients } from './pause-clients.ts';
import { formatTable } from './table.ts';

const usage = `usage: npm run campaign pause -- [--kills 100] [--seed N] [--against kafka] [--most MS]
Repeatedly kills one of three brokers with kill -9, under load with default settings. Measures how long each client waits for its next
acknowledgement with acks=all. Restarts the broker, and waits until all replicas are in sync before the next kill.
  --kills N         number of kills (100)
  --seed N          seed for the targets and times of the kills
  --against kafka   test Apache Kafka instead; needs npm run test:install
  --most MS         fail if the p99 of any client is higher (3000; no limit for Kafka)`;

const topicName = 'pause';
/** How long a client may wait for an acknowledgement after a kill before the test fails. */
const acknowledgementTimeoutMs = 60_000;

interface Kill {
  readonly role: string;
  /** The time that each client waited for an acknowledgement, in milliseconds. */
  readonly pauses: ReadonlyMap<string, number>;
}

const { values } = parseArgs({
  options: {
    kills: { type: 'string' },
    seed: { type: 'string' },
    against: { type: 'string' },
    most: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const killCount = Number(values.kills ?? 100);
const seed = Number(values.seed ?? testSeed);
const testedSystem = values.against ?? 'ours';
const maxP99Ms = Number(values.most ?? (testedSystem === 'kafka' ? Number.POSITIVE_INFINITY : 3_000));

if (
  values.help ||
  !(killCount >= 1) ||
  !Number.isSafeInteger(seed) ||
  !(maxP99Ms > 0) ||
  (testedSystem !== 'ours' && testedSystem !== 'kafka')
) {
  console.log(usage);
  process.exitCode = values.help ? 0 : 2;
} else if (testedSystem === 'kafka' && thirdParty.kafkaTools === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exitCode = 2;
} else {
  // Some client libraries keep reconnecting to stopped brokers, which would keep this process alive. Exit explicitly.
  process.exit(await measurePauses(testedSystem));
}

async function measurePauses(system: 'ours' | 'kafka'): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'pause-'));
  const random = new SeededRandom(seed);
  const cluster = await ChaosCluster.prepare({ brokers: 3, directory, against: system, hasDefaultSettings: true });
  let isStopped = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => (isStopped = true));
  process.on('exit', () => cluster.killAllProcesses());
  console.log(`${cluster.name}, seed ${seed}`);
  const client = new KafkaClient(cluster.bootstrap, 2_000);
  const done: Kill[] = [];
  try {
    for (const id of cluster.ids) await cluster.start(id);
    await cluster.waitUntilReady();
    const created = await client.createTopic(topicName, 1);
    if (created !== 'NONE') throw new Error(`cannot create topic ${topicName}: ${created}`);
    await waitUntilAllInSync(cluster);
    const clients = startClients(cluster, topicName);
    await waitForAcknowledgements(clients, performance.now());
    while (done.length < killCount && !isStopped) {
      done.push(await killAndMeasure(cluster, client, clients, random));
      const { role, pauses } = done.at(-1)!;
      console.log(`${done.length}: ${role}: ${[...pauses].map(([name, ms]) => `${name} ${Math.round(ms)} ms`).join(', ')}`);
    }
    await Promise.all(clients.map((each) => each.stop()));
  } finally {
    client.close();
    await cluster.stop({ keep: false });
    rmSync(directory, { recursive: true, force: true });
  }
  const summary = summarize(done);
  console.log(`\n${cluster.name}: ${done.length} kills, milliseconds from the kill to the next acknowledgement\n${summary.table}`);
  const isFastEnough = summary.worstP99 <= maxP99Ms;
  if (!isFastEnough) console.log(`\nFAILED: a p99 is above ${maxP99Ms} ms`);
  return isFastEnough && !isStopped ? 0 : 1;
}

async function killAndMeasure(
  cluster: ChaosCluster,
  client: KafkaClient,
  clients: readonly MeasuredClient[],
  random: SeededRandom,
): Promise<Kill> {
  await sleep(200 + random.below(2_000));
  await client.refresh();
  const leader = client.partitionsOf(topicName)[0]!.leader;
  const controller = await client.controller();
  const draw = random.below(10);
  // Usually kill the partition leader, because clients must then wait for a new leader. Sometimes kill the controller or a random broker.
  const id = draw < 6 ? leader : draw < 8 ? controller : cluster.ids[random.below(cluster.ids.length)]!;
  const roles = [id === leader ? 'leader' : '', id === controller ? 'controller' : ''].filter((role) => role !== '');

  const killedAt = performance.now();
  await cluster.kill(id);
  await waitForAcknowledgements(clients, performance.now());
  await cluster.start(id);
  await cluster.waitUntilReady([id]);
  await waitUntilAllInSync(cluster);
  await waitForAcknowledgements(clients, performance.now());
  const until = performance.now();
  const pauses = new Map(clients.map(({ name, acknowledgements }) => [name, longestPause(acknowledgements, killedAt, until)]));
  for (const { acknowledgements } of clients) acknowledgements.splice(0, acknowledgements.length - 1);
  return { role: roles.length === 0 ? 'another' : roles.join(' and '), pauses };
}

/** Waits until each client has received an acknowledgement after `since`. */
async function waitForAcknowledgements(clients: readonly MeasuredClient[], since: number): Promise<void> {
  while (!clients.every(({ acknowledgements }) => (acknowledgements.at(-1) ?? 0) > since)) {
    if (performance.now() - since > acknowledgementTimeoutMs) {
      const silent = clients.filter(({ acknowledgements }) => (acknowledgements.at(-1) ?? 0) <= since).map(({ name }) => name);
      throw new Error(`no acknowledgement within ${acknowledgementTimeoutMs / 1000} s for these clients: ${silent.join(', ')}`);
    }
    await sleep(10);
  }
}

async function waitUntilAllInSync(cluster: ChaosCluster): Promise<void> {
  const syncResult = await waitUntilInSync({ cluster, topic: topicName, partitions: 1 }, acknowledgementTimeoutMs);
  if (typeof syncResult === 'string') throw new Error(`replicas are not in sync after ${acknowledgementTimeoutMs / 1000} s: ${syncResult}`);
}

/** Formats a table with percentiles of the pauses of each client, by the role of the killed broker. */
function summarize(kills: readonly Kill[]): { table: string; worstP99: number } {
  const clients = [...new Set(kills.flatMap(({ pauses }) => [...pauses.keys()]))];
  const roles = [...new Set(kills.map(({ role }) => role))].sort();
  const rows: string[][] = [['client', 'killed', 'kills', 'p50', 'p99', 'max']];
  let worstP99 = 0;
  for (const client of clients) {
    for (const selectedRole of [undefined, ...roles]) {
      const chosen = kills.filter(({ role }) => selectedRole === undefined || role === selectedRole);
      const values = chosen.flatMap(({ pauses }) => pauses.get(client) ?? []);
      const figures = [percentile(values, 50), percentile(values, 99), Math.max(...values)];
      if (selectedRole === undefined) worstP99 = Math.max(worstP99, figures[1]!);
      rows.push([client, selectedRole ?? 'all', String(values.length), ...figures.map((ms) => String(Math.round(ms)))]);
    }
  }
  return { table: formatTable(rows), worstP99 };
}
