import type { AcknowledgementBatch } from '#coordinators';
import type { MetadataImage } from '#metadata';
import { asKafkaError, KafkaError } from '#protocol';
import { type ShareFetchRequest, type ShareFetchResponseInput, shareFetch } from '#protocol/apis/share-fetch.ts';
import { getOrInsert } from '#util';
import type { Caller } from '../../requests/caller.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { currentLeaderOf, nodeEndpointsOf } from '../../requests/leader-hints.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import type { ShareDependencies } from './dependencies.ts';
import { type FetchedPartition, fetchUntilDue, findSharePartition, type ShareGroupMember } from './fetch-records.ts';
import type { SessionPartition } from './share-sessions.ts';

type PartitionResponse = ShareFetchResponseInput['responses'][number]['partitions'][number];

const noRecords = Buffer.alloc(0);
/**
 * The `currentLeader` for responses that do not redirect the client. It must be -1, because after an error franz-go treats any other id as
 * a redirect, even to a broker that does not exist.
 */
export const noLeader = { leaderId: -1, leaderEpoch: -1 };

/** Response of ShareFetch and ShareAcknowledge to a request that has failed as a whole. */
export function shareErrorResponse(_: unknown, { errorName, message }: KafkaError) {
  return {
    throttleTimeMs: 0,
    errorCode: errorName,
    errorMessage: message,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  };
}

/** ShareFetch: returns records to a member of a share group, and locks them. The request can also acknowledge earlier records (KIP-932). */
export const handleShareFetch = handler(
  shareFetch,
  {
    versions: '1-2',
    access: 'per resource',
    cannotPause: true,
    afterCatchUp: true,
    failed: shareErrorResponse,
  },
  async (request, context, dependencies: ShareDependencies): Promise<ShareFetchResponseInput> => {
    const { caller } = context;
    const { image, share } = dependencies;
    const member = checkShareMember(request, context, dependencies);
    const { groupId, memberId } = member;
    if (request.shareSessionEpoch === 0 && hasAcknowledgements(request))
      throw new KafkaError('INVALID_REQUEST', 'a request that opens a share session cannot acknowledge records');
    const partitions = share.sessions.update({
      groupId,
      memberId,
      epoch: request.shareSessionEpoch,
      added: request.topics.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex }) => ({ topicId, partition: partitionIndex })),
      ),
      forgotten: request.forgottenTopicsData.flatMap(({ topicId, partitions }) => partitions.map((partition) => ({ topicId, partition }))),
    });
    const { connection, brokerId } = caller;
    // End the session when the client disconnects. Skip this if a broker sent the request, because a broker's connection carries the
    // requests of many HTTP clients.
    if (request.shareSessionEpoch === 0 && connection !== undefined && brokerId === undefined)
      share.sessions.endOnDisconnect(groupId, memberId, (callback) => connection.onClose(callback));
    const results = new FetchedPartitions();
    // Include each acknowledged partition in the response. If a partition is omitted, clients report that its acknowledgement has failed.
    await acknowledgeAll(request.topics, member, context, dependencies, (target, error) => {
      results.of(target).acknowledgeError ??= error;
    });
    if (partitions === undefined) share.sessions.end(groupId, memberId);
    // A request that renews locks gets no records, because the member is still busy (KIP-1222).
    else if (!request.isRenewAck && (request.maxRecords > 0 || request.isWatch)) {
      await fetchUntilDue([...partitions], request, member, (target) => results.of(target), context, dependencies);
      caller.authorize('read', { group: groupId });
      results.removeForbidden(caller, image());
    }
    return { ...results.toResponse(member, dependencies), isWatch: request.isWatch };
  },
);

function hasAcknowledgements({ topics }: ShareFetchRequest): boolean {
  return topics.some(({ partitions }) => partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0));
}

/** @throws KafkaError INVALID_REQUEST, GROUP_AUTHORIZATION_FAILED, UNSUPPORTED_VERSION */
export function checkShareMember(
  { groupId, memberId, backsOff }: Pick<ShareFetchRequest, keyof ShareGroupMember>,
  { caller }: Context,
  { image }: ShareDependencies,
): ShareGroupMember {
  checkGroupFeature('share', image());
  caller.authorize('read', { group: groupId ?? '' });
  if (!groupId || !memberId) throw new KafkaError('INVALID_REQUEST', 'the request has no group id or no member id');
  return { groupId, memberId, backsOff };
}

/**
 * Applies the acknowledgements in a request.
 * @param report called for each partition that has acknowledgements, with the error if they were rejected
 */
export async function acknowledgeAll(
  topics: ShareFetchRequest['topics'],
  member: ShareGroupMember,
  context: Context,
  dependencies: ShareDependencies,
  report: (target: SessionPartition, error?: KafkaError) => void,
): Promise<void> {
  await Promise.all(
    topics.flatMap(({ topicId, partitions }) =>
      partitions.map(async ({ partitionIndex: partition, acknowledgementBatches }) => {
        if (acknowledgementBatches.length === 0) return;
        try {
          await acknowledge({ topicId, partition }, acknowledgementBatches, member, context, dependencies);
          report({ topicId, partition });
        } catch (thrown) {
          report({ topicId, partition }, asKafkaError(thrown));
        }
      }),
    ),
  );
}

async function acknowledge(
  target: SessionPartition,
  batches: readonly AcknowledgementBatch[],
  { groupId, memberId, backsOff }: ShareGroupMember,
  context: Context,
  dependencies: ShareDependencies,
): Promise<void> {
  const partition = findSharePartition(target, context, dependencies);
  const opened = await dependencies.share.partitions.findCurrent(groupId, partition);
  if (opened === undefined) throw new KafkaError('INVALID_RECORD_STATE', `member ${memberId} has lost its locks`);
  await opened.acknowledge(memberId, batches, backsOff);
}

class FetchedPartitions {
  readonly #results = new Map<string, { readonly target: SessionPartition; readonly found: FetchedPartition }>();

  of(target: SessionPartition): FetchedPartition {
    const name = `${target.topicId}:${target.partition}`;
    const result = getOrInsert(this.#results, name, () => ({ target, found: { records: noRecords, acquired: [] } }));
    return result.found;
  }

  /** Removes the records that the caller may no longer read. They return to the queue when their locks expire. */
  removeForbidden(caller: Caller, image: MetadataImage): void {
    for (const { target, found } of this.#results.values()) {
      if (found.acquired.length === 0) continue;
      if (caller.hasValidLogin && caller.may('read', { topic: image.topics.byId(target.topicId)?.name ?? '' })) continue;
      found.records = noRecords;
      found.acquired = [];
    }
  }

  toResponse({ groupId, backsOff }: ShareGroupMember, dependencies: ShareDependencies): ShareFetchResponseInput {
    const byTopic = new Map<string, PartitionResponse[]>();
    const leaders = new Set<number>();
    for (const { target, found } of this.#results.values()) {
      const { topicId, partition } = target;
      const { error, acknowledgeError, records, acquired } = found;
      const isMoved = [error, acknowledgeError].some((each) => each?.errorName === 'NOT_LEADER_OR_FOLLOWER');
      const currentLeader = (isMoved && currentLeaderOf({ name: '', topicId }, partition, true, dependencies.image())) || noLeader;
      if (currentLeader !== noLeader) leaders.add(currentLeader.leaderId);
      const responses = getOrInsert(byTopic, topicId, () => []);
      responses.push({
        partitionIndex: partition,
        errorCode: error?.errorName ?? 'NONE',
        errorMessage: error?.message ?? null,
        acknowledgeErrorCode: acknowledgeError?.errorName ?? 'NONE',
        acknowledgeErrorMessage: acknowledgeError?.message ?? null,
        currentLeader,
        records,
        acquiredRecords: acquired.map((each) => ({ ...each })),
      });
    }
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      errorMessage: null,
      acquisitionLockTimeoutMs: lockDurationOf(groupId, dependencies),
      deliveryCountLimit: backsOff ? dependencies.configs.group(dependencies.image(), groupId, 'share.delivery.count.limit') : -1,
      responses: [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions })),
      nodeEndpoints: nodeEndpointsOf(leaders, dependencies),
    };
  }
}

export function lockDurationOf(groupId: string, { configs, image }: ShareDependencies): number {
  return configs.group(image(), groupId, 'share.record.lock.duration.ms');
}
