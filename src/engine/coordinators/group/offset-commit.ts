import type { ErrorName } from '#protocol';
import type { OffsetCommitValueInput } from '#protocol/stored/offsets.ts';
import type { Steps } from '#util';
import type { DecisionBuilder } from './decision-builder.ts';
import type { TopicToCommit } from './group.ts';

interface CommittedPartition {
  readonly partitionIndex: number;
  readonly errorCode: ErrorName;
}

export interface CommittedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly CommittedPartition[];
}

const maxTimestamp = 2n ** 63n - 1n;

/**
 * Creates the records that commit offsets.
 * @param retentionMs how long the offsets are retained; -1 for the default, offsets.retention.minutes
 * @returns an error code for each partition
 */
export function* createCommitRecords(
  group: string,
  topics: readonly TopicToCommit[],
  retentionMs: bigint,
  builder: DecisionBuilder,
): Steps<CommittedTopic[]> {
  const now = BigInt(builder.now.wall);
  const { maxMetadataBytes } = builder.services.config;
  const expireTimestamp = retentionMs === -1n ? -1n : minBigint(now + retentionMs, maxTimestamp);
  const committed: CommittedTopic[] = [];
  for (const { name, topicId, partitions } of topics) {
    const results: CommittedPartition[] = [];
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata } of partitions) {
      const metadata = committedMetadata ?? '';
      if (Buffer.byteLength(metadata) > maxMetadataBytes) results.push({ partitionIndex, errorCode: 'OFFSET_METADATA_TOO_LARGE' });
      else {
        const value: OffsetCommitValueInput = {
          offset: committedOffset,
          leaderEpoch: committedLeaderEpoch,
          metadata,
          commitTimestamp: now,
          expireTimestamp,
          topicId,
        };
        builder.records.push({ kind: 'offset', key: { group, topic: name, partition: partitionIndex }, value });
        results.push({ partitionIndex, errorCode: 'NONE' });
      }
      yield;
    }
    committed.push({ name, topicId, partitions: results });
  }
  return committed;
}

function minBigint(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}
