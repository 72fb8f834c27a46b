import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the current tasks of a streams group member. */
export const streamsGroupCurrentMemberAssignmentKey = defineMessage({
  name: 'StreamsGroupCurrentMemberAssignmentKey',
  apiKey: 22,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
