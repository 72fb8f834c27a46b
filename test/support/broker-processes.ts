import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mainFile } from '#cli/testing.ts';
import type { Machine } from './namespaces.ts';
import { freePorts } from './ports.ts';
import { collectOutput } from './processes.ts';
import type { Retained } from './report-closed-connections.ts';
import { checkErrorCodes } from './unexpected-error-codes.ts';
import { until } from './until.ts';

interface BrokerProcess {
  readonly id: number;
  readonly port: number;
  child: ChildProcess | undefined;
  /** True if the test has stopped or killed the process. The exit of the process is then not an error. */
  isKilled: boolean;
  /** Standard output of the broker since its last start. */
  stdout: () => string;
  stderr: () => string;
}

/** The response of /readyz. */
interface Health {
  readonly votes: boolean;
  readonly trouble: string | null;
}

export interface BrokerProcessOptions {
  /**
   * The script that Node runs as a broker, or a function that returns the script for a broker id at each start. Default: {@link mainFile}.
   */
  readonly program?: string | ((id: number) => string);
  /** Additional arguments for the command that starts a broker. */
  readonly args?: readonly string[];
  /** An existing directory for the data of all brokers. By default a temporary one is created. */
  readonly directory?: string;
  /**
   * True to append the output of each broker to the file broker-N.log in {@link directory}. By default, the output is collected in memory.
   */
  readonly logsToFiles?: boolean;
  /** Returns additional Node arguments and environment variables for a broker id. `wrapper` is a command that executes Node. */
  readonly launch?: (id: number) => { nodeArgs: readonly string[]; env: Readonly<Record<string, string>>; wrapper?: readonly string[] };
  /** Returns the machine of a broker. By default, all brokers listen on localhost. */
  readonly machine?: (id: number) => Machine;
  /** Limit of open files for each broker (`ulimit -n`). */
  readonly openFilesLimit?: number;
  /** Whether {@link BrokerProcesses.stop} fails if a broker still has a closed connection in its memory. Ignored on Windows. */
  readonly findsRetainedConnections?: boolean;
}

/** Runs a cluster of brokers from this checkout, each in its own process and on a free port. {@link stop} deletes their data. */
export class BrokerProcesses {
  readonly directory: string;
  readonly #members: BrokerProcess[];
  readonly #options: BrokerProcessOptions;
  /** The log lines about unexpected error codes, from brokers that have been started again since. */
  readonly #unexpectedErrorCodes: string[] = [];

  private constructor(members: BrokerProcess[], directory: string, options: BrokerProcessOptions) {
    this.#members = members;
    this.directory = directory;
    this.#options = options;
  }

  /** Chooses the ports and the data directory of a cluster, without starting a broker. */
  static async prepare(count: number, options: BrokerProcessOptions = {}): Promise<BrokerProcesses> {
    const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'kafka-lite-'));
    const ports = await freePorts(count);
    const members = ports.map((port, index) => ({
      id: index + 1,
      port,
      child: undefined,
      isKilled: false,
      stdout: () => '',
      stderr: () => '',
    }));
    return new BrokerProcesses(members, directory, options);
  }

  /**
   * Starts all brokers, and waits until each of them is ready and a voter of the metadata quorum. Two of three brokers can form the quorum
   * before the third broker becomes a voter. If a test killed one of the two voters at that time, the quorum would lose its majority.
   * A cluster of two brokers has only one voter.
   */
  static async start(count: number, options: BrokerProcessOptions = {}): Promise<BrokerProcesses> {
    const cluster = await BrokerProcesses.prepare(count, options);
    try {
      for (const { id } of cluster.#members) cluster.startBroker(id);
      await cluster.waitUntilReady(cluster.ids, 60_000, ({ votes }) => votes || count === 2);
      return cluster;
    } catch (error) {
      await cluster.stop().catch(() => {});
      throw error;
    }
  }

  get ids(): number[] {
    return this.#members.map(({ id }) => id);
  }

  /** The bootstrap servers for Kafka clients, in the order of broker ids. */
  get bootstrap(): string {
    return this.ids.map((id) => this.#addressOf(id)).join(',');
  }

  port(id: number): number {
    return this.#processOf(id).port;
  }

  url(id: number, path = ''): string {
    return `http://${this.#addressOf(id)}${path}`;
  }

  dataDirectoryOf(id: number): string {
    return join(this.directory, String(id));
  }

  stdout(id: number): string {
    return this.#processOf(id).stdout();
  }

  stderr(id: number): string {
    if (this.#options.logsToFiles) return existsSync(this.outputFileOf(id)) ? readFileSync(this.outputFileOf(id), 'utf8') : '';
    return this.#processOf(id).stderr();
  }

  pid(id: number): number {
    return this.#processOf(id).child!.pid!;
  }

  isRunning(id: number): boolean {
    const { child } = this.#processOf(id);
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** The command-line arguments that start a broker. */
  commandArgumentsOf(id: number): string[] {
    const peers = this.ids.filter((other) => other !== id).map((other) => this.#addressOf(other));
    const machine = this.#options.machine?.(id);
    const named = peers.length > 0 ? [`--peers=${peers.join(',')}`] : [];
    return [
      'broker',
      `--id=${id}`,
      `--port=${this.port(id)}`,
      ...(machine === undefined ? [] : [`--listen=${machine.address}`, '--insecure']),
      ...named,
      `--data=${this.dataDirectoryOf(id)}`,
      ...(this.#options.args ?? []),
    ];
  }

  startBroker(id: number): void {
    const member = this.#processOf(id);
    member.isKilled = false;
    this.#unexpectedErrorCodes.push(...checkErrorCodes(member.stderr()));
    const { nodeArgs, env, wrapper = [] } = this.#options.launch?.(id) ?? { nodeArgs: [], env: {} };
    const { program = mainFile, openFilesLimit } = this.#options;
    const command = [
      ...(openFilesLimit === undefined ? [] : ['sh', '-c', 'ulimit -n "$0" && exec "$@"', String(openFilesLimit)]),
      ...(this.#options.machine?.(id).wrapper ?? []),
      ...wrapper,
      process.execPath,
      ...nodeArgs,
      ...(this.#findsRetainedConnections ? ['--import', new URL('report-closed-connections.ts', import.meta.url).href] : []),
      typeof program === 'string' ? program : program(id),
      ...this.commandArgumentsOf(id),
    ];
    const log = this.#options.logsToFiles ? openSync(this.outputFileOf(id), 'a') : undefined;
    member.child = spawn(command[0]!, command.slice(1), {
      stdio: ['ignore', log ?? 'pipe', log ?? 'pipe'],
      env: { ...process.env, ...env },
    });
    if (log !== undefined) {
      closeSync(log);
      return;
    }
    member.stdout = collectOutput(member.child, 'stdout');
    member.stderr = collectOutput(member.child, 'stderr');
  }

  /** Path of the file with the broker's output, if `logsToFiles` is set. */
  outputFileOf(id: number): string {
    return join(this.directory, `broker-${id}.log`);
  }

  /** Sends a signal to a broker process, and waits until the process has exited. @returns its exit code */
  async kill(id: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    const member = this.#processOf(id);
    const { child } = member;
    if (child === undefined || !this.isRunning(id)) return null;
    member.isKilled = true;
    child.kill(signal);
    const [code] = (await once(child, 'exit')) as [number | null];
    return code;
  }

  /**
   * Waits until brokers (default: all) report on /readyz that they are ready.
   * @param accepts an additional condition on the JSON response
   * @throws after a timeout, with the output of the broker
   */
  async waitUntilReady(
    ids: readonly number[] = this.ids,
    timeoutMs = 60_000,
    accepts: (health: Health) => boolean = () => true,
  ): Promise<void> {
    const deadline = Date.now() + timeoutMs;
    for (const id of ids) {
      for (;;) {
        const response = await fetch(this.url(id, '/readyz')).catch(() => undefined);
        const body = (await response?.json().catch(() => undefined)) as Health | undefined;
        if (response?.status === 200 && body !== undefined && accepts(body)) break;
        if (!this.isRunning(id) || Date.now() > deadline)
          throw new Error(`broker ${id} did not become ready in time\n${this.stdout(id)}\n${this.stderr(id).slice(-4000)}`);
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
  }

  /** Waits until no broker reports trouble, so that the cluster survives the loss of another broker. */
  waitUntilInSync(): Promise<void> {
    return this.waitUntilReady(this.ids, 120_000, ({ trouble }) => trouble === null);
  }

  /**
   * Stops all brokers and deletes their data.
   * @throws if a broker has exited unexpectedly, with its output; or if it has returned an error code that clients do not expect
   */
  async stop(options: { keep?: boolean } = {}): Promise<void> {
    const crashed = this.#members.filter(({ id, child, isKilled }) => child !== undefined && !isKilled && !this.isRunning(id));
    const leaks = this.#findsRetainedConnections ? await Promise.all(this.ids.map((id) => this.#describeRetainedConnections(id))) : [];
    await Promise.all(this.ids.map((id) => this.kill(id)));
    const errorCodes = [...this.#unexpectedErrorCodes, ...this.ids.flatMap((id) => checkErrorCodes(this.stderr(id)))];
    if (!options.keep) rmSync(this.directory, { recursive: true, force: true });
    const logs = crashed.map(
      ({ id, child }) => `broker ${id} exited unexpectedly (${child?.exitCode ?? child?.signalCode})\n${this.stderr(id).slice(-4000)}`,
    );
    logs.push(...leaks.flat(), ...errorCodes);
    if (logs.length > 0) throw new Error(logs.join('\n'));
  }

  /** The check needs a signal, which Windows lacks. */
  get #findsRetainedConnections(): boolean {
    return this.#options.findsRetainedConnections === true && process.platform !== 'win32';
  }

  async #describeRetainedConnections(id: number): Promise<string[]> {
    if (!this.isRunning(id)) return [];
    const { connections } = await this.measureRetained(id);
    return connections === 0 ? [] : [`broker ${id} keeps ${connections} closed connections in its memory`];
  }

  /** Asks a running broker what it keeps in memory. The broker must have loaded report-closed-connections.ts. */
  async measureRetained(id: number): Promise<Retained> {
    const readAll = () => this.stderr(id).match(/^\{"retained":.*$/gm) ?? [];
    const { length } = readAll();
    process.kill(this.pid(id), 'SIGUSR2');
    await until(() => readAll().length > length);
    return JSON.parse(readAll().at(-1)!).retained;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  #addressOf(id: number): string {
    return `${this.#options.machine?.(id).address ?? 'localhost'}:${this.port(id)}`;
  }

  #processOf(id: number): BrokerProcess {
    const member = this.#members.find((candidate) => candidate.id === id);
    if (member === undefined) throw new Error(`the test cluster has no broker ${id}`);
    return member;
  }
}
