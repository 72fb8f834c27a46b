import Type, { type Static } from 'typebox';
import { type ListedTopic, type OffsetBounds, type PartitionSizes, readOffsetBounds, readPartitionSizes } from '#client';
import type { RouteContext } from '../route/context.ts';
import { Int64, nullable } from '../route/schemas.ts';

/** A topic as JSON. Requests that create or change a topic have the same keys. */
export const Topic = Type.Object(
  {
    name: Type.String(),
    id: Type.String(),
    internal: Type.Boolean({ description: 'Whether this is an internal topic of Kafka, such as `__consumer_offsets`' }),
    partitions: Type.Integer({ description: 'Number of partitions' }),
    replicas: Type.Integer({ description: 'Replication factor' }),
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
      nullable(Int64, 'Size on disk, of one replica of each partition. `null` without DESCRIBE on the cluster. Only with `totals=true`'),
    ),
  },
  { title: 'Topic' },
);

export function topicToJson({ isInternal, replicationFactor, ...topic }: ListedTopic): Static<typeof Topic> {
  const { name, id, partitions, partitionsWithoutLeader, partitionsUnderReplicated } = topic;
  return { name, id, internal: isInternal, partitions, replicas: replicationFactor, partitionsWithoutLeader, partitionsUnderReplicated };
}

/** Adds the numbers of records and bytes to topics. These need requests to all brokers. */
export async function topicsWithTotals(topics: readonly ListedTopic[], { cluster }: RouteContext): Promise<Static<typeof Topic>[]> {
  const [bounds, sizes] = await Promise.all([readOffsetBounds(cluster, topics), readPartitionSizes(cluster, topics)]);
  return topics.map((topic) => ({
    ...topicToJson(topic),
    ...countRecords(bounds.get(topic.name) ?? []),
    bytes: sizes === undefined ? null : totalBytes(sizes, topic.name),
  }));
}

function countRecords(partitions: readonly OffsetBounds[]): { records: bigint | null; latestOffsetSum: bigint | null } {
  let records = 0n;
  let latestOffsetSum = 0n;
  for (const { earliest, latest } of partitions) {
    if (earliest === null || latest === null) return { records: null, latestOffsetSum: null };
    records += latest - earliest;
    latestOffsetSum += latest;
  }
  return { records, latestOffsetSum };
}

export function totalBytes(sizes: PartitionSizes, topic: string): bigint {
  return [...(sizes.get(topic)?.values() ?? [])].reduce((sum, size) => sum + size, 0n);
}
