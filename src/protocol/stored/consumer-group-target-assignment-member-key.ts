import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the target assignment of a consumer group member. */
export const consumerGroupTargetAssignmentMemberKey = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMemberKey',
  apiKey: 7,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
