import { expect, test, vi } from 'vitest';
import type { BrokerImage, PartitionImage } from '#metadata';
import { NodeClock } from '#platform';
import { KafkaError } from '#protocol';
import { SafeToStop, type SafeToStopOptions } from './safe-to-stop.ts';

interface Situation {
  readonly partition?: Partial<PartitionImage>;
  readonly minInsync?: number;
  readonly voters?: readonly number[];
  /** Nodes that have not fetched from the controller for 3 s. */
  readonly silent?: readonly number[];
  readonly broker2?: Partial<BrokerImage>;
}

/** Broker 1 of five brokers. By default, brokers 1, 2 and 3 are the voters, and have the only partition. */
function startBroker({ partition, minInsync = 2, voters = [1, 2, 3], silent = [], broker2 }: Situation = {}) {
  const ids = [1, 2, 3, 4, 5];
  const brokers = ids.map((id) => ({ id, fenced: false, directories: ['a'], cordonedDirectories: [], ...(id === 2 && broker2) }));
  const imageWith = (more?: Partial<PartitionImage>) => {
    const partitions = [{ partition: 0, replicas: [1, 2, 3], isr: [1, 2, 3], addingReplicas: [], ...more }];
    return {
      brokers: { all: () => brokers, get: (id: number) => brokers[id - 1] },
      topics: { all: () => [{ name: 'orders', partitions }] },
    };
  };
  const describe = (replicaId: number) => ({ replicaId, lastCaughtUpTimestamp: silent.includes(replicaId) ? 7000n : 10_000n });
  const observers = ids.filter((id) => !voters.includes(id)).map(describe);
  const quorum = { errorCode: 'NONE', highWatermark: 10n, currentVoters: voters.map(describe), observers };
  const send = vi.fn(async () => ({ errorCode: 'NONE', topics: [{ partitions: [quorum] }] }));
  const cluster = { clock: new NodeClock(), metadata: imageWith(partition), send };
  const raft = { deliveredOffset: 10n };
  const configs = { minInsyncReplicasWith: (_image: unknown, _topic: string, replicas: number) => Math.min(minInsync, replicas) };
  const check = new SafeToStop({ nodeId: 1, cluster, raft, configs, maxSilenceMs: 2000 } as unknown as SafeToStopOptions);
  return { check, cluster, raft, imageWith };
}

const spareVoters = [1, 2, 3, 4, 5];
const partitionWaits = {
  reason: expect.stringContaining('other replicas are down or behind'),
  partitions: ['orders-0'],
  isPermanent: false,
};
const noSpareReplica = { reason: expect.stringContaining('no spare replica'), partitions: ['orders-0'], isPermanent: true };
const quorumWaits = { reason: 'the metadata quorum would lose its majority, because broker 2 is down or behind', isPermanent: false };

test.each<Situation & { when: string; expected: object[] }>([
  { when: 'all brokers are healthy', expected: [] },
  { when: 'another replica is out of sync', partition: { isr: [1, 3] }, expected: [partitionWaits] },
  { when: 'only its own replica is out of sync', partition: { isr: [2, 3] }, expected: [] },
  { when: 'the partition waits for its replica', partition: { isr: [3] }, expected: [partitionWaits] },
  { when: 'a partition of other brokers is offline', partition: { replicas: [4], isr: [] }, expected: [] },
  { when: 'it only receives a moved replica', partition: { addingReplicas: [1], isr: [3] }, expected: [] },
  { when: 'a replica in the ISR has just crashed', voters: spareVoters, silent: [2], expected: [partitionWaits] },
  { when: 'a replica in the ISR has a full disk', broker2: { cordonedDirectories: ['a'] }, expected: [partitionWaits] },
  {
    when: 'a slow disk keeps a replica out of the ISR',
    broker2: { hasSlowDisk: true },
    partition: { isr: [1, 3] },
    expected: [{ reason: expect.stringContaining('slow disk'), isPermanent: true }],
  },
  { when: 'another voter is shutting down', broker2: { inControlledShutdown: true }, expected: [quorumWaits, partitionWaits] },
  { when: 'another voter is fenced', broker2: { fenced: true }, minInsync: 1, expected: [quorumWaits] },
  { when: 'it is an observer and a voter is down', voters: [2, 3, 4], silent: [4], expected: [] },
  { when: 'it has the only replica', partition: { replicas: [1], isr: [1] }, expected: [noSpareReplica] },
  { when: 'min.insync.replicas equals the replicas', minInsync: 3, expected: [noSpareReplica] },
  { when: 'there is no spare replica, and one is behind', minInsync: 3, partition: { isr: [1, 2] }, expected: [partitionWaits] },
  { when: 'it is the only voter', voters: [1], expected: [{ reason: expect.stringContaining('only 1 voter'), isPermanent: true }] },
  { when: 'the other of two voters is down', voters: [1, 2], silent: [2], minInsync: 1, expected: [quorumWaits] },
])('the safe-to-stop check finds $expected.length obstacles when $when', async ({ expected, ...situation }) => {
  expect(await startBroker(situation).check.findObstacles()).toMatchObject(expected);
});

test('the safe-to-stop check fails if there is no controller', async () => {
  const { check, cluster } = startBroker();
  cluster.send.mockRejectedValueOnce(new KafkaError('NOT_CONTROLLER'));

  expect(await check.findObstacles()).toMatchObject([{ reason: expect.stringContaining('no controller'), isPermanent: false }]);
});

test("a broker with stale metadata applies the controller's committed metadata before it checks whether it can stop", async () => {
  const { check, cluster, raft, imageWith } = startBroker();
  let reads = 0;
  Object.defineProperty(raft, 'deliveredOffset', {
    get() {
      if (++reads < 3) return 9n;
      cluster.metadata = imageWith({ isr: [1, 3] });
      return 10n;
    },
  });

  expect(await check.findObstacles()).toMatchObject([partitionWaits]);
});

test('concurrent safe-to-stop checks share a request to the controller, but a check never reuses a request already sent', async () => {
  const { check, cluster } = startBroker();
  const response = await cluster.send();
  cluster.send.mockClear();
  let late: Promise<unknown>[] = [];
  cluster.send.mockImplementationOnce(async () => {
    late = Array.from({ length: 50 }, () => check.findObstacles());
    return response;
  });

  await Promise.all(Array.from({ length: 50 }, () => check.findObstacles()));
  await Promise.all(late);

  expect(cluster.send).toHaveBeenCalledTimes(2);
});
