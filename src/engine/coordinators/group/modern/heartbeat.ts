import { KafkaError } from '#protocol';
import type { ModernMember } from './reconcile.ts';

const waitingIntervalMs = 500;

/** @throws KafkaError INVALID_REQUEST with this text if a heartbeat field is not valid */
export function requireValid(isValid: boolean, text: string): void {
  if (!isValid) throw new KafkaError('INVALID_REQUEST', text);
}

/**
 * Checks that a group has room for another member.
 * @param setting name of the broker setting with the limit
 * @throws KafkaError GROUP_MAX_SIZE_REACHED
 */
export function checkGroupSize(
  { groupId, members }: { readonly groupId: string; readonly members: { readonly size: number } },
  maxSize: number,
  setting: string,
): void {
  if (members.size >= maxSize)
    throw new KafkaError('GROUP_MAX_SIZE_REACHED', `group ${groupId} already has ${maxSize} members (${setting})`);
}

/**
 * Checks the member epoch of a heartbeat. Besides the current epoch, two other values are valid:
 * - Epoch 0: the member has given up its assignment and rejoins.
 * - The previous epoch, if the member has probably not received the response with its new epoch.
 * @param mayHaveMissedResponse whether the previous epoch is valid
 * @throws KafkaError FENCED_MEMBER_EPOCH
 */
export function checkMemberEpoch(member: ModernMember, epoch: number, mayHaveMissedResponse: boolean): void {
  if (epoch === member.memberEpoch || epoch === 0 || (epoch === member.previousMemberEpoch && mayHaveMissedResponse)) return;
  throw new KafkaError(
    'FENCED_MEMBER_EPOCH',
    `the epoch of member ${member.memberId} is ${member.memberEpoch}, but the request has epoch ${epoch}; the member must rejoin with epoch 0`,
  );
}

/**
 * Returns the heartbeat interval for a member. The interval is shorter while the member waits for partitions. Otherwise, those partitions
 * would stay unread for several more seconds.
 */
export function heartbeatIntervalOf(isWaiting: boolean, configuredMs: number): number {
  return isWaiting ? Math.min(waitingIntervalMs, configuredMs) : configuredMs;
}

/** Builds the heartbeat response fields that consumer groups, share groups and streams groups have in common. */
export function heartbeatResponse({ memberId, memberEpoch }: Pick<ModernMember, 'memberId' | 'memberEpoch'>, heartbeatIntervalMs: number) {
  return { throttleTimeMs: 0, errorCode: 'NONE' as const, errorMessage: null, memberId, memberEpoch, heartbeatIntervalMs };
}
