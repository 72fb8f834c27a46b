import { array, bytes, defineMessage, type InputOf, int32, string, struct } from '../schema/index.ts';

/** Client id, subscription and assignor of a consumer group member. */
export const consumerGroupMemberMetadataValue = defineMessage({
  name: 'ConsumerGroupMemberMetadataValue',
  apiKey: 5,
  versions: '0',
  flexible: '0+',
  fields: {
    instanceId: string({ nullable: '0+' }),
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    subscribedTopicNames: array(string()),
    subscribedTopicRegex: string({ nullable: '0+' }),
    rebalanceTimeoutMs: int32({ default: -1 }),
    serverAssignor: string({ nullable: '0+' }),
    /**
     * Session timeout and protocols of a member that still uses the classic protocol; null for other members. Always set this field
     * explicitly: if it is missing, decoders return an empty struct, and the member counts as a classic member.
     */
    classicMemberMetadata: struct(
      {
        sessionTimeoutMs: int32(),
        supportedProtocols: array({ name: string(), metadata: bytes() }),
      },
      { nullable: '0+', tag: 0 },
    ),
  },
});

export type ConsumerGroupMemberMetadataValueInput = InputOf<typeof consumerGroupMemberMetadataValue>;
