import { array, defineMessage, int32, string, uuid } from '../schema/index.ts';

/** Partition counts and racks of the topics to which a consumer group subscribes. Only old versions of Kafka write this record. */
export const consumerGroupPartitionMetadataValue = defineMessage({
  name: 'ConsumerGroupPartitionMetadataValue',
  apiKey: 4,
  versions: '0',
  flexible: '0+',
  fields: {
    topics: array({
      topicId: uuid(),
      topicName: string(),
      numPartitions: int32(),
      partitionMetadata: array({ partition: int32(), racks: array(string()) }),
    }),
  },
});
