import type { ErrorName } from '#protocol';
import { findDivergingEpoch, type Partition } from '#replication';
import type { CachedPartition, FetchedPartition } from './cached-partitions.ts';
import { findCompactionGapEnd } from './compaction-gap.ts';
import {
  FetchReader,
  isIncomplete,
  type PartitionRead,
  type ReadLimits,
  responseWithoutRecords,
  responseWithRecords,
} from './fetch-reader.ts';
import type { PartitionResult } from './fetch-sessions.ts';
import { selectPreferredReadReplica } from './preferred-read-replica.ts';
import type { ResponseMemory } from './response-memory.ts';

/** Errors after which the client retries with another leader or offset. The metric for failed fetches does not count these errors. */
const errorsNotCountedAsFailed: ReadonlySet<ErrorName | undefined> = new Set<ErrorName | undefined>([
  'NOT_LEADER_OR_FOLLOWER',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'OFFSET_OUT_OF_RANGE',
]);

/** Reads for a consumer: up to the high watermark, or with read_committed up to the last stable offset. */
export class ConsumerReader extends FetchReader {
  /** No quotas apply here to HTTP clients, because the HTTP server counts their responses itself. */
  readonly quotas = this.context.caller.connection === undefined ? undefined : this.dependencies.quotas;
  readonly reservesMemory = true;

  async read(target: CachedPartition, limits: ReadLimits, memory: ResponseMemory): Promise<PartitionRead> {
    const { requested } = target;
    const { rackId, isolationLevel } = this.request;
    let partition: Partition | undefined;
    try {
      // Consumers that set client.rack may also read from followers (KIP-392). All other consumers must read from the leader.
      const which = rackId === '' ? 'leader' : 'readable';
      const replica = (partition = this.findPartition(requested, which));
      // Register the callback before reading, so that no append is missed.
      target.watch((changed) => replica.changes.watch(changed));

      const divergingEpoch = findDivergingEpoch(partition, requested.lastFetchedEpoch, requested.fetchOffset);
      if (divergingEpoch !== undefined) {
        // Return a diverging epoch only if records were truncated, not if they were removed by compaction.
        const gapEnd = await findCompactionGapEnd(divergingEpoch.endOffset, partition);
        if (gapEnd === undefined || requested.fetchOffset > gapEnd)
          return resultOf({ ...responseWithoutRecords(requested, partition), divergingEpoch });
      }
      const preferredReadReplica = selectPreferredReadReplica(partition, requested.fetchOffset, rackId, this.dependencies);
      if (preferredReadReplica !== undefined) return resultOf({ ...responseWithoutRecords(requested, partition), preferredReadReplica });

      const fetchOffset = this.dependencies.testOverrides.fetchOffsetOf(partition.topicId, requested);
      const options = this.readOptionsOf(fetchOffset, isolationLevel === 1 ? 'read_committed' : 'read_uncommitted', limits);
      const read = await memory.read(options, partition.log.config.maxMessageBytes, (limited) => replica.read(limited));
      // The leader may have changed while the read waited for the disk or for memory.
      if (which === 'leader') partition.checkLeader(requested.currentLeaderEpoch);
      return resultOf(responseWithRecords(requested, read), read.isLimited && read.download === undefined);
    } catch (error) {
      return resultOf(this.errorResponse(requested, error, partition));
    }
  }

  countResponse(reads: ReadonlyMap<CachedPartition, PartitionResult>): void {
    const { isProbe, isUpload, maxWaitMs } = this.request;
    const { connection, brokerId, clientId } = this.context.caller;
    const { image, partitions, fetchPositions } = this.dependencies;
    if (isProbe || (isUpload && brokerId !== undefined)) return;
    for (const [{ requested }, { found }] of reads) {
      // Count only topics with a replica on this broker, so that clients cannot create metrics for topics that do not exist.
      const traffic = partitions.traffic.get(this.topicNameOf(requested));
      if (traffic === undefined) continue;
      traffic.fetchRequests++;
      traffic.bytesOut += found.records?.length ?? 0;
      if (found.errorCode !== 'NONE' && !errorsNotCountedAsFailed.has(found.errorCode)) traffic.failedFetchRequests++;
    }
    if (connection !== undefined && brokerId === undefined)
      fetchPositions.record(connection, { clientId, maxWaitMs }, reads, (id) => image().topics.byId(id)?.name ?? '');
  }
}

function resultOf(found: FetchedPartition, isLimited = false): PartitionRead {
  return { found, isLimited, mustReadAgain: isIncomplete(found, isLimited), hasNewOffsets: false };
}
