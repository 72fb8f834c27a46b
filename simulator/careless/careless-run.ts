import type { SimulatedWorld } from '#platform';
import { SimulatedClient } from '../clients/simulated-client.ts';
import type { Plan } from '../plan/plan.ts';
import { SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';
import { Violation } from '../violation.ts';
import { Hosts } from './hosts.ts';
import { LastCopyChecker } from './last-copy.ts';
import { OneHistoryChecker } from './one-history.ts';
import { CarelessOperator } from './operator.ts';
import { findUnexplainedProblem } from './served-or-explained.ts';
import { checkIsolatedBrokers } from './usable-brokers.ts';
import { type Acknowledged, writeRecords } from './writer.ts';

const checkIntervalMs = 250;
/** After the last step, the brokers have this long to find each other, and the writers to reuse offsets. */
const settleMs = 14_000;
const recoveryTimeoutMs = 90_000;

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
    const operator = new CarelessOperator({
      hosts,
      client: new SimulatedClient(cluster.world, 'operator', cluster.bootstrap, { usesPrivateApis: true }),
      lastCopy: this.#lastCopy,
      run: (forMs, until) => this.#run(forMs, until),
      waitFor: (work) => this.#waitFor(work),
      note: (kind, details) => this.#note(kind, details),
    });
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
    this.#timeline.note('> the operator starts all brokers, and repairs all links but the slow ones');
    for (const name of cluster.switchedOn) {
      hosts.startLater(name, 0);
      if (![undefined, 'slow'].includes(hosts.linkOf(name))) hosts.setLink(name, undefined);
    }
    await this.#run(settleMs);
    await this.#waitFor(stopWriters());
    await this.#checkFinalState();
  }

  recordFailure(error: unknown): void {
    this.#failure ??= error;
  }

  close(): void {
    this.#hosts.cluster.closeHttpListeners();
  }

  /** Starts one writer for each address. Returns a function that stops them. */
  #startWriters(): () => Promise<unknown> {
    const { world, addresses } = this.#hosts.cluster;
    let nextId = 0;
    const onAcknowledged = (record: Acknowledged) => {
      this.workload.acknowledgedCount++;
      this.#lastCopy.add(record);
      this.#history.add(record);
    };
    const clients = addresses.map((address, index) => new SimulatedClient(world, `writer-${index + 1}`, [address]));
    const loops = clients.map((client) => writeRecords(client, () => nextId++, onAcknowledged).catch((error) => this.recordFailure(error)));
    return () => {
      for (const client of clients) client.stop();
      return Promise.all(loops);
    };
  }

  async #checkFinalState(): Promise<void> {
    const deadline = this.#hosts.nowMs + recoveryTimeoutMs;
    for (;;) {
      const copies = this.#lastCopy.check();
      const records = [...this.#lastCopy.records.values()].filter((record) => !this.#history.isForked(record));
      const { problem, served } = await this.#waitFor(findUnexplainedProblem(this.#hosts, records, copies));
      this.workload.readCount = served;
      if (problem === undefined) break;
      if (this.#hosts.nowMs > deadline) throw new Violation('C4', problem);
      await this.#run(3000);
    }
    if (this.#hosts.watchControllers()) this.#note('runs in which restored voters have reused an epoch');
    if (this.#hosts.refusals.size > 0) this.#note('runs that end with a broker that refuses to serve');
    if (this.workload.readCount === this.workload.acknowledgedCount) this.#note('runs that end with all records served');
  }

  async #waitFor<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void work.then(
      () => (isSettled = true),
      () => (isSettled = true),
    );
    await this.#run(recoveryTimeoutMs, () => isSettled);
    if (!isSettled) throw new Violation('L2', 'a request did not finish');
    return work;
  }

  async #run(forMs: number, until: () => boolean = () => false): Promise<void> {
    const hosts = this.#hosts;
    const { cluster } = hosts;
    for (const end = hosts.nowMs + forMs; end - hosts.nowMs >= 0.01 && !until(); ) {
      hosts.runDueWork();
      const stops = () => this.#failure !== undefined || hosts.hasDueWork || until();
      await cluster.run({ forMs: Math.min(checkIntervalMs, end - hosts.nowMs), until: stops });
      if (this.#failure !== undefined) throw this.#failure;
      this.#history.checkClusters();
      checkIsolatedBrokers(hosts);
      hosts.watchControllers();
    }
  }

  #note(kind: string, details?: string): void {
    this.#timeline.note(`> ${kind}${details === undefined ? '' : `: ${details}`}`);
    this.workload.counts[kind] = (this.workload.counts[kind] ?? 0) + 1;
  }
}
