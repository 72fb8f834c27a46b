import { defineMessage, string } from '../schema/index.ts';

/**
 * Key of the record with the partition counts and racks of the topics to which a consumer group subscribes. Only old versions of Kafka
 * write this record.
 */
export const consumerGroupPartitionMetadataKey = defineMessage({
  name: 'ConsumerGroupPartitionMetadataKey',
  apiKey: 4,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
