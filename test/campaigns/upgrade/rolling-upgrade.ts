import { setTimeout as pause } from 'node:timers/promises';
import { type Cluster, commitAsNonMember, committedOffsets, createTopic, readMetadata } from '#client';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { MixedLoad } from '../../support/load/mixed-load.ts';

const brokers = 3;
const group = 'readers';
/** Small size limits, so that every version rolls log segments and writes metadata snapshots. */
const settings = ['--config', 'log.segment.bytes=1048576', '--config', 'metadata.log.max.record.bytes.between.snapshots=4096'];
const startTimeoutMs = 240_000;
const syncTimeoutMs = 240_000;

/** A version of kafka-lite-cluster to which the brokers are upgraded. */
export interface Version {
  readonly name: string;
  /** The script that Node runs. */
  readonly program: string;
}

export interface UpgradeOptions {
  /** The cluster starts with the first version. Then the brokers are upgraded to each next version, one at a time. */
  readonly versions: readonly [Version, ...Version[]];
  readonly seed: number;
  /** How long clients work between two restarts of brokers, in milliseconds. */
  readonly loadMs: number;
  progress(line: string): void;
}

export interface UpgradeReport {
  readonly acknowledged: number;
  /** The longest wait for an acknowledgement of each producer during each restart of a broker, in milliseconds. */
  readonly pauses: readonly number[];
  /** Problems found, one sentence each. */
  readonly problems: readonly string[];
  readonly cluster: BrokerProcesses;
}

/**
 * Upgrades or downgrades a cluster with rolling restarts under load. After each version, every record must exist exactly once, and must have
 * been processed. All topics and committed offsets of earlier versions must still exist.
 */
export async function runUpgrade(options: UpgradeOptions): Promise<UpgradeReport> {
  const [first, ...next] = options.versions;
  const upgraded = new Map<number, Version>();
  const versionOf = (id: number) => upgraded.get(id) ?? first;
  const cluster = await BrokerProcesses.prepare(brokers, {
    args: settings,
    logsToFiles: true,
    program: (id) => versionOf(id).program,
  });
  const problems: string[] = [];
  const pauses: number[] = [];
  let clients: LoadClients | undefined;
  let client: KafkaClient | undefined;
  try {
    for (const id of cluster.ids) cluster.startBroker(id);
    await cluster.waitUntilReady(cluster.ids, startTimeoutMs);
    clients = await LoadClients.connect(cluster.bootstrap, undefined);
    client = clients.createKafkaClient();
    const load = new MixedLoad(clients, options.seed);
    const marks = new VersionMarks(clients.cluster);
    const check = async (phase: string) => {
      const found = [...(await load.check()), ...(await marks.check())];
      problems.push(...found.map((problem) => `${phase}: ${problem}`));
    };
    await load.start();
    await pause(options.loadMs);
    await check(`at the start with ${first.name}`);
    for (const [index, version] of next.entries()) {
      const { name } = version;
      if (problems.length > 0) break;
      await load.resume();
      for (const id of cluster.ids) {
        // Measure only waits that the restart causes, and not the start of the load.
        await pause(options.loadMs);
        const startedAt = performance.now();
        const code = await cluster.kill(id, 'SIGTERM');
        if (code !== 0) problems.push(`broker ${id} exited with ${code} before the change to ${name}:\n${cluster.stderr(id).slice(-2000)}`);
        upgraded.set(id, version);
        cluster.startBroker(id);
        await cluster.waitUntilReady([id], startTimeoutMs);
        await untilInSync(client);
        await pause(options.loadMs);
        const longest = load.pausesSince(startedAt);
        pauses.push(...longest);
        options.progress(`broker ${id} runs ${name}; longest pause of a producer ${Math.round(Math.max(...longest))} ms; ${load.summary}`);
      }
      await check(`after the change from ${options.versions[index]!.name} to ${name}`);
    }
    await load.close();
    return { acknowledged: load.acknowledged, pauses, problems, cluster };
  } catch (error) {
    await cluster.stop({ keep: true }).catch(() => {});
    throw new Error(`the rolling upgrade with seed ${options.seed} was aborted by an error. Its data is in ${cluster.directory}`, {
      cause: error,
    });
  } finally {
    client?.close();
    clients?.close();
  }
}

/** Waits until all replicas are in the ISR, so that the next broker can be restarted. */
async function untilInSync(client: KafkaClient): Promise<void> {
  const deadline = Date.now() + syncTimeoutMs;
  for (;;) {
    await client.refresh().catch(() => {});
    const lacking = client.topics.filter((name) => !client.partitionsOf(name).every(({ isr }) => isr.length === brokers));
    if (lacking.length === 0) return;
    if (Date.now() > deadline) throw new Error(`some replicas of ${lacking} are still not in the ISR after ${syncTimeoutMs} ms`);
    await pause(50);
  }
}

/** A topic for each version, and a committed offset that each version increases by one. Later versions must find them. */
class VersionMarks {
  readonly #cluster: Cluster;
  #versions = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Checks the marks of earlier versions, and adds one. */
  async check(): Promise<string[]> {
    const { topics } = await readMetadata(this.#cluster, null);
    const names = Array.from({ length: this.#versions }, (_, index) => `made-by-${index}`);
    const problems = names.filter((name) => !topics.has(name)).map((name) => `topic ${name} is lost`);
    const [committed] = await committedOffsets(this.#cluster, group);
    const expected = this.#versions === 0 ? undefined : BigInt(this.#versions - 1);
    if (committed?.offset !== expected)
      problems.push(`the committed offset of group ${group} changed from ${expected} to ${committed?.offset}`);
    const name = `made-by-${this.#versions}`;
    await createTopic(this.#cluster, { name, partitions: 1 });
    await commitAsNonMember(this.#cluster, group, [{ topic: 'made-by-0', partition: 0, offset: BigInt(this.#versions) }]);
    this.#versions++;
    return problems;
  }
}
