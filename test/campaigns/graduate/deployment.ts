import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mainFile } from '#cli/testing.ts';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { freePorts } from '../../support/ports.ts';
import { collectOutput, runSuccessfully } from '../../support/processes.ts';

/** Ports for clients, controllers and, in a secure cluster, brokers. */
const portsPerBroker = 3;
const startTimeoutMs = 400_000;
/** Apache Kafka gets these settings from `graduate`. With its defaults, it would not find a controller while this machine is busy. */
const settings = [
  'broker.session.timeout.ms=30000',
  'controller.quorum.election.timeout.ms=5000',
  'controller.quorum.fetch.timeout.ms=20000',
  'controller.quorum.request.timeout.ms=20000',
  // With fewer partitions, Apache Kafka starts faster.
  'offsets.topic.num.partitions=3',
  'share.coordinator.state.topic.num.partitions=3',
  'transaction.state.log.num.partitions=3',
];
const heapOptions = '-Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1';

/** Which program runs on the data. */
export type System = 'kafka-lite-cluster' | 'Apache Kafka';

export interface DeploymentOptions {
  readonly brokers: number;
  /** Whether to use TLS, logins and ACLs. */
  readonly isSecure: boolean;
}

/** A cluster that is moved to Apache Kafka and back with the commands that users run. */
export class Deployment {
  readonly directory = mkdtempSync(join(tmpdir(), 'graduate-'));
  readonly data = join(this.directory, 'data');
  readonly isSecure: boolean;
  readonly #brokers: number;
  readonly #firstPort: number;
  readonly #kafka = join(this.directory, 'kafka');
  #children: ChildProcess[] = [];

  private constructor({ brokers, isSecure }: DeploymentOptions, firstPort: number) {
    this.isSecure = isSecure;
    this.#brokers = brokers;
    this.#firstPort = firstPort;
    // An installation of Apache Kafka has its libraries in this directory.
    mkdirSync(this.#kafka);
    symlinkSync(thirdParty.kafkaTools!, join(this.#kafka, 'libs'));
    // The brokers have a process group of their own, so they would outlive this process.
    process.on('exit', () => this.#signal('SIGKILL'));
  }

  static async create(options: DeploymentOptions): Promise<Deployment> {
    const [firstPort] = await freePorts(options.brokers * portsPerBroker);
    return new Deployment(options, firstPort!);
  }

  get bootstrap(): string {
    return Array.from({ length: this.#brokers }, (_, index) => `localhost:${this.#firstPort + index}`).join();
  }

  /** The client settings of the admin of a secure cluster. */
  get clientSettings(): string | undefined {
    return this.isSecure ? join(this.data, '1', 'security', 'client.properties') : undefined;
  }

  /** Starts a new cluster. */
  async start(...flags: string[]): Promise<void> {
    const secure = this.isSecure ? ['--secure'] : [];
    const configs = settings.map((setting) => `--config=${setting}`);
    await this.#run([
      'up',
      `--count=${this.#brokers}`,
      `--port=${this.#firstPort}`,
      `--data=${this.data}`,
      ...secure,
      ...configs,
      ...flags,
      '--json',
    ]);
  }

  /** Starts to prepare the data for the other program, and kills the command. The next attempt must succeed. */
  async interruptMoveTo(system: System, afterMs: number): Promise<void> {
    const child = spawn(process.execPath, [mainFile, system === 'Apache Kafka' ? 'graduate' : 'adopt', this.data], { stdio: 'ignore' });
    const timer = setTimeout(() => child.kill('SIGKILL'), afterMs);
    await once(child, 'close');
    clearTimeout(timer);
  }

  /** Moves the stopped cluster to the other program. */
  async moveTo(system: System): Promise<void> {
    if (system === 'Apache Kafka') {
      await this.#run(['graduate', this.data, `--kafka=${this.#kafka}`, '--json']);
      return;
    }
    const result = await this.command('adopt', this.data, '--json');
    const { commands } = JSON.parse(result) as { commands: string[] };
    await Promise.all(commands.map((command) => this.#run([...command.split(' ').slice(1), '--json'])));
  }

  /** Runs a command of kafka-lite-cluster until it exits. @returns its standard output */
  command(...args: string[]): Promise<string> {
    return runSuccessfully(process.execPath, [mainFile, ...args], { timeoutMs: startTimeoutMs });
  }

  /** Stops all brokers at the same time: with Ctrl-C, or by killing them. */
  async stop(how: 'SIGINT' | 'SIGKILL'): Promise<void> {
    const closed = this.#running.map((child) => once(child, 'close'));
    this.#signal(how);
    this.#children = [];
    await Promise.all(closed);
  }

  async close({ keep }: { keep: boolean }): Promise<void> {
    await this.stop('SIGKILL');
    if (!keep && existsSync(this.directory)) rmSync(this.directory, { recursive: true, force: true });
  }

  get #running(): ChildProcess[] {
    return this.#children.filter((child) => child.exitCode === null && child.signalCode === null);
  }

  #signal(signal: NodeJS.Signals): void {
    for (const child of this.#running) process.kill(-child.pid!, signal);
  }

  /** Runs a command that starts the cluster, and waits until it is ready. */
  async #run(args: readonly string[]): Promise<void> {
    // With a process group of its own, a signal reaches all brokers at once, like Ctrl-C in a terminal.
    const child = spawn(process.execPath, [mainFile, ...args], {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, KAFKA_HEAP_OPTS: heapOptions, JAVA_TOOL_OPTIONS: '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn' },
    });
    this.#children.push(child);
    const [stdout, stderr] = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
    const deadline = performance.now() + startTimeoutMs;
    // A single broker prints only one line, with "ready":false if it still waits for the others.
    const expected = args[0] === 'broker' ? '"ready":' : '"ready":true';
    while (!stdout().includes(expected)) {
      if (child.exitCode !== null || performance.now() > deadline)
        throw new Error(`${args.join(' ')} did not start the cluster\n${stdout()}\n${stderr().slice(-4000)}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}
