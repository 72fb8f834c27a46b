import type { Cluster } from '#client';
import { type DescribedGroup, describeGroupsOf } from '#client/groups/describe-groups.ts';
import { lagOf, type UnreadRecordCache } from '#client/groups/lag.ts';
import { nameOf, type TopicPartition } from '#client/metadata.ts';
import { startOffsetsOf } from '#client/share/share-offsets.ts';
import type { GroupSnapshot } from '#coordinators';
import type { MetadataImage } from '#metadata';
import { ignoreError, isLoopback } from '#platform';
import type { PartitionFacts } from '#protocol/extensions/group-history.ts';
import { getOrInsert, IdMap } from '#util';
import { listCommittedOffsets } from '../../apis/groups/committed-offsets.ts';
import type { ReportReader } from '../report-request.ts';
import { type GroupHistories, type GroupSample, maxGroupsWithHistory } from './group-histories.ts';
import { listAwaitedMembers, listDifferentSubscriptions, listOwners, type OwnedPartition } from './member-facts.ts';
import { isUnchanged, type MatchingFetch, type Owner } from './partition-facts.ts';

/** Maximum number of partitions in one sample. It limits the work per sample, and keeps the tracked lag state at about 10 MB. */
const maxPartitions = 10_000;
const readRecordsMs = 1_000;
/** A partition without a committed offset is no longer tracked after it has had no consumer for this long. */
const forgetUncommittedMs = 6 * 60_000;

export interface SampleSources {
  /** Sends requests with the permissions of this broker. It must not retry them. */
  readonly cluster: Cluster;
  readonly nodeId: number;
  readonly image: MetadataImage;
  readonly histories: Pick<GroupHistories, 'partitionsOf'>;
  readonly unreadRecords: UnreadRecordCache;
  readonly readReport: ReportReader;
}

interface Row extends TopicPartition {
  readonly committedOffset: bigint | null;
  readonly shareLag?: bigint | undefined;
  owner?: Owner;
  isUnassigned?: boolean;
  previous?: PartitionFacts;
}

/**
 * Collects the committed offsets, partition owners, lags and fetches of a coordinator's groups. If there are too many partitions, groups
 * with members take priority. Records and fetch positions are requested only for partitions whose committed offset has not moved.
 * @throws KafkaError if the groups have just moved to another coordinator
 */
export async function sampleGroups(snapshots: readonly GroupSnapshot[], sources: SampleSources): Promise<GroupSample[]> {
  const { cluster, image, unreadRecords } = sources;
  const groups = await listRows(snapshots, sources);
  const rows = groups.flatMap((group) => group.rows);
  const positions = rows.map(({ topic, partition, committedOffset, previous, shareLag }) => {
    const offset = isUnchanged(previous, committedOffset) && previous.offset >= 0n ? previous.offset : null;
    return { topic, partition, offset, lag: shareLag };
  });
  const lags = await lagOf(cluster, positions, { cache: unreadRecords, timeLimitMs: readRecordsMs });
  const atRest = rows.filter((row, index) => (row.committedOffset === null || lags[index]!.lag) && (row.owner ?? row.previous?.owner));
  const fetches = await readFetches(atRest, sources);
  let next = 0;
  return cluster.clock.scheduler.map(groups, ({ group, members, memberIds, rows }) => ({
    groupId: group.groupId,
    clientIds: members.map(({ clientId }) => clientId),
    awaitedMembers: listAwaitedMembers(group, members, cluster.clock),
    subscriptions: listDifferentSubscriptions(members),
    partitions: rows.map((row) => ({
      measured: lags[next++]!,
      committedOffset: row.committedOffset,
      shareLag: row.shareLag,
      owner: row.owner,
      isUnassigned: row.isUnassigned,
      hasOwnerLeft: !memberIds.has(row.previous?.owner?.memberId ?? ''),
      isSubscribed: row.owner !== undefined || group.subscribesTo(row.topic),
      leaderEpoch: partitionOf(image, row)!.leaderEpoch,
      fetches: fetches.get(row),
    })),
  }));
}

async function listRows(snapshots: readonly GroupSnapshot[], { cluster, nodeId, image, histories }: SampleSources) {
  const groups = [...snapshots.filter(({ members }) => members > 0), ...snapshots.filter(({ members }) => members === 0)];
  groups.splice(maxGroupsWithHistory);
  const shareIds = groups.filter(({ type }) => type === 'share').map(({ groupId }) => groupId);
  const withMembers = groups.filter(({ members }) => members > 0);
  const [started, described] = await Promise.all([
    shareIds.length === 0 ? [] : startOffsetsOf(cluster, nodeId, shareIds).catch(ignoreError),
    describeGroupsOf(cluster, nodeId, withMembers),
  ]);
  const shareOffsets = new IdMap<string, NonNullable<typeof started>[number]['offsets']>();
  for (const { groupId, offsets } of started ?? []) shareOffsets.set(groupId, offsets);
  const descriptions = new IdMap<string, DescribedGroup>();
  for (const each of described) descriptions.set(each.groupId, each);

  let remaining = maxPartitions;
  const listed = await cluster.clock.scheduler.map(groups, (group) => {
    const description = descriptions.get(group.groupId);
    const members = description?.members ?? [];
    const offsets = shareOffsets.get(group.groupId) ?? listCommittedOffsets(group, image).map((each) => ({ ...each, lag: undefined }));
    const committed = offsets.map(({ topic, partition, offset, lag }) => ({ topic, partition, committedOffset: offset, shareLag: lag }));
    const rows = joinRows(committed, listOwners(description, image), histories.partitionsOf(group.groupId)).filter(
      (row) => partitionOf(image, row) !== undefined,
    );
    if (rows.length > remaining) return [];
    remaining -= rows.length;
    return [{ group, members, memberIds: new Set(members.map(({ memberId }) => memberId)), rows }];
  });
  return listed.flat();
}

function partitionOf(image: MetadataImage, { topic, partition }: TopicPartition) {
  return image.topics.byName(topic)?.partitions[partition];
}

function joinRows(committed: readonly Row[], owners: Iterable<OwnedPartition>, earlier: readonly PartitionFacts[]): Row[] {
  const rows = new Map(committed.map((row) => [nameOf(row), row]));
  const rowOf = ({ topic, partition }: TopicPartition) => {
    const name = nameOf({ topic, partition });
    return getOrInsert(rows, name, () => ({ topic, partition, committedOffset: null }));
  };
  for (const { owner, ...place } of owners) Object.assign(rowOf(place), { owner, isUnassigned: owner === undefined });
  for (const facts of earlier) {
    // Keep tracking a partition without a committed offset for a while, because a consumer in a crash loop is outside the group most of the
    // time.
    const isAwaited =
      facts.waitingMs >= 0 && facts.isSubscribed && (facts.owner?.isPresent || facts.lastRestartAgeMs < forgetUncommittedMs);
    if (rows.has(nameOf(facts)) || (!facts.isCommitted && isAwaited)) rowOf(facts).previous = facts;
  }
  return [...rows.values()];
}

/**
 * Finds the fetches of the consumer that owns each partition. Asks the partition leaders for their fetches, and selects those with the
 * owner's client id and address.
 */
async function readFetches(rows: readonly Row[], { image, readReport }: SampleSources): Promise<Map<Row, MatchingFetch[]>> {
  const found = new Map<Row, MatchingFetch[]>();
  const byLeader = Map.groupBy(rows, (row) => partitionOf(image, row)!.leader);
  await Promise.all(
    Array.from(byLeader, async ([leader, led]) => {
      const consumers = await readReport(leader, 'fetches', { partitions: [...new Set(led.map(nameOf))] }).catch(ignoreError);
      if (consumers === undefined) return;
      const all = consumers.flatMap(({ fetches, ...consumer }) => fetches.map((fetch) => ({ ...consumer, ...fetch })));
      const byPartition = Map.groupBy(all, ({ name }) => name);
      for (const row of led) {
        const { clientId, host } = (row.owner ?? row.previous?.owner)!;
        const matching = (byPartition.get(nameOf(row)) ?? []).filter(
          (each) => each.clientId === clientId && isSameMachine(each.host, host),
        );
        found.set(
          row,
          matching.map(({ firstOffset, offset, limit, ageMs, idleMs }) => ({
            firstOffset: BigInt(firstOffset),
            offset: BigInt(offset),
            limit: BigInt(limit),
            ageMs,
            idleMs,
          })),
        );
      }
    }),
  );
  return found;
}

/** librdkafka tries the addresses of `localhost` in turns, so one consumer can have connections from both 127.0.0.1 and ::1. */
function isSameMachine(a: string, b: string): boolean {
  return a === b || (isLoopback(a) && isLoopback(b));
}
