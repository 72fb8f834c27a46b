import { KafkaError } from '#protocol';
import type { OffsetCommitter } from '../group.ts';
import type { ModernGroup } from './modern-group.ts';
import type { ModernMember } from './reconcile.ts';

/**
 * Errors for a wrong member epoch. Members with the classic protocol have a generation instead of an epoch, so they get ILLEGAL_GENERATION.
 */
type EpochError = 'STALE_MEMBER_EPOCH' | 'ILLEGAL_GENERATION';

/**
 * Checks the member epoch of an offset commit. An older epoch is also valid if the member has owned all partitions in the commit since
 * that epoch. The member may have sent the commit before it received its new epoch (KIP-1251).
 * @throws KafkaError UNKNOWN_MEMBER_ID, or the error that `errorOf` returns
 */
export function checkCommitEpoch<Member extends ModernMember>(
  group: ModernGroup<Member, unknown>,
  { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch }: OffsetCommitter,
  inTransaction: boolean,
  hasOwnedSince: (member: Member, epoch: number) => boolean,
  errorOf: (member: Member) => EpochError = () => 'STALE_MEMBER_EPOCH',
): void {
  if (epoch < 0 && group.isEmpty) return;
  // TxnOffsetCommit requests before version 3 contain no member id to check. Old producers are fenced by their transactional id instead.
  if (inTransaction && epoch === -1 && memberId === '' && groupInstanceId === null) return;
  const member = group.requireMember(memberId);
  if (epoch === member.memberEpoch || (epoch < member.memberEpoch && hasOwnedSince(member, epoch))) return;
  // The Java producer treats STALE_MEMBER_EPOCH as fatal, so transactional commits get ILLEGAL_GENERATION instead.
  throw epochError(member, epoch, inTransaction ? 'ILLEGAL_GENERATION' : errorOf(member));
}

/** Checks the member id and member epoch of an OffsetFetch request. @throws KafkaError in the same cases as {@link checkCommitEpoch} */
export function checkFetchEpoch<Member extends ModernMember>(
  group: ModernGroup<Member, unknown>,
  memberId: string | null,
  epoch: number,
  errorOf: (member: Member) => EpochError = () => 'STALE_MEMBER_EPOCH',
): void {
  if (memberId === null && epoch < 0) return;
  const member = group.requireMember(memberId ?? '');
  if (epoch !== member.memberEpoch) throw epochError(member, epoch, errorOf(member));
}

function epochError({ memberId, memberEpoch }: ModernMember, epoch: number, error: EpochError): KafkaError {
  return new KafkaError(error, `the epoch of member ${memberId} is ${memberEpoch}, but the request has epoch ${epoch}`);
}
