import {
  array,
  bytes,
  defineApi,
  errorCode,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  string,
} from '../schema/index.ts';

/** SyncGroup: returns the partitions that the group leader has assigned to a member of a classic group. */
export const syncGroup = defineApi({
  key: 14,
  name: 'SyncGroup',
  versions: '0-5',
  flexible: '4+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    generationId: int32(),
    memberId: string('memberId'),
    groupInstanceId: string('memberId', { versions: '3+', nullable: '3+', default: null }),
    protocolType: string('identifier', { versions: '5+', nullable: '5+', default: null, ignorable: true }),
    protocolName: string('identifier', { versions: '5+', nullable: '5+', default: null, ignorable: true }),
    /** The assignment of each member. Only the group leader sends it; other members send an empty list. */
    assignments: array({ memberId: string('memberId'), assignment: bytes() }),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', ignorable: true }),
    errorCode: errorCode(),
    protocolType: string({ versions: '5+', nullable: '5+', default: null, ignorable: true }),
    protocolName: string({ versions: '5+', nullable: '5+', default: null, ignorable: true }),
    assignment: bytes(),
  },
});

export type SyncGroupRequest = RequestOf<typeof syncGroup>;
export type SyncGroupRequestInput = RequestInput<typeof syncGroup>;
export type SyncGroupResponseInput = ResponseInput<typeof syncGroup>;
