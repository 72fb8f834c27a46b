import type { Cluster, ClusterMetadata, KnownPartition, KnownTopic } from '#client';
import type { Address } from '#platform';
import { brokerAddress, type ClusterView } from '../backend.ts';
import { HttpProblem, quote } from '../errors/problem.ts';
import type { LiveCaller } from '../security/live-caller.ts';

/** Internal topics of the cluster, which /list-topics and /metadata omit. */
const internalTopics: ReadonlySet<string> = new Set(['__consumer_offsets', '__transaction_state', '__share_group_state']);

/** All topics that the HTTP client may describe, except internal ones, sorted by name. */
export function userTopics({ cluster, caller }: { readonly cluster: Cluster; readonly caller: LiveCaller }): readonly KnownTopic[] {
  return cluster.metadata.topics.all().filter(({ name }) => !internalTopics.has(name) && caller.mayAsFilter('describe', { topic: name }));
}

/** Finds a topic by name. @throws HttpProblem 404 if it does not exist */
export function findTopic({ topics }: ClusterMetadata, name: string): KnownTopic {
  const topic = topics.byName(name);
  if (topic === undefined) throw new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', `Topic ${quote(name)} does not exist.`);
  return topic;
}

/** Finds a partition of a topic. @throws HttpProblem 404 if it does not exist */
export function findPartition(topic: KnownTopic, partition: number): KnownPartition {
  const found = topic.partitions[partition];
  if (found !== undefined) return found;
  const existing = topic.partitions.length === 1 ? 'only partition 0' : `partitions 0 to ${topic.partitions.length - 1}`;
  throw new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', `Topic ${quote(topic.name)} has ${existing}, but no partition ${partition}.`);
}

/** host:port of the partition's leader, or of its first replica if it has no leader. */
export function leaderAddress(view: ClusterView, partition: KnownPartition, local: Address | undefined): string {
  return brokerAddress(view, partition.leader >= 0 ? partition.leader : (partition.replicas[0] ?? -1), local);
}
