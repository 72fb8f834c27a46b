import { zeroUuid } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import type { TopicPlan } from '../plan/plan.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** Creates a topic and retries until it exists. Returns its topic id. */
export async function createTopicWithRetries(
  client: SimulatedClient,
  { name, partitions, replicationFactor, configs }: TopicPlan,
): Promise<string> {
  for (;;) {
    const response = await client.send(client.chooseBroker(), createTopics, {
      topics: [
        {
          name,
          numPartitions: partitions,
          replicationFactor,
          assignments: [],
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
        },
      ],
      timeoutMs: 5000,
    });
    const result = response?.topics[0];
    if (result?.errorCode === 'NONE') return result.topicId;
    // A previous request created the topic, but its response was lost.
    const found = result?.errorCode === 'TOPIC_ALREADY_EXISTS' ? await client.findTopic(name) : undefined;
    if (found !== undefined) return found.topicId;
    await client.pauseRandomly();
  }
}

/** Deletes a topic and retries until it no longer exists. @param topicId keeps a late request from deleting the next topic with this name */
export async function deleteTopicWithRetries(client: SimulatedClient, name: string, topicId?: string): Promise<void> {
  const topics = [topicId === undefined ? { name, topicId: zeroUuid } : { name: null, topicId }];
  for (;;) {
    const response = await client.send(client.chooseBroker(), deleteTopics, { topics, timeoutMs: 5000 });
    const errorCode = response?.responses[0]?.errorCode;
    if (errorCode === 'NONE' || errorCode === 'UNKNOWN_TOPIC_OR_PARTITION' || errorCode === 'UNKNOWN_TOPIC_ID') return;
    await client.pauseRandomly();
  }
}
