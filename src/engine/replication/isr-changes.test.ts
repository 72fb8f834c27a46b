import { expect, test } from 'vitest';
import { NetworkError, silentLogger } from '#platform';
import { type ErrorName, withDefaults } from '#protocol';
import { type AlterPartitionRequestInput, type AlterPartitionResponse, alterPartition } from '#protocol/apis/alter-partition.ts';
import { IsrChanges } from './isr-changes.ts';
import type { Partition, PartitionDependencies } from './partition.ts';
import { Host, nodeId, ordersId } from './testing.ts';

test('a follower that has caught up joins the ISR when the controller has accepted the ISR change', async () => {
  const { host, partition, controller } = await startLeader();

  sendFollowerFetch(partition, 2);
  await host.advance(1);

  expect(controller.requests).toMatchObject([
    {
      brokerId: nodeId,
      brokerEpoch: 1n,
      topics: [
        {
          topicId: ordersId,
          partitions: [
            {
              partitionIndex: 0,
              leaderEpoch: 1,
              partitionEpoch: 1,
              newIsrWithEpochs: [{ brokerId: 1 }, { brokerId: 2, brokerEpoch: 20n }],
            },
          ],
        },
      ],
    },
  ]);
  expect([partition.leader!.isr, partition.leader!.proposal]).toEqual([[1, 2], undefined]);
});

test('an unanswered ISR change is retried, and meanwhile both the old and the new ISR limit the high watermark (KAFKA-9672)', async () => {
  const { host, partition, controller } = await startLeader();
  controller.fail = new NetworkError('ECONNRESET', 'gone');

  sendFollowerFetch(partition, 2);
  await host.advance(1);
  expect([partition.leader!.isr, partition.leader!.maximalIsr]).toEqual([[1], [1, 2]]);
  controller.fail = undefined;
  await host.advance(200);

  expect(controller.requests.length).toBe(2);
  expect(partition.leader!.isr).toEqual([1, 2]);
});

test.each<{ errorCode: ErrorName; maximal: number[]; because: string }>([
  { errorCode: 'INELIGIBLE_REPLICA', maximal: [1], because: 'no attempt can have taken effect' },
  {
    errorCode: 'INVALID_UPDATE_VERSION',
    maximal: [1, 2],
    because: 'an earlier attempt may have taken effect, and the metadata log will show it',
  },
  { errorCode: 'FENCED_LEADER_EPOCH', maximal: [1, 2], because: 'there is a new leader, and the metadata log will show it' },
])(
  'after the controller responds to an ISR change with $errorCode, the maximal ISR is $maximal: $because',
  async ({ errorCode, maximal }) => {
    const { host, partition, controller } = await startLeader();
    controller.errorCode = errorCode;

    sendFollowerFetch(partition, 2);
    await host.advance(500);

    expect(controller.requests.length).toBe(1);
    expect([partition.leader!.isr, partition.leader!.maximalIsr]).toEqual([[1], maximal]);
  },
);

test('an ISR change is not retried when the metadata log contains the new ISR', async () => {
  const { host, partition, controller } = await startLeader();
  controller.errorCode = 'INVALID_UPDATE_VERSION';
  sendFollowerFetch(partition, 2);
  await host.advance(100);

  await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 1, partitionEpoch: 2, isr: [1, 2], replicas: [1, 2] }));
  await host.advance(500);

  expect([partition.leader!.isr, partition.leader!.maximalIsr, controller.requests.length]).toEqual([[1, 2], [1, 2], 1]);
});

test('an ISR change is not retried after this broker has lost leadership', async () => {
  const { host, partition, controller } = await startLeader();
  controller.fail = new NetworkError('ECONNRESET', 'gone');
  sendFollowerFetch(partition, 2);
  await host.advance(1);

  partition.resign();
  controller.fail = undefined;
  await host.advance(1000);

  expect(controller.requests.length).toBe(1);
});

test('a leader whose successor is elected refuses records, however late the metadata arrives', async () => {
  const { host, partition, controller } = await startLeader();
  controller.errorCode = 'NEW_LEADER_ELECTED';
  await host.finish(
    partition.becomeLeader({ partition: 0, leaderEpoch: 1, partitionEpoch: 2, isr: [1, 2], replicas: [1, 2], successor: 2 }),
  );

  await host.advance(10_000);
  partition.tick();

  expect(controller.requests).toMatchObject([{ topics: [{ partitions: [{ successor: 2 }] }] }]);
  expect(partition.leader!.handover!.refusesRecords(host.platform.clock.monotonic())).toBe(true);
});

async function startLeader() {
  const host = await Host.start();
  const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
  const controller = new FakeController();
  const { clock } = host.platform;
  const changes = new IsrChanges({
    nodeId,
    brokerEpoch: () => 1n,
    clock,
    logger: silentLogger,
    send: (request) => controller.alterPartition(request),
  });
  const proposeIsr: PartitionDependencies['proposeIsr'] = (partition, proposal) => changes.propose(partition, proposal);
  const partition = host.createPartition(log, { proposeIsr });
  await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 1, partitionEpoch: 1, isr: [1], replicas: [1, 2] }));
  return { host, partition, controller };
}

/** A controller that accepts every ISR change, unless the test sets `fail` or `errorCode`. */
class FakeController {
  readonly requests: AlterPartitionRequestInput[] = [];
  fail: Error | undefined;
  errorCode: ErrorName = 'NONE';

  async alterPartition(request: AlterPartitionRequestInput): Promise<AlterPartitionResponse> {
    this.requests.push(request);
    if (this.fail !== undefined) throw this.fail;
    const { errorCode } = this;
    return withDefaults(alterPartition.response, {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      topics: request.topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partitionIndex, leaderEpoch, partitionEpoch, newIsrWithEpochs = [] }) => ({
          partitionIndex,
          errorCode,
          leaderId: nodeId,
          leaderEpoch,
          isr: newIsrWithEpochs.map(({ brokerId }) => brokerId),
          partitionEpoch: partitionEpoch + 1,
        })),
      })),
    }) as AlterPartitionResponse;
  }
}

function sendFollowerFetch(partition: Partition, replicaId: number): void {
  partition.handleFollowerFetch({
    replicaId,
    brokerEpoch: BigInt(replicaId * 10),
    currentLeaderEpoch: 1,
    fetchOffset: 0n,
    lastFetchedEpoch: -1,
    logStartOffset: 0n,
    session: { lastUsed: 0 },
  });
}
