import Type, { type Static } from 'typebox';
import { type ListedTopic, readPartitionTotals, sumTotals } from '#admin';
import type { PartitionSizes } from '#client';
import type { RouteContext } from '../route/context.ts';
import { Int64, nullable } from '../route/schemas.ts';

/** A topic as JSON. Requests that create or change a topic have the same keys. */
export const Topic = Type.Object(
  {
    name: Type.String(),
    id: Type.String(),
    internal: Type.Boolean({ description: 'Whether this is an internal topic, such as `__consumer_offsets` or `_schemas`' }),
    partitions: Type.Integer({ description: 'Number of partitions' }),
    replicationFactor: Type.Integer({ description: 'Number of replicas of each partition' }),
    partitionsWithoutLeader: Type.Integer(),
    partitionsUnderReplicated: Type.Integer(),
    records: Type.Optional(
      nullable(
        Int64,
        'Number of offsets from the earliest to the latest one. `null` while a partition has no leader. Only with `totals=true`',
      ),
    ),
    latestOffsetSum: Type.Optional(
      nullable(Int64, 'Sum of the latest offsets of all partitions. It grows by one for each new record. Only with `totals=true`'),
    ),
    bytes: Type.Optional(
      nullable(
        Int64,
        'Size on disk, of one replica of each partition. `null` without DESCRIBE on the cluster, or while a partition is offline. Only with `totals=true`',
      ),
    ),
    shortened: Type.Optional(
      Type.Object(
        {
          topic: Type.String(),
          partition: Type.Integer(),
          broker: Type.Integer(),
          startOffset: Int64,
          oldestTimestamp: Int64,
        },
        {
          description:
            'Present if `log.retention.total.size` has shortened the topic: the replica whose oldest record is the most recent. The timestamp is in milliseconds since 1970, or -1. Needs DESCRIBE on the cluster. Only with `totals=true`',
        },
      ),
    ),
  },
  { title: 'Topic' },
);

export function topicToJson({ isInternal, replicationFactor, ...topic }: ListedTopic): Static<typeof Topic> {
  const { name, id, partitions, partitionsWithoutLeader, partitionsUnderReplicated } = topic;
  return { name, id, internal: isInternal, partitions, replicationFactor, partitionsWithoutLeader, partitionsUnderReplicated };
}

/** Adds the record count and the size in bytes to each topic. Reading these totals needs requests to all brokers. */
export async function topicsWithTotals(topics: readonly ListedTopic[], { cluster }: RouteContext): Promise<Static<typeof Topic>[]> {
  const totals = await readPartitionTotals(cluster, topics);
  return topics.map((topic) => ({ ...topicToJson(topic), ...sumTotals(totals.get(topic.name)!) }));
}

export function totalBytes(sizes: PartitionSizes, topic: string): bigint {
  return [...(sizes.get(topic)?.values() ?? [])].reduce((sum, size) => sum + size.bytes, 0n);
}
