import { asKafkaError, KafkaError } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { findDivergingEpoch, type Partition } from '#replication';
import { andThen, type MaybePromise, orElse } from '#util';
import type { Context } from '../requests/handler.ts';
import type { FetchDependencies } from '../services.ts';
import type { CachedPartition, FetchedPartition, RequestedPartition } from './cached-partitions.ts';
import { findCompactionGapEnd } from './compaction-gap.ts';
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

  constructor(replicaId: number, request: FetchRequest, context: Context, dependencies: FetchDependencies) {
    super(request, context, dependencies);
    this.#replicaId = replicaId;
  }

  /**
   * Stores the follower's fetch offsets, which can advance the high watermark. Errors are left to {@link read}, which returns them to the
   * follower.
   * @returns the partitions whose offset was not stored because of an error. The next fetch must store these offsets, because the follower
   * may never see the error
   */
  async updateProgress({ session, targets }: FetchContext): Promise<CachedPartition[]> {
    const { scheduler } = this.dependencies.clock;
    const rejected: CachedPartition[] = [];
    for (const target of targets.changedPartitions) {
      // While this loop was paused, the follower's next fetch may have removed the partition from the fetch session.
      if (!targets.has(target)) continue;
      const { requested } = target;
      const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset, highWatermark, commonEndOffset } = requested;
      const progress = {
        replicaId: this.#replicaId,
        brokerEpoch: this.request.replicaState.replicaEpoch,
        session,
        currentLeaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        logStartOffset,
        highWatermark,
        commonEndOffset,
      };
      try {
        this.findPartition(requested, 'leader').handleFollowerFetch(progress);
      } catch (error) {
        asKafkaError(error);
        rejected.push(target);
      }
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    return rejected;
  }

  read(target: CachedPartition, limits: ReadLimits): MaybePromise<PartitionRead> {
    const { requested } = target;
    let partition: Partition | undefined;
    return orElse(
      () => this.#read(target, (partition = this.findPartition(requested, 'leader')), limits),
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
      mustReadAgain: isIncomplete(found, isLimited) || !partition?.leader?.isr.includes(this.#replicaId),
      hasNewOffsets: highWatermark > requested.highWatermark || logStartOffset > requested.logStartOffset,
    };
  }
}

/** Builds the response field that tells a follower that compaction has removed tombstones above its fetch offset. */
function findPurgedTombstones(fetchOffset: bigint, { log }: Partition): FetchedPartition['purgedTombstones'] {
  const sequence = log.purgedTombstones.latestPurgeAbove(fetchOffset);
  return sequence === 0 ? undefined : { endOffset: log.purgedTombstones.endOffset, sequence };
}
