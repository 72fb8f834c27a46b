import { expect, test } from 'vitest';
import { SystemRandom } from '#platform';
import { buildRecordBatch, KafkaError } from '#protocol';
import type { ShareAcknowledgeRequest } from '#protocol/apis/share-acknowledge.ts';
import { readMetadata } from '../read-metadata.ts';
import { FakeCluster } from '../testing.ts';
import { acknowledgeClaim, type Claim, claimRecords, renewClaim } from './claims.ts';
import { IdleWorkers } from './idle-workers.ts';
import { prepareShareGroup } from './prepare-group.ts';

const random = new SystemRandom();
const range = { topic: 'orders', topicId: 'b3JkZXJzLW9mLXRoZS1zaA', partition: 1, firstOffset: 3n, lastOffset: 4n };
const claim: Claim = { memberId: 'worker', leader: 2, epoch: 1, ranges: [range] };

/** A cluster whose broker 2 leads orders-1. */
function clusterWithOrders(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 2);
  return cluster;
}

test("a claim's locks can be renewed with an old share session epoch, because the last response may have been lost", async () => {
  const cluster = clusterWithOrders();
  let expected = 3;
  cluster.intercept = ({ api, request }) => {
    if (api !== 'ShareAcknowledge') return undefined;
    const isExpected = (request as ShareAcknowledgeRequest).shareSessionEpoch === expected;
    if (isExpected) expected++;
    return { errorCode: isExpected ? 'NONE' : 'INVALID_SHARE_SESSION_EPOCH', acquisitionLockTimeoutMs: 30_000 };
  };

  const renewed = await renewClaim(cluster, 'packers', claim);

  expect(renewed).toEqual({ claim: { ...claim, epoch: 4 }, lockMs: 30_000 });
});

test.each([
  { leader: 2, error: 'BROKER_NOT_AVAILABLE', because: 'the leader may come back with the locks' },
  { leader: 3, error: 'NOT_LEADER_OR_FOLLOWER', because: 'a new leader does not have the locks' },
] as const)(
  'if the broker of a claim is unavailable while broker $leader leads, the error is $error: $because',
  async ({ leader, error }) => {
    const cluster = clusterWithOrders();
    cluster.topics.get('orders')![1]!.leader = leader;
    cluster.intercept = ({ api }) => {
      if (api === 'ShareAcknowledge') throw new KafkaError('BROKER_NOT_AVAILABLE');
    };

    await expect(acknowledgeClaim(cluster, 'packers', claim, 'accept')).rejects.toMatchObject({ errorName: error });
  },
);

test('a claim omits records beyond its memory limit, so that the worker cannot accept records that it never received', async () => {
  const cluster = clusterWithOrders();
  const topics = [...(await readMetadata(cluster, ['orders'])).topics.values()];
  const records = buildRecordBatch({ records: Array(5).fill({ value: Buffer.alloc(1_500_000) }), compression: 'zstd' });
  const partition = {
    partitionIndex: 0,
    errorCode: 'NONE',
    records,
    acquiredRecords: [{ firstOffset: 1n, lastOffset: 4n, deliveryCount: 1 }],
  };
  cluster.intercept = ({ api }) =>
    api.startsWith('Share') ? { errorCode: 'NONE', responses: [{ topicId: topics[0]!.id, partitions: [partition] }] } : undefined;
  const options = { groupId: 'packers', memberId: 'worker', topics, limits: { records: 4, bytes: 1_000_000 }, waitMs: 0 };

  const claimed = await claimRecords(cluster, { ...options, random, idleWorkers: new IdleWorkers(cluster, random) });

  expect(claimed!.records.map(({ record }) => record.offset)).toEqual([1n, 2n, 3n]);
  expect(claimed!.claim.ranges).toMatchObject([{ firstOffset: 1n, lastOffset: 3n }]);
});

test('preparing a share group succeeds if a retried leave request finds that the member has already left', async () => {
  const cluster = clusterWithOrders();
  const joined = { errorCode: 'NONE', memberEpoch: 1, assignment: { topicPartitions: [{ topicId: range.topicId, partitions: [0] }] } };
  const responses = [joined, { errorCode: 'UNKNOWN_MEMBER_ID' }];
  cluster.intercept = ({ api }) => (api === 'ShareGroupHeartbeat' ? responses.shift() : undefined);

  await prepareShareGroup(cluster, 'packers', 'worker', ['orders']);

  expect(responses).toEqual([]);
});

test('consecutive records with the same outcome form one acknowledgement batch, and only releases have a delay', async () => {
  const cluster = clusterWithOrders();
  let sent: ShareAcknowledgeRequest | undefined;
  cluster.intercept = ({ api, request }) => {
    if (api !== 'ShareAcknowledge') return undefined;
    sent = request as ShareAcknowledgeRequest;
    return { errorCode: 'NONE' };
  };

  await acknowledgeClaim(cluster, 'packers', { ...claim, ranges: [{ ...range, lastOffset: 6n }] }, (_, offset) => ({
    type: offset === 3n ? 'accept' : 'release',
    delayMs: offset === 6n ? undefined : 500,
  }));

  expect(sent!.topics[0]!.partitions[0]!.acknowledgementBatches).toEqual([
    { firstOffset: 3n, lastOffset: 3n, acknowledgeTypes: [1], releaseDelayMs: -1 },
    { firstOffset: 4n, lastOffset: 5n, acknowledgeTypes: [2], releaseDelayMs: 500 },
    { firstOffset: 6n, lastOffset: 6n, acknowledgeTypes: [2], releaseDelayMs: -1 },
  ]);
});
