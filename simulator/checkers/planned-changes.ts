import type { Broker } from '#broker';
import type { MetadataImage } from '#metadata';
import type { Partition } from '#replication';
import type { ClusterObserver, SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { ChangedPartition, ImageChecker } from './metadata-image-watcher.ts';

interface LeaderEpoch {
  readonly brokerEpoch: bigint;
  readonly replica: Partition;
  readonly leader: NonNullable<Partition['leader']>;
  /** Where the log of the next leader ended at its election. Set only after a planned change. */
  handedOverAt?: bigint;
}

/**
 * Checks that the next leader has every record that a working leader has acknowledged with acks=1, before or after the election (P17).
 * A stop cannot wait for followers that a fault has cut off, so `scenarios/handovers.test.ts` checks stops.
 */
export class PlannedChangeChecker implements ImageChecker, ClusterObserver {
  readonly #cluster: () => SimulatedCluster;
  /** The last leader epochs of each partition. */
  readonly #epochs = new Map<string, LeaderEpoch>();

  constructor(cluster: () => SimulatedCluster) {
    this.#cluster = cluster;
  }

  brokerOpened(_name: string, broker: Broker): void {
    const led = new Map<Partition, LeaderEpoch>();
    broker.replicaManager.onLeadershipChange((replica, leaderEpoch) => {
      checkRecords(led.get(replica));
      led.delete(replica);
      if (leaderEpoch === undefined) return;
      const epoch = { brokerEpoch: broker.cluster.metadata.brokers.get(broker.raft.nodeId)!.epoch, replica, leader: replica.leader! };
      led.set(replica, epoch);
      this.#epochs.set(`${replica.topicId} ${replica.index} ${leaderEpoch}`, epoch);
    });
  }

  /** A restored cluster repeats leader epochs. */
  backUp(): () => void {
    return () => this.#epochs.clear();
  }

  check(image: MetadataImage, changed: readonly ChangedPartition[]): void {
    for (const { topic, partition, before } of changed) {
      if (before === undefined || partition.leader === before.leader || partition.leaderEpoch !== before.leaderEpoch + 1) continue;
      const epoch = this.#epochs.get(`${topic.id} ${partition.partition} ${before.leaderEpoch}`);
      const broker = image.brokers.get(before.leader);
      if (epoch === undefined || broker?.epoch !== epoch.brokerEpoch) continue;
      const hasFailed = broker.fenced || epoch.replica.log.failure !== undefined;
      const stepsDown = epoch.leader.proposal?.isr.every(({ brokerId }) => brokerId !== broker.id);
      const hasLeftIsr = partition.replicas.includes(broker.id) && !partition.isr.includes(broker.id);
      if (hasFailed || stepsDown || hasLeftIsr || broker.inControlledShutdown) continue;
      const cluster = this.#cluster();
      const next = cluster.broker(cluster.hostNameOf(partition.leader) ?? '')?.partitions.replica(topic.name, partition.partition);
      if (next?.topicId === topic.id) epoch.handedOverAt = next.log.logEndOffset;
      checkRecords(epoch);
    }
  }
}

function checkRecords(epoch: LeaderEpoch | undefined): void {
  if (epoch?.handedOverAt === undefined || epoch.leader.acknowledgedOffset <= epoch.handedOverAt) return;
  const { replica, leader, handedOverAt } = epoch;
  throw new Violation(
    'P17',
    `${replica.name}: the leader of epoch ${leader.epoch} has acknowledged records below ${leader.acknowledgedOffset}, but the log of its successor ends at ${handedOverAt}`,
  );
}
