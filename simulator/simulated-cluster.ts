import { Broker, type BucketOptions } from '#broker';
import { createHttpListener, type HttpListener } from '#http';
import type { MetadataImage } from '#metadata';
import type { Address, Logger } from '#platform';
import type { Raft } from '#raft';
import type { CrashMode, SimulatedWorld } from '#simulated';
import { copyFiles, dataDirectory, type Files, writeFile } from './data-files.ts';
import type { BrokerPlan } from './plan/plan.ts';
import { reportSurvivedViolations, reportUnexpectedErrorCodes } from './survived-violations.ts';
import { findSyncedLogFiles, type SyncedLogFile } from './synced-log-files.ts';
import type { Timeline } from './timeline.ts';

export const brokerPort = 9092;

/**
 * What the operator wants from a host. Its broker is restarted after a crash, unless the host is `off`. A `retired` broker runs, but never
 * becomes ready.
 */
export type HostDuty = 'member' | 'retired' | 'off';

/** A simulated host and the broker that runs on it. */
export interface SimulatedHost {
  readonly name: string;
  readonly nodeId: number;
  readonly rack: string | null;
  readonly duty: HostDuty;
  /** Undefined while the broker process is down or starting. */
  readonly broker: Broker | undefined;
  /** Increases each time the broker starts or stops. */
  readonly incarnation: number;
  /** Whether the host has lost its power, and no broker has recovered the logs since then. */
  readonly mayHaveTornLogs: boolean;
}

/** Receives events of a simulated cluster. The checkers implement this interface. */
export interface ClusterObserver {
  /** Called when a broker process starts, before it uses its disk. */
  brokerStarting?(name: string): void;
  /** Called when a broker has opened its data directory, before it joins the Raft quorum. */
  brokerOpened?(name: string, broker: Broker): void;
  /** Called when a broker process has stopped or crashed. */
  brokerClosed?(name: string, broker: Broker): void;
  /**
   * Called after each simulated event. `member` is the host on which the event happened. Undefined for events of clients and of stopped
   * brokers.
   */
  afterEvent?(cluster: SimulatedCluster, member: SimulatedHost | undefined): void;
  errorLogged?(name: string, message: string): void;
  warningLogged?(fields: object, message: string): void;
  /** Called when a host's disk is replaced or restored from a backup, so that its broker forgets what it has promised. */
  diskReplaced?(name: string): void;
  /** Called at a backup of all brokers. Returns a function that forgets all later events, for when the cluster is restored. */
  backUp?(): () => void;
}

export interface SimulatedClusterOptions {
  readonly world: SimulatedWorld;
  readonly brokers: readonly BrokerPlan[];
  readonly timeline: Timeline;
  readonly properties?: Readonly<Record<string, string>>;
  /** The memory of each host. */
  readonly memoryBytes?: number | undefined;
  readonly observers?: readonly ClusterObserver[];
  /** The bucket of a broker that starts on this host. */
  readonly bucket?: ((name: string) => BucketOptions | undefined) | undefined;
}

interface HostState extends SimulatedHost {
  duty: HostDuty;
  broker: Broker | undefined;
  listener: HttpListener | undefined;
  incarnation: number;
  mayHaveTornLogs: boolean;
  processId: number | undefined;
}

/** Runs the real broker code on simulated hosts, disks and networks. Unexpected errors are collected in {@link unexpectedErrors}. */
export class SimulatedCluster {
  readonly world: SimulatedWorld;
  readonly unexpectedErrors: unknown[] = [];
  /** Called when a broker process starts. */
  onStarted: ((name: string) => void) | undefined;
  /** Called when a broker exits with a fatal error. Returns true if a fault of the plan explains the error. */
  onBrokerFailed: ((name: string, error: unknown) => boolean) | undefined;
  /** Replicas with a flipped bit, as `host:topic-partition`. */
  readonly damagedReplicas = new Set<string>();
  /** The ids of the data directories that a fault has replaced with empty disks. */
  readonly lostDirectoryIds = new Set<string>();
  readonly names: readonly string[];
  readonly addresses: readonly Address[];
  /** The addresses of the hosts that are not off. The list changes in place, so that clients follow it. */
  readonly bootstrap: Address[] = [];
  /** The hosts in --peers of each broker that starts from now on. At first, these are the brokers that form the cluster. */
  peers: readonly string[];
  readonly #options: SimulatedClusterOptions;
  readonly #members: readonly HostState[];
  readonly #ownPeers = new Map<string, readonly string[]>();
  readonly #byProcess = new Map<number, HostState>();
  #running: { name: string; broker: Broker; raft: Raft }[] | undefined;

  constructor(options: SimulatedClusterOptions) {
    this.world = options.world;
    this.#options = options;
    this.#members = options.brokers.map(({ rack, startMs }, index) => ({
      name: `broker-${index + 1}`,
      nodeId: index + 1,
      rack,
      duty: startMs === null ? 'off' : 'member',
      broker: undefined,
      listener: undefined,
      incarnation: 0,
      mayHaveTornLogs: false,
      processId: undefined,
    }));
    this.names = this.#members.map(({ name }) => name);
    this.addresses = this.names.map((host) => ({ host, port: brokerPort }));
    this.peers = this.switchedOn;
    this.#updateBootstrap();
    for (const name of this.names) options.world.node(name); // Register all hosts in the network before any broker starts.
  }

  get members(): readonly SimulatedHost[] {
    return this.#members;
  }

  /** The names of the hosts that are not off. */
  get switchedOn(): string[] {
    return this.#members.filter(({ duty }) => duty !== 'off').map(({ name }) => name);
  }

  /** Changes what the operator wants from a host. Kills the broker if the host is switched off, and starts it if the host was off. */
  setDuty(name: string, duty: HostDuty): void {
    const member = this.#hostState(name);
    const wasOff = member.duty === 'off';
    member.duty = duty;
    this.#updateBootstrap();
    if (duty === 'off' && this.isUp(name)) this.kill(name);
    if (wasOff) this.startIfDown(name);
  }

  /** The other hosts in --peers of the next broker on a host. */
  peersOf(name: string): readonly string[] {
    return (this.#ownPeers.get(name) ?? this.peers).filter((peer) => peer !== name);
  }

  /** Gives one host its own --peers, instead of {@link peers}. */
  setPeers(name: string, peers: readonly string[]): void {
    this.#ownPeers.set(name, peers);
  }

  /** The broker that runs on the host. Returns undefined while the broker is down or starting. */
  broker(name: string): Broker | undefined {
    return this.#hostState(name).broker;
  }

  nodeIdOf(name: string): number {
    return this.#hostState(name).nodeId;
  }

  hostNameOf(nodeId: number): string | undefined {
    return this.#members[nodeId - 1]?.name;
  }

  /** The id of a broker's data directory, according to the newest metadata. */
  directoryIdOf(name: string): string | undefined {
    return this.latestImage?.brokers.get(this.nodeIdOf(name))?.directories[0];
  }

  /** The newest metadata image on any broker. */
  get latestImage(): MetadataImage | undefined {
    const images = this.running.map(({ broker }) => broker.cluster.metadata);
    return images.reduce<MetadataImage | undefined>(
      (best, image) => (best === undefined || image.offset > best.offset ? image : best),
      undefined,
    );
  }

  get running(): readonly { name: string; broker: Broker; raft: Raft }[] {
    this.#running ??= this.#members.flatMap(({ name, broker }) => (broker === undefined ? [] : [{ name, broker, raft: broker.raft }]));
    return this.#running;
  }

  /** The host of the active controller: the leader of the metadata log in the latest epoch. */
  get controller(): string | undefined {
    const leading = this.running.filter(({ raft }) => raft.leader.leaderId === raft.nodeId);
    return leading.sort((a, b) => b.raft.leader.leaderEpoch - a.raft.leader.leaderEpoch)[0]?.name;
  }

  /** The host of the broker that leads the most partitions, according to the newest metadata. */
  get busiestLeader(): string | undefined {
    const counts = new Map<number, number>();
    for (const { partitions } of this.latestImage?.topics.all() ?? []) {
      for (const { leader } of partitions) counts.set(leader, (counts.get(leader) ?? 0) + 1);
    }
    counts.delete(-1);
    const [busiest] = [...counts].sort(([a, many], [b, more]) => more - many || a - b);
    return busiest === undefined ? undefined : this.hostNameOf(busiest[0]);
  }

  /**
   * True if the cluster can lose this host's disk for good: a majority of the voters remains, and every partition keeps a replica that can
   * be elected.
   */
  canLoseDisk(name: string): boolean {
    return this.controller !== undefined && this.#keepsVoterMajority(name) && this.#keepsElectableReplicas(name);
  }

  /** True if every partition has a member of its ISR or ELR on another host, according to every live broker. */
  #keepsElectableReplicas(name: string): boolean {
    const nodeId = this.nodeIdOf(name);
    return this.running.every(({ broker }) =>
      broker.cluster.metadata.topics
        .all()
        .every(({ partitions }) => partitions.every(({ isr, elr }) => [...isr, ...elr].some((id) => id !== nodeId))),
    );
  }

  /** True if a majority of the voters is on other hosts, both before and after a pending voter change. */
  #keepsVoterMajority(name: string): boolean {
    return this.#members.every(({ broker }) => {
      const voters = broker?.raft.voters ?? [];
      const left = voters.filter(({ id, directoryId }) => {
        const other = this.hostNameOf(id);
        return other !== undefined && other !== name && this.directoryIdOf(other) === directoryId;
      });
      return voters.length === 0 || left.length * 2 > voters.length;
    });
  }

  isUp(name: string): boolean {
    return this.world.node(name).isRunning;
  }

  /** Starts the broker process, unless it is running or its host is off. */
  startIfDown(name: string): void {
    if (!this.isUp(name) && this.#hostState(name).duty !== 'off') this.start(name);
  }

  /** Starts the broker process on a host that is down. */
  start(name: string): void {
    const member = this.#hostState(name);
    const incarnation = ++member.incarnation;
    this.#options.timeline.note(`${name} starts`);
    this.onStarted?.(name);
    for (const observer of this.#options.observers ?? []) observer.brokerStarting?.(name);
    const node = this.world.node(name);
    const log = reportSurvivedViolations(
      reportUnexpectedErrorCodes(node.platform.log, (violation) => this.unexpectedErrors.push(violation)),
      (violation) => this.#brokerFailed(member, incarnation, violation),
      (message) => {
        for (const observer of this.#options.observers ?? []) observer.errorLogged?.(name, message);
      },
      (fields, message) => {
        for (const observer of this.#options.observers ?? []) observer.warningLogged?.(fields, message);
      },
    );
    const { memoryBytes } = this.#options;
    const platform = { ...node.platform, log, ...(memoryBytes === undefined ? {} : { memoryBytes }) };
    member.processId = node.processId;
    this.#byProcess.set(node.processId!, member);
    const properties = new Map(Object.entries({ ...this.#options.properties, ...this.#options.brokers[member.nodeId - 1]!.properties }));
    if (member.rack !== null) properties.set('broker.rack', member.rack);
    Broker.start({
      platform,
      config: {
        nodeId: member.nodeId,
        port: brokerPort,
        hosts: [this.world.network.dns.addressOf(name)!],
        advertisedHost: name,
        peers: this.addresses.filter(({ host }) => this.peersOf(name).includes(host)),
        directory: dataDirectory,
        properties,
      },
      bucket: this.#options.bucket?.(name),
      http: (backend) => {
        const listener = createHttpListener({ backend, clock: platform.clock, log: platform.log });
        if (member.incarnation === incarnation) member.listener = listener;
        return listener;
      },
      onOpened: (broker) => {
        if (member.incarnation !== incarnation) return;
        member.broker = broker;
        member.mayHaveTornLogs = false;
        this.#running = undefined;
        for (const observer of this.#options.observers ?? []) observer.brokerOpened?.(name, broker);
      },
      onFatal: (error) => this.#brokerFailed(member, incarnation, error),
    }).catch((error: unknown) => this.#brokerFailed(member, incarnation, error));
  }

  /** Kills the broker process (kill -9). Everything that it has written stays on disk. */
  kill(name: string): void {
    this.#options.timeline.note(`${name} is killed`);
    this.#processEnded(name);
    this.world.node(name).kill();
  }

  /** Cuts the power of a host. `mode` decides whether writes without an fsync are kept, lost or torn. */
  cutPower(name: string, mode: CrashMode): void {
    this.#options.timeline.note(`${name} loses its power (${mode})`);
    this.#processEnded(name);
    this.#hostState(name).mayHaveTornLogs = true;
    this.world.node(name).cutPower(mode);
  }

  /** Stops the broker cleanly, like SIGTERM, and waits until the process has exited. */
  async stop(name: string): Promise<void> {
    this.#options.timeline.note(`${name} is stopping`);
    const member = this.#hostState(name);
    const { broker, incarnation } = member;
    try {
      await broker?.stop();
    } catch (error) {
      this.#brokerFailed(member, incarnation, error);
    }
    if (member.incarnation === incarnation && this.isUp(name)) {
      this.#options.timeline.note(`${name} has stopped`);
      this.#processEnded(name);
      this.world.node(name).kill();
    }
  }

  /** Replaces a host's disk with an empty one. The host must be down. */
  replaceDisk(name: string): void {
    this.world.node(name).replaceDisk();
    for (const copy of this.damagedReplicas) if (copy.startsWith(`${name}:`)) this.damagedReplicas.delete(copy);
    for (const observer of this.#options.observers ?? []) observer.diskReplaced?.(name);
  }

  /** Replaces a host's disk with one that has these files. The host must be down. */
  restoreDisk(name: string, files: Files): void {
    this.replaceDisk(name);
    const { disk } = this.world.node(name);
    for (const [path, content] of files) writeFile(disk, path, content);
    disk.syncAll();
  }

  /**
   * Copies the disks of all hosts, and the state of the checkers. Returns a function that restores both. All hosts must be down at both
   * times.
   */
  backUp(): () => void {
    const disks = this.names.map((name) => ({ name, files: copyFiles(this.world.node(name).disk) }));
    const observers = (this.#options.observers ?? []).map((observer) => observer.backUp?.());
    return () => {
      for (const { name, files } of disks) this.restoreDisk(name, files);
      for (const restore of observers) restore?.();
    };
  }

  /** Flips one bit in the flushed records of a partition. Returns the partition, or undefined if there are no flushed records yet. */
  flipBit(name: string, where: number): string | undefined {
    const { disk } = this.world.node(name);
    const files = disk.stat(dataDirectory) === undefined ? [] : findSyncedLogFiles(disk);
    const total = files.reduce((sum, { size }) => sum + size, 0);
    let position = Math.floor(where * total);
    const file = files.find(({ size }) => {
      if (position < size) return true;
      position -= size;
      return false;
    });
    return file === undefined ? undefined : this.#flipBitIn(name, file, position);
  }

  /** Flips a bit in the last byte of a fully flushed log. This kind of corruption is the hardest to distinguish from a torn write. */
  flipLastBit(name: string, where: number): string | undefined {
    const { disk } = this.world.node(name);
    const files = disk.stat(dataDirectory) === undefined ? [] : findSyncedLogFiles(disk);
    // No repair can bring back the only copy of an uncommitted batch.
    const others = this.names.filter((other) => other !== name).map((other) => this.world.node(other).disk);
    const durable = others.flatMap((other) => other.files().map(({ path, syncedBytes }) => other.contentOf(path).subarray(0, syncedBytes)));
    const hasCopy = (path: string) => durable.some((bytes) => bytes.includes(disk.contentOf(path).subarray(-64)));
    const whole = files.filter(({ path, size }) => disk.stat(path)!.size === size && hasCopy(path));
    const file = whole[Math.floor(where * whole.length)];
    return file === undefined ? undefined : this.#flipBitIn(name, file, file.size - 1);
  }

  /**
   * Runs the simulation and calls the observers after each event.
   * @throws the first unexpected error of a broker
   */
  async run(options: { forMs?: number; until?: () => boolean }): Promise<void> {
    const observers = (this.#options.observers ?? []).filter((observer) => observer.afterEvent !== undefined);
    let owner: number | undefined;
    this.world.onEvent = (event) => {
      owner = event.owner?.id;
    };
    await this.world.run({
      forMs: options.forMs,
      until: () => {
        const member = owner === undefined ? undefined : this.#byProcess.get(owner);
        const alive = member?.processId === owner && member?.broker !== undefined ? member : undefined;
        for (const observer of observers) observer.afterEvent!(this, alive);
        return this.unexpectedErrors.length > 0 || (options.until?.() ?? false);
      },
    });
    if (this.unexpectedErrors.length > 0) throw this.unexpectedErrors[0];
  }

  /** Closes the HTTP listeners of all running brokers. They use real timers, which would keep this process alive. */
  closeHttpListeners(): void {
    for (const member of this.#members) {
      void member.listener?.close({ graceMs: 0 }).catch(() => {});
      member.listener = undefined;
    }
  }

  #updateBootstrap(): void {
    const { switchedOn } = this;
    this.bootstrap.splice(0, this.bootstrap.length, ...this.addresses.filter(({ host }) => switchedOn.includes(host)));
  }

  #flipBitIn(name: string, { path, partition }: SyncedLogFile, position: number): string {
    this.world.node(name).disk.flipBit(path, position, position % 8);
    this.damagedReplicas.add(`${name}:${partition}`);
    return partition;
  }

  #hostState(name: string): HostState {
    const member = this.#members.find((candidate) => candidate.name === name);
    if (member === undefined) throw new Error(`the simulated cluster has no host ${name}`);
    return member;
  }

  #processEnded(name: string): void {
    const member = this.#hostState(name);
    member.incarnation++;
    if (member.broker !== undefined) for (const observer of this.#options.observers ?? []) observer.brokerClosed?.(name, member.broker);
    member.broker = undefined;
    member.processId = undefined;
    this.#running = undefined;
    // Close the HTTP listener to stop the timers of Node's HTTP server, which run in real time.
    void member.listener?.close({ graceMs: 0 }).catch(() => {});
    member.listener = undefined;
  }

  #brokerFailed(member: HostState, incarnation: number, error: unknown): void {
    if (member.incarnation !== incarnation) return;
    this.#options.timeline.note(`${member.name} failed: ${String(error)}`);
    if (!(this.onBrokerFailed?.(member.name, error) ?? false)) this.unexpectedErrors.push(error);
  }
}

/** Creates a logger that writes a broker's log lines to the timeline. */
export function timelineLogger(name: string, timeline: () => Timeline, level: 'debug' | 'warn'): Logger {
  const line = (kind: string) => (fields: object, message: string) => timeline().log(name, kind, fields, message);
  const nothing = () => {};
  const logger: Logger = {
    debug: level === 'debug' ? line('debug') : nothing,
    info: level === 'debug' ? line('info') : nothing,
    warn: line('warn'),
    error: line('ERROR'),
    child: () => logger,
  };
  return logger;
}
