import { asKafkaError, KafkaError } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { type FollowerFetch, findDivergingEpoch, type Partition } from '#replication';
import { andThen, type MaybePromise, orElse } from '#util';
import type { Context } from '../../requests/handler.ts';
import type { CachedPartition, FetchedPartition, RequestedPartition } from './cached-partitions.ts';
import { findCompactionGapEnd } from './compaction-gap.ts';
import type { FetchDependencies } from './dependencies.ts';
import {
  FetchReader,
  isIncomplete,
  type PartitionRead,
  type ReadLimits,
  responseWithoutRecords,
  responseWithRecords,
} from './fetch-reader.ts';
import type { FetchContext, PartitionResult } from './fetch-sessions.ts';

/** Reads for a follower: up to the log end offset. */
export class FollowerReader extends FetchReader {
  readonly quotas = undefined;
  /**
   * A follower never waits for memory, because producers with acks=all wait for the follower. The memory stays limited, because a follower
   * sends only one fetch at a time.
   */
  readonly reservesMemory = false;
  readonly #replicaId: number;
  readonly #plan: FetchContext;

  constructor(replicaId: number, plan: FetchContext, request: FetchRequest, context: Context, dependencies: FetchDependencies) {
    super(request, context, dependencies);
    this.#replicaId = replicaId;
    this.#plan = plan;
  }

  /**
   * Stores the follower's fetch offsets, which can advance the high watermark. Errors are left to {@link read}, which returns them to the
   * follower.
   */
  async updateProgress(): Promise<void> {
    const { scheduler } = this.dependencies.clock;
    const { targets } = this.#plan;
    for (const target of targets.changedPartitions) {
      // While this loop was paused, the follower's next fetch may have removed the partition from the fetch session.
      if (!targets.has(target)) continue;
      try {
        this.#findLeader(target.requested).handleFollowerFetch(this.#fetchOf(target.requested));
      } catch (error) {
        asKafkaError(error);
      }
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
  }

  read(target: CachedPartition, limits: ReadLimits): MaybePromise<PartitionRead> {
    const { requested } = target;
    let partition: Partition | undefined;
    return orElse(
      () => this.#read(target, (partition = this.#findLeader(requested)), limits),
      (error) => this.#resultOf(requested, partition, this.errorResponse(requested, error, partition)),
    );
  }

  countResponse(reads: ReadonlyMap<CachedPartition, PartitionResult>): void {
    const { partitions, replicationThrottle } = this.dependencies;
    for (const [{ requested }, { found }] of reads) {
      const topic = this.topicNameOf(requested);
      const traffic = partitions.traffic.get(topic);
      if (traffic === undefined) continue;
      const bytes = found.records?.length ?? 0;
      traffic.replicationBytesOut += bytes;
      replicationThrottle.count({ topic, index: requested.partition }, bytes);
    }
  }

  /** @throws KafkaError as {@link findPartition} */
  #findLeader(requested: RequestedPartition): Partition {
    const partition = this.findPartition(requested, 'leader', -1);
    partition.checkLeader(requested.currentLeaderEpoch);
    return partition;
  }

  #fetchOf(requested: RequestedPartition): FollowerFetch {
    const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset, highWatermark, commonEndOffset } = requested;
    return {
      replicaId: this.#replicaId,
      brokerEpoch: this.request.replicaState.replicaEpoch,
      session: this.#plan.session,
      currentLeaderEpoch,
      fetchOffset,
      lastFetchedEpoch,
      logStartOffset,
      highWatermark,
      commonEndOffset,
    };
  }

  /**
   * Whether the follower is in the ISR, and the leader has stored its fetch offset. Until then, each fetch of the session must call {@link
   * updateProgress} for the partition. A follower does not repeat an unchanged offset, and it never learns of a rejection whose cause has
   * ended before the read.
   */
  #isSettled(requested: RequestedPartition, partition: Partition | undefined): boolean {
    const leader = partition?.leader;
    if (!leader?.isr.includes(this.#replicaId)) return false;
    return leader.progressOf(this.#replicaId)?.hasRecorded(this.#fetchOf(requested)) === true;
  }

  #read(target: CachedPartition, partition: Partition, limits: ReadLimits): MaybePromise<PartitionRead> {
    const { requested } = target;
    partition.checkFollower(this.#replicaId);
    if (partition.tier?.isMovedFor(requested.fetchOffset, requested.lastFetchedEpoch))
      throw new KafkaError('OFFSET_MOVED_TO_TIERED_STORAGE');
    // Register the callback before reading, so that no append is missed.
    target.watch((changed) => partition.changes.watchAppends(changed));

    const divergingEpoch = findDivergingEpoch(partition, requested.lastFetchedEpoch, requested.fetchOffset);
    // Do not read if the logs have diverged, because the fetch offset may be beyond the end of this log.
    if (divergingEpoch !== undefined)
      return findCompactionGapEnd(divergingEpoch.endOffset, partition).then((compactionGapEnd = -1n) =>
        this.#resultOf(requested, partition, { ...responseWithoutRecords(requested, partition), divergingEpoch, compactionGapEnd }),
      );
    if (this.#isThrottled(partition))
      return { ...this.#resultOf(requested, partition, responseWithoutRecords(requested, partition)), hasNewOffsets: false };

    return andThen(partition.read(this.readOptionsOf(requested.fetchOffset, 'all', limits)), (read) => {
      // The leader may have changed while the read waited for the disk.
      partition.checkLeader(requested.currentLeaderEpoch);
      const found = responseWithRecords(requested, read);
      if (read.download !== undefined) return this.#resultOf(requested, partition, found);
      const purgedTombstones = findPurgedTombstones(requested.fetchOffset, partition);
      return this.#resultOf(requested, partition, purgedTombstones === undefined ? found : { ...found, purgedTombstones }, read.isLimited);
    });
  }

  /** Whether the replication quota (KIP-73) is exhausted for this follower. In-sync followers are never throttled. */
  #isThrottled(partition: Partition): boolean {
    const { replicationThrottle } = this.dependencies;
    return replicationThrottle.delayMs > 0 && replicationThrottle.includes(partition) && !partition.leader?.isr.includes(this.#replicaId);
  }

  #resultOf(requested: RequestedPartition, partition: Partition | undefined, found: FetchedPartition, isLimited = false): PartitionRead {
    const { highWatermark, logStartOffset = -1n } = found;
    return {
      found: partition?.log.isStartGuessed ? { ...found, isLogStartGuessed: true } : found,
      isLimited,
      mustReadAgain: isIncomplete(found, isLimited) || !this.#isSettled(requested, partition),
      hasNewOffsets: highWatermark > requested.highWatermark || logStartOffset > requested.logStartOffset,
    };
  }
}

/** Builds the response field that tells a follower that compaction has removed tombstones above its fetch offset. */
function findPurgedTombstones(fetchOffset: bigint, { log }: Partition): FetchedPartition['purgedTombstones'] {
  const sequence = log.purgedTombstones.latestPurgeAbove(fetchOffset);
  return sequence === 0 ? undefined : { endOffset: log.purgedTombstones.endOffset, sequence };
}
