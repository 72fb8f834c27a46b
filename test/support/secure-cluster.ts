import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { credentialsIn } from '#certificates';
import { mainFile, Program } from '#cli/testing.ts';
import type { Address } from '#platform';
import type { KafkaClient } from './kafka-client.ts';
import { LoadClients } from './load/clients.ts';
import { runSuccessfully } from './processes.ts';
import { checkErrorCodes } from './unexpected-error-codes.ts';

/** The brokers that clients bootstrap from. */
export const brokerIds = [1, 2, 3];
export const timeoutMs = 90_000;

const adminSettings = 'kafka-lite-data/1/security/client.properties';

export interface SecureClusterOptions {
  /** The script that Node runs as a broker, or a function that returns it for a broker id. Commands use that of broker 1. Default: {@link mainFile}. */
  readonly program?: string | ((id: number) => string);
  /** Additional arguments of each broker. */
  readonly args: readonly string[];
  /** Options of Node.js for each broker. */
  readonly nodeArgs?: readonly string[];
}

/** Brokers that are started with `--secure` and `--join`, each in its own process, as the security guide describes. */
export class SecureCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'secure-cluster-'));
  readonly brokers = new Map<number, Program>();
  readonly #ports: readonly number[];
  readonly #options: SecureClusterOptions;

  constructor(ports: readonly number[], options: SecureClusterOptions) {
    this.#ports = ports;
    this.#options = options;
    process.on('exit', () => {
      for (const broker of this.brokers.values()) broker.signal('SIGKILL');
    });
  }

  get bootstrap(): string {
    return brokerIds.map((id) => `localhost:${this.address(id).port}`).join();
  }

  /** The client settings of the admin. They contain the CAs that the brokers trust now. */
  get clientSettings(): string {
    return readFileSync(join(this.directory, adminSettings), 'utf8');
  }

  address(id: number): Address {
    return { host: 'localhost', port: this.#ports[id - 1]! };
  }

  dataDirectoryOf(id: number): string {
    return join(this.directory, 'kafka-lite-data', String(id));
  }

  securityFile(id: number, name: 'ca.pem' | 'broker.pem'): string {
    return readFileSync(join(this.dataDirectoryOf(id), 'security', name), 'utf8');
  }

  async start(id: number, { joinToken }: { joinToken?: string } = {}): Promise<Program> {
    const flags = [`--id=${id}`, `--port=${this.address(id).port}`, ...(id === 1 ? ['--secure'] : [])];
    const options = { cwd: this.directory, env: { KAFKA_LITE_JOIN: joinToken } };
    const { args, nodeArgs = [] } = this.#options;
    const broker = new Program(process.execPath, [...nodeArgs, this.#programOf(id), 'broker', ...flags, ...args], options);
    this.brokers.set(id, broker);
    await broker.until(`Broker ${id} running`, { timeoutMs });
    return broker;
  }

  /** Stops a broker, and appends its log to broker-N.log. */
  async stop(id: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const broker = this.brokers.get(id)!;
    broker.signal(signal);
    await broker.ended;
    this.brokers.delete(id);
    appendFileSync(join(this.directory, `broker-${id}.log`), broker.errors);
    checkErrorCodes(broker.errors);
  }

  /** Kills all brokers and deletes their data. @throws if a broker has exited unexpectedly, with its output */
  async [Symbol.asyncDispose](): Promise<void> {
    const crashed = [...this.brokers.values()].find(({ process }) => (process.exitCode ?? process.signalCode) !== null);
    await Promise.all([...this.brokers.keys()].map((id) => this.stop(id, 'SIGKILL')));
    rmSync(this.directory, { recursive: true });
    if (crashed !== undefined) throw new Error(`a broker exited unexpectedly\n${crashed.errors.slice(-4_000)}`);
  }

  /** Runs a command of kafka-lite-cluster as the admin. @returns its standard output */
  async command(...args: string[]): Promise<string> {
    const options = { cwd: this.directory, env: { KAFKA_LITE_COMMAND_CONFIG: adminSettings }, timeoutMs };
    return (await runSuccessfully(process.execPath, [this.#programOf(1), ...args], options)).trim();
  }

  /** Creates clients of the admin that trust the current CA. */
  connect(): Promise<LoadClients> {
    return LoadClients.connect(this.bootstrap, join(this.directory, adminSettings));
  }

  async createClient(): Promise<KafkaClient> {
    return (await this.connect()).createKafkaClient();
  }

  /** Sends an HTTPS request, with `body` as a POST. Default: as the admin, on a new connection that trusts the current CA. */
  async open(id: number, path: string, { body, ...options }: RequestOptions & { body?: object } = {}): Promise<IncomingMessage> {
    const { user, password } = credentialsIn(this.clientSettings)!;
    const defaults = { auth: `${user}:${password}`, ca: this.securityFile(1, 'ca.pem'), agent: false };
    const post = body && { method: 'POST', headers: { 'content-type': 'application/json' } };
    const sent = request({ ...this.address(id), path, ...defaults, ...post, ...options }).end(body && JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    sent.on('error', () => {}); // The response reports later errors.
    return response;
  }

  /** Like {@link open}, but returns the body. @throws unless the status is 2xx */
  async https(...args: Parameters<SecureCluster['open']>): Promise<string> {
    const response = await this.open(...args);
    const body = await text(response);
    if (response.statusCode! >= 300) throw new Error(`broker ${args[0]} responded with ${response.statusCode} ${body}`);
    return body;
  }

  #programOf(id: number): string {
    const { program = mainFile } = this.#options;
    return typeof program === 'string' ? program : program(id);
  }
}
