import { appendFileSync, copyFileSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mainFile, type Program, runMain } from '#cli/testing.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { freePorts } from '../../support/ports.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { checkErrorCodes } from '../../support/unexpected-error-codes.ts';

export const timeoutMs = 120_000;
/** With the default of 10 MiB, one fetch response could copy all replicas of a small run, and the throttle would not show. */
export const maxResponseBytes = 2 ** 20;

/** Brokers in their own processes. Each id gets a new port, and only the CLI changes the cluster. */
export class ResizedCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'resize-'));
  readonly isSecure: boolean;
  /** The brokers that were started and are not retired. */
  readonly members = new Set<number>();
  readonly #running = new Map<number, Program>();
  readonly #ports = new Map<number, number>();
  readonly #adminSettings = join(this.directory, 'admin.properties');

  constructor(isSecure: boolean) {
    this.isSecure = isSecure;
    process.on('exit', () => {
      for (const broker of this.#running.values()) broker.signal('SIGKILL');
    });
  }

  /** The addresses of the members that run. */
  get bootstrap(): string {
    return [...this.members]
      .filter((id) => this.#running.has(id))
      .map((id) => `localhost:${this.#ports.get(id)}`)
      .join();
  }

  dataDirectoryOf(id: number): string {
    return join(this.directory, String(id));
  }

  /** The log of a broker that runs, since its start. */
  logOf(id: number): string {
    return this.#running.get(id)!.errors;
  }

  /** Starts the first broker. */
  async create(): Promise<void> {
    this.#ports.set(1, (await freePorts(1))[0]!);
    await this.start(1, this.isSecure ? ['--secure'] : []);
    this.members.add(1);
    if (!this.isSecure) return;
    await this.#running.get(1)!.untilError('the cluster is secure', timeoutMs);
    // The file has the address of the first broker, which will leave.
    writeFileSync(
      this.#adminSettings,
      readFileSync(this.securityFile(1, 'client.properties'), 'utf8').replace(/^bootstrap\.servers=.*/m, ''),
    );
  }

  /** Starts brokers with empty data directories. */
  async add(...ids: number[]): Promise<void> {
    const [oldest] = [...this.members].filter((id) => this.#running.has(id));
    const token = this.isSecure
      ? await this.run('join-token', `--joins=${ids.length}`, `--data=${this.dataDirectoryOf(oldest!)}`)
      : undefined;
    for (const id of ids) this.#ports.set(id, (await freePorts(1))[0]!);
    await Promise.all(ids.map((id) => this.start(id, [], token?.trim())));
    for (const id of ids) {
      this.members.add(id);
      // Only the first broker has the key of the CA, and the cluster needs it for each join.
      if (this.isSecure) copyFileSync(this.securityFile(oldest!, 'ca-key.pem'), this.securityFile(id, 'ca-key.pem'));
    }
  }

  /** Starts a broker on its data directory. */
  async start(id: number, flags: readonly string[] = [], joinToken?: string): Promise<void> {
    const peers = this.isSecure || this.bootstrap === '' ? [] : [`--peers=${this.bootstrap}`];
    const args = ['broker', `--id=${id}`, `--port=${this.#ports.get(id)}`, `--data=${this.dataDirectoryOf(id)}`, ...peers, ...flags];
    const broker = runMain([...args, `--config=replica.fetch.response.max.bytes=${maxResponseBytes}`], {
      cwd: this.directory,
      env: { KAFKA_LITE_JOIN: joinToken },
    });
    this.#running.set(id, broker);
    await broker.until(`Broker ${id} running`, { timeoutMs });
  }

  /** Stops a broker, and appends its log to broker-N.log. @returns its exit code or signal */
  async stop(id: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<number | string> {
    const broker = this.#running.get(id)!;
    this.#running.delete(id);
    broker.signal(signal);
    const result = await broker.ended;
    appendFileSync(join(this.directory, `broker-${id}.log`), broker.errors);
    checkErrorCodes(broker.errors);
    return result;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stop(id, 'SIGKILL')));
  }

  /** Runs a command as the admin. @returns its standard output @throws if it fails */
  run(...args: string[]): Promise<string> {
    return this.runWithInput('', ...args);
  }

  runWithInput(input: string, ...args: string[]): Promise<string> {
    return runSuccessfully(process.execPath, [mainFile, ...args], { ...this.#commandOptions, input, timeoutMs });
  }

  /** Starts a command as the admin, and does not wait for it. */
  spawn(...args: string[]): Program {
    return runMain(args, this.#commandOptions);
  }

  /** Calls `read` with clients of the admin. */
  async inspect<Result>(read: (clients: LoadClients) => Promise<Result>): Promise<Result> {
    const clients = await LoadClients.connect(this.bootstrap, this.isSecure ? this.#adminSettings : undefined);
    return await read(clients).finally(() => clients.close());
  }

  /** Size of the segments of a topic on the disk of a broker. */
  bytesOnDisk(id: number, topic: string): number {
    const directory = this.dataDirectoryOf(id);
    const segments = readdirSync(directory)
      .filter((name) => new RegExp(`^${topic}-\\d+$`).test(name))
      .flatMap((name) => readdirSync(join(directory, name)).map((file) => join(directory, name, file)))
      .filter((path) => path.endsWith('.log'));
    return segments.reduce((sum, path) => sum + statSync(path).size, 0);
  }

  securityFile(id: number, name: string): string {
    return join(this.dataDirectoryOf(id), 'security', name);
  }

  get #commandOptions() {
    const login = this.isSecure ? { KAFKA_LITE_COMMAND_CONFIG: this.#adminSettings } : {};
    return { cwd: this.directory, env: { KAFKA_BOOTSTRAP_SERVERS: this.bootstrap, ...login } };
  }
}
