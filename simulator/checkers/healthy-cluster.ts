import type { Broker } from '#broker';
import { areAllDirectoriesCordoned, type MetadataImage } from '#metadata';
import type { Partition } from '#replication';
import { dataDirectory } from '../data-files.ts';
import type { ClusterObserver, SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { ChangedPartition, ImageChecker } from './metadata-image-watcher.ts';
import { targetReplicas } from './replica-lists.ts';

/** The longest time between two acknowledgements for the quiet topic. */
const maxQuietWaitMs = 5000;
const pollMs = 200;

/**
 * Checks that the cluster's own rules leave it alone while nothing fails (L9). No leader or controller steps down, no running broker is
 * fenced, no log is truncated or quarantined, no disk counts as slow or hung, and a quiet topic is served.
 */
export class HealthyClusterChecker implements ImageChecker, ClusterObserver {
  longestQuietWaitMs = 0;
  readonly #cluster: SimulatedCluster;
  readonly #count: (what: string) => void;
  /** The brokers that the operator has stopped, with their broker epochs. */
  readonly #stopped = new Map<Broker, bigint>();
  #image: MetadataImage | undefined;
  #controller: { readonly broker: Broker; readonly epoch: number } | undefined;
  #state: 'forming' | 'healthy' | 'troubled' = 'forming';
  /** Undefined while no client writes to the quiet topic. */
  #servedAtMs: number | undefined;
  #polledAtMs = 0;
  #truncation: string | undefined;
  #timeout: string | undefined;

  constructor(cluster: SimulatedCluster, count: (what: string) => void) {
    this.#cluster = cluster;
    this.#count = count;
  }

  /** Call this before a clean stop. */
  expectStop(name: string): void {
    const broker = this.#cluster.broker(name)!;
    this.#stopped.set(broker, this.#image!.brokers.get(broker.raft.nodeId)!.epoch);
  }

  /** Call this at each acknowledgement for the quiet topic. The first call starts the checks, because the cluster has formed by then. */
  recordQuietWrite(): void {
    this.#checkQuietWait();
    this.#servedAtMs = this.#cluster.world.nowMs;
    if (this.#state === 'forming') this.#state = 'healthy';
  }

  /** Call this when a disk pauses. Leaders may move from now on, but no running broker may be fenced as silent, or warn of a loss. */
  expectTrouble(): void {
    this.#state = 'troubled';
  }

  endQuietWrites(): void {
    this.#servedAtMs = undefined;
  }

  /** Checks the data directories at the end of the run. */
  checkFinal(): void {
    for (const { name, broker } of this.#cluster.running) {
      const loss = broker.health.ofBroker().find(({ kind }) => kind === 'possible-loss');
      if (loss !== undefined) throw new Violation('L9', loss.text);
      if (this.#state === 'troubled') continue;
      const entries = this.#cluster.world.node(name).disk.list(dataDirectory);
      const stray = entries.find((entry) => entry.endsWith('-stray'));
      if (stray !== undefined) throw new Violation('L9', `${name} has quarantined ${stray}`);
    }
  }

  brokerOpened(name: string, { partitions }: Broker): void {
    const add = partitions.add.bind(partitions);
    partitions.add = (replica) => {
      this.#watchTruncations(name, replica);
      add(replica);
    };
  }

  /** Only notes the fence, because the broker would handle an error that is thrown here. */
  warningLogged({ brokers = [] }: { brokers?: number[] }, message: string): void {
    if (message !== 'fencing brokers') return;
    const isRunning = (id: number) => this.#cluster.broker(this.#cluster.hostNameOf(id)!)?.status.state === 'running';
    for (const id of brokers.filter(isRunning)) this.#timeout ??= `broker ${id} is fenced as silent, although it runs`;
  }

  afterEvent(): void {
    const { nowMs } = this.#cluster.world;
    if (this.#timeout !== undefined) throw new Violation('L9', this.#timeout);
    if (this.#state !== 'healthy') return;
    if (this.#truncation !== undefined) throw new Violation('L9', this.#truncation);
    if (nowMs - this.#polledAtMs < pollMs) return;
    this.#polledAtMs = nowMs;
    this.#checkQuietWait();
    this.#checkController();
    for (const { broker } of this.#cluster.running) {
      const problem = broker.health.ofBroker().find(({ kind }) => kind === 'disk-slow' || kind === 'disk-unwritable');
      if (problem !== undefined) throw new Violation('L9', problem.text);
    }
  }

  check(image: MetadataImage, changed: readonly ChangedPartition[]): void {
    const previous = this.#image;
    this.#image = image;
    if (this.#state !== 'healthy') return;
    const stoppedEpochs = new Set(this.#stopped.values());
    const isRunning = (id: number) => !stoppedEpochs.has(previous!.brokers.get(id)?.epoch ?? -1n);
    for (const broker of image.brokers.all()) {
      if (broker.fenced && previous!.brokers.get(broker.id)?.fenced === false && isRunning(broker.id))
        throw new Violation('L9', `broker ${broker.id} is fenced, although it runs`);
      if (areAllDirectoriesCordoned(broker)) throw new Violation('L9', `the disk of broker ${broker.id} is marked as full or hung`);
    }
    for (const change of changed) this.#checkChange(change, isRunning);
  }

  /** A running leader may be replaced only by the preferred replica, or because its replica moves. */
  #checkChange({ topic, partition, before }: ChangedPartition, isRunning: (id: number) => boolean): void {
    if (before === undefined) return;
    const staying = targetReplicas(partition);
    const evicted = before.isr.filter((id) => !partition.isr.includes(id) && staying.includes(id) && isRunning(id));
    if (evicted.length > 0) this.#count('ISRs that a running follower has left');
    if (partition.leader === before.leader || before.leader === -1) return;
    this.#count('leader changes');
    if (!isRunning(before.leader) || !staying.includes(before.leader)) return;
    if (partition.leader === staying[0] && !evicted.includes(before.leader)) return;
    throw new Violation(
      'L9',
      `${topic.name}-${partition.partition}: broker ${before.leader} steps down for ${partition.leader}; the ISR changes from [${before.isr}] to [${partition.isr}]`,
    );
  }

  #checkController(): void {
    const name = this.#cluster.controller;
    const broker = name === undefined ? undefined : this.#cluster.broker(name);
    const known = this.#controller;
    if (known !== undefined && !this.#stopped.has(known.broker) && broker?.raft.leader.leaderEpoch !== known.epoch)
      throw new Violation('L9', `the controller of epoch ${known.epoch}, broker ${known.broker.raft.nodeId}, steps down`);
    if (broker !== undefined) this.#controller = { broker, epoch: broker.raft.leader.leaderEpoch };
  }

  #checkQuietWait(): void {
    if (this.#state === 'troubled') return;
    const waitMs = Math.round(this.#cluster.world.nowMs - (this.#servedAtMs ?? Number.POSITIVE_INFINITY));
    this.longestQuietWaitMs = Math.max(this.longestQuietWaitMs, waitMs);
    if (waitMs > maxQuietWaitMs) throw new Violation('L9', `the quiet topic has not been served for ${waitMs} ms`);
  }

  /** Only notes a truncation, because the broker would handle an error that is thrown here. */
  #watchTruncations(name: string, { log }: Partition): void {
    const [truncateTo, restartAt] = [log.truncateTo.bind(log), log.truncateFullyAndStartAt.bind(log)];
    const note = (keptBelow: bigint) => {
      if (keptBelow < log.logEndOffset) this.#truncation ??= `${name} truncates ${log.name} from ${log.logEndOffset} to ${keptBelow}`;
    };
    log.truncateTo = (offset) => {
      note(offset);
      return truncateTo(offset);
    };
    log.truncateFullyAndStartAt = (offset, producerSnapshot) => {
      note(log.logStartOffset);
      return restartAt(offset, producerSnapshot);
    };
  }
}
