import type { MetadataImage, TopicImage } from '#metadata';
import { type AclOperation, KafkaError, zeroUuid } from '#protocol';
import type { Caller } from '../../requests/caller.ts';

/**
 * Finds a topic by name or id, and checks that the caller is authorized for an operation on it. An unauthorized caller that asks by name
 * gets the same error whether the topic exists or not.
 * @param requested.byId whether this request version identifies topics by id
 * @throws KafkaError TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION
 */
export function resolveTopic(
  operation: AclOperation,
  { name, topicId, byId }: { readonly name: string; readonly topicId: string; readonly byId: boolean },
  caller: Caller,
  { topics }: MetadataImage,
): TopicImage {
  if (byId) {
    const topic = topicId === zeroUuid ? undefined : topics.byId(topicId);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID', `topic id ${topicId} does not exist`);
    caller.authorize(operation, { topic: topic.name });
    return topic;
  }
  caller.authorize(operation, { topic: name });
  const topic = topics.byName(name);
  if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`);
  return topic;
}
