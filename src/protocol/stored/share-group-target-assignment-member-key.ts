import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the target assignment of a share group member. */
export const shareGroupTargetAssignmentMemberKey = defineMessage({
  name: 'ShareGroupTargetAssignmentMemberKey',
  apiKey: 13,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
