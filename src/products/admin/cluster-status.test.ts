import { expect, test } from 'vitest';
import { FakeCluster, type Sent } from '#client/testing.ts';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { readClusterStatus } from './cluster-status.ts';

const voter = (replicaId: number, lastFetchTimestamp: bigint) => ({ replicaId, logEndOffset: 1n, lastFetchTimestamp });
const directory = (partitionSize: bigint, usableBytes: bigint) => ({
  totalBytes: 100n,
  usableBytes,
  topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, partitionSize }] }],
});

/** Responds to DescribeConfigs. A broker that is not in `peers` reports the default value. */
const settingsWithPeers = (peers: Record<string, string>) => (sent: Sent) => {
  const configs = [
    { name: 'advertised.listeners', value: `BROKERS://internal:${sent.to},CLIENTS://kafka:${sent.to}`, configSource: 4 },
    { name: 'controller.quorum.bootstrap.servers', value: peers[sent.to] ?? '', configSource: sent.to in peers ? 4 : 5 },
  ];
  return { results: [{ configs }] };
};

/** Broker 3 is fenced. Nodes 8 and 9 are only controllers, and node 9 is down. */
function clusterWith(responses: Record<string, (sent: Sent) => unknown>): FakeCluster {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 4);
  const brokers = [1, 2, 3].map((brokerId) => ({ brokerId, host: 'kafka', port: brokerId, rack: 'a', isFenced: brokerId === 3 }));
  const currentVoters = [voter(1, 60_000n), voter(8, 59_900n), voter(9, 1_000n)];
  const all: typeof responses = {
    DescribeCluster: () => ({ clusterId: 'id', brokers }),
    DescribeQuorum: () => ({
      topics: [{ partitions: [{ leaderId: 1, currentVoters }] }],
      nodes: [{ nodeId: 8, listeners: [{ host: 'controller', port: 8 }] }],
    }),
    DescribeClusterGoals: () => ({ retiring: [2], retired: [4] }),
    DescribeLogDirs: () => ({ results: [directory(5n, 90n), directory(6n, 20n)] }),
    DescribeConfigs: settingsWithPeers({ 1: 'internal:2', 2: 'internal:1' }),
    ...responses,
  };
  cluster.intercept = (sent) => all[sent.api]?.(sent);
  return cluster;
}

function fail(error: Error): never {
  throw error;
}

test('the status lists fenced brokers, controller-only nodes, and the ids of retired brokers', async () => {
  const status = await readClusterStatus(clusterWith({}));

  expect(status).toMatchObject({ controller: 1, retired: [4], warnings: [] });
  expect(status.brokers).toMatchObject([
    { id: 1, state: 'running', role: 'controller', address: 'kafka:1', replicas: 2, leaders: 2, bytes: 11n, disk: { usableBytes: 20n } },
    { id: 2, state: 'retiring', role: 'observer', isRunning: true },
    { id: 3, state: 'down', role: 'observer', replicas: 1, bytes: null },
    { id: 8, state: 'running', role: 'voter', isBroker: false, address: 'controller:8' },
    { id: 9, state: 'down', role: 'voter', isBroker: false },
  ]);
});

test('without a controller, the status lists the brokers and says what is unknown', async () => {
  const timeOut = () => fail(new NetworkError('ETIMEDOUT', 'no response'));
  const DescribeLogDirs = ({ to }: Sent) => (to === 2 ? timeOut() : { results: [] });

  const status = await readClusterStatus(clusterWith({ DescribeQuorum: timeOut, DescribeClusterGoals: timeOut, DescribeLogDirs }));

  expect(status).toMatchObject({
    controller: null,
    goals: null,
    brokers: [{ role: null, bytes: 0n }, { state: 'down' }, { state: 'down' }],
  });
  expect(status.warnings).toEqual([expect.stringContaining('has no controller'), 'The disk use of broker 2 is unknown: no response.']);
});

test('without a controller, a broker that has only closed its connection is not reported as down', async () => {
  const timeOut = () => fail(new NetworkError('ETIMEDOUT', 'no response'));
  const closing = new Set<Sent['to']>([1]);
  const DescribeLogDirs = ({ to }: Sent) => (closing.delete(to) ? fail(new NetworkError('ECONNRESET', 'closed')) : { results: [] });

  const status = await readClusterStatus(clusterWith({ DescribeQuorum: timeOut, DescribeClusterGoals: timeOut, DescribeLogDirs }));

  expect(status.brokers[0]).toMatchObject({ state: 'running', bytes: 0n });
});

test('in Apache Kafka, the status has the reassignments and no goals', async () => {
  const partitions = [{ partitionIndex: 1, replicas: [1, 3, 2], addingReplicas: [3], removingReplicas: [2] }];

  const status = await readClusterStatus(
    clusterWith({
      DescribeClusterGoals: () => fail(new KafkaError('UNSUPPORTED_VERSION')),
      ListPartitionReassignments: () => ({ topics: [{ name: 'orders', partitions }] }),
    }),
  );

  expect(status).toMatchObject({ goals: null, warnings: [], runningMoves: [{ topic: 'orders', partition: 1, from: [1, 2], to: [1, 3] }] });
});

test('the status warns about a broker without --peers, and lists the inter-broker addresses of the others', async () => {
  const status = await readClusterStatus(clusterWith({ DescribeConfigs: settingsWithPeers({ 1: '', 2: 'internal:1' }) }));

  expect(status.warnings).toEqual([
    'Broker 1 was started without --peers, so on a new disk it would form a second cluster. Add --peers=internal:2,kafka:3 at its next restart.',
  ]);
});

test.each<{ when: string; responses: Parameters<typeof clusterWith>[0] }>([
  { when: 'the broker is alone', responses: { DescribeCluster: () => ({ brokers: [{ brokerId: 1, host: 'kafka', port: 1 }] }) } },
  { when: 'the broker does not report its peers', responses: { DescribeConfigs: settingsWithPeers({}) } },
  { when: 'the broker does not respond', responses: { DescribeConfigs: () => fail(new NetworkError('ETIMEDOUT', 'no response')) } },
  {
    when: 'the cluster is Apache Kafka',
    responses: {
      DescribeClusterGoals: () => fail(new KafkaError('UNSUPPORTED_VERSION')),
      ListPartitionReassignments: () => ({ topics: [] }),
    },
  },
])('the status has no warning about --peers if $when', async ({ responses }) => {
  const status = await readClusterStatus(clusterWith({ DescribeConfigs: settingsWithPeers({ 1: '' }), ...responses }));

  expect(status.warnings).toEqual([]);
});
