import { configResourceCodes } from '#metadata';
import type { Address } from '#platform';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { produce } from '#protocol/apis/produce.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { newClient } from '../../../benchmarks/benchmarked-clusters.ts';
import { check, History, replayShareGroup } from '../../support/history/index.ts';
import { QueueWorker, type QueueWorkerOptions } from './queue-worker.ts';

const recordsPerBatch = 500;
const groupId = 'workers';
const topic = 'jobs';
const deliveryCountLimit = 5;

export interface QueueRunOptions {
  /** A broker that leads all partitions, so the cluster must have one broker. */
  readonly broker: Address;
  readonly records: number;
  readonly workers: number;
  readonly partitions: number;
  readonly chances: { readonly release: number; readonly reject: number; readonly crash: number };
}

export interface QueueRunResult {
  readonly seconds: number;
  readonly counts: QueueWorkerOptions['counts'];
  readonly problems: readonly string[];
  readonly unknown: number;
  readonly exhausted: number;
}

/** Sends records of 100 bytes through a share group, and checks how each of them ends. */
export async function runQueue({ broker, records, workers, partitions, chances }: QueueRunOptions): Promise<QueueRunResult> {
  const client = newClient();
  const indexes = Array.from({ length: partitions }, (_, partition) => partition);
  const created = await client.send(broker, createTopics, {
    topics: [{ name: topic, numPartitions: partitions, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 30_000,
  });
  const { topicId } = created.topics[0]!;
  const earliest = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
  const resources = [{ resourceType: configResourceCodes.group, resourceName: groupId, configs: earliest }];
  await client.send(broker, incrementalAlterConfigs, { resources, validateOnly: false });
  const perPartition = Math.ceil(records / partitions / recordsPerBatch) * recordsPerBatch;
  const batch = buildRecordBatch({
    records: Array.from({ length: recordsPerBatch }, () => ({ value: Buffer.alloc(100, 'x') })),
    timestamp: Date.now(),
  });
  await Promise.all(
    indexes.map(async (index) => {
      for (let sent = 0; sent < perPartition;) {
        const topicData = [{ name: topic, topicId, partitionData: [{ index, records: batch }] }];
        const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
        const { responses } = await client.send(broker, produce, request, { channel: `produce ${index}` });
        if (responses[0]!.partitionResponses[0]!.errorCode === 'NONE') sent += recordsPerBatch;
      }
    }),
  );
  const startOffsets = async () => {
    const groups = [{ groupId, topics: [{ topicName: topic, partitions: indexes }] }];
    const response = await client.send(broker, describeShareGroupOffsets, { groups });
    return response.groups[0]?.topics[0]?.partitions.map(({ startOffset }) => Number(startOffset)) ?? [];
  };
  // The group coordinator creates the state of the partitions when a member joins.
  const memberId = crypto.randomUUID();
  for (let memberEpoch = 0, assigned = 0; assigned < partitions; await new Promise((resolve) => setTimeout(resolve, 100))) {
    // The first FindCoordinator request creates the internal topic for groups.
    await client.send(broker, findCoordinator, { coordinatorKeys: [groupId] });
    const request = { groupId, memberId, memberEpoch, rackId: null, subscribedTopicNames: [topic] };
    const response = await client.send(broker, shareGroupHeartbeat, request).catch(() => undefined);
    if (response?.errorCode !== 'NONE') continue;
    memberEpoch = response.memberEpoch;
    assigned = response.assignment?.topicPartitions[0]?.partitions.length ?? 0;
  }
  const history = new History();
  const counts = { accept: 0, reject: 0, redelivered: 0, crashes: 0 };
  const started = performance.now();
  let isOver = false;
  const options = { leader: broker, groupId, topicId, partitions: indexes, history, counts, chances, newClient, isOver: () => isOver };
  const running = Array.from({ length: workers }, () => new QueueWorker(options));
  const runs = Promise.all(running.map((worker) => worker.run()));
  const total = perPartition * partitions;
  // The last records may end without a response, so the group's offsets decide.
  while (counts.accept + counts.reject < total && !(await startOffsets()).every((offset) => offset === perPartition))
    await new Promise((resolve) => setTimeout(resolve, 200));
  const seconds = (performance.now() - started) / 1000;
  isOver = true;
  await runs;
  history.expectDrained(groupId, new Array(partitions).fill(perPartition), deliveryCountLimit);
  const { unknown, exhausted } = replayShareGroup(history, groupId);
  client.close();
  return { seconds, counts, unknown, exhausted, problems: check(history) };
}
