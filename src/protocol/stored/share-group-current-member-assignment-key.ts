import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the current assignment of a share group member. */
export const shareGroupCurrentMemberAssignmentKey = defineMessage({
  name: 'ShareGroupCurrentMemberAssignmentKey',
  apiKey: 14,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
