import { array, bytes, defineMessage, int32, string } from '../schema/index.ts';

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
