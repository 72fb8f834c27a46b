import type { SimulatedCluster } from '../simulated-cluster.ts';

const fsyncStallMs = 10_000;
/** Free space that the full-disk fault leaves, as a fraction of the used space. Brokers treat a disk with so little free space as full. */
const freeSpaceRatio = 0.03;

/** Fills up one broker's disk, or hangs its fsyncs, while there are no other faults. */
export class FullOrHungDisk {
  /**
   * Maximum time for which a full or hung disk may block producers. A broker reports a hung fsync after 2.5 s, and the controller then
   * elects other partition leaders. If the disk belongs to the controller, producers may be blocked for twice `maxBlockedMs`, because the
   * voters must first elect a new controller.
   */
  static readonly maxBlockedMs = 4000;
  readonly #cluster: SimulatedCluster;
  readonly #name: string;
  readonly #freeBytes: number;

  constructor(cluster: SimulatedCluster, name: string, kind: 'disk-stall' | 'full-disk') {
    this.#cluster = cluster;
    this.#name = name;
    const { disk } = cluster.world.node(name);
    if (kind === 'full-disk') disk.setFreeBytes(Math.floor(disk.files().reduce((bytes, { size }) => bytes + size, 0) * freeSpaceRatio));
    else disk.stallNext('sync', fsyncStallMs, { times: Number.POSITIVE_INFINITY });
    this.#freeBytes = disk.freeBytes('/') ?? 0;
  }

  /** Whether deletions have freed so much space that the broker accepts records again. It may then fill its disk a second time. */
  get hasRegainedSpace(): boolean {
    return this.#freeBytes > 0 && (this.#cluster.world.node(this.#name).disk.freeBytes('/') ?? 0) > 2 * this.#freeBytes;
  }

  /**
   * Partitions that producers cannot write to, because the broker with the full or hung disk is still in the ISR (L6). Partitions without
   * any other ISR member are not included.
   */
  get blockedPartitions(): string[] {
    // If a topic deletion has freed space, the disk no longer blocks producers.
    if (this.#freeBytes < (this.#cluster.world.node(this.#name).disk.freeBytes('/') ?? 0)) return [];
    const nodeId = this.#cluster.nodeIdOf(this.#name);
    const topics = this.#cluster.latestImage?.topics.all() ?? [];
    return topics.flatMap(({ name, partitions }) =>
      partitions.filter(({ isr }) => isr.length > 1 && isr.includes(nodeId)).map(({ partition }) => `${name}-${partition}`),
    );
  }

  recover(): void {
    const { disk } = this.#cluster.world.node(this.#name);
    disk.setFreeBytes(undefined);
    disk.clearFailures();
  }
}
