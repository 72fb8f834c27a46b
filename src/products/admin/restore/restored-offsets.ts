import type { RestorePoint } from '#bucket';
import type { Cluster, KnownTopic } from '#client';
import { batchesIn, decodeMessageAt, isRetriable, KafkaError, type LogRecord, readEndTransactionMarker, zeroUuid } from '#protocol';
import { offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';
import { commitAsNonMember } from '../groups/reset.ts';

/** A committed offset in a restore point. */
export interface StoredOffset {
  readonly group: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly metadata: string;
}

export interface RestoredGroups {
  readonly restored: string[];
  readonly skipped: { readonly groupId: string; readonly reason: string }[];
}

/**
 * A record of `__consumer_offsets`. `value` is undefined in two cases: the record is a tombstone, or the offset belongs to an earlier topic
 * with the same name.
 */
interface Commit {
  readonly key: string;
  readonly recordOffset: bigint;
  readonly value: StoredOffset | undefined;
}

/** Replays `__consumer_offsets` like a group coordinator, and returns the committed offsets for one topic. */
export async function readStoredOffsets(
  point: Pick<RestorePoint, 'partitions' | 'read'>,
  topic: Pick<KnownTopic, 'name' | 'id'>,
): Promise<StoredOffset[]> {
  const offsets: StoredOffset[] = [];
  for (const partition of point.partitions().filter((each) => each.topic === '__consumer_offsets')) {
    const latest = new Map<string, Commit>();
    const pending = new Map<bigint, Commit[]>();
    // The commit that comes later in the log wins. So a transaction does not overwrite an offset that was committed after the transaction's
    // own offset record.
    const apply = (commit: Commit) => {
      if (commit.recordOffset > (latest.get(commit.key)?.recordOffset ?? -1n)) latest.set(commit.key, commit);
    };
    for await (const records of point.read(partition))
      for (const batch of batchesIn(records))
        for (const record of batch.records()) {
          const { producerId } = batch;
          if (batch.isControl) {
            if (readEndTransactionMarker(record)?.type === 'COMMIT') pending.get(producerId)?.forEach(apply);
            pending.delete(producerId);
            continue;
          }
          const commit = decodeCommit(record, topic);
          if (commit === undefined) continue;
          if (!batch.isTransactional) apply(commit);
          else if (pending.has(producerId)) pending.get(producerId)!.push(commit);
          else pending.set(producerId, [commit]);
        }
    for (const { value } of latest.values()) if (value !== undefined) offsets.push(value);
  }
  return offsets;
}

/**
 * Commits the restored offsets of the groups that have no members. Omits the leader epochs of the offsets, because the restored records
 * have new leader epochs.
 */
export async function commitStoredOffsets(cluster: Cluster, topic: string, offsets: readonly StoredOffset[]): Promise<RestoredGroups> {
  const groups: RestoredGroups = { restored: [], skipped: [] };
  for (const [groupId, own] of [...Map.groupBy(offsets, ({ group }) => group)].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const commits = own.map(({ partition, offset, metadata }) => ({ topic, partition, offset, metadata }));
    try {
      await commitAsNonMember(cluster, groupId, commits);
      groups.restored.push(groupId);
    } catch (error) {
      if (!(error instanceof KafkaError) || isRetriable(error.errorName)) throw error;
      groups.skipped.push({ groupId, reason: error.errorName === 'NON_EMPTY_GROUP' ? 'it has members' : error.message });
    }
  }
  return groups;
}

function decodeCommit({ key, value, offset: recordOffset }: LogRecord, { name, id }: Pick<KnownTopic, 'name' | 'id'>): Commit | undefined {
  // Only key versions 0 and 1 are offset commits, and both have the same fields. Higher versions are records with group metadata.
  if (key === null || key.readInt16BE(0) > 1) return undefined;
  const { group, topic, partition } = decodeMessageAt(offsetCommitKey, 0, key, 2).value;
  if (topic !== name) return undefined;
  const stored = value === null ? undefined : decodeMessageAt(offsetCommitValue, value.readInt16BE(0), value, 2).value;
  const isOwn = stored !== undefined && (stored.topicId === id || stored.topicId === zeroUuid);
  const own = isOwn ? { group, partition, offset: stored.offset, metadata: stored.metadata } : undefined;
  return { key: `${partition}/${group}`, recordOffset, value: own };
}
