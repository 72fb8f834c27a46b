import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the target assignment of a streams group member. */
export const streamsGroupTargetAssignmentMemberKey = defineMessage({
  name: 'StreamsGroupTargetAssignmentMemberKey',
  apiKey: 21,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
