import type { RequestId } from '../../runtime/index.ts';

/**
 * An assignment protocol that a member supports, such as "range", and the member's metadata for it. The metadata of a consumer contains its
 * subscribed topics.
 */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

/** A member of a classic group, with its supported protocols, timeouts and assignment. */
export interface ClassicMember {
  readonly memberId: string;
  /** `group.instance.id` of a static member (KIP-345), which keeps its assignment when it restarts. Null for a dynamic member. */
  readonly groupInstanceId: string | null;
  clientId: string;
  clientHost: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  /** The member's assignment protocols, in order of preference. */
  protocols: readonly MemberProtocol[];
  assignment: Buffer;
  /** Request ids of the member's pending JoinGroup and SyncGroup. Undefined if none is pending. */
  pendingJoinId: RequestId | undefined;
  pendingSyncId: RequestId | undefined;
  /** True until the member's first rebalance has completed. */
  isNew: boolean;
  /** Memory of the member, as counted in the size of its group. */
  stateBytes: number;
}

export function protocolMetadataOf(member: ClassicMember, protocolName: string | null): Buffer {
  return member.protocols.find(({ name }) => name === protocolName)?.metadata ?? Buffer.alloc(0);
}

/** Whether two lists of assignment protocols are equal, including their metadata and order. */
export function haveSameProtocols(a: readonly MemberProtocol[], b: readonly MemberProtocol[]): boolean {
  return a.length === b.length && a.every(({ name, metadata }, index) => name === b[index]!.name && metadata.equals(b[index]!.metadata));
}
