import { Backoff, ignoreError, type Random, waitUpTo } from '#platform';
import { type ErrorName, errorSentence, KafkaError, type LogRecord } from '#protocol';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import type { ShareFetchResponse } from '#protocol/apis/share-fetch.ts';
import type { Cluster } from '../cluster.ts';
import { decodeBatches } from '../committed-records.ts';
import { type KnownTopic, partitionOf } from '../metadata.ts';
import { readMetadata } from '../read-metadata.ts';
import { isRetriableFailure } from '../retry.ts';
import type { IdleWorkers, Queue } from './idle-workers.ts';
import { prepareShareGroup } from './prepare-group.ts';
import { partitionsOf, type SharedPartition, type ShareFetchLimits, ShareSession } from './share-session.ts';

const retryDelays = { initialMs: 50, maxMs: 500 };
/** The errors of a ShareFetch after the topic or the group was deleted. The group then needs new start offsets. */
const errorsAfterDeletion: ReadonlySet<ErrorName> = new Set(['UNKNOWN_TOPIC_ID', 'UNKNOWN_TOPIC_OR_PARTITION']);
const maxLostRenewals = 5;
/**
 * Maximum memory for the decoded records of one claim. If the broker has locked more records than fit, the rest are left out of the claim.
 * They return to the queue when the claim ends.
 */
const maxClaimBytes = 4 * 1024 * 1024;

/** Kafka's acknowledgement type codes for share groups. Each type is an action that a member can take on a record that it has locked. */
const acknowledgeTypes = { accept: 1, release: 2, reject: 3, renew: 4 } as const;
type AcknowledgeType = keyof typeof acknowledgeTypes;

/** The outcome of one record of a claim. */
export interface RecordOutcome {
  readonly type: AcknowledgeType;
  /** How long a released record waits before its next delivery. Default: the group's backoff, or `backoffs.job`. Apache Kafka ignores this delay. */
  readonly delayMs?: number | undefined;
}

type OutcomeOf = (range: ClaimedRange, offset: bigint) => RecordOutcome;
const renewAll: OutcomeOf = () => ({ type: 'renew' });

/** Locked records of one partition, from the first to the last offset. */
export interface ClaimedRange {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
}

/** Records that were locked together. Each claim is a separate member of the share group, so workers share no state. */
export interface Claim {
  readonly memberId: string;
  /** Id of the broker that leads all partitions of the claim. */
  readonly leader: number;
  /** Epoch of the next request in the share session. */
  readonly epoch: number;
  readonly ranges: readonly ClaimedRange[];
}

export interface ClaimedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly record: LogRecord;
  /** Number of deliveries of the record, including this one. */
  readonly deliveryCount: number;
}

export interface ClaimOptions extends Queue {
  /** Member id in the share group. Each claim must use a new id. */
  readonly memberId: string;
  readonly limits: ShareFetchLimits;
  /** How long to wait for records. */
  readonly waitMs: number;
  readonly idleWorkers: IdleWorkers;
  /** Chooses the order in which brokers and partitions are asked for records. */
  readonly random: Random;
  /** Abort this signal when the client has disconnected. No more records are then locked for it. */
  readonly signal?: AbortSignal;
}

/** A claim with its records, and how long they are locked. */
export interface ClaimedRecords {
  readonly claim: Claim;
  readonly records: readonly ClaimedRecord[];
  /** Estimated memory of the records. */
  readonly bytes: number;
  readonly lockMs: number;
  /** The group's `share.delivery.count.limit`. Undefined if the broker cannot delay released records, such as Apache Kafka. */
  readonly deliveryLimit: number | undefined;
}

/**
 * Locks records for a new member of a share group (KIP-932). Asks one broker at a time, and stops at the first broker that returns records.
 * Keeps waiting if the group is deleted, or a topic is deleted and created again.
 * @returns undefined if there are no records within `waitMs`
 * @throws KafkaError, NetworkError
 */
export async function claimRecords(cluster: Cluster, options: ClaimOptions): Promise<ClaimedRecords | undefined> {
  const { clock, retryTimeoutMs } = cluster;
  const { groupId, waitMs, idleWorkers, signal } = options;
  const startedAt = clock.monotonic();
  const passedMs = () => clock.monotonic() - startedAt;
  const backoff = new Backoff(retryDelays);
  const names = options.topics.map(({ name }) => name);
  let { topics } = options;
  let lacksOffsets = false;
  const claim = (partitions: readonly SharedPartition[]) => claimOnce(cluster, { ...options, topics }, partitions);
  for (;;) {
    try {
      if (lacksOffsets && topics.length > 0 && !signal?.aborted) await prepareShareGroup(cluster, groupId, options.random.uuid(), names);
      let found = await claim(partitionsOf(topics));
      while (found === undefined && passedMs() < waitMs && !signal?.aborted)
        found = await idleWorkers.claimWhenAvailable({ groupId, topics }, { timeoutMs: Math.ceil(waitMs - passedMs()), signal }, claim);
      return found;
    } catch (error) {
      if (!isRetriableFailure(error) || signal?.aborted || passedMs() >= Math.max(waitMs, retryTimeoutMs)) throw error;
      lacksOffsets = error instanceof KafkaError && errorsAfterDeletion.has(error.errorName);
    }
    do {
      await waitUpTo(clock, backoff.nextDelayMs(), undefined, signal);
      topics = [...(await readMetadata(cluster, names)).topics.values()];
    } while (topics.length === 0 && passedMs() < waitMs && !signal?.aborted);
  }
}

/** Asks the leaders of the partitions for records, without waiting. Only the session of the claim stays open. */
export async function claimOnce(
  cluster: Cluster,
  options: ClaimOptions,
  partitions: readonly SharedPartition[],
): Promise<ClaimedRecords | undefined> {
  const { topics, limits, signal } = options;
  if (signal?.aborted) return undefined;
  let sessions = openSessions(cluster, options, partitions);
  try {
    const found = await claimFrom(cluster, sessions, topics, limits);
    if (found === undefined || signal?.aborted) return undefined;
    sessions = sessions.filter(({ leader }) => leader !== found.claim.leader);
    return found;
  } finally {
    await Promise.all(sessions.map((session) => session.end()));
  }
}

/**
 * Accepts, releases or rejects the records of a claim, and ends it.
 * @param outcome what to do with each record
 * @throws KafkaError INVALID_RECORD_STATE or SHARE_SESSION_NOT_FOUND if the claim has ended
 */
export async function acknowledgeClaim(
  cluster: Cluster,
  groupId: string,
  claim: Claim,
  outcome: AcknowledgeType | OutcomeOf,
): Promise<void> {
  await sendOutcomes(cluster, groupId, claim, typeof outcome === 'string' ? () => ({ type: outcome }) : outcome, 'end');
}

/**
 * Extends the locks on the records of a claim. It is safe to repeat the call with the same arguments.
 * @param outcomeOf returns `renew` for the records that stay in the claim. The other records are acknowledged if they are still locked
 * @returns the claim for the next request
 * @throws KafkaError INVALID_RECORD_STATE or SHARE_SESSION_NOT_FOUND if the claim has ended
 */
export async function renewClaim(
  cluster: Cluster,
  groupId: string,
  claim: Claim,
  outcomeOf: OutcomeOf = renewAll,
): Promise<{ readonly claim: Claim; readonly lockMs: number }> {
  const batches = claim.ranges.flatMap((range) => acknowledgementBatchesOf(range, outcomeOf).map((batch) => ({ range, ...batch })));
  const ranges = batches
    .filter(({ acknowledgeTypes: [code] }) => code === acknowledgeTypes.renew)
    .map(({ range, firstOffset, lastOffset }) => ({ ...range, firstOffset, lastOffset }));
  const { epoch, lockMs } = await sendOutcomes(cluster, groupId, claim, outcomeOf, 'renew').catch((error: unknown) => {
    // After INVALID_RECORD_STATE, send only the renewals again. An earlier attempt, whose response was lost, may already have acknowledged
    // the other records.
    if (ranges.length === batches.length || !(error instanceof KafkaError) || error.errorName !== 'INVALID_RECORD_STATE') throw error;
    return sendOutcomes(cluster, groupId, { ...claim, epoch: claim.epoch + 1, ranges }, renewAll, 'renew');
  });
  return { claim: { ...claim, epoch, ranges }, lockMs };
}

/**
 * Sends the outcomes of a claim's records in a ShareAcknowledge request.
 * @returns the share session epoch of the next request, and the duration of renewed locks
 */
async function sendOutcomes(cluster: Cluster, groupId: string, claim: Claim, outcomeOf: OutcomeOf, purpose: 'renew' | 'end') {
  const isRenewal = purpose === 'renew';
  const request = {
    groupId,
    memberId: claim.memberId,
    isRenewAck: isRenewal,
    backsOff: true,
    topics: [...Map.groupBy(claim.ranges, ({ topicId }) => topicId)].map(([topicId, ranges]) => ({
      topicId,
      partitions: [...Map.groupBy(ranges, ({ partition }) => partition)].map(([partitionIndex, sameRanges]) => ({
        partitionIndex,
        acknowledgementBatches: sameRanges.flatMap((range) => acknowledgementBatchesOf(range, outcomeOf)),
      })),
    })),
  };
  const send = (shareSessionEpoch: number) =>
    cluster.send(claim.leader, shareAcknowledge, { ...request, shareSessionEpoch }).catch(async (error: unknown) => {
      throw (await hasMoved(cluster, claim)) ? new KafkaError('NOT_LEADER_OR_FOLLOWER', 'another broker leads the partitions now') : error;
    });
  let { epoch } = claim;
  let response = await send(isRenewal ? epoch : -1);
  // Retry with higher session epochs. The worker's epoch is outdated if the responses to its last renewals were lost.
  for (let lost = 0; isRenewal && response.errorCode === 'INVALID_SHARE_SESSION_EPOCH' && lost < maxLostRenewals; lost++)
    response = await send(++epoch);
  const failed = [response, ...response.responses.flatMap(({ partitions }) => partitions)].find(({ errorCode }) => errorCode !== 'NONE');
  if (failed !== undefined) throw new KafkaError(failed.errorCode, failed.errorMessage ?? errorSentence(failed.errorCode));
  return { epoch: epoch + 1, lockMs: response.acquisitionLockTimeoutMs };
}

/** Whether the partitions of a claim have moved to another leader. If so, the claim's locks are lost. */
async function hasMoved(cluster: Cluster, { leader, ranges }: Claim): Promise<boolean> {
  const names = new Set(ranges.map(({ topic }) => topic));
  const found = await readMetadata(cluster, names).catch(ignoreError);
  return ranges.some(({ topic, partition }) => {
    const current = partitionOf(found?.topics.get(topic), partition)?.leader ?? -1;
    return current !== -1 && current !== leader;
  });
}

/** Creates one acknowledgement batch for each sequence of consecutive records with the same outcome. */
function acknowledgementBatchesOf(range: ClaimedRange, outcomeOf: OutcomeOf) {
  const batches: { firstOffset: bigint; lastOffset: bigint; acknowledgeTypes: [number]; releaseDelayMs: number }[] = [];
  for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) {
    const { type, delayMs = -1 } = outcomeOf(range, offset);
    const [code, releaseDelayMs] = [acknowledgeTypes[type], type === 'release' ? delayMs : -1];
    const last = batches.at(-1);
    if (last?.acknowledgeTypes[0] === code && last.releaseDelayMs === releaseDelayMs) last.lastOffset = offset;
    else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [code], releaseDelayMs });
  }
  return batches;
}

/**
 * Creates a share session for each leader, with brokers and partitions in random order. Each claim opens new sessions, and a broker starts
 * with the first partition of a new session. In a fixed order, a backlog in that partition would starve the others.
 */
function openSessions(cluster: Cluster, { groupId, memberId, random }: ClaimOptions, all: readonly SharedPartition[]): ShareSession[] {
  const shuffled = all
    .map((partition) => ({ ...partition, rank: random.fraction() }))
    .filter(({ leader }) => leader >= 0)
    .sort((a, b) => a.rank - b.rank);
  return [...Map.groupBy(shuffled, ({ leader }) => leader)].map(
    ([leader, partitions]) => new ShareSession(cluster, leader, { groupId, memberId }, partitions),
  );
}

async function claimFrom(
  cluster: Cluster,
  sessions: readonly ShareSession[],
  topics: readonly KnownTopic[],
  limits: ShareFetchLimits,
): Promise<ClaimedRecords | undefined> {
  let failure: KafkaError | undefined;
  for (const session of sessions) {
    const response = await session.fetch(limits);
    const ranges: ClaimedRange[] = [];
    const records: ClaimedRecord[] = [];
    let bytes = 0;
    for (const { topicId, partitions } of response.responses) {
      const topic = topics.find(({ id }) => id === topicId)?.name ?? '';
      for (const partition of partitions) {
        if (partition.errorCode !== 'NONE') failure = new KafkaError(partition.errorCode, partition.errorMessage ?? undefined);
        const wanted = partition.acquiredRecords;
        if (wanted.length === 0 || bytes >= maxClaimBytes) continue;
        const acquired = await decodeAcquired(cluster, partition, maxClaimBytes - bytes);
        if (acquired.isTooLarge)
          failure = new KafkaError('MESSAGE_TOO_LARGE', 'a batch of records is too large for HTTP, read it with a Kafka client');
        bytes += acquired.bytes;
        const source = { topic, partition: partition.partitionIndex };
        for (const found of acquired.records) records.push({ ...source, ...found });
        for (const { firstOffset, lastOffset } of wanted)
          if (firstOffset < acquired.end)
            ranges.push({ ...source, topicId, firstOffset, lastOffset: lastOffset < acquired.end ? lastOffset : acquired.end - 1n });
      }
    }
    if (ranges.length > 0)
      return {
        claim: { memberId: session.memberId, leader: session.leader, epoch: session.epoch, ranges },
        records,
        bytes,
        lockMs: response.acquisitionLockTimeoutMs,
        deliveryLimit: response.deliveryCountLimit > 0 ? response.deliveryCountLimit : undefined,
      };
  }
  if (failure !== undefined) throw failure;
  return undefined;
}

type FetchedPartition = ShareFetchResponse['responses'][number]['partitions'][number];

/**
 * Decodes the records before the offset `end` that the broker has locked for this member. The fetched batches can also contain records that
 * are not locked for it.
 */
async function decodeAcquired(cluster: Cluster, fetched: FetchedPartition, maxBytes: number) {
  const wanted = fetched.acquiredRecords;
  const [from, until] = [wanted[0]!.firstOffset, wanted.at(-1)!.lastOffset + 1n];
  const batches = await decodeBatches(cluster, fetched, from, { wanted, end: until, maxBytes });
  const isTooLarge = batches.at(-1)?.isTooLarge === true;
  if (isTooLarge) batches.pop();
  const bytes = batches.reduce((sum, batch) => sum + batch.bytes, 0);
  let index = 0;
  const records = batches
    .flatMap((batch) => batch.records)
    .map((record) => {
      while (record.offset > wanted[index]!.lastOffset) index++;
      return { record, deliveryCount: wanted[index]!.deliveryCount };
    });
  return { records, bytes, isTooLarge, end: isTooLarge || bytes >= maxBytes ? (batches.at(-1)?.nextOffset ?? from) : until };
}
