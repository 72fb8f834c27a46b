import { bindHandlers, type Handler } from '../requests/handler.ts';
import type { TopicDependencies } from './dependencies.ts';
import { handleDescribeTopicPartitions } from './describe-topic-partitions.ts';
import { handleMetadata } from './metadata.ts';

/** Handlers that describe topics and their leaders. */
export function createTopicHandlers(dependencies: TopicDependencies): Handler[] {
  return bindHandlers(dependencies, [handleDescribeTopicPartitions, handleMetadata]);
}
