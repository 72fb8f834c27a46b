import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the client id and subscription of a share group member. */
export const shareGroupMemberMetadataKey = defineMessage({
  name: 'ShareGroupMemberMetadataKey',
  apiKey: 10,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), memberId: string() },
});
