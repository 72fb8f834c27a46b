import type { Steps } from '#util';
import type { Assignment } from '../../modern/assignment.ts';

export interface AssignorMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Ids of the existing topics that the member subscribes to. Members with equal subscriptions should share one set, which is faster. */
  readonly topicIds: ReadonlySet<string>;
  /** The member's previous target assignment. The uniform assignor changes as little as possible compared with this assignment. */
  readonly previousAssignment: Assignment;
}

/** Server-side assignor: assigns all partitions of the subscribed topics to the members of a consumer group (G2). */
export interface Assignor {
  readonly name: string;
  assign(members: readonly AssignorMember[], partitionsOf: (topicId: string) => number): Steps<Map<string, Assignment>>;
}

/**
 * Sorts members by instance id and then by member id. The position of a static member does not change when it restarts, because its
 * instance id stays the same.
 */
export function compareByInstanceAndMemberId(a: AssignorMember, b: AssignorMember): number {
  if (a.instanceId !== null || b.instanceId !== null) {
    if (a.instanceId === null) return 1;
    if (b.instanceId === null) return -1;
    if (a.instanceId !== b.instanceId) return a.instanceId < b.instanceId ? -1 : 1;
  }
  return a.memberId < b.memberId ? -1 : 1;
}
