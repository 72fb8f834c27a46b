import { isActive, type MetadataDelta, type MetadataImage, type PartitionImage } from '#metadata';

/**
 * Counts ISR changes and leader elections for metrics. The controller counts elections. ISR changes are counted by the partition leader, or
 * by the controller if the partition has no leader. Each change is counted by only one broker, so the sum over all brokers is the total of
 * the cluster.
 */
export class MetadataChangeCounter {
  isrShrinks = 0;
  isrExpands = 0;
  /** Number of ISR shrinks caused by lag, by follower. Excludes shrinks caused by a stop, fencing or a move. */
  readonly lagShrinks = new Map<number, number>();
  elections = 0;
  /** Number of unclean leader elections, which may have lost committed records. */
  uncleanElections = 0;
  readonly #nodeId: number;
  readonly #isController: () => boolean;

  constructor(options: { nodeId: number; isController: () => boolean }) {
    this.#nodeId = options.nodeId;
    this.#isController = options.isController;
  }

  note({ topics }: MetadataDelta, { brokers }: MetadataImage): void {
    const isController = this.#isController();
    for (const { before, partition } of topics.changedPartitions) {
      if (before === undefined) continue;
      if (partition.leader === this.#nodeId || (partition.leader < 0 && isController)) this.#countIsrChange(before, partition);
      if (isController) this.#countElection(before, partition);
      if (before.leader !== this.#nodeId || partition.leader !== this.#nodeId) continue;
      for (const id of before.isr)
        if (!partition.isr.includes(id) && partition.replicas.includes(id) && isActive(brokers.get(id)))
          this.lagShrinks.set(id, (this.lagShrinks.get(id) ?? 0) + 1);
    }
  }

  #countIsrChange(before: PartitionImage, after: PartitionImage): void {
    if (before.isr.some((id) => !after.isr.includes(id))) this.isrShrinks++;
    if (after.isr.some((id) => !before.isr.includes(id))) this.isrExpands++;
  }

  #countElection(before: PartitionImage, { leader, isr, leaderRecoveryState }: PartitionImage): void {
    if (leader < 0 || leader === before.leader) return;
    this.elections++;
    const isUnclean = leaderRecoveryState === 1 || !(before.isr.includes(leader) || before.elr.includes(leader));
    if (isUnclean && isr.includes(leader)) this.uncleanElections++;
  }
}
