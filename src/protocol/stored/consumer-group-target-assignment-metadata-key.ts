import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the assignment epoch of a consumer group. */
export const consumerGroupTargetAssignmentMetadataKey = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMetadataKey',
  apiKey: 6,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
