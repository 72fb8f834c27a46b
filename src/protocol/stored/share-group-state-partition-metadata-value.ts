import { array, type DecodedOf, defineMessage, int32, string, uuid } from '../schema/index.ts';

const topicPartitionsInfo = { topicId: uuid(), topicName: string(), partitions: array(int32()) };

const topicInfo = { topicId: uuid(), topicName: string() };

/** The partitions of a share group whose state in the share coordinator exists, is being created or is being deleted. */
export const shareGroupStatePartitionMetadataValue = defineMessage({
  name: 'ShareGroupStatePartitionMetadataValue',
  apiKey: 15,
  versions: '0',
  flexible: '0+',
  fields: {
    initializingTopics: array(topicPartitionsInfo),
    initializedTopics: array(topicPartitionsInfo),
    deletingTopics: array(topicInfo),
  },
});

export type ShareGroupStatePartitionMetadataValue = DecodedOf<typeof shareGroupStatePartitionMetadataValue>;
