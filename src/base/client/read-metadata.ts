import { type ErrorName, errorSentence, KafkaError } from '#protocol';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { type Cluster, maxConcurrentBrokers } from './cluster.ts';
import { type MetadataSnapshot, toKnownTopic } from './metadata.ts';

/** Errors for a topic that the broker does not know. The topic may still exist if it was created recently. */
const unknownTopicErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'INVALID_TOPIC_EXCEPTION',
]);

/**
 * Requests the brokers and topics of the cluster from any broker, with the rights of the client. Topics that the broker does not know are
 * omitted. A topic has no partitions if the broker does not know yet whether it exists.
 * @param names topics to request; null for all topics
 * @throws KafkaError if a topic has another error; NetworkError if no broker responds
 */
export async function readMetadata(cluster: Cluster, names: Iterable<string> | null): Promise<MetadataSnapshot> {
  const { brokers, topics } = await requestMetadata(cluster, names);
  const known = await cluster.clock.scheduler.map(topics, (row) => ({ ...toKnownTopic(row), isInternal: row.isInternal }));
  return {
    brokers: new Map(brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }])),
    topics: new Map(known.map((topic) => [topic.name, topic])),
  };
}

/** Like {@link readMetadata}, but returns the response. */
export async function requestMetadata(cluster: Cluster, names: Iterable<string> | null): Promise<MetadataResponse> {
  const requested = names === null ? null : [...new Set(names)].map((name) => ({ name }));
  const response = await cluster.send('anyone', metadata, { topics: requested, allowAutoTopicCreation: false });
  const topics = response.topics.filter(({ name, errorCode }) => name !== null && !unknownTopicErrors.has(errorCode));
  for (const { name, errorCode } of topics)
    if (errorCode !== 'NONE' && errorCode !== 'LEADER_NOT_AVAILABLE')
      throw new KafkaError(errorCode, `no metadata for topic ${name}: ${errorSentence(errorCode)}`);
  return { ...response, topics };
}

/** Calls `list` for all running brokers, several at a time, and joins the results. */
export async function listFromEachBroker<Item>(cluster: Cluster, list: (broker: number) => Promise<Item[]>): Promise<Item[]> {
  const { brokers } = await readMetadata(cluster, []);
  return (await cluster.clock.scheduler.map([...brokers.keys()], list, { parallel: maxConcurrentBrokers })).flat();
}
