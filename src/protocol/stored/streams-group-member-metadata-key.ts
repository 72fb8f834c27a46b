import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the client id, process id and endpoint of a streams group member. */
export const streamsGroupMemberMetadataKey = defineMessage({
  name: 'StreamsGroupMemberMetadataKey',
  apiKey: 19,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
