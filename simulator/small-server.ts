import { LimitedDisk } from './limited-disk.ts';
import type { SmallServer } from './plan/plan.ts';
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
    new LimitedDisk(node).extraSyncMs = () => (this.#areLimitsOver ? 0 : syncMs / 2 + random.below(syncMs + 1));
  }

  /** Makes the hosts fast, so that the final checks take little simulated time. */
  endLimits(): void {
    this.#areLimitsOver = true;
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
