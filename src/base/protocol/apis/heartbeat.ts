import { defineApi, errorCode, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/** Heartbeat: renews the session of a member of a classic group. The error REBALANCE_IN_PROGRESS tells the member to rejoin. */
export const heartbeat = defineApi({
  key: 12,
  name: 'Heartbeat',
  versions: '0-4',
  flexible: '4+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    generationId: int32(),
    memberId: string('memberId'),
    /** The `group.instance.id` of a static member (KIP-345); null for a dynamic member. */
    groupInstanceId: string('memberId', { versions: '3+', nullable: '3+', default: null }),
  },
  response: { throttleTimeMs: int32({ versions: '1+', ignorable: true }), errorCode: errorCode() },
});

export type HeartbeatRequest = RequestOf<typeof heartbeat>;
export type HeartbeatResponseInput = ResponseInput<typeof heartbeat>;
