import { array, defineApi, errorCode, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/** LeaveGroup: removes members from a classic group, which triggers a rebalance. */
export const leaveGroup = defineApi({
  key: 13,
  name: 'LeaveGroup',
  versions: '0-5',
  flexible: '4+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    memberId: string('memberId', { versions: '0-2' }),
    members: array(
      {
        memberId: string('memberId'),
        groupInstanceId: string('memberId', { nullable: '3+', default: null }),
        reason: string('text', { versions: '5+', nullable: '5+', default: null, ignorable: true }),
      },
      { versions: '3+' },
    ),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', ignorable: true }),
    errorCode: errorCode(),
    members: array(
      {
        memberId: string(),
        groupInstanceId: string({ nullable: '3+' }),
        errorCode: errorCode(),
      },
      { versions: '3+' },
    ),
  },
});

export type LeaveGroupRequest = RequestOf<typeof leaveGroup>;
export type LeaveGroupResponseInput = ResponseInput<typeof leaveGroup>;
