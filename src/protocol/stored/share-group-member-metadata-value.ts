import { array, type DecodedOf, defineMessage, string } from '../schema/index.ts';

/** Client id, host, rack and subscription of a share group member. */
export const shareGroupMemberMetadataValue = defineMessage({
  name: 'ShareGroupMemberMetadataValue',
  apiKey: 10,
  versions: '0',
  flexible: '0+',
  fields: {
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    subscribedTopicNames: array(string()),
  },
});

export type ShareGroupMemberMetadataValue = DecodedOf<typeof shareGroupMemberMetadataValue>;
