import { handleDescribeTopicPartitions } from './describe-topic-partitions.ts';
import { handleMetadata } from './metadata.ts';

/** Handlers that describe topics and their leaders. */
export const topicHandlers = [handleDescribeTopicPartitions, handleMetadata];
