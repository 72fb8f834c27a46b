import { KafkaError } from '#protocol';
import { type ShareAcknowledgeResponseInput, shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { handler } from '../../requests/handler.ts';
import { currentLeaderOf, nodeEndpointsOf } from '../../requests/leader-hints.ts';
import type { ShareDependencies } from './dependencies.ts';
import { acknowledgeAll, checkShareMember, lockDurationOf, noLeader, shareErrorResponse } from './share-fetch.ts';

/** ShareAcknowledge: accepts, releases, rejects or renews records that a member of a share group has locked (KIP-932). */
export const handleShareAcknowledge = handler(
  shareAcknowledge,
  {
    versions: '1-2',
    access: 'per resource',
    cannotPause: true,
    afterCatchUp: true,
    failed: shareErrorResponse,
  },
  async (request, context, dependencies: ShareDependencies): Promise<ShareAcknowledgeResponseInput> => {
    const member = checkShareMember(request, context, dependencies);
    const { groupId, memberId } = member;
    if (request.shareSessionEpoch === 0) throw new KafkaError('INVALID_SHARE_SESSION_EPOCH', 'only ShareFetch can open a share session');
    const { sessions } = dependencies.share;
    const isOpen = sessions.update({ groupId, memberId, epoch: request.shareSessionEpoch, added: [], forgotten: [] }) !== undefined;
    const errors = new Map<string, KafkaError>();
    await acknowledgeAll(request.topics, member, context, dependencies, ({ topicId, partition }, error) => {
      if (error !== undefined) errors.set(`${topicId}:${partition}`, error);
    });
    if (!isOpen) sessions.end(groupId, memberId);
    const leaders = new Set<number>();
    const acknowledged = request.topics.flatMap(({ topicId, partitions }) => {
      const found = partitions.filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0);
      return found.length === 0 ? [] : [{ topicId, partitions: found }];
    });
    const responses = acknowledged.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const error = errors.get(`${topicId}:${partitionIndex}`);
        const isMoved = error?.errorName === 'NOT_LEADER_OR_FOLLOWER';
        const currentLeader = isMoved ? currentLeaderOf({ name: '', topicId }, partitionIndex, true, dependencies.image()) : undefined;
        if (currentLeader !== undefined) leaders.add(currentLeader.leaderId);
        return {
          partitionIndex,
          errorCode: error?.errorName ?? ('NONE' as const),
          errorMessage: error?.message ?? null,
          currentLeader: currentLeader ?? noLeader,
        };
      }),
    }));
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      errorMessage: null,
      acquisitionLockTimeoutMs: lockDurationOf(groupId, dependencies),
      responses,
      nodeEndpoints: nodeEndpointsOf(leaders, dependencies),
    };
  },
);
