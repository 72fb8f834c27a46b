import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '#platform';
import { History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import type { ClientContext, RunningClient } from '../../support/load/client-loop.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { ensureTopic } from '../../support/load/retry.ts';
import { ChaosCluster } from './cluster.ts';
import type { FaultContext } from './faults.ts';
import { waitUntilInSync } from './in-sync.ts';
import { FaultInjector } from './nemesis.ts';
import { type FaultKind, planFaults } from './plan.ts';
import { startAcksOneWriters } from './workload/acks-one-writers.ts';
import { readSamplesOverHttp } from './workload/http-reader.ts';
import { startWorkload } from './workload/index.ts';

const topicName = 'chaos';
const partitionCount = 6;
const progressIntervalMs = 10_000;
/** Maximum time until all brokers must be ready and in sync. It only detects hangs, because the machine may be busy. */
const recoveryTimeoutMs = 240_000;

export interface ChaosRunOptions {
  readonly minutes: number;
  readonly brokers: number;
  readonly seed: number;
  readonly faultKinds: readonly FaultKind[];
  readonly against: 'ours' | 'kafka';
  readonly directory: string;
  progress(line: string): void;
}

export interface ChaosRunReport {
  readonly name: string;
  readonly history: History;
  /** The number of faults, by kind. */
  readonly faults: ReadonlyMap<string, number>;
  /** Kinds of faults that were skipped, because this machine does not support them. For example, filling a disk requires root access. */
  readonly skippedFaults: readonly string[];
  /** Ids of brokers that exited unexpectedly, with one entry per exit. */
  readonly exitedBrokers: readonly number[];
  /** Problems that were found during the run. Does not include the violations that the checkers later find in the history. */
  readonly problems: readonly string[];
  /** Time from the last fault until all replicas were in sync. Undefined if the replicas were not in sync before the timeout. */
  readonly recoveryMs: number | undefined;
  /** The number of error lines in the brokers' logs. */
  readonly loggedErrors: number;
}

/**
 * Runs a cluster with faults and clients, and reads all partitions at the end. Records all requests and responses in a history, which
 * the checkers examine afterwards.
 */
export class ChaosRun {
  readonly #options: ChaosRunOptions;
  readonly #random: SeededRandom;
  readonly #problems: string[] = [];
  readonly #exited: number[] = [];
  readonly #faults = new Map<string, number>();
  #cluster: ChaosCluster | undefined;
  #faultInjector: FaultInjector | undefined;
  #isAborted = false;

  constructor(options: ChaosRunOptions) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
  }

  /** Makes {@link run} end early, without the final reading of all partitions. */
  abort(): void {
    this.#isAborted = true;
    this.#faultInjector?.stop();
  }

  /** Kills all broker processes at once. Call this when the test process exits. */
  killNow(): void {
    this.#cluster?.killAllProcesses();
  }

  async stop(options: { keep: boolean }): Promise<void> {
    await this.#cluster?.stop(options);
  }

  async run(): Promise<ChaosRunReport> {
    const { brokers, directory, against, seed, minutes, faultKinds, progress } = this.#options;
    const smallDiskOf = 1 + this.#random.fork('disk').below(brokers);
    const cluster = (this.#cluster = await ChaosCluster.prepare({ brokers, directory, against, smallDiskOf }));
    for (const id of cluster.ids) await cluster.start(id);
    await cluster.waitUntilReady(cluster.ids, recoveryTimeoutMs);
    const admin = new KafkaClient(cluster.bootstrap, 3_000);
    await ensureTopic(admin, topicName, partitionCount);

    const history = new History(join(directory, 'history.jsonl'));
    const common = {
      cluster,
      history,
      topic: topicName,
      partitions: partitionCount,
      reportProblem: (sentence: string) => this.#problems.push(sentence),
    };
    const kinds = faultKinds.filter((kind) => kind !== 'full disk' || cluster.smallDisk !== undefined);
    const totalMs = minutes * 60_000;
    const periods = planFaults({ seed, totalMs, kinds });
    for (const { kind } of periods.flatMap(({ faults }) => faults)) this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + 1);

    await waitUntilInSync(common, 10_000);
    // Leave these producers out of the control, because Apache Kafka does not promise to keep records with acks=1.
    const acksOneWriters = against === 'ours' ? await startAcksOneWriters(common) : [];
    const startedAt = performance.now();
    const now = () => performance.now() - startedAt;
    const workers = [...startWorkload(common, cluster.hasHttp, this.#random.fork('workload')), ...acksOneWriters];
    const faultInjector = (this.#faultInjector = new FaultInjector({
      periods,
      world: this.#faultContext(cluster, admin),
      now,
      note: (what) => history.fault(what),
      exited: (id) => this.#reportExit(id),
    }));
    if (this.#isAborted) faultInjector.stop();
    const timer = setInterval(() => progress(this.#progressLine(history, faultInjector, now())), progressIntervalMs);
    let syncResult: number | string;
    try {
      await faultInjector.run();
      while (now() < totalMs && !this.#isAborted) await sleep(100);
      syncResult = this.#isAborted ? 'aborted' : await waitUntilInSync(common, recoveryTimeoutMs);
      // Do not wait for pending records after Ctrl-C. The exit of this process kills their producers.
      await this.#stopWorkers(this.#isAborted ? workers.filter((worker) => !acksOneWriters.includes(worker)) : workers);
      for (const id of cluster.findExitedBrokers()) this.#reportExit(id);
    } finally {
      clearInterval(timer);
      admin.close();
    }
    if (typeof syncResult === 'string')
      this.#problems.push(`replicas are not in sync ${recoveryTimeoutMs / 1000} s after the last fault: ${syncResult}`);
    if (!this.#isAborted) await this.#readFinally(common);
    history.close();
    return {
      name: cluster.name,
      history,
      faults: this.#faults,
      skippedFaults: faultKinds.filter((kind) => !kinds.includes(kind)),
      exitedBrokers: this.#exited,
      problems: this.#problems,
      recoveryMs: typeof syncResult === 'number' ? syncResult : undefined,
      loggedErrors: cluster.ids.reduce((sum, id) => sum + countErrorLines(cluster.logOf(id)), 0),
    };
  }

  /** Reads all partitions, kills and restarts all brokers, and reads all partitions again. */
  async #readFinally(common: Omit<ClientContext, 'random'>): Promise<void> {
    const cluster = this.#cluster!;
    const { progress } = this.#options;
    using client = new KafkaClient(cluster.bootstrap);
    progress('final reading 1');
    this.#problems.push(...(await readLogs(client, common)));
    if (cluster.hasHttp) this.#problems.push(...(await readSamplesOverHttp({ ...common, random: this.#random.fork('sample') }, 200)));
    progress('final reading 2, after a crash and restart of all brokers');
    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    await cluster.endAllFaults();
    await cluster.waitUntilReady(cluster.ids, recoveryTimeoutMs);
    const syncResult = await waitUntilInSync(common, recoveryTimeoutMs);
    if (typeof syncResult === 'string') this.#problems.push(`replicas are not in sync after the restart of all brokers: ${syncResult}`);
    this.#problems.push(...(await readLogs(client, { ...common, reading: 2 })));
  }

  async #stopWorkers(workers: readonly RunningClient[]): Promise<void> {
    const ended = await Promise.allSettled(workers.map((worker) => worker.stop()));
    for (const each of ended) {
      if (each.status === 'rejected') this.#problems.push(`${each.reason}: ${each.reason.cause?.stack ?? ''}`);
    }
  }

  /**
   * Adds the unexpected exit of a broker to the report. The exit also counts as a problem, except for Apache Kafka, whose brokers exit when
   * their disk is full.
   */
  #reportExit(id: number): void {
    this.#exited.push(id);
    if (this.#options.against === 'ours') this.#problems.push(`broker ${id} exited unexpectedly, see ${this.#cluster!.logOf(id)}`);
  }

  #faultContext(cluster: ChaosCluster, admin: KafkaClient): FaultContext {
    const inTime = async <T>(question: Promise<T>) => Promise.race([question.catch(() => undefined), sleep(2_000).then(() => undefined)]);
    const known = (id: number | undefined) => (id !== undefined && cluster.ids.includes(id) ? id : undefined);
    return {
      cluster,
      partitions: partitionCount,
      leaderOf: async (partition) => known(await inTime(admin.refresh().then(() => admin.partitionsOf(topicName)[partition]?.leader))),
      controller: async () => known(await inTime(admin.controller())),
    };
  }

  #progressLine(history: History, faultInjector: FaultInjector, elapsedMs: number): string {
    const [ok, fail, info] = (['acknowledged', 'rejected', 'unknown'] as const).map((outcome) => history.count(outcome));
    const seconds = String(Math.round(elapsedMs / 1000)).padStart(5);
    const now = faultInjector.faultsInProgress.size === 0 ? 'calm' : [...faultInjector.faultsInProgress].join('; ');
    return `${seconds} s  ${ok} acknowledged, ${fail} rejected, ${info} unknown, ${history.countRead()} read  | ${now}`;
  }
}

function countErrorLines(log: string): number {
  if (!existsSync(log)) return 0;
  return readFileSync(log, 'utf8').match(/"level":"error"|\] ERROR |^ERROR /gm)?.length ?? 0;
}
