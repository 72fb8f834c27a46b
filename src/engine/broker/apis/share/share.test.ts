import { beforeEach, describe, expect, test, vi } from 'vitest';
import { StateMemory } from '#coordinators';
import { configRecord, newLeaderRecord, removeTopicRecord, topicRecords } from '#metadata/testing.ts';
import { sleep } from '#platform';
import { buildEndTransactionMarker, buildRecordBatch, KafkaError, type RequestInput } from '#protocol';
import { alterShareGroupOffsets } from '#protocol/apis/alter-share-group-offsets.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { deleteShareGroupOffsets } from '#protocol/apis/delete-share-group-offsets.ts';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { appendTo } from '#replication/testing.ts';
import { brokerPrincipal } from '#transport';
import {
  billsId,
  buildBatch,
  decodeFrame,
  FakeClient,
  ordersId,
  recordTexts,
  recreatedOrdersId,
  TestBroker,
  type TestBrokerOptions,
} from '../../testing.ts';
import { maxSessionPartitions } from './share-sessions.ts';

const [accept, release, reject, renew] = [1, 2, 3, 4] as const;
const failedId = 'ZmFpbGVkLWZhaWxlZC1mYQ';
const stateTopicId = 'c2hhcmUtZ3JvdXAtc3RhdA';

describe('share groups', () => {
  let broker: TestBroker;

  beforeEach(async () => {
    broker = await startBroker();
  });

  async function startBroker(options: TestBrokerOptions = {}): Promise<TestBroker> {
    const started = await TestBroker.start(options);
    setShareVersion(1, started);
    await started.createTopic('orders', ordersId, [1]);
    await started.createTopic('__consumer_offsets', billsId, [1]);
    await started.createTopic('__share_group_state', stateTopicId, [1]);
    return started;
  }

  function setShareVersion(featureLevel: number, changed = broker): void {
    changed.commitMetadata({ name: 'FeatureLevelRecord', value: { name: 'share.version', featureLevel } });
  }

  function join(memberId: string, client = broker.client) {
    const request = { groupId: 'workers', memberId, memberEpoch: 0, subscribedTopicNames: ['orders'] };
    return broker.send(shareGroupHeartbeat, 1, request, client);
  }

  function fetchRequest(memberId: string, shareSessionEpoch: number, options: Partial<RequestInput<typeof shareFetch>> = {}) {
    const topics = shareSessionEpoch === 0 ? [{ topicId: ordersId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }] : [];
    const limits = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_000_000, maxRecords: 2, batchSize: 2, shareAcquireMode: 1 };
    return { groupId: 'workers', memberId, shareSessionEpoch, ...limits, topics, forgottenTopicsData: [], ...options };
  }

  function fetch(memberId: string, epoch: number, options: Partial<RequestInput<typeof shareFetch>> = {}, client = broker.client) {
    return broker.send(shareFetch, 2, fetchRequest(memberId, epoch, options), client);
  }

  function acknowledgeRequest(memberId: string, shareSessionEpoch: number, firstOffset: bigint, lastOffset: bigint, type: number) {
    const acknowledgementBatches = [{ firstOffset, lastOffset, acknowledgeTypes: [type] }];
    const topics = [{ topicId: ordersId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { groupId: 'workers', memberId, shareSessionEpoch, topics };
  }

  function acknowledge(...request: Parameters<typeof acknowledgeRequest>) {
    return broker.send(shareAcknowledge, 2, acknowledgeRequest(...request));
  }

  function offsetsIn({ responses }: Awaited<ReturnType<typeof fetch>>): string[] {
    return responses.flatMap(({ partitions }) =>
      partitions.flatMap(({ acquiredRecords }) =>
        acquiredRecords.map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset} x${deliveryCount}`),
      ),
    );
  }

  test('a fetch that opens a session and acknowledges records is rejected, and the old session continues', async () => {
    await join('a');
    await fetch('a', 0);

    expect(await fetch('a', 0, acknowledgeRequest('a', 0, 0n, 0n, accept))).toMatchObject({ errorCode: 'INVALID_REQUEST' });
    expect(await fetch('a', 1)).toMatchObject({ errorCode: 'NONE' });
  });

  test('a fetch waits while the broker has no session, and gets its records as soon as the session is back', async () => {
    broker.commitMetadata(configRecord(32, 'workers', 'share.auto.offset.reset', 'earliest'));
    await join('a');
    await broker.appendCommitted(buildBatch(['one', 'two']));
    const startedAt = broker.world.nowMs;
    broker.hasBrokerSession = false;
    broker.clock.after(2100, () => {
      broker.hasBrokerSession = true;
    });

    const response = await fetch('a', 0, { maxWaitMs: 20_000 });

    expect(offsetsIn(response)).toEqual(['0-1 x1']);
    expect(broker.world.nowMs - startedAt).toBeGreaterThanOrEqual(2100);
    expect(broker.world.nowMs - startedAt).toBeLessThan(2400);
  });

  describe('with a member that asks for a backoff, as HTTP workers do', () => {
    beforeEach(async () => {
      broker.commitMetadata(configRecord(32, 'workers', 'share.auto.offset.reset', 'earliest'));
      await join('a');
      await broker.appendCommitted(buildBatch(['one']));
    });

    /** Fetches and releases the record in each of its five deliveries. Returns the seconds from the first delivery to each one. */
    async function failEachDelivery(backsOff: boolean, afterRelease = () => {}): Promise<number[]> {
      const times: number[] = [];
      for (let member = 0; times.length < 5; member++) {
        const response = await fetch(`m${member}`, 0, { backsOff, maxWaitMs: 20_000 });
        if (offsetsIn(response).length === 0) continue;
        expect(response.deliveryCountLimit).toBe(backsOff ? 5 : -1);
        times.push(broker.world.nowMs);
        await broker.send(shareAcknowledge, 2, { ...acknowledgeRequest(`m${member}`, -1, 0n, 0n, release), backsOff });
        afterRelease();
      }
      return times.map((ms) => Math.round((ms - times[0]!) / 1000));
    }

    test.each([
      { backsOff: true, settings: {}, seconds: [0, 2, 16, 114, 800] },
      { backsOff: false, settings: {}, seconds: [0, 0, 0, 0, 0] },
      { backsOff: true, settings: { 'share.retry.backoff.ms': '0' }, seconds: [0, 0, 0, 0, 0] },
      { backsOff: true, settings: { 'share.retry.backoff.ms': '1000' }, seconds: [0, 1, 3, 7, 15] },
      { backsOff: true, settings: { 'share.retry.backoff.max.ms': '20000' }, seconds: [0, 2, 16, 36, 56] },
    ])('with backsOff $backsOff and $settings, a failing record comes after $seconds s', async ({ backsOff, settings, seconds }) => {
      for (const [name, value] of Object.entries(settings)) broker.commitMetadata(configRecord(32, 'workers', name, value));

      expect(await failEachDelivery(backsOff)).toEqual(seconds);
      expect(givenUpLines()).toHaveLength(1);
    });

    test('the deliveries of a failing record outlast ten minutes, even if each release is followed by a failover', async () => {
      const seconds = await failEachDelivery(true, () => broker.commitMetadata(newLeaderRecord(ordersId, 0, 1)));

      expect(seconds.at(-1)).toBeGreaterThan(600);
    });

    test('the broker logs a record that it gives up because its workers have crashed', async () => {
      for (let delivery = 1; delivery <= 5; delivery++) {
        expect(givenUpLines()).toEqual([]);
        expect(offsetsIn(await fetch(`m${delivery}`, 0, { backsOff: true }))).toEqual([`0-0 x${delivery}`]);
        await broker.pass(31_000);
      }

      expect(givenUpLines()).toEqual([expect.stringContaining('has no dead-letter topic')]);
    });

    const givenUpLines = () => broker.lines.filter((line) => line.includes('has given up records'));
  });

  describe('with share.retry.backoff.ms', () => {
    /** Releases offsets 0 and 1, and ends the session, as a worker does over HTTP. The leader then closes the partition. */
    beforeEach(async () => {
      broker.commitMetadata(
        configRecord(32, 'workers', 'share.auto.offset.reset', 'earliest'),
        configRecord(32, 'workers', 'share.retry.backoff.ms', '10000'),
      );
      await join('a');
      await broker.appendCommitted(buildBatch(['one', 'two']));
      await fetch('a', 0);
      await acknowledge('a', -1, 0n, 1n, release);
      await broker.pass(6_000);
    });

    test("a waiting fetch gets a released record when the record's backoff ends", async () => {
      const startedAt = broker.world.nowMs;

      const response = await fetch('b', 0, { maxWaitMs: 20_000 });

      expect(offsetsIn(response)).toEqual(['0-1 x2']);
      expect(broker.world.nowMs - startedAt).toBeCloseTo(4_000, -3);
    });

    test('the backoff of a released record expires even if no member has a share session', async () => {
      await broker.pass(4_000);

      expect(offsetsIn(await fetch('b', 0))).toEqual(['0-1 x2']);
    });

    test('after a failover, the redelivery backoff of a released record starts again', async () => {
      broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
      const startedAt = broker.world.nowMs;

      const response = await fetch('b', 0, { maxWaitMs: 20_000 });

      expect(offsetsIn(response)).toEqual(['0-1 x2']);
      expect(broker.world.nowMs - startedAt).toBeCloseTo(10_000, -3);
    });
  });

  test('a share group counts as in use until its sessions have been idle for longer than the maximum lock duration', async () => {
    await join('a');
    await fetch('a', 0);
    expect(broker.features.share.sessions.groupsInUse()).toEqual(['workers']);

    await broker.pass(61_000);

    expect(broker.features.share.sessions.groupsInUse()).toEqual([]);
  });

  test('a member gets its partitions when it joins', async () => {
    const joined = await join('a');

    expect(joined).toMatchObject({ errorCode: 'NONE', memberEpoch: 2 });
    expect(joined.assignment!.topicPartitions).toEqual([{ topicId: ordersId, partitions: [0] }]);
    const { groups } = await broker.send(shareGroupDescribe, 1, { groupIds: ['workers'], includeAuthorizedOperations: false });
    expect(groups[0]).toMatchObject({ groupState: 'Stable', members: [{ memberId: 'a', subscribedTopicNames: ['orders'] }] });
  });

  test('a member of a group with many partitions joins within seconds, even if some have no share coordinator', async () => {
    await broker.createTopic('bills', recreatedOrdersId, Array(100).fill(1));
    const { states } = broker.features.share;
    const initialize = states.initialize.bind(states);
    vi.spyOn(states, 'initialize').mockImplementation(async (key, state) => {
      if (key.partition % 2 === 0) return initialize(key, state);
      await sleep(broker.clock, 5_000);
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE');
    });
    const request = { groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['bills'] };
    const startedAt = broker.world.nowMs;

    const counts: number[] = [];
    for (let count = 0; count < 30; count++) {
      const { assignment } = await broker.send(shareGroupHeartbeat, 1, request);
      counts.push(assignment!.topicPartitions[0]!.partitions.length);
    }

    expect((broker.world.nowMs - startedAt) / counts.length).toBeLessThan(5_000);
    expect(counts[0]).toBeGreaterThan(0);
    expect(counts.at(-1)).toBe(50);
  });

  test('the members of a group get different records, and released records are delivered again', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one', 'two', 'three', 'four']));

    const first = await fetch('a', 1);
    const second = await fetch('b', 0);
    await acknowledge('a', 2, 0n, 0n, accept);
    await acknowledge('a', 3, 1n, 1n, release);
    const third = await fetch('b', 1);

    expect(recordTexts(first.responses[0]!.partitions[0]!.records)).toEqual(['0:one', '1:two', '2:three', '3:four']);
    expect([first, second, third].map(offsetsIn)).toEqual([['0-1 x1'], ['2-3 x1'], ['1-1 x2']]);
  });

  test.each([
    { kind: 'finds no new records', epoch: 2, options: {}, type: accept },
    { kind: 'requests no records', epoch: 2, options: { maxRecords: 0 }, type: reject },
    { kind: 'renews locks', epoch: 2, options: { isRenewAck: true, maxRecords: 0, maxBytes: 0, minBytes: 0, maxWaitMs: 0 }, type: renew },
    { kind: 'ends the session', epoch: -1, options: {}, type: accept },
    { kind: 'forgets the partition', epoch: 2, options: { forgottenTopicsData: [{ topicId: ordersId, partitions: [0] }] }, type: release },
  ])('a share fetch that $kind still returns the result of its acknowledgements', async ({ epoch, options, type }) => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1);

    const { responses } = await fetch('a', epoch, { ...options, topics: acknowledgeRequest('a', epoch, 0n, 0n, type).topics });

    expect(responses).toMatchObject([
      { topicId: ordersId, partitions: [{ partitionIndex: 0, errorCode: 'NONE', acknowledgeErrorCode: 'NONE', acquiredRecords: [] }] },
    ]);
  });

  test('a group reads a newly added partition from the start, including records written before its first fetch', async () => {
    await join('a');
    broker.commitMetadata(topicRecords('orders', ordersId, [1, 1]).at(-1)!);
    await broker.waitUntilApplied();
    for (const partition of [0, 1])
      await broker.done(appendTo(broker.leader('orders', partition), buildBatch(['one']), -1, 60_000).committed!);
    await join('a');

    const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }));
    const { responses } = await fetch('a', 0, { topics: [{ topicId: ordersId, partitions }] });

    // Partition 0 follows share.auto.offset.reset, whose default is latest.
    expect(responses[0]!.partitions).toMatchObject([{ partitionIndex: 1, acquiredRecords: [{ firstOffset: 0n, lastOffset: 0n }] }]);
  });

  test('a fetch of a few records reads only a small part of the log', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(...Array.from({ length: 300 }, () => buildBatch(['x'.repeat(1000)])));
    for (let epoch = 1; epoch <= 5; epoch++) await fetch('a', epoch, { maxRecords: 50 });
    const read = vi.spyOn(broker.partitions.leader('orders', 0), 'read');

    await fetch('a', 6);

    const { records } = await read.mock.results[0]!.value;
    expect(records.length).toBeLessThan(5_000);
  });

  test('a fetch skips transaction markers without waiting for new records', async () => {
    await join('a');
    await fetch('a', 0);
    const marker = { type: 'COMMIT', coordinatorEpoch: 1, producerId: 5n, producerEpoch: 0, timestamp: 0 } as const;
    for (const text of ['one', 'two', 'three']) await broker.appendCommitted(buildBatch([text]), buildEndTransactionMarker(marker));
    const startedAt = broker.world.nowMs;

    const fetched: string[] = [];
    for (let epoch = 1; epoch <= 3; epoch++) fetched.push(...offsetsIn(await fetch('a', epoch, { maxRecords: 1, maxWaitMs: 10_000 })));

    expect(fetched).toEqual(['0-0 x1', '2-2 x1', '4-4 x1']);
    expect(broker.world.nowMs - startedAt).toBeLessThan(1_000);
  });

  describe('a watch', () => {
    const watchOptions = { isWatch: true, maxRecords: 0, maxBytes: 0, maxWaitMs: 50_000 };
    const transaction = { producerId: 5n, producerEpoch: 0 };

    /** Runs a watch and an event 2 s after its start. Returns how many whole seconds the watch has waited. */
    async function secondsWatched(event: () => unknown): Promise<number> {
      const startedAt = broker.world.nowMs;
      let endedAt: number | undefined;
      const watching = Promise.resolve(broker.dispatch(shareFetch, 2, fetchRequest('watcher', 0, watchOptions))).then(() => {
        endedAt = broker.world.nowMs;
      });
      await broker.pass(2_000);
      await event();
      await broker.done(watching);
      return Math.floor((endedAt! - startedAt) / 1000);
    }

    test('returns when a record arrives, and leaves its first delivery to a member', async () => {
      await join('a');
      await fetch('a', 0);

      expect(await secondsWatched(() => broker.appendCommitted(buildBatch(['new'])))).toBe(2);

      expect(await fetch('watcher', 1, watchOptions)).toMatchObject({ isWatch: true, responses: [] });
      expect(offsetsIn(await fetch('a', 1))).toEqual(['0-0 x1']);
    });

    test.each([
      { cause: 'a member releases it', seconds: 2, event: () => acknowledge('a', 2, 0n, 0n, release) },
      { cause: 'its lock expires', seconds: 30, event: () => broker.pass(1) },
    ])('waits while the only record is locked, and returns when $cause', async ({ seconds, event }) => {
      await join('a');
      await fetch('a', 0);
      await broker.appendCommitted(buildBatch(['one']));
      await fetch('a', 1);

      expect(await secondsWatched(event)).toBe(seconds);
    });

    test('of a read_committed group waits until the transaction commits', async () => {
      broker.commitMetadata(configRecord(32, 'workers', 'share.isolation.level', 'read_committed'));
      await join('a');
      await fetch('a', 0);
      await broker.appendCommitted(
        buildRecordBatch({ ...transaction, baseSequence: 0, isTransactional: true, records: [{ value: null }] }),
      );
      const marker = buildEndTransactionMarker({ ...transaction, type: 'COMMIT', coordinatorEpoch: 1, timestamp: 0 });

      expect(await secondsWatched(() => broker.appendCommitted(marker))).toBe(2);
    });
  });

  test('a fetch that waits gets records as soon as they are committed', async () => {
    await join('a');
    await fetch('a', 0);
    const waiting = broker.dispatch(shareFetch, 2, fetchRequest('a', 1, { maxWaitMs: 60_000 }));
    await broker.pass(10);

    await broker.appendCommitted(buildBatch(['new']));

    expect(offsetsIn(decodeFrame(shareFetch, 2, await broker.done(Promise.resolve(waiting))))).toEqual(['0-0 x1']);
    expect(broker.world.nowMs).toBeLessThan(10_000);
  });

  test('when a member disconnects, other members get its records', async () => {
    await join('a');
    const client = new FakeClient();
    await fetch('a', 0, {}, client);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1, {}, client);

    client.disconnect();

    expect(offsetsIn(await fetch('b', 0, { maxWaitMs: 1_000 }))).toEqual(['0-0 x2']);
  });

  test("the waiting fetch of a disconnected member does not lock that member's released records again", async () => {
    await join('a');
    const client = new FakeClient();
    await fetch('a', 0, {}, client);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1, {}, client);
    const waiting = Promise.resolve(broker.dispatch(shareFetch, 2, fetchRequest('a', 2, { maxWaitMs: 60_000 }), client));
    await broker.pass(10);

    client.disconnect();
    await broker.done(waiting);

    expect(offsetsIn(await fetch('b', 0, { maxWaitMs: 1_000 }))).toEqual(['0-0 x2']);
  });

  test('HTTP clients keep their locked records when the inter-broker connection that carried their requests closes', async () => {
    await join('a');
    const otherBroker = new FakeClient();
    otherBroker.principal = brokerPrincipal(2);
    await fetch('a', 0, {}, otherBroker);
    await broker.appendCommitted(buildBatch(['one']));
    const claimed = await fetch('a', 1, {}, otherBroker);

    otherBroker.disconnect();
    await broker.pass(1_000);

    expect(offsetsIn(claimed)).toHaveLength(1);
    expect(await acknowledge('a', 2, 0n, 0n, accept)).toMatchObject({ responses: [{ partitions: [{ errorCode: 'NONE' }] }] });
  });

  test('a member that has connected again keeps its records when its old connection is closed', async () => {
    await join('a');
    const [old, current] = [new FakeClient(), new FakeClient()];
    await fetch('a', 0, {}, old);
    await fetch('a', 0, {}, current);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1, {}, current);

    old.disconnect();

    expect(offsetsIn(await fetch('b', 0))).toEqual([]);
    expect((await acknowledge('a', 2, 0n, 0n, accept)).responses[0]!.partitions[0]!.errorCode).toBe('NONE');
  });

  test('a member can acknowledge its records during and after the revocation of their partition', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one', 'two']));
    await fetch('a', 1);
    const acknowledgementBatches = [{ firstOffset: 0n, lastOffset: 0n, acknowledgeTypes: [accept] }];

    const { responses } = await fetch('a', 2, {
      topics: [{ topicId: ordersId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
      forgottenTopicsData: [{ topicId: ordersId, partitions: [0] }],
    });
    const second = await acknowledge('a', 3, 1n, 1n, accept);

    expect(responses).toMatchObject([{ partitions: [{ acknowledgeErrorCode: 'NONE', acquiredRecords: [] }] }]);
    expect(second.responses[0]!.partitions[0]!.errorCode).toBe('NONE');
    expect(offsetsIn(await fetch('b', 0))).toEqual([]);
  });

  test('a late share coordinator response from an earlier leader epoch does not release record locks of the current epoch', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1);
    const { states } = broker.features.share;
    const write = states.write.bind(states);
    const delay = Promise.withResolvers<void>();
    vi.spyOn(states, 'write').mockImplementationOnce(async (...change) => {
      await delay.promise;
      await write(...change);
    });
    const late = broker.dispatch(shareAcknowledge, 2, acknowledgeRequest('a', 2, 0n, 0n, accept));
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();

    const fetched = await fetch('b', 0);
    delay.resolve();
    const rejected = decodeFrame(shareAcknowledge, 2, await broker.done(Promise.resolve(late)));
    const accepted = await acknowledge('b', 1, 0n, 0n, accept);

    expect(offsetsIn(fetched)).toEqual(['0-0 x1']);
    expect([rejected, accepted].map(({ responses }) => responses[0]!.partitions[0]!.errorCode)).toEqual(['NOT_LEADER_OR_FOLLOWER', 'NONE']);
  });

  test('a rejected record reaches the dead-letter topic after its member has left, as soon as the topic has a leader', async () => {
    await broker.createTopic('dlq.orders', failedId, [1]);
    broker.commitMetadata(
      configRecord(2, 'dlq.orders', 'errors.deadletterqueue.group.enable', 'true'),
      configRecord(32, 'workers', 'errors.deadletterqueue.topic.name', 'dlq.orders'),
      newLeaderRecord(failedId, 0, -1),
    );
    await broker.waitUntilApplied();
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1);

    const { errorCode } = await acknowledge('a', -1, 0n, 0n, reject);
    await broker.pass(1_000);
    broker.commitMetadata(newLeaderRecord(failedId, 0, 1));
    await broker.pass(10_000);

    expect(errorCode).toBe('NONE');
    expect(broker.leader('dlq.orders').highWatermark).toBe(1n);
  });

  test('a rejected acknowledgement does not redirect the member to another broker', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one']));

    const { responses } = await acknowledge('a', 1, 0n, 0n, accept);

    const noLeader = { leaderId: -1, leaderEpoch: -1 };
    expect(responses[0]!.partitions[0]).toMatchObject({ errorCode: 'INVALID_RECORD_STATE', currentLeader: noLeader });
  });

  test('start offsets can be set before the group exists, but not while it has members', async () => {
    const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 1n }] }];
    const alter = (groupId: string) => broker.send(alterShareGroupOffsets, 0, { groupId, topics });
    await broker.appendCommitted(buildBatch(['one', 'two']));

    expect(await alter('')).toMatchObject({ errorCode: 'INVALID_GROUP_ID' });
    const altered = await alter('workers');
    const { groups } = await broker.send(describeShareGroupOffsets, 1, { groups: [{ groupId: 'workers', topics: null }] });
    await join('a');

    expect(altered).toMatchObject({ errorCode: 'NONE', responses: [{ partitions: [{ errorCode: 'NONE' }] }] });
    expect(groups[0]).toMatchObject({ errorCode: 'NONE', topics: [{ partitions: [{ partitionIndex: 0, startOffset: 1n }] }] });
    expect(offsetsIn(await fetch('a', 0))).toEqual(['1-1 x1']);
    expect(await alter('workers')).toMatchObject({ errorCode: 'NON_EMPTY_GROUP' });
  });

  test("workers notice a reset of their group's offsets, even if their share sessions stay open", async () => {
    const alter = (startOffset: bigint) =>
      broker.send(alterShareGroupOffsets, 0, {
        groupId: 'workers',
        topics: [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset }] }],
      });
    await broker.appendCommitted(buildBatch(['one', 'two']));
    await alter(2n);
    await fetch('a', 0);
    await broker.pass(5_000);

    await alter(0n);
    const fetched = [await fetch('b', 0), await fetch('b', 1)];

    expect(fetched.flatMap(offsetsIn)).toEqual(['0-1 x1']);
  });

  test('a group gets new records even if its offsets are beyond the end of the log, as after an unclean leader election', async () => {
    await broker.appendCommitted(buildBatch(['one']));
    const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 1000n }] }];
    await broker.send(alterShareGroupOffsets, 0, { groupId: 'workers', topics });
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['two']));

    expect(offsetsIn(await fetch('a', 1))).toEqual(['1-1 x1']);
  });

  test('offset requests for many partitions fail within seconds if there is no share coordinator', async () => {
    await broker.createTopic('bills', recreatedOrdersId, Array(100).fill(1));
    const partitions = Array.from({ length: 100 }, (_, partitionIndex) => ({ partitionIndex, startOffset: 0n }));
    const alter = () => broker.send(alterShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'bills', partitions }] });
    const describeOffsets = () => broker.send(describeShareGroupOffsets, 1, { groups: [{ groupId: 'workers', topics: null }] });
    const remove = () => broker.send(deleteShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'bills' }] });
    const altered = await alter();
    broker.commitMetadata(newLeaderRecord(stateTopicId, 0, -1));
    await broker.waitUntilApplied();

    const durations: number[] = [];
    const errors = [altered.responses[0]!.partitions.map(({ errorCode }) => errorCode)];
    for (const request of [
      async () => (await describeOffsets()).groups[0]!.topics[0]!.partitions,
      async () => (await alter()).responses[0]!.partitions,
      async () => (await remove()).responses,
    ]) {
      const startedAt = broker.world.nowMs;
      errors.push((await request()).map(({ errorCode }) => errorCode));
      durations.push(broker.world.nowMs - startedAt);
    }

    expect(errors.map((codes) => [...new Set(codes)])).toEqual([['NONE'], ...Array(3).fill(['COORDINATOR_NOT_AVAILABLE'])]);
    expect(Math.max(...durations)).toBeLessThan(10_000);
  });

  test('if the share coordinator does not respond, offset requests for many partitions end before the client times out', async () => {
    await broker.createTopic('bills', recreatedOrdersId, Array(100).fill(1));
    const partitions = Array.from({ length: 100 }, (_, partitionIndex) => ({ partitionIndex, startOffset: 0n }));
    await broker.send(alterShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'bills', partitions }] });
    vi.spyOn(broker.features.share.coordinator.runtime, 'request').mockImplementation(async () => {
      await sleep(broker.clock, 4_000);
      throw new KafkaError('REQUEST_TIMED_OUT');
    });
    const startedAt = broker.world.nowMs;

    const { groups } = await broker.send(describeShareGroupOffsets, 1, { groups: [{ groupId: 'workers', topics: null }] });

    expect(groups[0]!.topics[0]!.partitions.at(-1)).toMatchObject({ errorCode: 'REQUEST_TIMED_OUT' });
    expect(broker.world.nowMs - startedAt).toBeLessThan(30_000);
  });

  test('offsets can be deleted, even if the first attempt of the share coordinator fails', async () => {
    const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 1n }] }];
    const remove = () => broker.send(deleteShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'orders' }] });
    await broker.appendCommitted(buildBatch(['one', 'two']));
    expect(await remove()).toMatchObject({ errorCode: 'GROUP_ID_NOT_FOUND', responses: [] });
    await broker.send(alterShareGroupOffsets, 0, { groupId: 'workers', topics });
    const { states } = broker.features.share;
    vi.spyOn(states, 'delete').mockRejectedValueOnce(new KafkaError('COORDINATOR_NOT_AVAILABLE'));

    const results = [await remove(), await remove(), await remove()];

    expect(results.map(({ responses }) => responses[0]!.errorCode)).toEqual([
      'COORDINATOR_NOT_AVAILABLE',
      'NONE',
      'UNKNOWN_TOPIC_OR_PARTITION',
    ]);
    expect(await states.summarize({ groupId: 'workers', topicId: ordersId, partition: 0 })).toMatchObject({ startOffset: -1n });
  });

  test('a group can still read all partitions after the deletion of its offsets has failed for some partitions', async () => {
    await broker.createTopic('bills', recreatedOrdersId, [1, 1]);
    const topics = [{ topicName: 'bills', partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, startOffset: 0n })) }];
    await broker.send(alterShareGroupOffsets, 0, { groupId: 'workers', topics });
    const { states } = broker.features.share;
    const remove = states.delete.bind(states);
    const failing = vi.spyOn(states, 'delete').mockImplementation(async (key) => {
      if (key.partition === 1) throw new KafkaError('COORDINATOR_NOT_AVAILABLE');
      await remove(key);
    });

    const deleted = await broker.send(deleteShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'bills' }] });
    failing.mockRestore();
    await broker.send(shareGroupHeartbeat, 1, { groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['bills'] });
    const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }));
    const fetched = await fetch('a', 0, { topics: [{ topicId: recreatedOrdersId, partitions }] });

    expect(deleted.responses[0]!.errorCode).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(fetched.responses).toEqual([]);
  });

  test.each([
    { name: 'DeleteGroups', remove: () => broker.dispatch(deleteGroups, 2, { groupsNames: ['workers'] }) },
    {
      name: 'DeleteShareGroupOffsets',
      remove: () => broker.dispatch(deleteShareGroupOffsets, 0, { groupId: 'workers', topics: [{ topicName: 'orders' }] }),
    },
  ])('a group does not continue at its old offsets if the coordinator crashes during $name', async ({ remove }) => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['old']));
    await acknowledge('a', -1, 0n, 0n, release);
    await broker.send(shareGroupHeartbeat, 1, { groupId: 'workers', memberId: 'a', memberEpoch: -1 });
    const { states, deletions } = broker.features.share;
    const crashed = vi.spyOn(states, 'delete').mockReturnValue(new Promise(() => {}));

    void remove();
    await broker.pass(1_000);
    deletions.clear();
    crashed.mockRestore();
    broker.commitMetadata(newLeaderRecord(billsId, 0, 1));
    await broker.pass(1_000);
    await join('b');
    const first = await fetch('b', 0);
    await broker.appendCommitted(buildBatch(['new']));
    const second = await fetch('b', 1);

    expect([first, second].map(offsetsIn)).toEqual([[], ['1-1 x1']]);
  });

  test('start offsets that are set before the group exists still apply after a crash of the coordinator', async () => {
    await broker.appendCommitted(buildBatch(['one', 'two']));
    const key = { groupId: 'workers', topicId: ordersId, partition: 0 };
    await broker.done(broker.features.share.states.initialize(key, { stateEpoch: 1, startOffset: 1n }));

    const { assignment } = await join('a');

    expect(assignment!.topicPartitions).toEqual([{ topicId: ordersId, partitions: [0] }]);
    expect(offsetsIn(await fetch('a', 0))).toEqual(['1-1 x1']);
  });

  test('a group without offsets is described as empty', async () => {
    const topics = [{ topicName: 'orders', partitions: [0] }];

    const { groups } = await broker.send(describeShareGroupOffsets, 1, { groups: [{ groupId: 'missing', topics }] });

    expect(groups[0]).toMatchObject({ errorCode: 'NONE', topics: [{ partitions: [{ startOffset: -1n, errorCode: 'NONE' }] }] });
  });

  test('all member requests fail while share.version is 0, and the group continues when the feature is enabled again', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one', 'two']));
    setShareVersion(0);
    await broker.waitUntilApplied();

    const rejected = [await join('a'), await fetch('a', 1), await acknowledge('a', 1, 0n, 0n, accept)];
    setShareVersion(1);
    await broker.waitUntilApplied();

    expect(rejected.map(({ errorCode }) => errorCode)).toEqual(Array(3).fill('UNSUPPORTED_VERSION'));
    expect(offsetsIn(await fetch('a', 1))).toEqual(['0-1 x1']);
  });

  test('while the memory for groups is used up, members get no new records, but can finish the records they already have', async () => {
    const memory = new StateMemory(20_000);
    broker = await startBroker({ memory });
    await join('a');
    await fetch('a', 0);
    for (let index = 0; index < 4; index++) await broker.appendCommitted(buildBatch(Array.from({ length: 50 }, () => 'x')));
    await fetch('a', 1, { maxRecords: 200, shareAcquireMode: 0 });
    const odd = Array.from({ length: 100 }, (_, index) => BigInt(2 * index + 1));
    const request = (epoch: number, offsets: readonly bigint[], type: number) => {
      const acknowledgementBatches = offsets.map((offset) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }));
      const topics = [{ topicId: ordersId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
      return fetch('a', epoch, { topics, maxRecords: 200, shareAcquireMode: 0 });
    };
    await broker.appendCommitted(buildBatch(['new']));

    const full = await request(2, odd, accept);
    const bytes = memory.size.bytes;
    const free = await request(
      3,
      odd.map((offset) => offset - 1n),
      accept,
    );

    expect(offsetsIn(full)).toEqual([]);
    expect(bytes).toBeGreaterThan(25_000);
    expect(offsetsIn(free)).toEqual(['200-200 x1']);
    expect(memory.size.bytes).toBeLessThan(10_000);
  });

  test('a fetch that has already locked records does not wait for memory to read more records', async () => {
    await broker.createTopic('bills', recreatedOrdersId, [1]);
    const subscribedTopicNames = ['orders', 'bills'];
    await broker.send(shareGroupHeartbeat, 1, { groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames });
    const topics = [ordersId, recreatedOrdersId].map((topicId) => ({
      topicId,
      partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }],
    }));
    await fetch('a', 0, { topics });
    for (const topic of subscribedTopicNames)
      await broker.done(appendTo(broker.leader(topic), buildBatch(['x'.repeat(100_000)]), -1, 60_000).committed!);
    const { responses } = broker.memory;
    const { maxMessageBytes } = broker.leader().log.config;
    responses.add(responses.limitBytes - maxMessageBytes);
    const startedAt = broker.world.nowMs;

    const fetched = await fetch('a', 1);

    expect(offsetsIn(fetched)).toEqual(['0-0 x1']);
    expect(broker.world.nowMs - startedAt).toBeLessThan(1_000);
  });

  test('a partition that cannot be opened needs no memory', async () => {
    const memory = new StateMemory();
    broker = await startBroker({ memory });
    await join('a');
    const bytes = memory.size.bytes;
    const write = vi.spyOn(broker.features.share.states, 'write').mockRejectedValue(new KafkaError('COORDINATOR_NOT_AVAILABLE'));

    await fetch('a', 0, { maxWaitMs: 5_000 });
    const attempts = write.mock.calls.length;
    await broker.pass(10_000);

    expect(memory.size.bytes).toBe(bytes);
    expect(write).toHaveBeenCalledTimes(attempts);
  });

  test('partitions use no memory after their only member disconnects, even if the disconnect happens while they open', async () => {
    const memory = new StateMemory();
    broker = await startBroker({ memory });
    await broker.createTopic('bills', recreatedOrdersId, [1]);
    await broker.send(shareGroupHeartbeat, 1, {
      groupId: 'workers',
      memberId: 'a',
      memberEpoch: 0,
      subscribedTopicNames: ['orders', 'bills'],
    });
    const bytes = memory.size.bytes;
    const { states } = broker.features.share;
    const read = states.read.bind(states);
    const delay = Promise.withResolvers<void>();
    vi.spyOn(states, 'read').mockImplementationOnce(async (...request) => {
      await delay.promise;
      return read(...request);
    });
    const client = new FakeClient();
    const topics = [ordersId, recreatedOrdersId].map((topicId) => ({
      topicId,
      partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }],
    }));
    const fetching = Promise.resolve(broker.dispatch(shareFetch, 2, fetchRequest('a', 0, { topics }), client));
    await broker.pass(10);

    client.disconnect();
    delay.resolve();
    await broker.done(fetching);
    await broker.pass(1_000);

    expect(memory.size.bytes).toBe(bytes);
  });

  test("if a topic is deleted while there is no share coordinator, the next share coordinator deletes the topic's state", async () => {
    const memory = new StateMemory();
    broker = await startBroker({ memory });
    await join('a');
    const bytes = memory.size.bytes;

    broker.commitMetadata(newLeaderRecord(stateTopicId, 0, -1));
    await broker.waitUntilApplied();
    broker.commitMetadata(removeTopicRecord(ordersId));
    broker.commitMetadata(newLeaderRecord(stateTopicId, 0, 1));
    await broker.pass(20 * 60_000);
    // Stop the group coordinator, so that the memory contains only the states of share partitions.
    broker.commitMetadata(newLeaderRecord(billsId, 0, -1));
    await broker.waitUntilApplied();

    expect(bytes).toBeGreaterThan(0);
    expect(memory.size.bytes).toBe(0);
  });

  test('an acknowledgement for a partition that no member fetches leaves no state in memory', async () => {
    const memory = new StateMemory();
    broker = await startBroker({ memory });
    await join('a');
    await fetch('a', 0, { topics: [] });
    const bytes = memory.size.bytes;

    const { responses } = await acknowledge('a', 1, 0n, 0n, accept);

    expect(responses[0]!.partitions[0]!.errorCode).toBe('INVALID_RECORD_STATE');
    expect(memory.size.bytes).toBe(bytes);
  });

  const joinWith = (names: string[]) => ({ groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames: names });

  test('a request with more than 30,000 elements closes the connection if its handler cannot yield to the event loop', () => {
    expect(broker.dispatch(shareGroupHeartbeat, 1, joinWith(Array(30_001).fill('orders')))).toBe('close');
  });

  test("a member whose record is too large for the coordinator's log is rejected as in Kafka, and the broker logs no error", async () => {
    const names = Array.from({ length: 10_000 }, (_, index) => `${index}`.padEnd(249, 'x'));

    const { errorCode } = await broker.send(shareGroupHeartbeat, 1, joinWith(names));

    expect(errorCode).toBe('UNKNOWN_SERVER_ERROR');
    expect(JSON.stringify(broker.lines)).not.toContain('unexpected error');
  });

  test('describing the offsets of partitions that do not exist returns no offsets, without requests to the share coordinator', async () => {
    await join('a');
    const partitions = Array.from({ length: 60_000 }, (_, index) => index);

    const { groups } = await broker.send(describeShareGroupOffsets, 1, {
      groups: [{ groupId: 'workers', topics: [{ topicName: 'orders', partitions }] }],
    });

    const [first, ...others] = groups[0]!.topics[0]!.partitions;
    expect(first).toMatchObject({ partitionIndex: 0, errorCode: 'NONE' });
    expect(others).toHaveLength(59_999);
    expect(new Set(others.map(({ errorCode, startOffset }) => `${errorCode} ${startOffset}`))).toEqual(new Set(['NONE -1']));
  });

  test.each([
    { blocksOthers: false, waitMs: 30_000 },
    { blocksOthers: true, waitMs: 1_000 },
  ])('a long poll ends after $waitMs ms (other clients are waiting for its memory: $blocksOthers)', async ({ blocksOthers, waitMs }) => {
    await join('a');
    broker.client.blocksOthers = blocksOthers;
    const startedAt = broker.world.nowMs;

    const response = await fetch('a', 0, { maxWaitMs: 30_000 });

    expect(response.errorCode).toBe('NONE');
    expect(broker.world.nowMs - startedAt).toBeCloseTo(waitMs, -3);
  });

  test('the number of partitions in a share session is limited, even if the partitions do not exist', async () => {
    await join('a');
    const perRequest = 25;
    // Another session gets most partitions directly, because requests with so many partitions are slow.
    const added = Array.from({ length: maxSessionPartitions - 4 * perRequest }, (_, partition) => ({ topicId: billsId, partition }));
    broker.features.share.sessions.update({ groupId: 'others', memberId: 'b', epoch: 0, added, forgotten: [] });
    const add = async (epoch: number) => {
      const indexes = Array.from({ length: perRequest }, (_, index) => epoch * perRequest + index);
      const partitions = indexes.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }));
      return (await fetch('a', epoch, { topics: [{ topicId: ordersId, partitions }] })).errorCode;
    };

    expect([await add(0), await add(1), await add(2), await add(3)]).toEqual(['NONE', 'NONE', 'NONE', 'NONE']);
    expect(await add(4)).toBe('SHARE_SESSION_LIMIT_REACHED');
    expect(await fetch('a', 0)).toMatchObject({ errorCode: 'NONE' });
  });

  test('records are delivered again if they are not acknowledged within share.record.lock.duration.ms', async () => {
    await join('a');
    await fetch('a', 0);
    await broker.appendCommitted(buildBatch(['one']));
    await fetch('a', 1);

    const second = await fetch('b', 0, { maxWaitMs: 40_000 });
    const late = await acknowledge('a', 2, 0n, 0n, accept);

    expect(offsetsIn(second)).toEqual(['0-0 x2']);
    expect(late.responses[0]!.partitions[0]!.errorCode).toBe('INVALID_RECORD_STATE');
  });
});
