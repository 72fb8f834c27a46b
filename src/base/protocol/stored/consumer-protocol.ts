import { array, bytes, type DecodedOf, defineMessage, type InputOf, int32, string } from '../schema/index.ts';

/** The partitions assigned to a member of a classic consumer group. The group leader sends this in its SyncGroup request. */
export const consumerProtocolAssignment = defineMessage({
  name: 'ConsumerProtocolAssignment',
  versions: '0-3',
  flexible: 'none',
  fields: {
    assignedPartitions: array({ topic: string('topicName'), partitions: array(int32()) }),
    userData: bytes({ nullable: '0+', default: null }),
  },
});

/** The topics to which a member of a classic consumer group subscribes. The member sends this in its JoinGroup request. */
export const consumerProtocolSubscription = defineMessage({
  name: 'ConsumerProtocolSubscription',
  versions: '0-3',
  flexible: 'none',
  fields: {
    topics: array(string('topicName')),
    userData: bytes({ nullable: '0+', default: null }),
    ownedPartitions: array({ topic: string('topicName'), partitions: array(int32()) }, { versions: '1+', ignorable: true }),
    generationId: int32({ versions: '2+', default: -1, ignorable: true }),
    rackId: string('identifier', { versions: '3+', nullable: '3+', default: null, ignorable: true }),
  },
});

export type ConsumerProtocolSubscription = DecodedOf<typeof consumerProtocolSubscription>;
export type ConsumerProtocolSubscriptionInput = InputOf<typeof consumerProtocolSubscription>;
