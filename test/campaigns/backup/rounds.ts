import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Bucket } from '#bucket';
import { mainFile } from '#cli/testing.ts';
import { alterSettings, createTopic } from '#client';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { type ObjectServer, startObjectServer } from '../../support/object-servers.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { openServedBucket } from '../../support/served-bucket.ts';
import { until } from '../../support/until.ts';
import { partitionCount, shareGroups, topics, Workload } from './workload.ts';

/** A restore may lose the input of this time before the kill. */
const maxLossMs = 10_000;

/** `bucket.upload.interval.ms` keeps its default. */
const brokerConfigs = {
  'bucket.idle.interval.ms': 1000,
  // The members of the lost cluster expire soon.
  'group.share.min.session.timeout.ms': 6000,
  'group.share.session.timeout.ms': 6000,
  'group.share.min.heartbeat.interval.ms': 1000,
  'group.share.heartbeat.interval.ms': 1000,
  // On a busy machine, a slow broker must not cause an election.
  'broker.session.timeout.ms': 15_000,
  'controller.quorum.fetch.timeout.ms': 8000,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
};

/** A cluster with its clients. */
interface Generation {
  readonly brokers: BrokerProcesses;
  readonly history: History;
  readonly workload: Workload;
}

/**
 * @returns the loss of each round, in ms
 * @throws at the first problem. The data and the logs of the brokers then stay
 */
export async function runRounds(serverName: 'seaweedfs' | 'minio', count: number, report: (line: string) => void): Promise<number[]> {
  const server = await startObjectServer(serverName);
  try {
    return await new Rounds(server, await openServedBucket(server.url, server.environment), report).run(count);
  } finally {
    await server.stop();
  }
}

/** Loses and restores a cluster again and again, on one bucket. Each restored cluster of three is lost in the next round. */
class Rounds {
  readonly #url: string;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #bucket: Bucket;
  readonly #report: (line: string) => void;
  readonly #directory = mkdtempSync(join(tmpdir(), 'kafka-lite-backup-'));
  readonly #clusters: BrokerProcesses[] = [];
  readonly #workloads: Workload[] = [];

  constructor(server: ObjectServer, bucket: Bucket, report: (line: string) => void) {
    this.#url = server.url;
    this.#environment = server.environment;
    this.#bucket = bucket;
    this.#report = report;
  }

  async run(count: number): Promise<number[]> {
    const losses: number[] = [];
    try {
      let victim = await this.#startFirst();
      for (let round = 1; round <= count; round++) {
        const killedAt = await this.#destroy(victim);
        const clusters = await Promise.all([this.#restore(round, 3), this.#restore(round, 1)]);
        const { history } = victim;
        const lastSequence = await this.#bucket.findHead();
        const [three, one] = await Promise.all([
          this.#continue(clusters[0], history.copy(), killedAt),
          this.#continue(clusters[1], history.copy(), killedAt),
        ]);
        await one.workload[Symbol.asyncDispose]();
        await one.brokers.stop();
        await this.#waitForPointAfter(lastSequence);
        this.#report(`round ${round}: the three brokers have resumed the backup`);
        losses.push(Math.max(three.lossMs, one.lossMs));
        victim = three;
      }
    } catch (error) {
      this.#report(`the data and the logs of the brokers are in ${this.#directory}`);
      throw error;
    } finally {
      await Promise.all(this.#workloads.map((workload) => workload[Symbol.asyncDispose]()));
      this.#bucket.store.close();
      await Promise.all(this.#clusters.map((cluster) => cluster.stop({ keep: true })));
    }
    rmSync(this.#directory, { recursive: true });
    return losses;
  }

  async #startFirst(): Promise<Generation> {
    const brokers = await this.#prepare(mkdtempSync(join(this.#directory, 'first-')), 3);
    await start(brokers);
    const clients = await LoadClients.connect(brokers.bootstrap, undefined);
    const { cluster } = clients;
    for (const name of Object.values(topics)) await createTopic(cluster, { name, partitions: partitionCount });
    for (const name of shareGroups) await alterSettings(cluster, { kind: 'group', name }, { 'share.auto.offset.reset': 'earliest' });
    clients.close();
    const history = new History();
    const workload = this.#startWorkload(brokers, history);
    throwProblems((await workload.catchUp()).problems, 'the first cluster');
    return { brokers, history, workload };
  }

  /** Kills all brokers at a random moment, and deletes their disks. @returns the time of the kill */
  async #destroy({ brokers, workload }: Generation): Promise<number> {
    workload.hangWorker();
    // After one upload interval, the restore point shows all clients at work. A shorter input could never lose too much.
    await sleep(Math.max(5000, workload.startedAt + maxLossMs + 1000 - performance.now()) + Math.random() * 5000);
    const killedAt = performance.now();
    await Promise.all(brokers.ids.map((id) => brokers.kill(id)));
    await workload[Symbol.asyncDispose]();
    for (const id of brokers.ids) rmSync(brokers.dataDirectoryOf(id), { recursive: true });
    this.#report('killed three brokers, and deleted their disks');
    return killedAt;
  }

  async #restore(round: number, count: number): Promise<BrokerProcesses> {
    const directory = join(this.#directory, `round-${round}-as-${count}`);
    const args = [mainFile, 'restore', `--bucket=${this.#url}`, `--count=${count}`, `--data=${directory}`];
    await runSuccessfully(process.execPath, args, { env: this.#environment, timeoutMs: 180_000 });
    return this.#prepare(directory, count);
  }

  async #continue(brokers: BrokerProcesses, history: History, killedAt: number): Promise<Generation & { lossMs: number }> {
    const name = brokers.ids.length === 1 ? 'restored as one broker' : 'restored as three brokers';
    await start(brokers);
    using client = new KafkaClient(brokers.bootstrap);
    const reading = { history, topic: topics.input, partitions: partitionCount, mayBeTruncated: true };
    throwProblems(await readLogs(client, reading), name);
    const { lost } = history.rollBack({ failedAt: killedAt, maxLossMs });
    throwProblems(check(history), name);
    const workload = this.#startWorkload(brokers, history);
    const { processed, problems } = await workload.catchUp();
    throwProblems(problems, name);
    const lossMs = Math.max(0, ...lost.map(({ acknowledgedAt }) => killedAt - acknowledgedAt));
    const loss = `lost the last ${(lossMs / 1000).toFixed(1)} s of input (${lost.length} records)`;
    this.#report(`${name}: ${loss}; ${processed} records counted exactly once, nothing skipped`);
    return { brokers, history, workload, lossMs };
  }

  /** Only clusters of three back up. */
  async #prepare(directory: string, count: number): Promise<BrokerProcesses> {
    const configs = Object.entries(brokerConfigs).map(([name, value]) => `--config=${name}=${value}`);
    const args = count === 1 ? configs : [...configs, `--bucket=${this.#url}`];
    const launch = () => ({ nodeArgs: [], env: this.#environment });
    const brokers = await BrokerProcesses.prepare(count, { directory, args, launch, logsToFiles: true });
    this.#clusters.push(brokers);
    return brokers;
  }

  #startWorkload(brokers: BrokerProcesses, history: History): Workload {
    const workload = new Workload(brokers.bootstrap, history);
    this.#workloads.push(workload);
    return workload;
  }

  #waitForPointAfter(sequence: number): Promise<void> {
    const hasPoint = async () => (await this.#bucket.readEntry(await this.#bucket.findHead())).latestPoint.sequence > sequence;
    return until(hasPoint, { forMs: 60_000, details: () => 'the restored cluster has not written a restore point' });
  }
}

async function start(brokers: BrokerProcesses): Promise<void> {
  for (const id of brokers.ids) brokers.startBroker(id);
  await brokers.waitUntilReady(brokers.ids, 180_000, ({ votes, trouble }) => votes && (trouble === null || brokers.ids.length === 1));
}

function throwProblems(problems: readonly string[], cluster: string): void {
  if (problems.length > 0) throw new Error(`${cluster}: ${problems.length} problems\n${problems.slice(0, 20).join('\n')}`);
}
