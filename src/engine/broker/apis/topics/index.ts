import { createTopics } from '#protocol/apis/create-topics.ts';
import type { BrokerServices } from '../../assembly/services.ts';
import type { Coordination } from '../coordination/index.ts';
import { handleDescribeTopicPartitions } from './describe-topic-partitions.ts';
import { handleMetadata } from './metadata.ts';
import { TopicCreator } from './topic-creator.ts';

/** Handlers that describe topics and their leaders. */
export const topicHandlers = [handleDescribeTopicPartitions, handleMetadata];

export function createTopicCreator(services: BrokerServices, { coordinators }: Coordination): TopicCreator {
  return new TopicCreator({
    ...services,
    coordinators,
    sendToController: (request) => services.client().send('controller', createTopics, request),
  });
}
