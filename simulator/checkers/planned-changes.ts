import type { Broker } from '#broker';
import { lostDirectory, type MetadataImage } from '#metadata';
import { maxOffset, minOffset } from '#protocol';
import type { Partition } from '#replication';
import type { ClusterObserver, SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { ChangedPartition, ImageChecker } from './metadata-image-watcher.ts';

interface LeaderEpoch {
  readonly brokerEpoch: bigint;
  readonly replica: Partition;
  readonly leader: NonNullable<Partition['leader']>;
  /** The end of the records that this replica has acknowledged in the epochs right before this one. */
  readonly acknowledgedBefore: bigint;
  /** Whether this leader's broker has restarted, or the controller has logged that it is dead or silent, or has given up its wait. */
  mayLose?: boolean;
  /** The next leader had the records below this offset at its election. */
  handedOverAt?: bigint;
}

/**
 * Checks that the next leader has every record that a working leader has acknowledged with acks=1, before or after the election (P17).
 * The reason for the change does not matter. Records may be lost only if the leader is dead or silent, cannot read its log, or has waited
 * in vain and the controller has logged that.
 */
export class PlannedChangeChecker implements ImageChecker, ClusterObserver {
  readonly #cluster: () => SimulatedCluster;
  /** The last leader epochs of each partition. */
  readonly #epochs = new Map<string, LeaderEpoch>();
  /** The current leader epochs of each broker, by its id. */
  readonly #led = new Map<number, Map<Partition, LeaderEpoch>>();

  constructor(cluster: () => SimulatedCluster) {
    this.#cluster = cluster;
  }

  brokerOpened(_name: string, broker: Broker): void {
    this.#allowLoss(broker.raft.nodeId);
    const led = new Map<Partition, LeaderEpoch>();
    this.#led.set(broker.raft.nodeId, led);
    broker.replicaManager.onLeadershipChange((replica, leaderEpoch) => {
      const previous = led.get(replica);
      checkRecords(previous);
      if (leaderEpoch === undefined) return;
      const brokerEpoch = broker.cluster.metadata.brokers.get(broker.raft.nodeId)!.epoch;
      const acknowledgedBefore = previous?.leader.epoch === leaderEpoch - 1 ? acknowledgedOffsetOf(previous) : 0n;
      const epoch = { brokerEpoch, replica, leader: replica.leader!, acknowledgedBefore };
      led.set(replica, epoch);
      this.#epochs.set(`${replica.topicId} ${replica.index} ${leaderEpoch}`, epoch);
    });
  }

  warningLogged(fields: { brokers?: number[]; brokerId?: number }, message: string): void {
    const ids = message === 'fencing brokers' ? fields.brokers! : /gives up .* they may be lost/.test(message) ? [fields.brokerId!] : [];
    for (const id of ids) this.#allowLoss(id);
  }

  #allowLoss(brokerId: number): void {
    for (const epoch of this.#led.get(brokerId)?.values() ?? []) epoch.mayLose = true;
  }

  /** A restored cluster repeats leader epochs. */
  backUp(): () => void {
    return () => this.#epochs.clear();
  }

  check(image: MetadataImage, changed: readonly ChangedPartition[]): void {
    for (const { topic, partition, before } of changed) {
      if (before === undefined || [before.leader, -1].includes(partition.leader) || partition.leaderEpoch !== before.leaderEpoch + 1)
        continue;
      const epoch = this.#epochs.get(`${topic.id} ${partition.partition} ${before.leaderEpoch}`);
      const broker = image.brokers.get(before.leader);
      if (epoch === undefined || broker?.epoch !== epoch.brokerEpoch) continue;
      const isLogLost = partition.directories[partition.replicas.indexOf(broker.id)] === lostDirectory;
      if (epoch.mayLose || isLogLost || epoch.replica.log.failure !== undefined) continue;
      const cluster = this.#cluster();
      const next = cluster.broker(cluster.hostNameOf(partition.leader) ?? '')?.partitions.replica(topic.name, partition.partition);
      if (next?.topicId === topic.id) epoch.handedOverAt = findEndOfCopy(next, epoch);
      checkRecords(epoch);
    }
  }
}

/** A log without records of the leader's epoch lacks all that the leader has appended, however long it is. */
function findEndOfCopy({ log }: Partition, { leader }: LeaderEpoch): bigint {
  const lacksEpoch = log.logEndOffset > log.logStartOffset && (log.lastEpoch ?? leader.epoch) < leader.epoch;
  return lacksEpoch ? minOffset(log.logEndOffset, leader.startOffset) : log.logEndOffset;
}

function acknowledgedOffsetOf({ leader, acknowledgedBefore }: LeaderEpoch): bigint {
  return maxOffset(leader.acknowledgedOffset, acknowledgedBefore);
}

function checkRecords(epoch: LeaderEpoch | undefined): void {
  if (epoch?.handedOverAt === undefined || acknowledgedOffsetOf(epoch) <= epoch.handedOverAt) return;
  const { replica, leader, handedOverAt } = epoch;
  throw new Violation(
    'P17',
    `${replica.name}: the leader of epoch ${leader.epoch} has acknowledged records below ${acknowledgedOffsetOf(epoch)}, but its successor has only those below ${handedOverAt}`,
  );
}
