import type { MetadataDelta } from '../image/delta.ts';
import type { TopicImage } from '../image/image.ts';

/**
 * Counts the replicas and preferred leaders of each broker. The counts are updated with each metadata change, so that creating a topic does
 * not iterate over all partitions. Current leaders are not counted, because a restarted broker briefly leads no partitions and would look
 * underused.
 */
export class ReplicaCounts {
  #leaders = new Map<number, number>();
  #replicas = new Map<number, number>();

  constructor(topics: readonly TopicImage[] = []) {
    for (const { partitions } of topics) for (const { replicas } of partitions) this.add(replicas);
  }

  leadersOf(brokerId: number): number {
    return this.#leaders.get(brokerId) ?? 0;
  }

  replicasOf(brokerId: number): number {
    return this.#replicas.get(brokerId) ?? 0;
  }

  get partitionCount(): number {
    return this.#leaders.values().reduce((sum, count) => sum + count, 0);
  }

  /** Counts a new partition. Its preferred leader is the first replica. */
  add(replicas: readonly number[]): void {
    this.#change(replicas, 1);
  }

  applyDelta({ topics: { deleted, changedPartitions } }: MetadataDelta): void {
    for (const { partitions } of deleted) for (const { replicas } of partitions) this.#change(replicas, -1);
    for (const { before, partition } of changedPartitions) {
      if (before?.replicas === partition.replicas) continue;
      this.#change(before?.replicas ?? [], -1);
      this.#change(partition.replicas, 1);
    }
  }

  /** Copies the counts, so that a request can add its new partitions without changing the controller state. */
  copy(): ReplicaCounts {
    const copy = new ReplicaCounts();
    copy.#leaders = new Map(this.#leaders);
    copy.#replicas = new Map(this.#replicas);
    return copy;
  }

  #change(replicas: readonly number[], by: 1 | -1): void {
    const [leader] = replicas;
    if (leader !== undefined) this.#leaders.set(leader, this.leadersOf(leader) + by);
    for (const id of replicas) this.#replicas.set(id, this.replicasOf(id) + by);
  }
}
