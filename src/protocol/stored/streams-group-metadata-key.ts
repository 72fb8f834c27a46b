import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the group epoch of a streams group. */
export const streamsGroupMetadataKey = defineMessage({
  name: 'StreamsGroupMetadataKey',
  apiKey: 17,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
