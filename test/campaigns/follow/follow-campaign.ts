import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { reportSkipped } from '../../support/ci-notes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/until.ts';
import { followWithBrowser, hasChromium } from './browser-follower.ts';
import { type Follower, followWithCurl, followWithFetch } from './followers.ts';
import { nameOf, SteadyWriter } from './steady-writer.ts';

const partitions = 6;
/** How long a killed broker is down. */
const downMs = 2_000;
/** Maximum time until all clients have the last records. On a busy machine, they are slower than the writer. */
const catchUpTimeoutMs = 160_000;
/** How long to wait for duplicates after the last record. */
const duplicateWaitMs = 1_000;

export interface FollowOptions {
  /** Records per second. */
  readonly rate: number;
  /** Time before the first broker is killed, and after each one has returned. */
  readonly quietMs: number;
  readonly log: (line: string) => void;
}

export interface FollowResult {
  readonly written: number;
  readonly seconds: number;
  /** Number of records that each client has received, including duplicates. */
  readonly received: string;
  readonly problems: readonly string[];
}

/**
 * Writes to a topic at a fixed rate while each of three brokers is killed once. Chromium (if it is installed), fetch and curl follow the topic.
 */
export async function runFollowCampaign({ rate, quietMs, log }: FollowOptions): Promise<FollowResult> {
  const [pagePort] = (await freePorts(1)) as [number];
  const cluster = await BrokerProcesses.start(3, { args: ['--config', `http.allowed.origins=http://localhost:${pagePort}`] });
  const followers: Follower[] = [];
  const history = new History();
  const describeReceived = () => followers.map(({ name }) => `${name}: ${history.countRead(name)}`).join(', ');
  let writer: SteadyWriter | undefined;
  try {
    using client = new KafkaClient(cluster.bootstrap);
    await client.createTopic('orders', partitions, { 'min.insync.replicas': '2' });
    const brokers = cluster.ids.map((id) => cluster.url(id));
    followers.push(followWithFetch(brokers, history), followWithCurl(brokers, history));
    if (hasChromium) followers.push(await followWithBrowser(brokers, pagePort, history));
    else reportSkipped('EventSource in Chromium. Run npm run test:install.');
    writer = await SteadyWriter.start({ ports: cluster.ids.map((id) => cluster.port(id)), topic: 'orders', rate, history });
    const startedAt = performance.now();
    await sleep(quietMs);
    for (const id of cluster.ids) {
      await cluster.kill(id);
      log(`broker ${id} was killed; ${describeReceived()} records`);
      await sleep(downMs);
      cluster.startBroker(id);
      await cluster.waitUntilInSync();
      await sleep(quietMs);
    }
    await writer.stop();
    writer = undefined;
    const seconds = (performance.now() - startedAt) / 1000;
    const problems = await readLogs(client, { history, topic: 'orders', partitions, nameOf: (value) => nameOf(JSON.parse(String(value))) });
    const hasAll = ({ reader }: Follower) => history.finalEnds.every((end, partition) => (reader.positions[partition] ?? 0) >= end);
    // Ignore a timeout, because the checkers report a client that is behind.
    await until(() => followers.every(hasAll), { forMs: catchUpTimeoutMs }).catch(() => {});
    await sleep(duplicateWaitMs);
    problems.push(...followers.flatMap((follower) => follower.problems.slice(0, 10)), ...check(history));
    return { written: history.count('acknowledged'), seconds, received: describeReceived(), problems };
  } finally {
    await writer?.stop().catch(() => {});
    for (const follower of followers) await follower.stop();
    await cluster.stop();
  }
}
