import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { MetricsPage } from '../../support/metrics-page.ts';
import { freePorts } from '../../support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';
import { until } from '../../support/until.ts';
import { Intruder, removedId, secretTopic } from './intruder.ts';
import { Load, type Period } from './load.ts';

/** How long the brokers are observed after a command. It is longer than the fetch timeout of the metadata quorum. */
const aftermathMs = 2_500;

/** Replaces the CA of three brokers under load, `rounds` times. @returns the problems */
export async function runRotations(rounds: number, report: (line: string) => void): Promise<string[]> {
  const args = ['--config=offsets.topic.num.partitions=3', '--config=leader.imbalance.check.interval.seconds=1'];
  const cluster = new SecureCluster(await freePorts(removedId), { args });
  const rotations = new Rotations(cluster, report);
  await rotations.run(rounds).catch((error: Error) => rotations.problems.push(error.stack ?? String(error)));
  for (const id of cluster.brokers.keys()) await cluster.stop(id, 'SIGKILL');
  if (rotations.problems.length === 0) rmSync(cluster.directory, { recursive: true });
  else report(`the data and the logs are in ${cluster.directory}`);
  return rotations.problems;
}

class Rotations {
  readonly problems: string[] = [];
  readonly #cluster: SecureCluster;
  readonly #report: (line: string) => void;
  /** The commands that have run during the current load. */
  readonly #periods: Period[] = [];

  constructor(cluster: SecureCluster, report: (line: string) => void) {
    this.#cluster = cluster;
    this.#report = report;
  }

  async run(rounds: number): Promise<void> {
    const cluster = this.#cluster;
    await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
    const joinToken = await cluster.command('join-token', '--joins=2');
    await Promise.all([2, 3].map((id) => cluster.start(id, { joinToken })));
    await this.#untilSettled();
    await cluster.https(1, '/v1/topics', { body: { name: secretTopic, partitions: 1, replicationFactor: 3 } });
    let load = await Load.start(cluster, '0');
    for (let round = 1; round <= rounds && this.problems.length === 0; round++) {
      const intruder = await this.#addAndRemoveBroker();
      this.#report(`round ${round}`);
      await this.#rotate(intruder);
      if (this.problems.length > 0) break;
      await Promise.all([this.#restart(brokerIds[round % brokerIds.length]!, load), this.#startRemovedBroker()]);
      const old = load;
      load = await Load.start(cluster, String(round));
      await this.#stop(old);
      await this.#observe('rotate-ca --finish', () => cluster.command('cluster', 'rotate-ca', '--finish'));
      await this.#tryAll(intruder, 'after --finish');
      for (const id of brokerIds) {
        const result = await cluster.https(id, '/readyz', { ca: old.ca }).catch((error: NodeJS.ErrnoException) => error.code);
        if (result !== 'SELF_SIGNED_CERT_IN_CHAIN') this.problems.push(`after --finish, a client with the old CA got ${result}`);
      }
    }
    await this.#stop(load);
  }

  /** The removed broker keeps its data directory. */
  async #addAndRemoveBroker(): Promise<Intruder> {
    const cluster = this.#cluster;
    rmSync(cluster.dataDirectoryOf(removedId), { recursive: true, force: true });
    const joinToken = await cluster.command('join-token', '--joins=10');
    await cluster.start(removedId, { joinToken });
    await until(async () => (await cluster.https(removedId, '/readyz').catch(() => undefined)) !== undefined, { forMs: timeoutMs });
    await cluster.stop(removedId);
    await cluster.command('cluster', 'retire', String(removedId));
    return new Intruder(cluster, joinToken);
  }

  async #rotate(intruder: Intruder): Promise<void> {
    const cluster = this.#cluster;
    const writeSecret = async (secret: string) => {
      await cluster.https(1, '/v1/topics', { body: { name: secret } });
      await cluster.https(1, `/v1/topics/${secretTopic}/records`, { body: { value: secret } });
    };
    const [before, after] = [randomUUID(), randomUUID()];
    await this.#untilSettled();
    for (const [way, hasWorked] of await intruder.tryAll())
      if (!hasWorked) this.problems.push(`${way} does not work before the rotation, so the campaign cannot check it`);
    const spies = await intruder.startSpies();
    await writeSecret(before);
    for (const spy of spies)
      await until(() => spy.received.includes(before), { forMs: timeoutMs, details: () => `${spy.name} get nothing before the rotation` });
    await this.#observe('rotate-ca', async () => {
      await cluster.command('cluster', 'rotate-ca');
      await writeSecret(after);
    });
    for (const { name, received, isShutOut } of spies) {
      if (received.includes(after)) this.problems.push(`${name} got a record from after the rotation`);
      if (!isShutOut) this.problems.push(`the connection of ${name} is still open`);
    }
    await this.#tryAll(intruder, 'after the rotation');
  }

  /** Restarts a broker, so that the Java clients must accept its new certificate. */
  async #restart(id: number, load: Load): Promise<void> {
    const cluster = this.#cluster;
    const { ticket } = JSON.parse(await cluster.https(id, '/v1/tickets', { body: { topics: [secretTopic] } })) as { ticket: string };
    await cluster.stop(id);
    await cluster.start(id);
    await this.#untilSettled();
    using client = await cluster.createClient();
    await client.refresh();
    if (!client.partitionsOf(load.topics.java).some(({ leader }) => leader === id))
      throw new Error(`broker ${id} leads no partition, so the Java clients need no new connection`);
    await load.untilProgress();
    for (const each of brokerIds) await cluster.https(each, `/v1/topics/${secretTopic}/records?ticket=${ticket}`, { auth: null });
  }

  async #startRemovedBroker(): Promise<void> {
    const cluster = this.#cluster;
    await (await cluster.start(removedId)).untilError('no broker certificate of the current CA', timeoutMs);
    await cluster.stop(removedId);
    const { brokers } = JSON.parse(await cluster.https(1, '/v1/brokers')) as { brokers: { id: number }[] };
    if (brokers.length !== brokerIds.length) this.problems.push(`the removed broker has joined again: ${JSON.stringify(brokers)}`);
  }

  async #tryAll(intruder: Intruder, when: string): Promise<void> {
    const results = await intruder.tryAll();
    const working = [...results.keys()].filter((way) => results.get(way));
    this.problems.push(...working.map((way) => `${way} still works ${when}`));
    this.#report(`${when}: ${working.length} of ${results.size} attempts with old certificates, TLS sessions and a join token work`);
  }

  async #stop(load: Load): Promise<void> {
    using client = await this.#cluster.createClient();
    this.problems.push(...(await load.stop(client, this.#periods.splice(0), this.#report)));
  }

  /** Runs a command that must not disturb the cluster or its clients. */
  async #observe(name: string, command: () => Promise<unknown>): Promise<void> {
    const [before, from] = [await this.#readCounters(), Date.now()];
    await command();
    const durationMs = Date.now() - from;
    await sleep(aftermathMs);
    this.#periods.push({ name, from, to: Date.now() });
    const after = await this.#readCounters();
    const [elections, shrinks] = [after.epoch - before.epoch, after.shrinks - before.shrinks];
    const summary = `${name} took ${durationMs} ms, with ${elections} controller elections and ${shrinks} ISR shrinks`;
    this.#report(summary);
    if (elections + shrinks > 0) this.problems.push(summary);
  }

  async #readCounters(): Promise<{ epoch: number; shrinks: number }> {
    const pages = await Promise.all(brokerIds.map(async (id) => new MetricsPage(await this.#cluster.https(id, '/metrics'))));
    return {
      epoch: Math.max(...pages.map((page) => page.value('kafka_server_raftmetrics_current_epoch'))),
      shrinks: pages.reduce((sum, page) => sum + page.value('kafka_server_replicamanager_isrshrinks_total'), 0),
    };
  }

  /** Waits until the brokers are voters, all replicas are in sync, and the preferred replicas lead. */
  async #untilSettled(): Promise<void> {
    const votes = async (id: number) => (await this.#cluster.https(id, '/readyz').catch(String)).includes('"votes":true');
    for (const id of brokerIds) await until(() => votes(id), { forMs: timeoutMs, details: () => `broker ${id} is not a voter` });
    using client = await this.#cluster.createClient();
    const unsettled = () =>
      client.topics
        .flatMap((topic) => client.partitionsOf(topic))
        .filter(({ leader, replicas, isr }) => leader !== replicas[0] || isr.length < replicas.length);
    await until(() => client.refresh().then(() => unsettled().length === 0), {
      forMs: timeoutMs,
      details: () => JSON.stringify(unsettled()),
    });
  }
}
