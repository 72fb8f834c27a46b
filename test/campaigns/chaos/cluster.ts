import { join } from 'node:path';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk.ts';
import { BrokerLinks } from './links.ts';

/**
 * Size of the small file system that a fault can fill up. This is enough for the data of a long run. The image file is sparse, so it uses
 * only as much disk space as the brokers have written.
 */
const smallDiskBytes = 2 * 1024 * 1024 * 1024;
const segmentBytes = 1024 * 1024;
const connectThroughLinksModule = join(import.meta.dirname, 'dial-through-links.ts');

export interface ChaosClusterOptions {
  readonly brokers: number;
  readonly directory: string;
  readonly against: 'ours' | 'kafka';
  /**
   * Id of the broker whose data directory gets its own small file system, which a fault can fill up. Requires permission to mount a file
   * system.
   */
  readonly smallDiskOf?: number;
  /** Set this to run brokers with their default settings, and without proxies between them. */
  readonly hasDefaultSettings?: boolean;
}

/** The methods that the chaos test needs to control broker processes, both of this project and of Apache Kafka. */
type RunningProcesses = Pick<
  BrokerProcesses,
  | 'ids'
  | 'bootstrap'
  | 'directory'
  | 'dataDirectoryOf'
  | 'outputFileOf'
  | 'pid'
  | 'isRunning'
  | 'startBroker'
  | 'kill'
  | 'waitUntilReady'
  | 'stop'
>;

interface ClusterParts {
  readonly name: string;
  readonly processes: RunningProcesses;
  readonly links: BrokerLinks;
  readonly smallDisk: { readonly broker: number; readonly disk: SmallDisk } | undefined;
  /** Returns the URL of a broker's HTTP API. Undefined for Apache Kafka. */
  readonly url?: (id: number, path: string) => string;
}

/** Runs broker processes with a proxy on each network link between them. Faults kill or pause the processes and change the links. */
export class ChaosCluster {
  readonly name: string;
  readonly links: BrokerLinks;
  readonly smallDisk: ClusterParts['smallDisk'];
  readonly #processes: RunningProcesses;
  readonly #url: ClusterParts['url'];
  /** Brokers that should be running. If the process of such a broker is not running, the broker has exited unexpectedly. */
  readonly #expectedToRun = new Set<number>();
  readonly #paused = new Set<number>();

  private constructor({ name, processes, links, smallDisk, url }: ClusterParts) {
    this.name = name;
    this.#processes = processes;
    this.links = links;
    this.smallDisk = smallDisk;
    this.#url = url;
  }

  /** Creates the data directories, the small file system, and the proxies between the brokers. Does not start any broker. */
  static async prepare(options: ChaosClusterOptions): Promise<ChaosCluster> {
    return new ChaosCluster(await (options.against === 'kafka' ? prepareKafkaBrokers(options) : prepareOwnBrokers(options)));
  }

  get ids(): readonly number[] {
    return this.#processes.ids;
  }

  get bootstrap(): string {
    return this.#processes.bootstrap;
  }

  get directory(): string {
    return this.#processes.directory;
  }

  /** True if the brokers have an HTTP API. Apache Kafka has none. */
  get hasHttp(): boolean {
    return this.#url !== undefined;
  }

  url(id: number, path: string): string {
    if (this.#url === undefined) throw new Error(`${this.name} has no HTTP API`);
    return this.#url(id, path);
  }

  logOf(id: number): string {
    return this.#processes.outputFileOf(id);
  }

  isRunning(id: number): boolean {
    return this.#processes.isRunning(id);
  }

  /** Starts a broker unless it is running. Does not wait until it is ready. */
  async start(id: number): Promise<void> {
    this.#expectedToRun.add(id);
    if (this.isRunning(id)) return;
    this.#processes.startBroker(id);
    await this.links.acceptConnectionsTo(id);
  }

  async kill(id: number, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    this.#expectedToRun.delete(id);
    if (signal !== 'SIGKILL') this.resume(id);
    this.#paused.delete(id);
    await this.#processes.kill(id, signal);
    await this.links.refuseConnectionsTo(id);
  }

  pause(id: number): void {
    if (!this.isRunning(id)) return;
    this.#paused.add(id);
    process.kill(this.#processes.pid(id), 'SIGSTOP');
  }

  resume(id: number): void {
    if (!this.#paused.delete(id) || !this.isRunning(id)) return;
    process.kill(this.#processes.pid(id), 'SIGCONT');
  }

  waitUntilReady(ids?: readonly number[], timeoutMs?: number): Promise<void> {
    return this.#processes.waitUntilReady(ids, timeoutMs);
  }

  /** Returns the brokers that have exited unexpectedly. {@link endAllFaults} restarts them. */
  findExitedBrokers(): number[] {
    return [...this.#expectedToRun].filter((id) => !this.isRunning(id));
  }

  /** Starts all stopped brokers, restores the network between them, and frees the space on the small disk. */
  async endAllFaults(): Promise<void> {
    this.links.removeAllConditions();
    this.smallDisk?.disk.empty();
    for (const id of [...this.#paused]) this.resume(id);
    for (const id of this.ids) await this.start(id);
  }

  /** Stops all processes and deletes the data. */
  async stop(options: { keep: boolean }): Promise<void> {
    for (const id of [...this.#paused]) this.resume(id);
    await Promise.all(this.ids.map((id) => this.kill(id)));
    this.links.close();
    this.smallDisk?.disk.remove(options);
    await this.#processes.stop(options).catch(() => {}); // Ignore errors about unexpected exits, which were already reported.
  }

  /** Kills all broker processes at once, without waiting. Call this when the test process exits. */
  killAllProcesses(): void {
    for (const id of this.ids) if (this.isRunning(id)) process.kill(this.#processes.pid(id), 'SIGKILL');
    this.smallDisk?.disk.remove({ keep: true });
  }
}

function mountSmallDiskFor({ smallDiskOf }: ChaosClusterOptions, dataOf: (id: number) => string): ClusterParts['smallDisk'] {
  const disk = smallDiskOf === undefined ? undefined : mountSmallDisk(dataOf(smallDiskOf), smallDiskBytes);
  return disk === undefined ? undefined : { broker: smallDiskOf!, disk };
}

/** Prepares brokers of this project. A preloaded module makes them connect to each other through proxies. */
async function prepareOwnBrokers(options: ChaosClusterOptions): Promise<ClusterParts> {
  const dialled = new Map<number, [number, number][]>();
  const { directory } = options;
  if (options.hasDefaultSettings) {
    const processes = await BrokerProcesses.prepare(options.brokers, { directory, logsToFiles: true });
    return {
      name: 'kafka-lite-cluster',
      processes,
      links: new BrokerLinks(),
      smallDisk: undefined,
      url: (id, path) => processes.url(id, path),
    };
  }
  const processes = await BrokerProcesses.prepare(options.brokers, {
    directory,
    args: ['--config', `log.segment.bytes=${segmentBytes}`],
    logsToFiles: true,
    launch: (id) => ({ nodeArgs: ['--import', connectThroughLinksModule], env: { CHAOS_LINKS: JSON.stringify(dialled.get(id)) } }),
  });
  const links = new BrokerLinks();
  for (const from of processes.ids) {
    const ports: [number, number][] = [];
    for (const to of processes.ids) {
      const targetPort = processes.port(to);
      if (from !== to) ports.push([targetPort, await links.open(from, to, { targetPort })]);
    }
    dialled.set(from, ports);
  }
  const smallDisk = mountSmallDiskFor(options, (id) => processes.dataDirectoryOf(id));
  return { name: 'kafka-lite-cluster', processes, links, smallDisk, url: (id, path) => processes.url(id, path) };
}

/**
 * Prepares brokers of Apache Kafka. Each has its own hosts file, which resolves the names of the other brokers to the addresses of the
 * proxies.
 */
async function prepareKafkaBrokers(options: ChaosClusterOptions): Promise<ClusterParts> {
  const { directory } = options;
  const address = options.hasDefaultSettings ? undefined : (from: number, to: number) => `127.0.${from}.${to}`;
  // By default, Apache Kafka would create topics with only one replica.
  const replicated = { 'default.replication.factor': Math.min(3, options.brokers), 'min.insync.replicas': Math.min(2, options.brokers) };
  const properties = options.hasDefaultSettings ? replicated : { ...replicated, 'log.segment.bytes': segmentBytes };
  const processes = await KafkaProcesses.prepare(options.brokers, { directory, heap: '512m', address, properties });
  const links = new BrokerLinks();
  for (const from of processes.ids) {
    for (const to of processes.ids) {
      if (from === to || address === undefined) continue;
      const { brokers, controllers } = processes.portsOf(to);
      for (const port of [brokers, controllers]) await links.open(from, to, { host: address(from, to), port, targetPort: port });
    }
  }
  const smallDisk = mountSmallDiskFor(options, (id) => processes.dataDirectoryOf(id));
  await processes.format();
  return { name: 'Apache Kafka', processes, links, smallDisk };
}
