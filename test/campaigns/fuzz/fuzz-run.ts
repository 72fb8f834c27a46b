import { join } from 'node:path';
import { saveFailure, signatureOf } from './failures.ts';
import { type Failure, FuzzCluster } from './fuzz-cluster.ts';
import { generateRequest } from './generate-request.ts';
import { describeRequest, type FuzzRequest, nameOf } from './request.ts';
import type { Outcome } from './send-request.ts';
import { shrinkRequests } from './shrink-requests.ts';

const requestsPerCheck = 50;
/** Maximum lifetime of a cluster. After this time, the fuzzer checks the records of the background load and starts a new cluster. */
const maxClusterMs = 5 * 60_000;
const progressIntervalMs = 10_000;
const maxDescribedRequests = 4;
const maxDescriptionLength = 600;

export interface FuzzOptions {
  readonly seed: number;
  /** Number of the first request. */
  readonly from: number;
  readonly minutes: number;
  /** Maximum time to shrink one failure; 0 to skip this. */
  readonly shrinkMinutes: number;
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

/** Sends generated requests to one cluster after another, reports each kind of failure once, and shrinks the requests at the end. */
export class FuzzRun {
  readonly #options: FuzzOptions;
  readonly #outcomes = new Map<string, Map<string, number>>();
  readonly #failures = new Map<string, ReportedFailure>();
  #cluster: FuzzCluster | undefined;
  #sentCount = 0;
  #acknowledged = 0;
  #highestMegabytes = 0;
  #isAborted = false;

  constructor(options: FuzzOptions) {
    this.#options = options;
  }

  get failureCount(): number {
    return this.#failures.size;
  }

  abort(): void {
    this.#isAborted = true;
    this.#cluster?.abort();
  }

  async run(): Promise<void> {
    const { minutes, from, shrinkMinutes } = this.#options;
    const endsAt = performance.now() + minutes * 60_000;
    try {
      for (let next = from; performance.now() < endsAt && !this.#isAborted; ) next = await this.#useOneCluster(next, endsAt);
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
  async #useOneCluster(next: number, endsAt: number): Promise<number> {
    const { seed, print } = this.#options;
    const cluster = await this.#startCluster((request, outcome) => this.#countOutcome(request, outcome));
    const stopsAt = Math.min(endsAt, performance.now() + maxClusterMs);
    const sent: FuzzRequest[] = [];
    let isBroken = false;
    let printedAt = performance.now();
    while (!isBroken && performance.now() < stopsAt && !this.#isAborted) {
      const requests = Array.from({ length: requestsPerCheck }, () => generateRequest(seed, next++));
      sent.push(...requests);
      for (const failure of await cluster.send(requests)) {
        isBroken ||= failure.isFatal;
        this.#report(failure, sent);
      }
      if (performance.now() - printedAt > progressIntervalMs) {
        printedAt = performance.now();
        print(
          `${next} requests, ${cluster.acknowledged} records, ${Math.round(cluster.highestMegabytes)} MB, ${this.#failures.size} failures`,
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
    return next;
  }

  async #startCluster(count?: (request: FuzzRequest, outcome: Outcome) => void): Promise<FuzzCluster> {
    this.#cluster = await FuzzCluster.start(this.#options.seed, count);
    if (this.#isAborted) this.#cluster.abort();
    return this.#cluster;
  }

  #countOutcome(request: FuzzRequest, { name }: Outcome): void {
    this.#sentCount++;
    const outcomes = this.#outcomes.get(nameOf(request)) ?? new Map<string, number>();
    this.#outcomes.set(nameOf(request), outcomes);
    outcomes.set(name, (outcomes.get(name) ?? 0) + 1);
  }

  #report(failure: Failure, sent: readonly FuzzRequest[]): void {
    const signature = signatureOf(failure);
    if (this.#isAborted || this.#failures.has(signature)) return;
    const { directory, seed, print } = this.#options;
    const path = join(directory, `failure-${this.#failures.size + 1}.json`);
    const { what, suspects } = failure;
    const isSmall = !failure.isFatal && suspects.length > 0;
    saveFailure(path, { what, seed, requests: isSmall ? suspects : sent });
    this.#failures.set(signature, { failure, sent: [...sent], path });
    print(`FAILURE: ${what.slice(0, 2_000)}`);
    for (const request of suspects.slice(-maxDescribedRequests)) print(`  ${describeRequest(request).slice(0, maxDescriptionLength)}`);
    if (suspects.length > maxDescribedRequests) print(`  and ${suspects.length - maxDescribedRequests} earlier requests`);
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

  /** Returns a table with the outcomes of each API, and the totals. */
  summary(): string {
    const rows = [...this.#outcomes].sort().map(([name, outcomes]) => {
      const counts = [...outcomes].sort((a, b) => b[1] - a[1]).map(([outcome, count]) => `${count} ${outcome}`);
      return `${name.padEnd(36)} ${counts.slice(0, 8).join(', ')}`;
    });
    const load = `${this.#acknowledged} records acknowledged to the background load`;
    return [...rows, '', `${this.#sentCount} requests; ${load}; at most ${Math.round(this.#highestMegabytes)} MB per broker`].join('\n');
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
