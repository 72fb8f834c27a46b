import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientProperties } from '#certificates/client-settings.ts';
import { Program as RunningProgram } from '#cli/testing.ts';
import type { Program } from '../../compatibility/clients/programs.ts';
import { until } from '../../support/until.ts';
import { type Cluster, startKafka, startOurs } from './clusters.ts';
import { Probes } from './probes.ts';

const maxProbeMs = 5000;
/** Time for all clients to get a record acknowledged, at their start and after the restart. */
const clientTimeoutMs = 120_000;

export const columns = ['client', 'port open', 'half back', 'all back', 'fatal', 'failed sends', 'probes', 'failed', 'longest probe'];

interface RestartOptions {
  readonly clientCount: number;
  readonly brokerCount: number;
  readonly isKafka: boolean;
}

/** Restarts new brokers under the producers of one library. @returns a row for {@link columns}, and the reasons to fail */
export async function measureRestart(program: Program, options: RestartOptions): Promise<{ row: string[]; problems: string[] }> {
  const { clientCount, brokerCount, isKafka } = options;
  await using cleanup = new AsyncDisposableStack();
  const cluster = await (isKafka ? startKafka : startOurs)(brokerCount, cleanup);
  const producers = cleanup.use(new Producers(program, cluster, clientCount));
  if (!(await producers.waitForAll())) throw new Error(`only ${producers.acknowledgedAt.size} clients worked before the restart`);
  // Let the last clients open their remaining connections. A shutdown during a login is another test.
  await sleep(2000);

  producers.failedSends.length = 0;
  await cluster.stop();
  const start = performance.now();
  const probes = cluster.ports.map((port) => cleanup.use(new Probes(port, cluster.security.ca, isKafka)));
  const started = cluster.start();
  // Forget the acknowledgements only now, because a busy client may print an old one late.
  await Promise.race([started, until(() => probes.some(({ openAt }) => openAt !== undefined))]);
  producers.acknowledgedAt.clear();
  await Promise.all([started, producers.waitForAll()]);
  await Promise.all(probes.map((each) => each.finish()));

  const openAt = Math.max(...probes.map((each) => each.openAt ?? Number.POSITIVE_INFINITY));
  const backAt = [...producers.acknowledgedAt.values()];
  const formatReturn = (time?: number) => (time === undefined ? 'never' : `${seconds(time - start)} (${seconds(time - openAt)})`);
  const [waitsMs, failedProbes] = [probes.flatMap((each) => each.waitsMs), probes.flatMap((each) => each.failures)];
  const longestProbeMs = Math.max(...waitsMs);
  for (const line of [...countEqual(producers.failedSends), ...cluster.warnings()]) console.log(`  ${line}`);
  const row = [
    program.client,
    seconds(openAt - start),
    formatReturn(backAt[Math.ceil(clientCount / 2) - 1]),
    formatReturn(backAt[clientCount - 1]),
    producers.fatalErrors.size,
    producers.failedSends.length,
    waitsMs.length,
    failedProbes.length,
    seconds(longestProbeMs),
  ];
  const problems = [
    ...(backAt.length < clientCount ? [`${clientCount - backAt.length} clients did not come back`] : []),
    ...countEqual([...producers.fatalErrors.values()].map((error) => `fatal error: ${error}`)),
    ...countEqual(failedProbes.map((error) => `probe failed: ${error}`)),
    ...(longestProbeMs > maxProbeMs ? [`a probe took ${seconds(longestProbeMs)}`] : []),
  ];
  return { row: row.map(String), problems };
}

/** The producers of one library, in one process. README.md describes its output. */
class Producers implements AsyncDisposable {
  /** The time of each client's first acknowledgement, in ascending order. */
  readonly acknowledgedAt = new Map<string, number>();
  readonly fatalErrors = new Map<string, string>();
  readonly failedSends: string[] = [];
  readonly #count: number;
  readonly #program: RunningProgram;

  constructor({ command, before }: Program, { ports, security }: Cluster, count: number) {
    const addresses = ports.map((port) => ({ host: 'localhost', port }));
    const properties = clientProperties(addresses, security, security.ca);
    const login = { brokers: ports.map((port) => `localhost:${port}`), ...security, properties };
    this.#count = count;
    this.#program = new RunningProgram(command, [...before, 'reconnects', String(count)], { env: { LOGIN: JSON.stringify(login) } });
    createInterface(this.#program.process.stdout!).on('line', (line) => {
      const [, client = '', outcome, reason = ''] = /^(\d+) (ok|failed|fatal) ?(.*)/.exec(line) ?? [];
      if (outcome === 'ok' && !this.acknowledgedAt.has(client)) this.acknowledgedAt.set(client, performance.now());
      if (outcome === 'failed') this.failedSends.push(`send failed: ${reason}`);
      if (outcome === 'fatal') this.fatalErrors.set(client, reason);
    });
  }

  /** Waits until each client has an acknowledged record. Returns false after a timeout. @throws if the process has exited */
  async waitForAll(): Promise<boolean> {
    const deadline = performance.now() + clientTimeoutMs;
    while (this.acknowledgedAt.size < this.#count && performance.now() < deadline) {
      const exit = await Promise.race([this.#program.ended, sleep(100)]);
      if (exit !== undefined) throw new Error(`the clients exited with ${exit}\n${this.#program.errors.slice(-2000)}`);
    }
    return this.acknowledgedAt.size === this.#count;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#program.signal('SIGKILL');
    await this.#program.ended;
  }
}

/** Returns each distinct message once, with its count. Messages that differ only in their numbers are equal. */
function countEqual(messages: readonly string[]): string[] {
  const groups = Map.groupBy(messages, (message) => message.replaceAll(/\d+/g, 'N'));
  return [...groups.values()].map((group) => `${group.length} times: ${group[0]}`);
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
