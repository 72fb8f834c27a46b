import {
  array,
  bool,
  bytes,
  defineApi,
  errorCode,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  string,
} from '../schema/index.ts';

/** JoinGroup: joins a classic group. The coordinator responds when all members have joined, or after the rebalance timeout. */
export const joinGroup = defineApi({
  key: 11,
  name: 'JoinGroup',
  versions: '0-9',
  flexible: '6+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    sessionTimeoutMs: int32(),
    rebalanceTimeoutMs: int32({ versions: '1+', default: -1, ignorable: true }),
    /** Empty when a new member joins. The coordinator then assigns the member id. */
    memberId: string('memberId'),
    groupInstanceId: string('memberId', { versions: '5+', nullable: '5+', default: null }),
    protocolType: string('identifier'),
    protocols: array({ name: string('identifier'), metadata: bytes() }),
    reason: string('text', { versions: '8+', nullable: '8+', default: null, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '2+', ignorable: true }),
    errorCode: errorCode(),
    generationId: int32({ default: -1 }),
    protocolType: string({ versions: '7+', nullable: '7+', default: null, ignorable: true }),
    protocolName: string({ nullable: '7+' }),
    leader: string(),
    skipAssignment: bool({ versions: '9+', default: false }),
    memberId: string(),
    /** All members of the group with their subscriptions. Only the group leader receives this list, because it computes the assignment. */
    members: array({
      memberId: string(),
      groupInstanceId: string({ versions: '5+', nullable: '5+', default: null, ignorable: true }),
      metadata: bytes(),
    }),
  },
});

export type JoinGroupRequest = RequestOf<typeof joinGroup>;
export type JoinGroupRequestInput = RequestInput<typeof joinGroup>;
export type JoinGroupResponseInput = ResponseInput<typeof joinGroup>;
