import type { StreamsGroupHeartbeatRequest } from '#protocol/apis/streams-group-heartbeat.ts';
import type { StreamsGroupMemberMetadataValue } from '#protocol/stored/streams-groups.ts';
import { emptyAssignment, emptyAssignmentEpochs } from '../modern/assignment.ts';
import type { ReconcilableMember } from '../modern/reconcile.ts';
import { hashText } from '../topics-hash.ts';
import { toTaskLists } from './tasks.ts';

/** Codes that Kafka stores in the log for the reconciliation state of a member. */
export const memberStateCodes = { stable: 1, unrevoked: 2, unreleased: 3 } as const;

/** A member of a streams group (KIP-1071): one stream thread. Its assignment contains tasks; see `tasks.ts`. */
export interface StreamsMember extends ReconcilableMember {
  /** Metadata from the member's heartbeats, such as its client id, process id and topology epoch. */
  readonly metadata: StreamsGroupMemberMetadataValue;
}

type OffsetList = NonNullable<StreamsGroupHeartbeatRequest['taskOffsets']>;

/** How far a member has restored the state of its tasks, and where their changelogs end. */
export interface TaskOffsets {
  readonly taskOffsets: OffsetList;
  readonly taskEndOffsets: OffsetList;
}

export function createStreamsMember(memberId: string): StreamsMember {
  return {
    memberId,
    memberEpoch: 0,
    previousMemberEpoch: 0,
    state: 'stable',
    assigned: emptyAssignment,
    pendingRevocation: emptyAssignment,
    assignmentEpochs: emptyAssignmentEpochs,
    metadata: {
      instanceId: null,
      rackId: null,
      clientId: '',
      clientHost: '',
      rebalanceTimeoutMs: -1,
      topologyEpoch: -1,
      processId: '',
      userEndpoint: null,
      clientTags: [],
    },
  };
}

/** Hashes the endpoint and the tasks of a member. Returns 0 if it has no endpoint. */
export function hashEndpoint({ memberId, metadata: { userEndpoint }, assigned }: StreamsMember): number {
  return userEndpoint === null
    ? 0
    : Number(BigInt.asUintN(31, hashText(JSON.stringify([memberId, userEndpoint.host, userEndpoint.port, toTaskLists(assigned)]))));
}
