import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type BackupStatus, commitAsNonMember } from '#admin';
import { type Cluster, committedOffsets, createTopic, readMetadata } from '#client';
import type { KafkaClient } from '../../support/kafka-client.ts';
import type { LoadClients } from '../../support/load/clients.ts';
import { MixedLoad } from '../../support/load/mixed-load.ts';
import { freePorts } from '../../support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';

const group = 'readers';
/** Small limits, so that every version rolls log segments, writes metadata snapshots and uploads to the bucket. */
const settings = [
  '--config=log.segment.bytes=1048576',
  '--config=metadata.log.max.record.bytes.between.snapshots=4096',
  '--config=bucket.upload.interval.ms=1000',
];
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
  /** The longest wait for an acknowledgement of each producer during each clean restart of a broker, in milliseconds. */
  readonly pauses: readonly number[];
  /** Problems found, one sentence each. */
  readonly problems: readonly string[];
  /** Has the data and the logs of the brokers, if there are problems. */
  readonly directory: string;
}

/**
 * Upgrades or downgrades a secure cluster with rolling restarts under load. After each version, every record must exist exactly once, and must have
 * been processed. All topics, schemas and committed offsets of earlier versions must still exist.
 */
export async function runUpgrade(options: UpgradeOptions): Promise<UpgradeReport> {
  const { versions, seed, loadMs } = options;
  const [first, ...next] = versions;
  const upgraded = new Map<number, Version>();
  const args = [...settings];
  const cluster = new SecureCluster(await freePorts(brokerIds.length), { args, program: (id) => (upgraded.get(id) ?? first).program });
  const backup = new Backup(cluster);
  args.push(...backup.flags);
  const problems: string[] = [];
  const pauses: number[] = [];
  let clients: LoadClients | undefined;
  let client: KafkaClient | undefined;
  const restart = async (id: number, signal: 'SIGTERM' | 'SIGKILL', version: Version) => {
    const broker = cluster.brokers.get(id)!;
    await cluster.stop(id, signal);
    const code = broker.process.exitCode;
    if (signal === 'SIGTERM' && code !== 0)
      problems.push(`broker ${id} exited with ${code} before the change to ${version.name}:\n${broker.errors.slice(-2000)}`);
    upgraded.set(id, version);
    await cluster.start(id);
    await untilCaughtUp(cluster, id);
    await untilInSync(client!);
  };
  try {
    await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
    const joinToken = await cluster.command('join-token', '--joins=2');
    await Promise.all([2, 3].map((id) => cluster.start(id, { joinToken })));
    for (const id of brokerIds) await untilCaughtUp(cluster, id);
    clients = await cluster.connect();
    client = clients.createKafkaClient();
    const load = new MixedLoad(clients, seed);
    const marks = new VersionMarks(clients.cluster, cluster);
    const check = async (phase: string) => {
      const found = [...(await load.check()), ...(await marks.check()), ...(await backup.check(clients!.cluster))];
      problems.push(...found.map((problem) => `${phase}: ${problem}`));
    };
    await load.start();
    await pause(loadMs);
    await check(`at the start with ${first.name}`);
    for (const [index, version] of next.entries()) {
      if (problems.length > 0) break;
      const previous = versions[index]!;
      const isDowngrade = versions.indexOf(version) < versions.indexOf(previous);
      await load.resume();
      for (const id of brokerIds) {
        // Measure only waits that the restart causes, and not the start of the load.
        await pause(loadMs);
        const startedAt = performance.now();
        const isKilled = id === brokerIds[(seed + index) % brokerIds.length];
        // A newer version must recover the files of an earlier one. An earlier version may need a clean shutdown first.
        if (isKilled) await restart(id, 'SIGKILL', isDowngrade ? previous : version);
        if (!isKilled || isDowngrade) await restart(id, 'SIGTERM', version);
        await pause(loadMs);
        const longest = load.pausesSince(startedAt);
        if (!isKilled) pauses.push(...longest);
        const change = `broker ${id} runs ${version.name}${isKilled ? ' after kill -9' : ''}`;
        options.progress(`${change}; longest pause of a producer ${Math.round(Math.max(...longest))} ms; ${load.summary}`);
      }
      await check(`after the change from ${previous.name} to ${version.name}`);
    }
    await load.close();
    if (problems.length === 0) await cluster[Symbol.asyncDispose]();
    return { acknowledged: load.acknowledged, pauses, problems, directory: cluster.directory };
  } catch (error) {
    throw new Error(`the rolling upgrade with seed ${seed} was aborted by an error. Its data is in ${cluster.directory}`, { cause: error });
  } finally {
    client?.close();
    clients?.close();
    await Promise.all([...cluster.brokers.keys()].map((id) => cluster.stop(id, 'SIGKILL')));
  }
}

/** Waits for the probe that docs/operating/upgrade.md uses, and until the broker is a voter. */
async function untilCaughtUp(cluster: SecureCluster, id: number): Promise<void> {
  const deadline = Date.now() + syncTimeoutMs;
  for (;;) {
    try {
      await cluster.https(id, '/readyz/caught-up?wait=10s');
      assert((JSON.parse(await cluster.https(id, '/readyz')) as { votes: boolean }).votes, `broker ${id} is not a voter`);
      return;
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
    await pause(50);
  }
}

/** Waits until all replicas are in the ISR, so that the next broker can be restarted. */
async function untilInSync(client: KafkaClient): Promise<void> {
  const deadline = Date.now() + syncTimeoutMs;
  for (;;) {
    await client.refresh().catch(() => {});
    const lacking = client.topics.filter((name) => !client.partitionsOf(name).every(({ isr }) => isr.length === brokerIds.length));
    if (lacking.length === 0) return;
    if (Date.now() > deadline) throw new Error(`some replicas of ${lacking} are still not in the ISR after ${syncTimeoutMs} ms`);
    await pause(50);
  }
}

/** A topic and a schema for each version, and a committed offset that each version increases by one. Later versions must find them. */
class VersionMarks {
  readonly #cluster: Cluster;
  readonly #brokers: SecureCluster;
  /** The schemas by subject, as the registry has returned them. */
  readonly #schemas = new Map<string, string>();
  #versions = 0;

  constructor(cluster: Cluster, brokers: SecureCluster) {
    this.#cluster = cluster;
    this.#brokers = brokers;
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
    for (const [subject, registered] of this.#schemas) {
      const found = await this.#readSchema(subject).catch(String);
      if (found !== registered) problems.push(`the schema of ${subject} changed from ${registered} to ${found}`);
    }
    const name = `made-by-${this.#versions}`;
    const schema = JSON.stringify({ type: 'record', name: `Mark${this.#versions}`, fields: [{ name: 'id', type: 'long' }] });
    await this.#brokers.https(1, `/subjects/${name}-value/versions`, { body: { schema } });
    this.#schemas.set(`${name}-value`, await this.#readSchema(`${name}-value`));
    await createTopic(this.#cluster, { name, partitions: 1 });
    await commitAsNonMember(this.#cluster, group, [{ topic: 'made-by-0', partition: 0, offset: BigInt(this.#versions) }]);
    this.#versions++;
    return problems;
  }

  async #readSchema(subject: string): Promise<string> {
    const { id, schema } = JSON.parse(await this.#brokers.https(1, `/subjects/${subject}/versions/1`)) as { id: number; schema: string };
    return `id ${id}, ${schema}`;
  }
}

/** The encrypted bucket of the cluster. Each version must continue it, and read what the others have written. */
class Backup {
  readonly flags: readonly string[];
  readonly #brokers: SecureCluster;

  constructor(brokers: SecureCluster) {
    this.#brokers = brokers;
    const keyFile = join(brokers.directory, 'bucket.key');
    writeFileSync(keyFile, randomBytes(32).toString('hex'));
    this.flags = [`--bucket=${pathToFileURL(join(brokers.directory, 'bucket'))}`, `--bucket-key-file=${keyFile}`];
  }

  /** Waits for a new restore point, and verifies all of them. */
  async check(cluster: Cluster): Promise<string[]> {
    const startedAt = Date.now();
    // An idle cluster writes restore points rarely.
    await commitAsNonMember(cluster, 'backup', [{ topic: 'made-by-0', partition: 0, offset: BigInt(startedAt) }]);
    for (;;) {
      const { latestPointMs, state, problem } = JSON.parse(await this.#brokers.https(1, '/v1/backup')) as BackupStatus;
      if ((latestPointMs ?? 0) >= startedAt) break;
      if (Date.now() > startedAt + syncTimeoutMs) return [`the backup has no new restore point, and is ${state}: ${problem}`];
      await pause(100);
    }
    return this.#brokers.command('backup', 'verify', ...this.flags).then(
      () => [],
      (error: unknown) => [`backup verify has failed: ${error}`],
    );
  }
}
