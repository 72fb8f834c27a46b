import { setTimeout as pause } from 'node:timers/promises';
import type { Address } from '#platform';
import { buildRecordBatch } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { BrokerClient } from '#transport';
import { type BenchmarkedCluster, newClient } from '../benchmarked-clusters.ts';
import { createTopic } from '../topics.ts';

const replicas = 3;
const pollMs = 10;

/** Kills the leader of a partition with three replicas, and measures how long no record is acknowledged. */
export async function measureFailover(cluster: BenchmarkedCluster): Promise<{ waitMs: number }> {
  const { bootstrap, processes } = cluster;
  const topic = `failover-${Date.now()}`;
  const signal = AbortSignal.timeout(120_000);
  await createTopic(cluster, { name: topic, partitions: 1, replicationFactor: replicas });
  const addresses = bootstrap.split(',').map((each): Address => {
    const [host, port] = each.split(':') as [string, string];
    return { host, port: Number(port) };
  });
  const all = new PartitionProbe(addresses, topic);
  await all.waitFor((partition) => partition.isrNodes.length === replicas, signal);
  await all.produce(signal);
  const leader = (await all.waitFor(({ leaderId }) => leaderId > 0, signal)).leaderId;
  all.close();
  const rest = new PartitionProbe(
    addresses.filter((_, index) => processes.ids[index] !== leader),
    topic,
  );
  try {
    await processes.kill(leader);
    const killed = performance.now();
    await rest.waitFor(({ leaderId }) => leaderId > 0 && leaderId !== leader, signal);
    await rest.produce(signal);
    const waitMs = performance.now() - killed;
    processes.startBroker(leader);
    await rest.waitFor((partition) => partition.isrNodes.length === replicas, signal);
    return { waitMs };
  } finally {
    rest.close();
  }
}

type Partition = { readonly leaderId: number; readonly isrNodes: readonly number[] };

/** Asks brokers in turn about partition 0 of a topic, without the backoff of a usual client. */
class PartitionProbe {
  readonly #addresses: readonly Address[];
  readonly #topic: string;
  #client: BrokerClient = newClient();
  #next = 0;

  constructor(addresses: readonly Address[], topic: string) {
    this.#addresses = addresses;
    this.#topic = topic;
  }

  async waitFor(accepts: (partition: Partition) => boolean, signal: AbortSignal): Promise<Partition> {
    return this.#retry(async () => {
      const { partition } = await this.#describe();
      return accepts(partition) ? partition : undefined;
    }, signal);
  }

  /** Produces one record with acks=all, with retries until it is acknowledged. */
  async produce(signal: AbortSignal): Promise<void> {
    const records = buildRecordBatch({ records: [{ value: Buffer.from('x'), timestamp: BigInt(Date.now()) }] });
    await this.#retry(async () => {
      const { topicId, leader } = await this.#describe();
      if (leader === undefined) return undefined;
      const request = {
        transactionalId: null,
        acks: -1,
        timeoutMs: 1000,
        topicData: [{ topicId, partitionData: [{ index: 0, records }] }],
      };
      const response = await this.#client.send(leader, produce, request, { timeoutMs: 1000 });
      return response.responses[0]?.partitionResponses[0]?.errorCode === 'NONE' || undefined;
    }, signal);
  }

  close(): void {
    this.#client.close();
  }

  async #describe(): Promise<{ partition: Partition; topicId: string; leader: Address | undefined }> {
    const to = this.#addresses[this.#next++ % this.#addresses.length]!;
    const request = { topics: [{ name: this.#topic }], allowAutoTopicCreation: false };
    const { brokers, topics } = await this.#client.send(to, metadata, request, { timeoutMs: 1000 });
    const partition = topics[0]!.partitions[0]!;
    const leader = brokers.find(({ nodeId }) => nodeId === partition.leaderId);
    return { partition, topicId: topics[0]!.topicId, leader: leader && { host: leader.host, port: leader.port } };
  }

  async #retry<T>(attempt: () => Promise<T | undefined>, signal: AbortSignal): Promise<T> {
    for (;;) {
      signal.throwIfAborted();
      const result = await attempt().catch(() => undefined);
      if (result !== undefined) return result;
      // Use a new client, because a client backs off after a refused connection.
      this.#client.close();
      this.#client = newClient();
      await pause(pollMs);
    }
  }
}
