import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePorts } from '../../../support/ports.ts';
import { collectOutput, run } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';

const shippedDirectory = join(import.meta.dirname, '..', '..', '..', '..', 'deploy', 'prometheus');

/** The default port of Prometheus. */
export const defaultPort = 9090;

export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface Alert {
  readonly name: string;
  readonly state: 'pending' | 'firing';
  readonly labels: Readonly<Record<string, string>>;
}

export interface Rule {
  readonly name: string;
  readonly query: string;
  readonly health: string;
  readonly lastError?: string;
}

/**
 * Runs a real Prometheus server with the shipped configuration. {@link start} shortens the intervals: Prometheus then scrapes every second,
 * and alerts fire after one second.
 */
export class PrometheusProcess {
  readonly directory = mkdtempSync(join(tmpdir(), 'prometheus-'));
  readonly #command: string;
  #child: ChildProcess | undefined;
  #output: () => string = () => '';
  #url = '';

  constructor(command: string) {
    this.#command = command;
  }

  /** @param targets host:port of the brokers */
  async start(targets: readonly string[]): Promise<void> {
    const [port] = (await freePorts(1)) as [number];
    const config = readFileSync(join(shippedDirectory, 'prometheus.yml'), 'utf8').replaceAll(/_interval: 15s/g, '_interval: 1s');
    writeFileSync(join(this.directory, 'prometheus.yml'), config);
    writeFileSync(
      join(this.directory, 'alerts.yml'),
      readFileSync(join(shippedDirectory, 'alerts.yml'), 'utf8').replaceAll(/for: \w+$/gm, 'for: 1s'),
    );
    writeFileSync(join(this.directory, 'targets.yml'), namedTargets(targets));
    const args = [
      `--config.file=${join(this.directory, 'prometheus.yml')}`,
      `--storage.tsdb.path=${join(this.directory, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--log.level=warn',
    ];
    await this.#run(this.#command, args, port);
  }

  /**
   * Runs a documented command in a copy of deploy/, after replacing the scrape targets in the configuration. Prometheus listens on its
   * default port.
   */
  async startAsShown(line: string, targets: readonly string[]): Promise<void> {
    cpSync(shippedDirectory, join(this.directory, 'deploy', 'prometheus'), { recursive: true });
    writeFileSync(join(this.directory, 'deploy', 'prometheus', 'targets.yml'), namedTargets(targets));
    await this.#run('sh', ['-c', `PATH="${dirname(this.#command)}:$PATH"; exec ${line}`], defaultPort);
  }

  async #run(command: string, args: readonly string[], port: number): Promise<void> {
    this.#url = `http://127.0.0.1:${port}`;
    this.#child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], cwd: this.directory });
    this.#output = collectOutput(this.#child, 'stderr');
    await until(async () => (await fetch(`${this.#url}/-/ready`).catch(() => undefined))?.status === 200, {
      forMs: 20_000,
      details: this.#output,
    });
  }

  /** Evaluates a PromQL expression. @throws if Prometheus returns an error */
  async query(expression: string): Promise<Series[]> {
    const found = await this.#ask<{ resultType: string; result: unknown }>(`query?query=${encodeURIComponent(expression)}`);
    if (found.resultType === 'scalar') return [{ metric: {}, value: Number((found.result as [number, string])[1]) }];
    return (found.result as { metric: Record<string, string>; value: [number, string] }[]).map(({ metric, value }) => ({
      metric,
      value: Number(value[1]),
    }));
  }

  /** Returns the value of a PromQL expression that has exactly one result. */
  async value(expression: string): Promise<number> {
    const found = await this.query(expression);
    if (found.length !== 1) throw new Error(`${expression} has ${found.length} results instead of one: ${JSON.stringify(found)}`);
    return found[0]!.value;
  }

  async alerts(): Promise<Alert[]> {
    const { alerts } = await this.#ask<{ alerts: { labels: Record<string, string>; state: Alert['state'] }[] }>('alerts');
    return alerts.map(({ labels, state }) => ({ name: labels['alertname']!, state, labels }));
  }

  async rules(): Promise<Rule[]> {
    return (await this.#ask<{ groups: { rules: Rule[] }[] }>('rules')).groups.flatMap(({ rules }) => rules);
  }

  async targets(): Promise<{ readonly health: string; readonly lastError: string }[]> {
    return (await this.#ask<{ activeTargets: { health: string; lastError: string }[] }>('targets')).activeTargets;
  }

  async stop(): Promise<void> {
    if (this.#child !== undefined && this.#child.exitCode === null) {
      this.#child.kill('SIGKILL');
      await once(this.#child, 'exit');
    }
    rmSync(this.directory, { recursive: true, force: true });
  }

  async #ask<T>(path: string): Promise<T> {
    const response = (await (await fetch(`${this.#url}/api/v1/${path}`)).json()) as { status: string; error?: string; data: T };
    if (response.status !== 'success')
      throw new Error(`Prometheus rejects the request ${decodeURIComponent(path)}: ${response.error}\n${this.#output()}`);
    return response.data;
  }
}

function namedTargets(targets: readonly string[]): string {
  return readFileSync(join(shippedDirectory, 'targets.yml'), 'utf8').replace(/targets: .*/, `targets: ${JSON.stringify(targets)}`);
}

/** Runs promtool, which is in the same directory as prometheus. */
export function promtool(prometheus: string, args: readonly string[], input?: string) {
  return run(
    prometheus.replace(/prometheus$/, 'promtool'),
    args,
    input === undefined ? { cwd: shippedDirectory } : { cwd: shippedDirectory, input },
  );
}
