import { Broker } from '#broker';
import { restoreDirectories, succeedOwner } from '#broker/restore/index.ts';
import { Bucket, BucketError, DamagedBackupError, type RestorePoint, RestoreSource, readAnnouncement } from '#bucket';
import { type Address, ignoreError, ObjectStoreError } from '#platform';
import type { SimulatedObjectServer, SimulatedWorld } from '#simulated';
import { dataDirectory } from '../data-files.ts';
import type { Configuration } from '../plan/plan.ts';
import { brokerPort } from '../simulated-cluster.ts';
import { reportUnexpectedErrorCodes } from '../survived-violations.ts';
import type { Ending } from './steps.ts';

/** The values of `--bucket` and `--bucket-key-file`. */
export interface Access {
  readonly server: SimulatedObjectServer;
  readonly key: Buffer | undefined;
}

export interface DeploymentOptions {
  readonly world: SimulatedWorld;
  readonly configuration: Configuration;
  readonly note: (what: string) => void;
  readonly onError: (error: unknown) => void;
}

/** The hosts of one cluster. They start as the command line does. */
export class Deployment {
  readonly addresses: readonly Address[];
  readonly running = new Map<string, { readonly broker: Broker; readonly access: Access }>();
  /** Why the successor waits. */
  obstacle: string | undefined;
  /** Undefined if the cluster has started empty. */
  restoredPoint: RestorePoint | undefined;
  /** The time of the simulation at which the successor has begun to restore. */
  leasedAtMs: number | undefined;
  successor: Deployment | undefined;
  /** Why the last start on a host has failed. */
  readonly #refusals = new Map<string, string>();
  readonly #options: DeploymentOptions;

  constructor(name: string, count: number, options: DeploymentOptions) {
    this.#options = options;
    this.addresses = Array.from({ length: count }, (_, index) => ({ host: `${name}-${index + 1}`, port: brokerPort }));
    for (const host of this.hosts) options.world.node(host);
  }

  get hosts(): string[] {
    return this.addresses.map(({ host }) => host);
  }

  get isReady(): boolean {
    return this.running.size === this.hosts.length && this.running.values().every(({ broker }) => broker.status.readiness().ready);
  }

  get controller(): string | undefined {
    return this.hosts.find((host) => this.running.get(host)?.broker.backup.status !== undefined);
  }

  get #targets() {
    return this.hosts.map((host, index) => ({ id: index + 1, disk: this.#options.world.node(host).platform.disk, path: dataDirectory }));
  }

  /** What the operator reads about a broker: its last words, or its trouble and `backup status`. */
  async readMessages(host: string): Promise<string> {
    const { broker } = this.running.get(host) ?? {};
    if (broker === undefined) return this.#refusals.get(host) ?? '';
    const { status, monitor } = broker.backup;
    return [broker.health.trouble, status?.problem, (await monitor.measureBacklog()).problem].filter(Boolean).join('; ');
  }

  /** Pauses all processes. @returns a function that resumes them */
  pause(): () => void {
    const nodes = this.hosts.map((host) => this.#options.world.node(host));
    for (const node of nodes) node.pause();
    return () => {
      for (const node of nodes) node.resume();
    };
  }

  /** The command `restore`, in place of a successor that waits. It starts no broker. */
  async restoreByHand(access: Access): Promise<void> {
    await this.end('kill');
    const { platform } = this.#options.world.node(this.hosts[0]!);
    const source = await RestoreSource.open(this.#connect(this.hosts[0]!, access), { takesLease: false });
    const choice = { sequence: Math.min(...source.catalog.unreadable.values().map(({ sequence }) => sequence)) - 1 };
    this.restoredPoint = (
      await restoreDirectories({ source, choice, allowExpired: true, platform, targets: this.#targets, count: this.hosts.length })
    ).point;
  }

  /** `--restore-if-empty`. Resolves when the brokers have started. */
  async takeOver(access: Access): Promise<void> {
    const { world, configuration } = this.#options;
    const { platform } = world.node(this.hosts[0]!);
    const targets = this.#targets;
    await succeedOwner({
      bucket: this.#connect(this.hosts[0]!, access),
      targets,
      idleIntervalMs: Number(configuration.properties['bucket.idle.interval.ms']),
      signal: new AbortController().signal,
      check() {},
      onWait: (reason) => (this.obstacle = reason),
      restore: async (options) => {
        this.leasedAtMs ??= world.nowMs;
        this.restoredPoint = (await restoreDirectories({ ...options, allowExpired: true, platform, targets, count: targets.length })).point;
      },
    });
    await Promise.all(this.hosts.map((host) => this.start(host, access)));
  }

  /** Does not start a broker with the wrong key. @param options.readsHead false if the bucket does not respond during the start */
  async start(host: string, access: Access, { readsHead = true } = {}): Promise<void> {
    const { world, configuration, note, onError } = this.#options;
    const { platform } = world.node(host);
    const { store } = this.#connect(host, access);
    const refuse = (error: unknown) => {
      if (!(error instanceof BucketError)) return onError(error);
      note(`${host} refuses to run: ${error.message}`);
      this.#refusals.set(host, error.message);
      const { processId } = world.node(host);
      // The broker is in the middle of its work.
      world.after(0, () => void (world.node(host).processId === processId && this.#kill(host)));
    };
    const found = readsHead
      ? await this.#connect(host, access)
          .readHead()
          .then(
            (entry) => entry ?? null,
            (error: Error) => error,
          )
      : undefined;
    if (found instanceof Error && !(found instanceof ObjectStoreError || found instanceof DamagedBackupError)) return refuse(found);
    const head = found instanceof Error ? undefined : found;
    const announcement = head ? await readAnnouncement(this.#connect(host, access), head.prefixId).catch(ignoreError) : undefined;
    note(`${host} starts`);
    const broker = await Broker.start({
      platform: { ...platform, log: reportUnexpectedErrorCodes(platform.log, onError) },
      config: {
        nodeId: this.hosts.indexOf(host) + 1,
        port: brokerPort,
        hosts: [world.network.dns.addressOf(host)!],
        advertisedHost: host,
        peers: this.addresses.filter((address) => address.host !== host),
        directory: dataDirectory,
        properties: new Map(Object.entries(configuration.properties)),
      },
      bucket: { store, key: access.key, head, announcement, limits: configuration.bucket!.limits },
      onFatal: refuse,
    });
    this.running.set(host, { broker, access });
  }

  /** @returns whether all brokers have exited with 0 */
  async end(ending: Ending, hosts: readonly string[] = this.hosts): Promise<boolean> {
    const results: boolean[] = [];
    const end = async (host: string) => {
      const { broker } = this.running.get(host) ?? {};
      this.#options.note(`${host}: ${ending}`);
      if (ending !== 'kill') await broker?.stop().catch(this.#options.onError);
      this.#kill(host);
      results.push(ending !== 'kill' && broker !== undefined && broker.backup.leftBehind === undefined);
    };
    if (ending === 'one-by-one') for (const host of hosts) await end(host);
    else await Promise.all(hosts.map(end));
    return results.every(Boolean);
  }

  #kill(host: string): void {
    this.running.delete(host);
    this.#options.world.node(host).kill();
  }

  #connect(host: string, { server, key }: Access): Bucket {
    return new Bucket({ store: server.connect(host), key }, this.#options.world.node(host).platform);
  }
}
