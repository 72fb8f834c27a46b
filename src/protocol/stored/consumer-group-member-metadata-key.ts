import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the client id, subscription and assignor of a consumer group member. */
export const consumerGroupMemberMetadataKey = defineMessage({
  name: 'ConsumerGroupMemberMetadataKey',
  apiKey: 5,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
