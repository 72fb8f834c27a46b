import type { MemberProtocol } from '../classic/member.ts';
import type { ReconcilableMember } from '../modern/reconcile.ts';

/** Codes that Kafka stores in the log for the reconciliation state of a member. */
export const memberStateCodes = { stable: 0, unrevoked: 1, unreleased: 2 } as const;

/** Session timeout and assignment protocols of a consumer group member that uses the classic protocol. */
export interface ClassicMemberMetadata {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
}

/** A member of a consumer group (KIP-848). */
export interface ConsumerMember extends ReconcilableMember {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly subscribedTopicNames: readonly string[];
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  /** Session timeout and assignment protocols of a member that uses the classic protocol. Undefined for all other members. */
  readonly classic: ClassicMemberMetadata | undefined;
}

/**
 * True if a member's subscription and settings are unchanged after an update. The member then needs no new ConsumerGroupMemberMetadata
 * record.
 */
export function hasSameMemberRecord(a: ConsumerMember, b: ConsumerMember): boolean {
  return memberRecordOf(a) === memberRecordOf(b);
}

/** Whether a member still subscribes to the same topics after an update. */
export function hasSameSubscription(a: ConsumerMember, b: ConsumerMember): boolean {
  const subscriptionOf = ({ subscribedTopicNames, subscribedTopicRegex }: ConsumerMember) =>
    JSON.stringify([[...subscribedTopicNames].sort(), subscribedTopicRegex ?? '']);
  return subscriptionOf(a) === subscriptionOf(b);
}

function memberRecordOf(member: ConsumerMember): string {
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, serverAssignor } =
    member;
  const classic = member.classic && {
    sessionTimeoutMs: member.classic.sessionTimeoutMs,
    protocols: member.classic.protocols.map(({ name, metadata }) => [name, metadata.toString('base64')]),
  };
  return JSON.stringify([
    instanceId,
    rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    [...subscribedTopicNames].sort(),
    subscribedTopicRegex ?? '',
    serverAssignor,
    classic,
  ]);
}
