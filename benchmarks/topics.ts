import { setTimeout as pause } from 'node:timers/promises';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import type { BrokerClient, ClientSecurity } from '#transport';
import { type BenchmarkedCluster, firstAddressOf, newClient } from './benchmarked-clusters.ts';

const timeoutMs = 240_000;

/**
 * Creates a topic, and waits until every partition has a leader that serves requests. Otherwise, the first batch of an idempotent producer
 * could fail although the second one succeeds. Apache Kafka then rejects the first batch until the producer gives up after two minutes.
 * @returns the id of the topic
 */
export async function createTopic(
  { name: cluster, bootstrap, security }: Pick<BenchmarkedCluster, 'name' | 'bootstrap'> & { readonly security?: ClientSecurity },
  {
    name,
    partitions,
    replicationFactor = 1,
    configs = {},
  }: { name: string; partitions: number; replicationFactor?: number; configs?: Readonly<Record<string, string>> },
): Promise<string> {
  const to = firstAddressOf(bootstrap);
  const client = newClient(security);
  try {
    const wanted = {
      name,
      numPartitions: partitions,
      replicationFactor,
      assignments: [],
      configs: Object.entries(configs).map(([config, value]) => ({ name: config, value })),
    };
    const created = await client.send(to, createTopics, { topics: [wanted], timeoutMs }, { timeoutMs });
    const { errorCode, errorMessage } = created.topics[0]!;
    if (errorCode !== 'NONE') throw new Error(`${cluster} did not create topic ${name}: ${errorMessage ?? errorCode}`);
    for (const deadline = performance.now() + timeoutMs; performance.now() < deadline; await pause(20)) {
      const found = await client.send(to, metadata, { topics: [{ name }], allowAutoTopicCreation: false }, { timeoutMs });
      const topic = found.topics[0]!;
      const ready = topic.partitions.filter((partition) => partition.errorCode === 'NONE' && partition.leaderId >= 0);
      if (ready.length === partitions && (await areServed(client, name, found))) return topic.topicId;
    }
    throw new Error(`${cluster} has no leaders for all partitions of topic ${name} after ${timeoutMs} ms`);
  } finally {
    client.close();
  }
}

/** Whether the leaders of all partitions respond to requests for them. */
async function areServed(client: BrokerClient, topic: string, { brokers, topics }: MetadataResponse): Promise<boolean> {
  const { partitions } = topics[0]!;
  for (const { nodeId, host, port } of brokers) {
    const led = partitions.filter(({ leaderId }) => leaderId === nodeId).map(({ partitionIndex }) => ({ partitionIndex, timestamp: -1n }));
    if (led.length === 0) continue;
    const found = await client.send(
      { host, port },
      listOffsets,
      { replicaId: -1, topics: [{ name: topic, partitions: led }] },
      { timeoutMs },
    );
    if (found.topics.some((each) => each.partitions.some(({ errorCode }) => errorCode !== 'NONE'))) return false;
  }
  return true;
}
