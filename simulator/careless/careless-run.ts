import type { SimulatedWorld } from '#simulated';
import { SimulatedClient } from '../clients/simulated-client.ts';
import type { Plan } from '../plan/plan.ts';
import { SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';
import { Violation } from '../violation.ts';
import { followAdvice, readMessages } from './follow-advice.ts';
import { Hosts } from './hosts.ts';
import { LastCopyChecker } from './last-copy.ts';
import { findOutage, usePartitions } from './liveness.ts';
import { OneHistoryChecker } from './one-history.ts';
import { CarelessOperator, type CarelessOperatorOptions } from './operator.ts';
import { checkIsolatedBrokers } from './usable-brokers.ts';
import { type Acknowledged, writeRecords, writeTransaction, writeTransactions } from './writer.ts';

const checkIntervalMs = 250;
/** After the last step, the brokers have this long to find each other, and the writers to reuse offsets. */
const settleMs = 14_000;
/** The cluster has this long to come back after that, and after each action of the operator. */
const recoveryTimeoutMs = 15_000;
const maxActions = 10;
const requestTimeoutMs = 90_000;

/**
 * Runs a plan of the careless workload. The checkers of the other workloads do not apply, because this operator can destroy any promise
 * that a disk has made. These checkers hold the brokers only to what they could have known.
 */
export class CarelessRun {
  readonly workload = { acknowledgedCount: 0, readCount: 0, counts: {} as Record<string, number> };
  readonly #plan: Plan;
  readonly #timeline: Timeline;
  readonly #hosts: Hosts;
  readonly #lastCopy: LastCopyChecker;
  readonly #history: OneHistoryChecker;
  #failure: unknown;

  constructor(plan: Plan, world: SimulatedWorld, timeline: Timeline) {
    this.#plan = plan;
    this.#timeline = timeline;
    const cluster = new SimulatedCluster({ world, timeline, brokers: plan.topology.brokers, properties: plan.configuration.properties });
    this.#hosts = new Hosts(cluster, timeline);
    this.#lastCopy = new LastCopyChecker(cluster);
    this.#history = new OneHistoryChecker(this.#hosts, this.#lastCopy, (kind) => this.#note(kind));
  }

  get elections(): number {
    return this.#hosts.controllers.size;
  }

  async runAllPhases(): Promise<void> {
    const hosts = this.#hosts;
    const { cluster } = hosts;
    const tools: CarelessOperatorOptions = {
      hosts,
      client: new SimulatedClient(cluster.world, 'operator', cluster.bootstrap, { usesPrivateApis: true }),
      lastCopy: this.#lastCopy,
      run: (forMs, until) => this.#run(forMs, until),
      waitFor: (work) => this.#waitFor(work),
      note: (kind, details) => this.#note(kind, details),
    };
    const operator = new CarelessOperator(tools);
    for (const [index, { startMs }] of this.#plan.topology.brokers.entries())
      if (startMs !== null) hosts.startLater(cluster.names[index]!, startMs);
    const stopWriters = this.#startWriters();
    let lastAtMs = 0;
    for (const step of this.#plan.workload.steps ?? []) {
      await this.#run(step.atMs - lastAtMs);
      lastAtMs = step.atMs;
      await operator.perform(step);
    }
    await this.#run(this.#plan.faultMs - lastAtMs);
    this.#timeline.note('> the operator starts all brokers, and repairs all disks, and all links but the slow ones');
    for (const name of cluster.switchedOn) {
      hosts.startLater(name, 0);
      cluster.world.node(name).disk.setSlowness(1);
      if (![undefined, 'slow'].includes(hosts.linkOf(name))) hosts.setLink(name, undefined);
    }
    await this.#run(settleMs);
    await this.#waitFor(stopWriters());
    await this.#checkLiveness(tools, operator.hasErred);
  }

  recordFailure(error: unknown): void {
    this.#failure ??= error;
  }

  close(): void {
    this.#hosts.cluster.closeHttpListeners();
  }

  /** Starts one writer for each address, and one for transactions. Returns a function that stops them. */
  #startWriters(): () => Promise<unknown> {
    const { world, addresses, bootstrap } = this.#hosts.cluster;
    let nextId = 0;
    const onAcknowledged = (record: Acknowledged) => {
      this.workload.acknowledgedCount++;
      this.#lastCopy.add(record);
      this.#history.add(record);
    };
    const clients = addresses.map((address, index) => new SimulatedClient(world, `writer-${index + 1}`, [address]));
    const loops = clients.map((client) => writeRecords(client, () => nextId++, onAcknowledged).catch((error) => this.recordFailure(error)));
    const transactional = new SimulatedClient(world, 'transactions', bootstrap);
    loops.push(writeTransactions(transactional).catch((error) => this.recordFailure(error)));
    return () => {
      for (const client of [...clients, transactional]) client.stop();
      return Promise.all(loops);
    };
  }

  /** The cluster must come back by itself, or after an operator error with the help that its messages ask for (C7). */
  async #checkLiveness(tools: CarelessOperatorOptions, hasErred: boolean): Promise<void> {
    for (let actions = 0; ; actions++) {
      const problem = await this.#waitUntilLive(tools.client);
      if (problem === undefined) break;
      const messages = readMessages(tools).map(([host, message]) => `\n  ${host}: ${message}`);
      const action = actions < maxActions ? await followAdvice(tools) : undefined;
      if (action === undefined) throw new Violation('C7', `${problem}, and no advice helps${messages.join('')}`);
      if (!hasErred) throw new Violation('C7', `${problem} after documented steps${messages.join('')}`);
      if (actions === 0) this.#note('runs that needed an operator');
    }
    const { readCount, acknowledgedCount } = this.workload;
    if (this.#hosts.watchControllers()) this.#note('runs in which restored voters have reused an epoch');
    if (this.#lastCopy.records.size < acknowledgedCount) this.#note('runs with records that no disk has');
    if (readCount < this.#lastCopy.records.size) this.#note('runs with records that were quarantined and reported');
    if (readCount < this.#lastCopy.records.size && !hasErred) throw new Violation('C4', 'records were quarantined after documented steps');
    if (readCount === acknowledgedCount) this.#note('runs that end with all records served');
  }

  /** @returns the problem that remains after the timeout */
  async #waitUntilLive(client: SimulatedClient): Promise<string | undefined> {
    const hosts = this.#hosts;
    // A disk must be fast for 30 s before its replicas return.
    const hasSlowDisk = hosts.cluster.latestImage?.brokers.all().some((broker) => broker.hasSlowDisk);
    const isSlow = hasSlowDisk || hosts.cluster.switchedOn.some((name) => hosts.linkOf(name) === 'slow');
    const deadline = hosts.nowMs + recoveryTimeoutMs * (isSlow ? 3 : 1);
    for (;;) {
      const problem = findOutage(hosts) ?? (await this.#waitFor(this.#useCluster(client)));
      if (problem === undefined || hosts.nowMs > deadline) return problem;
      await this.#run(1000);
    }
  }

  async #useCluster(client: SimulatedClient): Promise<string | undefined> {
    const { problem, served, exposesAborted } = await usePartitions(this.#hosts, client, this.#lastCopy);
    this.workload.readCount = served;
    if (exposesAborted) throw new Violation('T2', 'a consumer with read_committed gets an aborted record');
    return problem ?? ((await writeTransaction(client, true)) ? undefined : 'a transaction fails');
  }

  async #waitFor<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void work.then(
      () => (isSettled = true),
      () => (isSettled = true),
    );
    await this.#run(requestTimeoutMs, () => isSettled);
    if (!isSettled) throw new Violation('L2', 'a request did not finish');
    return work;
  }

  async #run(forMs: number, until: () => boolean = () => false): Promise<void> {
    const hosts = this.#hosts;
    const { cluster } = hosts;
    for (const end = hosts.nowMs + forMs; end - hosts.nowMs >= 0.01 && !until();) {
      hosts.runDueWork();
      const stops = () => this.#failure !== undefined || hosts.hasDueWork || until();
      await cluster.run({ forMs: Math.min(checkIntervalMs, end - hosts.nowMs), until: stops });
      if (this.#failure !== undefined) throw this.#failure;
      this.#history.checkClusters();
      checkIsolatedBrokers(hosts);
      hosts.watchControllers();
      if (cluster.running.some(({ raft }) => raft.candidacy === 'provisional'))
        this.workload.counts['runs in which one of two brokers led alone'] = 1;
    }
  }

  #note(kind: string, details?: string): void {
    this.#timeline.note(`> ${kind}${details === undefined ? '' : `: ${details}`}`);
    this.workload.counts[kind] = (this.workload.counts[kind] ?? 0) + 1;
  }
}
