import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the current assignment of a consumer group member. */
export const consumerGroupCurrentMemberAssignmentKey = defineMessage({
  name: 'ConsumerGroupCurrentMemberAssignmentKey',
  apiKey: 8,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
