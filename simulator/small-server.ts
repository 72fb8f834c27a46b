import { LimitedDisk } from './limited-disk.ts';
import type { DiskPause, SmallServer } from './plan/plan.ts';
import type { ClusterObserver, SimulatedCluster } from './simulated-cluster.ts';

/** The longest time for which a process runs between two pauses. */
const maxRunMs = 100;

/**
 * Gives every host a slow disk and little CPU. Code takes no simulated time, so short pauses stand for the lack of CPU. A container that
 * has used up its CPU quota stands still in the same way.
 */
export class SmallServers implements ClusterObserver {
  readonly #cluster: SimulatedCluster;
  readonly #limits: SmallServer;
  readonly #pauses: { readonly names: readonly string[]; readonly endsAtMs: number }[] = [];
  #areLimitsOver = false;

  constructor(cluster: SimulatedCluster, limits: SmallServer) {
    this.#cluster = cluster;
    this.#limits = limits;
    for (const name of cluster.names) this.#pauseRepeatedly(name);
  }

  brokerStarting(name: string): void {
    const node = this.#cluster.world.node(name);
    const random = node.platform.random.fork('limited disk');
    const { syncMs } = this.#limits;
    const disk = new LimitedDisk(node);
    disk.extraSyncMs = () => (this.#areLimitsOver ? 0 : syncMs / 2 + random.below(syncMs + 1));
    disk.isPaused = () => this.#isPaused(name);
  }

  /** Lets no fsync of some disks end, as during a snapshot of their storage. @returns the names of their hosts */
  pauseDisks({ disks, first, forMs }: DiskPause): readonly string[] {
    const { switchedOn, world } = this.#cluster;
    const count = disks === 'all' ? switchedOn.length : disks;
    const names = Array.from({ length: count }, (_, index) => switchedOn[(first + index) % switchedOn.length]!);
    this.#pauses.push({ names, endsAtMs: world.nowMs + forMs });
    return names;
  }

  /** Makes the hosts fast, so that the final checks take little simulated time. */
  endLimits(): void {
    this.#areLimitsOver = true;
  }

  #isPaused(name: string): boolean {
    const { nowMs } = this.#cluster.world;
    return this.#pauses.some(({ names, endsAtMs }) => nowMs < endsAtMs && names.includes(name));
  }

  #pauseRepeatedly(name: string): void {
    const { world } = this.#cluster;
    const node = world.node(name);
    const random = world.random.fork(`pauses of ${name}`);
    const run = () => {
      node.resume();
      if (!this.#areLimitsOver) world.after(1 + random.below(maxRunMs), pause);
    };
    const pause = () => {
      node.pause();
      world.after(1 + random.below(this.#limits.maxPauseMs), run);
    };
    run();
  }
}
