import type { Broker } from '#broker';
import type { MetadataImage } from '#metadata';
import type { Partition } from '#replication';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import { backUpMap } from './back-up-map.ts';
import type { CommittedOffsets } from './committed-offsets.ts';
import { checkIsrCandidate } from './isr-candidates.ts';
import { effectiveMinInsyncReplicas } from './min-isr.ts';

/**
 * Number of simulated events after which the checker updates its list of a broker's partitions. It also updates the list after each
 * metadata change. Updating the list after every event would be slow.
 */
const eventsBetweenListings = 25;

interface LeaderState {
  readonly epoch: number;
  readonly highWatermark: bigint;
  readonly partitionEpoch: number;
  readonly proposal: object | undefined;
}

interface WatchedBroker {
  image: MetadataImage;
  /** The metadata image before the current event. */
  previousImage: MetadataImage;
  partitions: readonly Partition[];
  events: number;
  /** The position in `partitions` at which the next check starts. */
  next: number;
  readonly lastStates: Map<Partition, LeaderState>;
}

/**
 * Checks the high watermarks of partition leaders after every simulated event. Within a leader epoch, the high watermark never decreases,
 * and never exceeds the flushed offset of an ISR member (P3). The high watermark does not increase while the ISR is smaller than
 * min.insync.replicas (P8). Every replica that the controller may elect has all records below the high watermark (P5).
 */
export class HighWatermarkChecker implements ClusterObserver {
  readonly #committed: CommittedOffsets;
  readonly #latestImage: () => MetadataImage | undefined;
  readonly #mayLose: boolean;
  readonly #partitionsPerEvent: number;
  readonly #watched = new Map<Broker, WatchedBroker>();
  /** The last flushed offset of each replica whose broker is down. */
  readonly #lastFlushed = new Map<string, bigint>();

  /** @param options.partitionsPerEvent if a broker has more partitions, they take turns */
  constructor(options: {
    committed: CommittedOffsets;
    latestImage: () => MetadataImage | undefined;
    mayLose: boolean;
    partitionsPerEvent: number;
  }) {
    this.#partitionsPerEvent = options.partitionsPerEvent;
    this.#committed = options.committed;
    this.#latestImage = options.latestImage;
    this.#mayLose = options.mayLose;
    options.committed.readHighWatermarks = () => {
      for (const broker of this.#watched.keys()) this.#recordHighWatermarks(broker);
    };
  }

  /**
   * Stores the high watermark of a partition when the broker stops leading the partition. `afterEvent` would be too late: it would miss
   * records that were committed in the same simulated event.
   */
  brokerOpened(_name: string, broker: Broker): void {
    broker.replicaManager.onLeadershipChange(({ topicId, index, highWatermark }, leaderEpoch) => {
      if (leaderEpoch === undefined) this.#committed.recordHighWatermark(topicId, index, highWatermark);
    });
  }

  brokerClosed(name: string, broker: Broker): void {
    this.#recordHighWatermarks(broker);
    for (const { topicId, index, log } of this.#watched.get(broker)?.partitions ?? []) {
      this.#lastFlushed.set(`${name} ${topicId} ${index}`, log.flushedOffset);
      this.#committed.recordLogStartOffset(topicId, index, log.logStartOffset);
    }
    this.#watched.delete(broker);
  }

  backUp(): () => void {
    const restores = [this.#committed.backUp(), backUpMap(this.#lastFlushed)];
    return () => {
      for (const restore of restores) restore();
    };
  }

  afterEvent(cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    if (member?.broker === undefined) return;
    const watched = this.#refreshPartitions(member.broker);
    const { partitions } = watched;
    for (let left = Math.min(partitions.length, this.#partitionsPerEvent); left > 0; left--) {
      const partition = partitions[watched.next++ % partitions.length]!;
      const { leaderEpoch } = partition;
      if (leaderEpoch !== undefined) this.#checkPartition(cluster, member.name, watched, partition, leaderEpoch);
    }
    watched.previousImage = watched.image;
  }

  /** Stores the high watermark of every partition that the broker leads. */
  #recordHighWatermarks(broker: Broker): void {
    for (const { leader, topicId, index, highWatermark } of broker.partitions.all()) {
      if (leader !== undefined) this.#committed.recordHighWatermark(topicId, index, highWatermark);
    }
  }

  #refreshPartitions(broker: Broker): WatchedBroker {
    const image = broker.cluster.metadata;
    let watched = this.#watched.get(broker);
    if (watched === undefined) {
      watched = { image, previousImage: image, partitions: [], events: 0, next: 0, lastStates: new Map() };
      this.#watched.set(broker, watched);
    }
    const eventsPerRound = Math.max(1, watched.partitions.length / this.#partitionsPerEvent);
    if (watched.image !== image || ++watched.events >= eventsBetweenListings * eventsPerRound) {
      watched.image = image;
      watched.events = 0;
      watched.partitions = broker.partitions.all();
    }
    return watched;
  }

  #checkPartition(cluster: SimulatedCluster, name: string, watched: WatchedBroker, partition: Partition, epoch: number): void {
    const { highWatermark } = partition;
    const { partitionEpoch, proposal } = partition.leader!;
    const known = watched.lastStates.get(partition);
    const isKnown = known?.epoch === epoch && known.partitionEpoch === partitionEpoch && known.proposal === proposal;
    if (isKnown && known.highWatermark === highWatermark) return;
    watched.lastStates.set(partition, { epoch, highWatermark, partitionEpoch, proposal });
    const where = `${name} leads ${partition.name} in epoch ${epoch}`;
    if (proposal !== undefined && proposal !== known?.proposal && !this.#mayLose) checkIsrCandidate(cluster, where, partition);
    if (known?.epoch === epoch) {
      if (highWatermark < known.highWatermark)
        throw new Violation('P3', `${where}: the high watermark decreases from ${known.highWatermark} to ${highWatermark}`);
      // Skip this check if the same event also changed the ISR: the high watermark may have increased before or after the ISR change.
      if (highWatermark > known.highWatermark && partitionEpoch === known.partitionEpoch)
        this.#checkMinInsyncReplicas(where, watched, partition);
    }
    const isNew = this.#committed.recordHighWatermark(partition.topicId, partition.index, highWatermark);
    if (isNew && !this.#mayLose) this.#checkReplicasHaveCommittedRecords(cluster, where, partition);
  }

  #checkMinInsyncReplicas(
    where: string,
    { image, previousImage: imageBefore }: WatchedBroker,
    { topic, leader, highWatermark, index }: Partition,
  ): void {
    const needed = Math.min(
      ...[image, imageBefore].map((lastStates) =>
        effectiveMinInsyncReplicas(topic, lastStates.topics.byName(topic)?.partitions[index], lastStates),
      ),
    );
    const { isr } = leader!;
    if (isr.length < needed)
      throw new Violation(
        'P8',
        `${where}: the high watermark rises to ${highWatermark} with ISR [${isr}], but min.insync.replicas is ${needed}`,
      );
  }

  #checkReplicasHaveCommittedRecords(cluster: SimulatedCluster, where: string, partition: Partition): void {
    const { topicId, index, highWatermark } = partition;
    const { epoch, isr, proposal } = partition.leader!;
    const candidates = this.#latestImage()?.topics.byId(topicId)?.partitions[index];
    // Skip replicas that have left the ISR in a newer leader epoch, because they may have truncated their logs.
    // A former leader that does not know the newer epoch yet still has these replicas in its ISR.
    const hasLeft = (id: number) => candidates !== undefined && candidates.leaderEpoch > epoch && !candidates.isr.includes(id);
    for (const id of new Set([...isr, ...(proposal?.isr.map(({ brokerId }) => brokerId) ?? [])])) {
      if (hasLeft(id)) continue;
      const name = cluster.hostNameOf(id);
      const isUp = name !== undefined && cluster.broker(name) !== undefined;
      // If the broker is running but does not have this replica, it has already deleted the topic.
      const end = isUp ? this.#replicaOn(cluster, id, partition)?.log.flushedOffset : this.#lastFlushed.get(`${name} ${topicId} ${index}`);
      if (end !== undefined && end < highWatermark)
        throw new Violation(
          'P3',
          `${where}: the high watermark is ${highWatermark}, but the flushed log of ISR member ${id} ends at ${end}`,
        );
    }
    for (const id of candidates === undefined ? [] : [...candidates.isr, ...candidates.elr]) {
      const end = this.#replicaOn(cluster, id, partition)?.log.logEndOffset;
      if (end !== undefined && end < highWatermark)
        throw new Violation(
          'P5',
          `${where}: the high watermark is ${highWatermark}, but broker ${id} may be elected and its log ends at ${end}`,
        );
    }
  }

  #replicaOn(cluster: SimulatedCluster, nodeId: number, { topic, topicId, index }: Partition): Partition | undefined {
    const name = cluster.hostNameOf(nodeId);
    const copy = name === undefined ? undefined : cluster.broker(name)?.partitions.replica(topic, index);
    return copy?.topicId === topicId ? copy : undefined;
  }
}
