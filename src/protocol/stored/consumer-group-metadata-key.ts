import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the group epoch of a consumer group. */
export const consumerGroupMetadataKey = defineMessage({
  name: 'ConsumerGroupMetadataKey',
  apiKey: 3,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
