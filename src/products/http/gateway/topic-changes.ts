import type { Cluster } from '#client';
import { backoffs, NetworkError, sleep } from '#platform';
import { type Api, KafkaError } from '#protocol';
import { type CreatePartitionsRequest, type CreatePartitionsResponse, createPartitions } from '#protocol/apis/create-partitions.ts';
import { type CreateTopicsRequest, type CreateTopicsResponse, createTopics } from '#protocol/apis/create-topics.ts';
import { type DeleteTopicsResponse, deleteTopics } from '#protocol/apis/delete-topics.ts';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';

const maxWaitMs = 10_000;

type TopicRow = MetadataResponse['topics'][number];

/** Whether a broker knows about a topic change, judged by the topic's entry in the broker's Metadata response. */
type IsApplied = (topic: TopicRow) => boolean;

const isUsable: IsApplied = ({ errorCode, partitions }) => errorCode === 'NONE' && partitions.every(({ leaderId }) => leaderId >= 0);

/** Finds the topics that a successful request has created, extended or deleted. */
export function findTopicChanges(api: Api, request: unknown, response: unknown): ReadonlyMap<string, IsApplied> {
  const changes = new Map<string, IsApplied>();
  if ((request as Partial<CreateTopicsRequest>).validateOnly === true) return changes;
  switch (api.key) {
    case createTopics.key:
      for (const { name, errorCode } of (response as CreateTopicsResponse).topics) if (errorCode === 'NONE') changes.set(name, isUsable);
      break;
    case createPartitions.key: {
      const counts = new Map((request as CreatePartitionsRequest).topics.map(({ name, count }) => [name, count]));
      for (const { name, errorCode } of (response as CreatePartitionsResponse).results)
        if (errorCode === 'NONE') changes.set(name, (topic) => topic.partitions.length >= counts.get(name)! && isUsable(topic));
      break;
    }
    case deleteTopics.key:
      for (const { name, topicId, errorCode } of (response as DeleteTopicsResponse).responses)
        if (errorCode === 'NONE' && name !== null) changes.set(name, (topic) => topic.errorCode !== 'NONE' || topic.topicId !== topicId);
      break;
  }
  return changes;
}

/**
 * Waits until all brokers know the changed topics, because Apache Kafka responds before they do. The next request then sees the change on
 * any broker or gateway. Stops waiting after 10 s without an error, because the change has already taken effect.
 */
export async function untilKnownToBrokers(cluster: Cluster, brokers: readonly number[], changes: ReadonlyMap<string, IsApplied>) {
  const { clock } = cluster;
  const deadline = clock.monotonic() + maxWaitMs;
  const request = { topics: [...changes.keys()].map((name) => ({ name })), allowAutoTopicCreation: false };
  await Promise.all(
    brokers.map(async (broker) => {
      for (;;) {
        const leftMs = deadline - clock.monotonic();
        if (leftMs <= 0 || (await isKnownTo(broker, leftMs))) return;
        await sleep(clock, backoffs.failover.maxMs);
      }
    }),
  );

  async function isKnownTo(broker: number, timeoutMs: number): Promise<boolean> {
    try {
      const { topics } = await cluster.send(broker, metadata, request, { timeoutMs, channel: metadata.name });
      // Treat an authorization error as confirmation of the change, because the client may have CREATE but not DESCRIBE on the topic.
      return topics.every((topic) => topic.errorCode === 'TOPIC_AUTHORIZATION_FAILED' || (changes.get(topic.name ?? '')?.(topic) ?? true));
    } catch (error) {
      // Do not wait for a broker that does not respond. It gets the latest metadata before it serves clients again.
      if (error instanceof NetworkError || error instanceof KafkaError) return true;
      throw error;
    }
  }
}
