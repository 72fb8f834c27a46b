import { type ProduceResponse, produce } from '#protocol/apis/produce.ts';
import { getOrInsert } from '#util';
import type { Cluster } from '../cluster.ts';
import type { KnownTopic } from '../metadata.ts';

/** Maximum size of the batches in one request (max.request.size). A larger batch gets a request of its own. */
const maxRequestBytes = 1024 * 1024;

/**
 * How long the client still waits for a response after the timeout in its request has passed. This gives the leader time to return its own
 * error, which is more precise than a client timeout.
 */
export const additionalResponseTimeoutMs = 1_000;

/** The part of a Produce response for one partition. */
export type ProducedPartition = ProduceResponse['responses'][number]['partitionResponses'][number];

/** Producer settings that apply to each Produce request. */
export interface ProduceSettings {
  readonly transactionalId?: string | undefined;
  /** Name of the connection. Default: one for all Produce requests to a broker. */
  readonly channel?: string | undefined;
}

/** Where a batch goes. Only batches with the same destination share a request. */
export interface ProduceDestination extends ProduceSettings {
  readonly leader: number;
  readonly topic: Pick<KnownTopic, 'name' | 'id'>;
}

/** A request that is sent as soon as the running code has ended. Until then, other partitions can add their batches. */
interface OpenRequest {
  readonly batches: Map<number, Buffer>;
  bytes: number;
  timeoutMs: number;
  readonly results: Promise<ReadonlyMap<number, ProducedPartition>>;
}

const openRequests = new WeakMap<Cluster, Map<string, OpenRequest>>();

/**
 * Sends a batch to a leader, without retries. Batches of other partitions that are ready at the same moment share its request. No batch
 * waits for others.
 * @returns undefined if the response lacks the partition
 * @throws KafkaError, NetworkError as {@link Cluster.send}
 */
export async function sendBatch(
  cluster: Cluster,
  to: ProduceDestination,
  partition: number,
  batch: Buffer,
  timeoutMs: number,
): Promise<ProducedPartition | undefined> {
  // A broker calls itself directly. A shared request would save nothing there, and one client would wait for the partition of another.
  if (to.leader === cluster.nodeId) return (await sendRequest(cluster, to, [{ index: partition, records: batch }], timeoutMs))[0];
  const open = getOrInsert(openRequests, cluster, () => new Map<string, OpenRequest>());
  const key = JSON.stringify([to.leader, to.topic.id, to.topic.name, to.channel, to.transactionalId]);
  let request = open.get(key);
  // Apache Kafka keeps only one batch of each partition in a request.
  if (request === undefined || request.batches.has(partition) || request.bytes + batch.length > maxRequestBytes) {
    request = openRequest(cluster, to, () => open.delete(key));
    open.set(key, request);
  }
  request.batches.set(partition, batch);
  request.bytes += batch.length;
  request.timeoutMs = Math.min(request.timeoutMs, timeoutMs);
  return (await request.results).get(partition);
}

function openRequest(cluster: Cluster, to: ProduceDestination, close: () => void): OpenRequest {
  const results = Promise.resolve().then(async () => {
    close();
    const batches = Array.from(request.batches, ([index, records]) => ({ index, records }));
    return new Map((await sendRequest(cluster, to, batches, request.timeoutMs)).map((result) => [result.index, result]));
  });
  const request: OpenRequest = { batches: new Map(), bytes: 0, timeoutMs: Number.POSITIVE_INFINITY, results };
  return request;
}

async function sendRequest(
  cluster: Cluster,
  { leader, topic, transactionalId, channel = produce.name }: ProduceDestination,
  partitionData: readonly { readonly index: number; readonly records: Buffer }[],
  timeoutMs: number,
): Promise<readonly ProducedPartition[]> {
  const topicData = [{ name: topic.name, topicId: topic.id, partitionData }];
  const request = { transactionalId: transactionalId ?? null, acks: -1, timeoutMs, topicData };
  const { responses } = await cluster.send(leader, produce, request, {
    channel,
    timeoutMs: timeoutMs + additionalResponseTimeoutMs,
    // Use at most Produce version 11 in a transaction, because version 12 requires transaction.version 2.
    ...(transactionalId !== undefined && { maxVersion: 11 }),
  });
  return responses.length === 1 ? responses[0]!.partitionResponses : responses.flatMap(({ partitionResponses }) => partitionResponses);
}
