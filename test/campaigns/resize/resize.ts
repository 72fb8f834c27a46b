import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeBrokers } from '#admin';
import { readMetadata, readQuorum } from '#client';
import { until } from '../../support/until.ts';
import { maxResponseBytes, ResizedCluster, timeoutMs } from './cluster.ts';
import { Load, type Period, topics } from './load.ts';

export interface ResizeOptions {
  readonly isSecure: boolean;
  /** Data that the cluster has from the start, in one copy. */
  readonly bytes: number;
  readonly recordsPerSecond: number;
  /** How often each broker is replaced. */
  readonly rounds: number;
  report(line: string): void;
}

/** Grows one broker to five, balances and replaces them, and shrinks them to one. @returns the problems */
export async function runResize(options: ResizeOptions): Promise<string[]> {
  const cluster = new ResizedCluster(options.isSecure);
  const problems: string[] = [];
  try {
    await cluster.create();
    const load = await Load.start(cluster, options.bytes, options.recordsPerSecond);
    await new Resize(cluster, load, options, problems).run();
  } catch (error) {
    problems.push((error as Error).stack ?? String(error));
  }
  await cluster.close();
  if (problems.length === 0) rmSync(cluster.directory, { recursive: true });
  else options.report(`the data and the logs are in ${cluster.directory}`);
  return problems;
}

class Resize {
  readonly #cluster: ResizedCluster;
  readonly #load: Load;
  readonly #options: ResizeOptions;
  readonly #problems: string[];
  readonly #periods: Period[] = [];
  /** Bytes per second with which a step takes a few seconds. */
  readonly #throttle: number;
  #replicationFactor = 1;
  #nextId = 6;

  constructor(cluster: ResizedCluster, load: Load, options: ResizeOptions, problems: string[]) {
    this.#cluster = cluster;
    this.#load = load;
    this.#options = options;
    this.#problems = problems;
    this.#throttle = Math.round(options.bytes / 12);
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    await this.#step('add brokers 2 to 5', () => cluster.add(2, 3, 4, 5));
    await this.#step('raise the replication factor to 3', () => this.#addReplicas());
    await this.#step('balance', () => this.#balance());
    for (let round = 0; round < this.#options.rounds; round++) await this.#replaceAll();
    await this.#step('balance', () => this.#balance());
    while (cluster.members.size > 1) {
      const { controller } = await this.#describe();
      await this.#step(`shrink to ${cluster.members.size - 1}: retire controller ${controller}`, async () => {
        await this.#retire(controller, '--yes');
        await this.#stopRetired(controller);
      });
    }
    this.#problems.push(...(await this.#load.stop(this.#periods, this.#options.report)));
  }

  /** Replaces each broker in another way. */
  async #replaceAll(): Promise<void> {
    const cluster = this.#cluster;
    const old = new Set(cluster.members);
    const replace = async (role: 'controller' | 'follower', how: string, action: (id: number) => Promise<void>) => {
      const { controller } = await this.#describe();
      const id = [...old].find((each) => (each === controller) === (role === 'controller')) ?? [...old][0]!;
      old.delete(id);
      await this.#step(`replace ${id === controller ? 'controller' : 'broker'} ${id} ${how}`, () => action(id));
    };
    const afterKill = async (id: number) => {
      await cluster.stop(id, 'SIGKILL');
      await this.#add(this.#nextId++);
      await this.#retire(id);
    };
    await replace('controller', 'while it runs', async (id) => {
      await this.#add(this.#nextId++);
      await this.#retire(id);
      // A retired broker that still runs must not mislead the clients.
      await this.#load.untilProgress();
      await this.#stopRetired(id);
    });
    await replace('controller', 'after kill -9', afterKill);
    await replace('follower', 'while the controller and the CLI are killed', (id) => this.#replaceWithInterruption(id));
    await replace('follower', 'after kill -9', afterKill);
    await replace('follower', 'with a new broker of the same id', (id) => this.#reuseId(id));
  }

  async #replaceWithInterruption(id: number): Promise<void> {
    const cluster = this.#cluster;
    const successor = this.#nextId++;
    await this.#add(successor);
    const command = cluster.spawn('cluster', 'retire', String(id), `--throttle=${this.#throttle}`);
    await until(() => cluster.bytesOnDisk(successor, topics.archive) > 0, { forMs: timeoutMs, details: () => command.errors });
    const { controller, partitions } = await this.#describe();
    command.signal('SIGKILL');
    await cluster.stop(controller, 'SIGKILL');
    if (!partitions.some(({ replicas }) => replicas.length > 3)) this.#problems.push('no move was running when the controller was killed');
    await cluster.start(controller);
    // Nobody repeats the command.
    await this.#untilRegistered([...cluster.members].filter((member) => member !== id));
    cluster.members.delete(id);
    const status = await cluster.run('cluster', 'status', '--json');
    if (!(JSON.parse(status) as { retired: number[] }).retired.includes(id)) this.#problems.push(`broker ${id} is not retired: ${status}`);
    await this.#stopRetired(id);
  }

  /** Retires a broker and starts it again: first with its old data directory, then with an empty one. */
  async #reuseId(id: number): Promise<void> {
    const cluster = this.#cluster;
    await this.#retire(id);
    await this.#stopRetired(id);
    await cluster.start(id);
    await this.#stopRetired(id);
    if ((await this.#describe()).brokers.includes(id)) this.#problems.push(`retired broker ${id} has joined again with its old directory`);
    rmSync(cluster.dataDirectoryOf(id), { recursive: true });
    await this.#add(id);
  }

  /** Raises the replication factor, and measures how fast the new replicas grow. */
  async #addReplicas(): Promise<void> {
    const cluster = this.#cluster;
    const sizes = () => [2, 3, 4, 5].map((id) => cluster.bytesOnDisk(id, topics.archive));
    await cluster.run('topic', 'alter', topics.orders, '--replication-factor=3');
    let isDone = false;
    const command = cluster.run('topic', 'alter', topics.archive, '--replication-factor=3', `--throttle=${this.#throttle}`);
    const sample = async () => {
      let lastEmptyAt = performance.now();
      while (!isDone && sizes().every((size) => size === 0)) {
        lastEmptyAt = performance.now();
        await sleep(20);
      }
      return lastEmptyAt;
    };
    const [startedAt] = await Promise.all([sample(), command.finally(() => (isDone = true))]);
    const [bytes, seconds] = [Math.max(...sizes()), (performance.now() - startedAt) / 1000];
    const summary = `a broker copied ${mebibytes(bytes)} MiB in ${seconds.toFixed(1)} s with a throttle of ${mebibytes(this.#throttle)} MiB/s`;
    this.#options.report(summary);
    // The throttle starts with the quota of one second, and the first and the last response may exceed the quota.
    if (bytes > this.#throttle * (seconds + 1) + 2 * maxResponseBytes) this.#problems.push(summary);
    this.#replicationFactor = 3;
  }

  async #balance(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.run('cluster', 'balance');
    const { partitions } = await this.#describe();
    const ids = [...cluster.members];
    const leaders = ids.map((id) => partitions.filter(({ leader }) => leader === id).length);
    const names = [...new Set(partitions.map(({ topic }) => topic))];
    const bytes = ids.map((id) => names.reduce((sum, topic) => sum + cluster.bytesOnDisk(id, topic), 0));
    const summary = `brokers ${ids.join(', ')} lead ${leaders.join(', ')} partitions and store ${bytes.map(mebibytes).join(', ')} MiB`;
    this.#options.report(summary);
    if (Math.max(...leaders) > Math.min(...leaders) + 1 || Math.max(...bytes) > Math.min(...bytes) * 1.1) this.#problems.push(summary);
    const internal = partitions.find(({ topic, replicas }) => topic.startsWith('__') && replicas.length !== 3);
    if (internal !== undefined) this.#problems.push(`after the balance, ${internal.topic} has the replicas ${internal.replicas}`);
  }

  async #add(id: number): Promise<void> {
    await this.#cluster.add(id);
    await this.#untilRegistered([...this.#cluster.members]);
  }

  async #retire(id: number, ...flags: string[]): Promise<void> {
    await this.#cluster.run('cluster', 'retire', String(id), ...flags);
    this.#cluster.members.delete(id);
    this.#replicationFactor = Math.min(this.#replicationFactor, this.#cluster.members.size);
  }

  /** Waits until a broker reports that it is retired, and stops it. */
  async #stopRetired(id: number): Promise<void> {
    const cluster = this.#cluster;
    await until(() => /(is|was) retired/.test(cluster.logOf(id)), { forMs: timeoutMs, details: () => cluster.logOf(id).slice(-2_000) });
    const result = await cluster.stop(id, 'SIGTERM');
    if (result !== 0) this.#problems.push(`retired broker ${id} exited with ${result}`);
  }

  /** Runs a step. Then checks the brokers, voters and replicas, and records the committed offsets. */
  async #step(name: string, action: () => Promise<void>): Promise<void> {
    const from = Date.now();
    await action();
    const members = [...this.#cluster.members];
    await this.#untilRegistered(members);
    const voterCount = members.length >= 3 ? 3 : 1;
    const { voters } = await this.#until(`${voterCount} voters and ${this.#replicationFactor} replicas in sync`, (state) => {
      const isComplete = ({ topic, replicas, isr }: (typeof state.partitions)[number]) =>
        replicas.every((id) => members.includes(id) && isr.includes(id)) &&
        (topic.startsWith('__') || replicas.length === this.#replicationFactor);
      return state.voters.length === voterCount && state.voters.every((id) => members.includes(id)) && state.partitions.every(isComplete);
    });
    await this.#load.untilProgress();
    await this.#load.readOffsets(name);
    this.#periods.push({ name, from, to: Date.now() });
    this.#options.report(`${name}: ${((Date.now() - from) / 1000).toFixed(1)} s, brokers ${members.join()}, voters ${voters.join()}`);
  }

  async #untilRegistered(ids: readonly number[]): Promise<void> {
    await this.#until(`the brokers ${ids}`, ({ brokers }) => brokers.length === ids.length && ids.every((id) => brokers.includes(id)));
  }

  async #until(expected: string, holds: (state: ClusterState) => boolean): Promise<ClusterState> {
    let state = await this.#describe();
    const check = async () => {
      if (!holds(state)) state = await this.#describe();
      return holds(state);
    };
    await until(check, { forMs: timeoutMs, details: () => `expected ${expected}, but found ${JSON.stringify(state)}` });
    return state;
  }

  #describe(): Promise<ClusterState> {
    return this.#cluster.inspect(async ({ cluster }) => {
      const [quorum, brokers, metadata] = await Promise.all([readQuorum(cluster), describeBrokers(cluster), readMetadata(cluster, null)]);
      return {
        controller: quorum.leaderId,
        voters: quorum.currentVoters.map(({ replicaId }) => replicaId),
        brokers: brokers.brokers.map(({ brokerId }) => brokerId),
        partitions: [...metadata.topics.values()].flatMap(({ name, partitions }) =>
          partitions.map(({ leader, replicas, isr }) => ({ topic: name, leader, replicas, isr })),
        ),
      };
    });
  }
}

interface ClusterState {
  readonly controller: number;
  readonly voters: readonly number[];
  /** The registered brokers, also those that are down. */
  readonly brokers: readonly number[];
  readonly partitions: readonly { topic: string; leader: number; replicas: readonly number[]; isr: readonly number[] }[];
}

function mebibytes(bytes: number): string {
  return (bytes / 2 ** 20).toFixed(2);
}
