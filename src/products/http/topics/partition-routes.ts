import Type from 'typebox';
import { describeTopics, findTopic, readLastStableOffsets, readOffsetBounds, readPartitionTotals } from '#admin';
import { deleteRecordsBefore } from '#client';
import { KafkaError } from '#protocol';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { Int64, nullable, text } from '../route/schemas.ts';
import { topicTarget } from '../route/topic-target.ts';

const brokerIds = (description?: string) => Type.Array(Type.Integer(), description === undefined ? {} : { description });

const Partition = Type.Object(
  {
    partition: Type.Integer(),
    leader: nullable(Type.Integer(), 'Id of the broker that leads the partition'),
    leaderEpoch: Type.Integer(),
    replicas: brokerIds(),
    isr: brokerIds('In-sync replicas'),
    elr: nullable(brokerIds(), 'Eligible leader replicas (KIP-966). `null` if the cluster does not report them'),
    offlineReplicas: brokerIds(),
    earliestOffset: nullable(Int64, 'Offset of the first record. `null` while the partition has no leader'),
    latestOffset: nullable(Int64, 'Offset of the next record'),
    lastStableOffset: nullable(Int64, 'Where read_committed consumers stop. It is below `latestOffset` while a transaction is open'),
    bytes: nullable(Int64, 'Size on disk of one replica. `null` without DESCRIBE on the cluster'),
  },
  { title: 'Partition' },
);

export const partitionRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listPartitions',
    method: 'GET',
    path: '/v1/topics/{topic}/partitions',
    tag: 'Topics',
    summary: 'List the partitions of a topic with their leaders, replicas, offsets and sizes',
    response: Type.Object({ partitions: Type.Array(Partition) }),
    async handle({ params }, { cluster }) {
      const topic = await findTopic(cluster, params['topic']!);
      const [described, totals] = await Promise.all([describeTopics(cluster, [topic.name]), readPartitionTotals(cluster, [topic])]);
      const stable = await readLastStableOffsets(cluster, topic.name, totals.get(topic.name) ?? []);
      return {
        partitions: (described[0]?.partitions ?? []).map(({ partition, leader, leaderEpoch, replicas, isr, elr, offlineReplicas }) => ({
          partition,
          leader: leader < 0 ? null : leader,
          leaderEpoch,
          replicas: [...replicas],
          isr: [...isr],
          elr: elr === null ? null : [...elr],
          offlineReplicas: [...offlineReplicas],
          earliestOffset: totals.get(topic.name)?.[partition]?.earliest ?? null,
          latestOffset: totals.get(topic.name)?.[partition]?.latest ?? null,
          lastStableOffset: stable[partition] ?? null,
          bytes: totals.get(topic.name)?.[partition]?.bytes ?? null,
        })),
      };
    },
  }),
  jsonRoute({
    id: 'deleteRecords',
    method: 'DELETE',
    path: '/v1/topics/{topic}/records',
    tag: 'Topics',
    summary: 'Delete the oldest records of a topic, by default all',
    description: 'The topic and the offsets of its next records do not change. Consumers continue with the records that remain.',
    query: Type.Object({
      partition: Type.Optional(Type.Integer({ minimum: 0, description: 'Delete only records of this partition' })),
      before: Type.Optional(Type.Integer({ minimum: 0, description: 'Keep records from this offset on. Needs `partition`' })),
      ends: Type.Optional(
        text('text', {
          pattern: '^[0-9]{1,9}:[0-9]{1,18}(,[0-9]{1,9}:[0-9]{1,18})*$',
          description: 'Delete only records of these partitions, up to these offsets, as in `0:17,2:4`',
        }),
      ),
    }),
    response: Type.Object({ partitions: Type.Array(Type.Object({ partition: Type.Integer(), earliestOffset: Int64 })) }),
    target: topicTarget,
    async handle({ params, query: { partition, before, ends } }, { cluster }) {
      if (before !== undefined && partition === undefined)
        throw new HttpProblem(400, 'INVALID_REQUEST', '"before" is an offset of one partition, so "partition" is needed too.');
      if (ends !== undefined && partition !== undefined) throw new HttpProblem(400, 'INVALID_REQUEST', 'Use either "ends" or "partition".');
      const topic = await findTopic(cluster, params['topic']!);
      const given = ends?.split(',').map((pair) => pair.split(':')) ?? (partition === undefined ? undefined : [[partition, before]]);
      const limits = given && new Map(given.map(([index, offset]) => [Number(index), offset]));
      const unknown = limits?.keys().find((index) => index >= topic.partitions);
      if (unknown !== undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} has no partition ${unknown}`);
      // Read the end offsets only once. Then records that arrive later are not deleted, even if a request to a broker is retried.
      const selected = (await readOffsetBounds(cluster, [topic]))
        .get(topic.name)!
        .map(({ latest }, index) => {
          const limit = limits?.get(index);
          return { topic: topic.name, partition: index, offset: limit === undefined ? latest : BigInt(limit) };
        })
        .filter((each) => limits?.has(each.partition) ?? true);
      const withoutLeader = selected.find(({ offset }) => offset === null);
      if (withoutLeader !== undefined)
        throw new HttpProblem(503, 'LEADER_NOT_AVAILABLE', `Partition ${topic.name}-${withoutLeader.partition} has no leader.`);
      const results = await deleteRecordsBefore(
        cluster,
        selected.map((each) => ({ ...each, offset: each.offset! })),
      );
      return {
        partitions: results.map((result, index) => {
          if ('error' in result) throw result.error;
          return { partition: selected[index]!.partition, earliestOffset: result.value };
        }),
      };
    },
  }),
];
