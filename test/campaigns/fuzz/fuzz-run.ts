import { join } from 'node:path';
import { noteForCi } from '../../support/ci-notes.ts';
import type { BrokerProgram } from './broker-program.ts';
import { saveFailure, signatureOf } from './failures.ts';
import { type Failure, FuzzCluster } from './fuzz-cluster.ts';
import { generateRequests } from './generate-request.ts';
import { httpRoutes, nameOfRoute } from './http-routes.ts';
import { describeRequest, type FuzzRequest, nameOf } from './request.ts';
import type { Outcome } from './send-request.ts';
import { shrinkRequests } from './shrink-requests.ts';

const requestsPerCheck = 200;
const progressIntervalMs = 10_000;
const maxDescriptionLength = 600;
const routeNames = httpRoutes.map(nameOfRoute);

export interface FuzzOptions {
  readonly program: BrokerProgram;
  readonly seed: number;
  /** Number of the first request. */
  readonly from: number;
  readonly minutes: number;
  /** Maximum time to shrink one failure; 0 to skip this. */
  readonly shrinkMinutes: number;
  /** Sends only the attacks with a request whose description matches. */
  readonly only: RegExp | undefined;
  readonly limitMegabytes: number;
  readonly maxWaitMs: number;
  readonly maxTickMs: number;
  readonly isProfiled: boolean;
  /** Directory for replay files. */
  readonly directory: string;
  print(line: string): void;
}

/** A failure with the requests that were sent to the cluster until it occurred. */
interface ReportedFailure {
  readonly failure: Failure;
  readonly sent: readonly FuzzRequest[];
  readonly path: string;
}

/** Sends generated requests to a cluster, and to a new one if it breaks. Reports each kind of failure once, and shrinks the requests at the end. */
export class FuzzRun {
  readonly #options: FuzzOptions;
  readonly #outcomes = new Map<string, Map<string, number>>();
  /** The routes that each user has called with success. */
  readonly #succeeded = { admin: new Set<string>(), limited: new Set<string>() };
  readonly #failures = new Map<string, ReportedFailure>();
  #cluster: FuzzCluster | undefined;
  /** The time of the run counts from when its first cluster is ready. */
  #endsAt: number | undefined;
  #sentCount = 0;
  #acknowledged = 0;
  #highestMegabytes = 0;
  #worstTick: FuzzCluster['worstTick'] = { cpuMs: 0, culprit: undefined };
  readonly #longestWaits = new Map<string, number>();
  #hasCgroups = false;
  #isAborted = false;

  constructor(options: FuzzOptions) {
    this.#options = options;
  }

  get failureCount(): number {
    return this.#failures.size;
  }

  get sentCount(): number {
    return this.#sentCount;
  }

  abort(): void {
    this.#isAborted = true;
    this.#cluster?.abort();
  }

  async run(): Promise<void> {
    const { from, shrinkMinutes } = this.#options;
    try {
      for (let next = from; this.#hasTime();) next = await this.#useOneCluster(next);
    } catch (error) {
      // Ctrl-C in a terminal also stops the brokers.
      if (!this.#isAborted) throw error;
    }
    if (shrinkMinutes === 0) return;
    for (const reported of this.#failures.values()) if (!this.#isAborted) await this.#shrink(reported);
  }

  /**
   * Starts a cluster and sends requests to it until a fatal failure or a timeout.
   * @param next the number of the first request
   * @returns the number of the next request
   */
  async #useOneCluster(next: number): Promise<number> {
    const { seed, minutes, only, print } = this.#options;
    const cluster = await this.#startCluster((request, outcome) => this.#countOutcome(request, outcome));
    this.#endsAt ??= performance.now() + minutes * 60_000;
    this.#hasCgroups = cluster.hasCgroups;
    print(`Each broker is limited to ${this.#describeLimit()}`);
    const sent: FuzzRequest[] = [];
    let isBroken = false;
    let printedAt = performance.now();
    while (!isBroken && this.#hasTime()) {
      const attacks = Array.from({ length: requestsPerCheck }, () => generateRequests(seed, next++));
      const requests = attacks.filter((steps) => steps.some((request) => only?.test(describeRequest(request)) ?? true)).flat();
      if (requests.length === 0) continue;
      sent.push(...requests);
      for (const failure of await cluster.send(requests)) {
        isBroken ||= failure.isFatal;
        this.#report(failure, sent);
      }
      if (performance.now() - printedAt > progressIntervalMs) {
        printedAt = performance.now();
        print(
          `${this.#sentCount} requests, ${cluster.acknowledged} records, ${Math.round(cluster.highestMegabytes)} MiB, worst tick ${cluster.worstTick.cpuMs} ms, ${this.#failures.size} failures`,
        );
      }
    }
    for (const failure of await cluster.stop({ keep: isBroken })) {
      isBroken = true;
      this.#report(failure, sent);
    }
    if (isBroken) print(`The logs of the brokers are in ${cluster.directory}`);
    this.#acknowledged += cluster.acknowledged;
    this.#highestMegabytes = Math.max(this.#highestMegabytes, cluster.highestMegabytes);
    for (const [name, waitMs] of Object.entries(cluster.longestWaits))
      this.#longestWaits.set(name, Math.max(waitMs, this.#longestWaits.get(name) ?? 0));
    if (cluster.worstTick.cpuMs > this.#worstTick.cpuMs) this.#worstTick = cluster.worstTick;
    return next;
  }

  #hasTime(): boolean {
    return !this.#isAborted && performance.now() < (this.#endsAt ?? Number.POSITIVE_INFINITY);
  }

  async #startCluster(count?: (request: FuzzRequest, outcome: Outcome) => void): Promise<FuzzCluster> {
    this.#cluster = await FuzzCluster.start({ ...this.#options, ...(count && { count }) });
    if (this.#isAborted) this.#cluster.abort();
    return this.#cluster;
  }

  #countOutcome(request: FuzzRequest, { name }: Outcome): void {
    this.#sentCount++;
    const row = 'api' in request || routeNames.includes(nameOf(request)) ? nameOf(request) : 'unknown HTTP routes';
    const outcomes = this.#outcomes.get(row) ?? new Map<string, number>();
    this.#outcomes.set(row, outcomes);
    outcomes.set(name, (outcomes.get(name) ?? 0) + 1);
    if (/^[23]/.test(name) && (request.user === 'admin' || request.user === 'limited')) this.#succeeded[request.user].add(row);
  }

  #report(failure: Failure, sent: readonly FuzzRequest[]): void {
    const signature = signatureOf(failure);
    if (this.#failures.has(signature) && failure.isFatal)
      this.#options.print(
        `FAILURE again: ${failure.what.slice(0, 200)}\n  ${failure.culprit ? describeRequest(failure.culprit).slice(0, maxDescriptionLength) : ''}`,
      );
    if (this.#isAborted || this.#failures.has(signature)) return;
    const { directory, seed, print } = this.#options;
    const path = join(directory, `failure-${this.#failures.size + 1}.json`);
    const { what, suspects, culprit, stack = [] } = failure;
    saveFailure(path, { what, seed, requests: suspects.length > 0 ? suspects : sent });
    this.#failures.set(signature, { failure, sent: [...sent], path });
    print(`FAILURE: ${what.slice(0, 2_000)}`);
    noteForCi('failed', what.slice(0, maxDescriptionLength));
    if (culprit !== undefined) print(`  ${describeRequest(culprit).slice(0, maxDescriptionLength)}`);
    if (suspects.length > 1) print(`  and ${suspects.length - 1} other requests`);
    for (const line of stack) print(`    ${line}`);
    print(`  npm run campaign fuzz -- --replay ${path}`);
  }

  /**
   * Searches for the smallest requests that reproduce a failure. Tries the suspects first, and then all requests that the cluster received.
   */
  async #shrink({ failure, sent, path }: ReportedFailure): Promise<void> {
    const { seed, shrinkMinutes, print } = this.#options;
    print(`Shrinking: ${failure.what.slice(0, 200)}`);
    const reproducer = new Reproducer(signatureOf(failure), performance.now() + shrinkMinutes * 60_000, () => this.#startCluster());
    try {
      for (const requests of [failure.suspects, sent]) {
        if (requests.length === 0) continue;
        const smallest = await shrinkRequests(requests, (candidate) => reproducer.reproduce(candidate));
        if (smallest === undefined) continue;
        saveFailure(path, { what: failure.what, seed, requests: smallest });
        for (const request of smallest.slice(0, 10)) print(`  ${describeRequest(request).slice(0, maxDescriptionLength)}`);
        return;
      }
      print('  The failure did not occur again.');
    } finally {
      await reproducer.stop();
    }
  }

  /** Returns a table with the outcomes of each API and route, and the totals. */
  summary(): string {
    const rows = [...this.#outcomes]
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([name, outcomes]) => {
        const counts = [...outcomes].sort((a, b) => b[1] - a[1]);
        const total = counts.reduce((sum, [, count]) => sum + count, 0);
        const commonest = counts.slice(0, 6).map(([outcome, count]) => `${outcome} (${count})`);
        return `${String(total).padStart(6)} ${name.padEnd(42)} ${commonest.join(', ')}`;
      });
    const neverSucceeded = Object.entries(this.#succeeded).map(
      ([user, routes]) =>
        `Routes that never returned 2xx or 3xx to ${user}: ${routeNames.filter((name) => !routes.has(name)).join(', ') || 'none'}`,
    );
    const { cpuMs, culprit } = this.#worstTick;
    return [
      ...rows,
      '',
      `${this.#sentCount} requests; ${this.#acknowledged} records acknowledged to the background load`,
      ...neverSucceeded,
      `Worst tick: ${cpuMs === 0 ? 'below 50' : cpuMs} ms of CPU time, limit ${this.#options.maxTickMs} ms${culprit ? `; ${describeRequest(culprit).slice(0, 200)}` : ''}`,
      `Longest waits of well-behaved clients: ${Array.from(this.#longestWaits, ([name, waitMs]) => `${name} ${waitMs} ms`).join(', ')}; limit ${this.#options.maxWaitMs} ms`,
      `Peak resident memory of a broker: ${Math.round(this.#highestMegabytes)} MiB, limit ${this.#describeLimit()}`,
    ].join('\n');
  }

  #describeLimit(): string {
    return `${this.#options.limitMegabytes} MiB (${this.#hasCgroups ? 'cgroup and memory.max.bytes' : 'memory.max.bytes and peak RSS; cannot create a cgroup'})`;
  }
}

/** Sends requests to check whether they reproduce a failure. Starts a new cluster only if the previous one is broken. */
class Reproducer {
  readonly #signature: string;
  readonly #endsAt: number;
  readonly #start: () => Promise<FuzzCluster>;
  #cluster: FuzzCluster | undefined;

  constructor(signature: string, endsAt: number, start: () => Promise<FuzzCluster>) {
    this.#signature = signature;
    this.#endsAt = endsAt;
    this.#start = start;
  }

  async reproduce(requests: readonly FuzzRequest[]): Promise<boolean> {
    if (performance.now() > this.#endsAt) return false;
    this.#cluster ??= await this.#start();
    const failures = await this.#cluster.send(requests);
    if (failures.some(({ isFatal }) => isFatal)) await this.stop();
    return failures.some((failure) => signatureOf(failure) === this.#signature);
  }

  async stop(): Promise<void> {
    await this.#cluster?.stop({ keep: false });
    this.#cluster = undefined;
  }
}
