import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readCredentials } from '#cli/client-settings.ts';
import { createCommandClient } from '#cli/command-client.ts';
import { mainFile } from '#cli/testing.ts';
import { NetworkError, securityErrorOf } from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import { parseProperties } from '#text';
import type { BrokerClient } from '#transport';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { freePorts } from '../../support/ports.ts';
import { collectOutput, runSuccessfully } from '../../support/processes.ts';
import { checkErrorCodes } from '../../support/unexpected-error-codes.ts';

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
const javaOptions = ['-Xmx400m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'];
/** The last brokers of Apache Kafka never finish a clean shutdown, because they no longer have a controller. */
const stopTimeoutMs = 30_000;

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
  #children: ChildProcess[] = [];
  #isKafka = false;

  private constructor({ brokers, isSecure }: DeploymentOptions, firstPort: number) {
    this.isSecure = isSecure;
    this.#brokers = brokers;
    this.#firstPort = firstPort;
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

  /** The client settings of the admin of a secure cluster. `graduate` moves them, and `adopt` moves them back. */
  get clientSettings(): string | undefined {
    const security = this.#isKafka ? '__cluster_metadata-0/security' : 'security';
    return this.isSecure ? join(this.data, '1', security, 'client.properties') : undefined;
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
    this.#isKafka = system === 'Apache Kafka';
    if (this.#isKafka) {
      const printed = await this.command('graduate', this.data);
      await this.#runKafka(Array.from(printed.matchAll(/kafka-server-start\.sh -daemon (\S+)/g), ([, file]) => file!));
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
    const timer = this.#isKafka ? setTimeout(() => this.#signal('SIGKILL'), stopTimeoutMs) : undefined;
    await Promise.all(closed);
    clearTimeout(timer);
    this.#children = [];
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

  /** Starts Apache Kafka with these server.properties, and waits until it is ready. Our installation lacks kafka-server-start.sh. */
  async #runKafka(files: readonly string[]): Promise<void> {
    const logs = files.map((file) => {
      const args = [...javaOptions, '-cp', `${thirdParty.kafkaTools}/*`, 'kafka.Kafka', file];
      const child = spawn('java', args, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
      this.#children.push(child);
      const [stdout, stderr] = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
      return () => `${stdout()}${stderr()}`.slice(-2000);
    });
    const client = createCommandClient(await readCredentials({ commandConfig: this.clientSettings ?? null }));
    const deadline = performance.now() + startTimeoutMs;
    try {
      for (const file of files)
        while (!(await isReady(client, file, files.length))) {
          if (this.#running.length < files.length || performance.now() > deadline)
            throw new Error(`Apache Kafka did not start\n${logs.map((log) => log()).join('\n')}`);
          await new Promise((resolve) => setTimeout(resolve, 200));
        }
    } finally {
      client.close();
    }
  }

  /** Runs a command that starts the cluster, and waits until it is ready. */
  async #run(args: readonly string[]): Promise<void> {
    // With a process group of its own, a signal reaches all brokers at once, like Ctrl-C in a terminal.
    const child = spawn(process.execPath, [mainFile, ...args], {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#children.push(child);
    const [stdout, stderr] = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
    child.once('close', () => checkErrorCodes(stderr()));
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

/** Whether the broker with these server.properties knows all brokers, and a leader for each partition. */
async function isReady(client: BrokerClient, file: string, count: number): Promise<boolean> {
  const [, port] = /:(\d+),/.exec(parseProperties(readFileSync(file, 'utf8')).get('advertised.listeners')!)!;
  try {
    const request = { topics: null, allowAutoTopicCreation: false };
    const { brokers, topics } = await client.send({ host: 'localhost', port: Number(port) }, metadata, request, { timeoutMs: 5000 });
    return brokers.length >= count && topics.every(({ partitions }) => partitions.every(({ leaderId }) => leaderId >= 0));
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    // A broker opens its client port when it is ready. Even a rejected login therefore shows that it is ready.
    return securityErrorOf(error) !== undefined || error.code === 'ECONNRESET';
  }
}
