import { describe, expect, test, vi } from 'vitest';
import { silentLogger } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { createUuid } from '../testing.ts';
import { alterClientQuotasApi } from './alter-client-quotas.ts';
import { alterPartitionApi } from './alter-partition.ts';
import { awaitTopicsApi } from './await-topics.ts';
import { Controller } from './controller.ts';
import { createTopicsApi } from './create-topics.ts';
import { brokerRegistrationApi } from './register-broker.ts';
import { createRegistration, createTopicRequest } from './testing.ts';

import { observePromise, responseOrError, runMicrotasks, TestService } from './testing-service.ts';

test('a node that does not lead the metadata log rejects controller requests (R14)', async () => {
  const { service } = new TestService();

  expect(service.isActive).toBe(false);
  await expect(
    service.handle(createTopicsApi, { topics: [createTopicRequest('a')], timeoutMs: 1, validateOnly: false }, 7),
  ).rejects.toMatchObject({
    errorName: 'NOT_CONTROLLER',
  });
  expect(await responseOrError(service.handle(brokerRegistrationApi, createRegistration(1), 4))).toMatchObject({
    errorCode: 'NOT_CONTROLLER',
  });
});

test('the controller logs the warnings about a change, except in a dry run', async () => {
  const warn = vi.fn();
  const test = await (await new TestService({ log: { ...silentLogger, warn } }).lead()).startBrokers(1);
  const topics = [createTopicRequest('orders', { configs: [{ name: 'min.insync.replicas', value: '2' }] })];

  for (const validateOnly of [true, false]) {
    const response = test.service.handle(createTopicsApi, { topics, timeoutMs: 1000, validateOnly }, 7);
    await test.commitAndWait(runMicrotasks());
    await test.heartbeat(1);
    expect((await response).topics).toMatchObject([{ errorCode: 'NONE' }]);
  }

  expect(warn.mock.calls).toEqual([
    [{ topic: 'orders', minInsyncReplicas: 2, replicationFactor: 1 }, expect.stringContaining('exceeds the replication factor')],
  ]);
});

const initialFeatures = new Map([
  ['eligible.leader.replicas.version', 1],
  ['group.version', 1],
  ['metadata.version', 33],
  ['share.version', 2],
  ['streams.version', 1],
  ['transaction.version', 2],
]);

test('only the first controller of a cluster writes the metadata records that set the feature levels', async () => {
  const test = await new TestService().lead();
  expect(test.loader.image.features).toEqual(initialFeatures);

  test.log.leaderEpoch = 2;
  await test.lead();

  expect(test.log.batches).toHaveLength(1);
});

test('a new controller retries its first append until the metadata log accepts it', async () => {
  const test = new TestService();
  test.log.leaderEpoch = 0;
  test.service.handleLeaderChange({ leaderId: 1, leaderEpoch: 1 });
  await runMicrotasks();
  expect(await responseOrError(test.service.handle(brokerRegistrationApi, createRegistration(1), 4))).toMatchObject({
    errorCode: 'NOT_CONTROLLER',
  });

  test.log.leaderEpoch = 1;
  await test.world.run({ forMs: 50 });
  test.commit();

  expect(test.loader.image.features).toEqual(initialFeatures);
});

test('BrokerRegistration returns after the commit, with the metadata offset of the registration as broker epoch', async () => {
  const test = await new TestService().lead();
  test.log.logEndOffset += 2n; // raft's own records

  const response = observePromise(responseOrError(test.service.handle(brokerRegistrationApi, createRegistration(1), 4)));
  await runMicrotasks();
  expect(response.state).toBe('pending');
  test.commit();
  await runMicrotasks();

  expect(response.value).toMatchObject({ errorCode: 'NONE', brokerEpoch: 8n });
  expect(test.loader.image.brokers.get(1)?.epoch).toBe(8n);
});

test('CreateTopics succeeds when the topic is committed and every unfenced broker has applied it (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);

  const response = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();
  expect(response.state).toBe('pending');
  await test.heartbeat(2);
  await runMicrotasks();

  expect(response.value?.topics[0]).toMatchObject({ name: 'orders', errorCode: 'NONE' });
});

test('CreateTopics stops waiting for a crashed broker when it is fenced (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const response = observePromise(test.createTopic('orders', 60_000));
  await runMicrotasks();
  test.commit();

  for (let beat = 0; beat < 8 && response.state === 'pending'; beat++) {
    await test.heartbeat(1);
    await test.world.run({ forMs: 500 });
    test.commit();
  }
  await runMicrotasks();

  expect(test.loader.image.brokers.get(2)?.fenced).toBe(true);
  expect(response.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
});

test('CreateTopics times out if a live broker does not apply the new topic in time, but the topic is created', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const response = observePromise(test.createTopic('orders', 400));
  await runMicrotasks();
  test.commit();
  await test.heartbeat(1);

  await test.world.run({ forMs: 500 });

  expect(response.value?.topics[0]).toMatchObject({
    errorCode: 'REQUEST_TIMED_OUT',
    errorMessage: expect.stringMatching(/applied it yet: 2$/),
  });
  expect(test.loader.image.topics.byName('orders')).toBeDefined();
});

test('CreateTopics with timeoutMs=0 uses the default timeout, and waits until the topic is created (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const response = observePromise(test.createTopic('orders', 0));
  await test.world.run({ forMs: 10 });
  expect(response.state).toBe('pending');

  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(response.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
});

test('a request whose change is not committed in time fails with REQUEST_TIMED_OUT', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const response = observePromise(test.createTopic('orders', 400));

  await test.world.run({ forMs: 500 });

  expect(response.error).toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
});

test('while a topic is being created, a second CreateTopics returns TOPIC_ALREADY_EXISTS only after the topic is committed (M2)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const first = observePromise(test.createTopic('orders'));
  const second = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  expect(second.state).toBe('pending');

  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(first.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
  expect(second.value?.topics[0]).toMatchObject({ errorCode: 'TOPIC_ALREADY_EXISTS' });
});

test('a repeated request that changes nothing succeeds only when every broker has applied the first request (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const entity = [{ entityType: 'user', entityName: 'alice' }];
  const request = { entries: [{ entity, ops: [{ key: 'producer_byte_rate', value: 10, remove: false }] }], validateOnly: false };
  observePromise(test.service.handle(alterClientQuotasApi, request, 1));
  await runMicrotasks();
  test.commit();
  await test.heartbeat(1);

  const again = observePromise(test.service.handle(alterClientQuotasApi, request, 1));
  await runMicrotasks();
  expect(again.state).toBe('pending');

  await test.heartbeat(2);
  await runMicrotasks();
  expect(again.value?.entries).toMatchObject([{ errorCode: 'NONE' }]);
});

test('AwaitTopics responds when every live broker has applied the creation of the topic (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  observePromise(test.createTopic('orders'));
  await runMicrotasks();
  test.commit();
  await test.heartbeat(1);

  const response = observePromise(test.service.handle(awaitTopicsApi, { brokerId: 1, topicNames: ['orders'], timeoutMs: 3000 }, 0));
  await runMicrotasks();
  expect(response.state).toBe('pending');

  await test.heartbeat(2);
  await runMicrotasks();
  expect(response.value).toEqual({ errorCode: 'NONE' });
});

test('CreateTopics for an existing topic does not wait until the brokers have applied topics that were created later', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  observePromise(test.createTopic('orders'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  const again = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();
  expect(again.state).toBe('pending');

  const applied = test.loader.image.offset;
  const later = observePromise(test.createTopic('payments'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await test.heartbeat(2, applied);
  await runMicrotasks();

  expect(again.value?.topics[0]).toMatchObject({ errorCode: 'TOPIC_ALREADY_EXISTS' });
  expect(later.state).toBe('pending');
});

test('a controller that loses leadership fails pending requests with REQUEST_TIMED_OUT and drops uncommitted changes (R14)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const response = observePromise(test.createTopic('orders'));
  await runMicrotasks();

  test.service.handleLeaderChange({ leaderId: 2, leaderEpoch: 2 });
  await runMicrotasks();
  expect(response.error).toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
  expect(test.service.isActive).toBe(false);
  test.log.truncate();
  test.log.leaderEpoch = 3;
  await test.lead();
  const again = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(again.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
});

test('a controller that shuts down completes pending requests and rejects new ones', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const response = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  const retired = observePromise(test.service.retire(1000));

  await expect(test.createTopic('payments')).rejects.toMatchObject({ errorName: 'NOT_CONTROLLER' });
  expect(retired.state).toBe('pending');
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await test.world.run({ forMs: 100 });

  expect(response.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
  expect(retired.state).toBe('resolved');
});

test('a controller that shuts down stops waiting for pending requests after the shutdown timeout', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  observePromise(test.createTopic('orders'));
  await runMicrotasks();
  const retired = observePromise(test.service.retire(1000));
  await test.world.run({ forMs: 1100 });

  expect(retired.state).toBe('resolved');
});

test('if the metadata log rejects an append, the controller keeps its old state', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  test.log.leaderEpoch = 7;
  await expect(test.createTopic('orders')).rejects.toMatchObject({ errorName: 'NOT_CONTROLLER' });

  test.log.leaderEpoch = 1;
  const response = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(response.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
});

test('after its own process was stalled, a controller waits for a full session timeout before it fences brokers', async () => {
  const test = await (await new TestService().lead()).startBrokers(2, 3);
  const node = test.world.node('one');
  node.pause();
  await test.world.run({ forMs: 60_000 });

  node.resume();
  await test.world.run({ forMs: 100 });
  test.commit();

  expect(test.loader.image.brokers.all().map(({ fenced }) => fenced)).toEqual([false, false]);
  await test.world.run({ forMs: 4000 });
  test.commit();
  expect(test.loader.image.brokers.all().map(({ fenced }) => fenced)).toEqual([true, true]);
});

test('a controller fences no broker while it hears from no majority of the voters', async () => {
  let hasQuorum = false;
  const test = await (await new TestService({ hasQuorum: () => hasQuorum }).lead()).startBrokers(2, 3);
  await test.world.run({ forMs: 60_000 });
  test.commit();
  expect(test.loader.image.brokers.all().map(({ fenced }) => fenced)).toEqual([false, false]);

  hasQuorum = true;
  await test.world.run({ forMs: 4000 });
  test.commit();

  expect(test.loader.image.brokers.all().map(({ fenced }) => fenced)).toEqual([true, true]);
});

test('a controller does not fence the broker in its own process, even if its heartbeats are late', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);

  await test.world.run({ forMs: 60_000 });
  test.commit();

  expect(test.loader.image.brokers.all().map(({ fenced }) => fenced)).toEqual([false, true]);
});

test('CreateTopics also waits for a broker that is about to be unfenced (M1)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  await test.commitAndWait(responseOrError(test.service.handle(brokerRegistrationApi, createRegistration(2), 4)));
  const response = observePromise(test.createTopic('orders'));
  await runMicrotasks();
  const before = test.loader.image.offset;
  test.commit();
  await runMicrotasks();
  const joins = observePromise(test.heartbeat(2, before));
  test.heartbeat(1);
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  expect(joins.value).toMatchObject({ isFenced: false });
  expect(response.state).toBe('pending');

  await test.heartbeat(2);
  await runMicrotasks();

  expect(response.state).toBe('resolved');
});

test('a new controller aborts a metadata transaction that the previous controller left open', async () => {
  const test = await new TestService().lead();
  const { encodeRecord } = await import('../image/records.ts');
  test.log.append(1, [encodeRecord({ name: 'BeginTransactionRecord', value: { name: null } }, 30)]);
  test.commit();
  test.log.leaderEpoch = 2;

  await test.lead();

  expect(test.loader.transactionIsOpen).toBe(false);
});

test('a request that would write too many bytes of metadata is rejected and changes nothing', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const value = Array.from({ length: 6000 }, (_, index) => `${index}:1`)
    .join(',')
    .slice(0, 32_000)
    .replace(/,[^,]*$/, '');
  const configs = ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas'].map((name) => ({ name, value }));
  const topics = Array.from({ length: 200 }, (_, index) => createTopicRequest(`topic-${index}`, { configs }));

  const rejected = observePromise(test.service.handle(createTopicsApi, { topics, timeoutMs: 1000, validateOnly: false }, 4));
  await test.world.run({ forMs: 100 });
  const response = observePromise(test.createTopic('topic-0'));
  await runMicrotasks();
  test.commit();
  await runMicrotasks();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(rejected.error?.errorName).toBe('POLICY_VIOLATION');
  expect(response.value?.topics[0]).toMatchObject({ errorCode: 'NONE' });
});

test.each<{ what: string; record: MetadataRecord }>([
  { what: 'deletes an unknown topic', record: { name: 'RemoveTopicRecord', value: { topicId: createUuid(1) } } },
  { what: 'creates a topic that exists', record: { name: 'TopicRecord', value: { name: 'topic-0', topicId: createUuid(1) } } },
  { what: 'fences a broker with a different epoch', record: { name: 'FenceBrokerRecord', value: { id: 1, epoch: 8n } } },
  {
    what: 'lowers the next producer id',
    record: { name: 'ProducerIdsRecord', value: { brokerId: 1, brokerEpoch: 1n, nextProducerId: -1n } },
  },
])('the controller does not append a record that $what, because no broker could apply it', async ({ record }) => {
  const test = await (await new TestService().lead()).startBrokers(1);
  test.createTopic('topic-0').catch(() => {});
  await runMicrotasks();
  test.commit();
  const { logEndOffset } = test.log;

  const request = { topics: [], timeoutMs: 1000, validateOnly: false };
  const decide = () => ({ records: [record], response: { throttleTimeMs: 0, topics: [] } });
  const rejected = observePromise(test.service.handle({ ...createTopicsApi, awaitsBrokers: () => false, decide }, request, 7));
  await runMicrotasks();

  expect(rejected.error).toMatchObject({ errorName: 'UNKNOWN_SERVER_ERROR' });
  expect(test.log.logEndOffset).toBe(logEndOffset);
  expect(test.loader.image.topics.size).toBe(1);
});

test('if a topic is created while the controller encodes a large CreateTopics request, the topic is not created twice', async () => {
  const test = await (await new TestService().lead()).startBrokers(1);
  const topics = [createTopicRequest('orders'), createTopicRequest('large', { numPartitions: 2000 })];

  const large = observePromise(test.service.handle(createTopicsApi, { topics, timeoutMs: 1000, validateOnly: false }, 7));
  await runMicrotasks();
  const small = observePromise(test.createTopic('orders'));
  await test.world.run({ forMs: 300 });
  test.commit();
  await test.heartbeat(1);
  await runMicrotasks();

  expect(small.value?.topics).toMatchObject([{ errorCode: 'NONE' }]);
  expect(large.value?.topics).toMatchObject([{ errorCode: 'TOPIC_ALREADY_EXISTS' }, { errorCode: 'NONE' }]);
  expect(test.loader.image.topics.byName('large')?.partitions).toHaveLength(2000);
});

test('a broker that is reported as crashed is fenced immediately, and unfenced by its next heartbeat', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const { epoch } = test.loader.image.brokers.get(2)!;

  test.service.fenceDeadBroker(2, epoch - 1n);
  test.service.fenceDeadBroker(2, epoch);
  test.commit();
  expect(test.loader.image.brokers.get(2)?.fenced).toBe(true);
  await test.commitAndWait(test.heartbeat(2));

  expect(test.loader.image.brokers.get(2)?.fenced).toBe(false);
});

describe('with thousands of partitions', () => {
  async function startCluster(): Promise<TestService> {
    const test = await (await new TestService().lead()).startBrokers(1, 2);
    const topics = [createTopicRequest('large', { numPartitions: 2000, replicationFactor: 2 })];
    test.service.handle(createTopicsApi, { topics, timeoutMs: 1, validateOnly: false }, 7).catch(() => {});
    await test.world.run({ forMs: 300 });
    test.commit();
    return test;
  }

  test('the controller processes other events while it prepares to fence a broker, and then fences it with a single batch', async () => {
    const test = await startCluster();
    const batches = test.log.batches.length;

    test.service.fenceDeadBroker(2, test.loader.image.brokers.get(2)!.epoch);
    await runMicrotasks();
    const early = test.log.batches.length - batches;
    await test.world.run({ forMs: 300 });
    test.commit();

    expect([early, test.log.batches.length - batches]).toEqual([0, 1]);
    expect(test.loader.image.brokers.get(2)?.fenced).toBe(true);
    expect(test.loader.image.topics.byName('large')!.partitions.every(({ leader, isr }) => leader === 1 && isr.join() === '1')).toBe(true);
  });

  test.each([
    { changes: { wantShutDown: true }, decisions: 2, because: 'a broker wants to stop' },
    { changes: {}, decisions: 1, because: 'a heartbeat only renews a session' },
  ])('the controller computes a change $decisions times if $because in the meantime', async ({ changes, decisions }) => {
    const test = await startCluster();
    await test.heartbeat(2);
    const response = { throttleTimeMs: 0, topics: [] };
    let calls = 0;
    const decide = function* () {
      calls++;
      for (let step = 0; step < 200; step++) yield;
      return { records: [], response };
    };

    const handled = test.service.handle({ ...createTopicsApi, decide }, { topics: [], timeoutMs: 1000, validateOnly: false }, 7);
    await runMicrotasks();
    void test.heartbeat(2, test.loader.image.offset, changes);
    await test.world.run({ forMs: 300 });
    test.commit();

    expect(await handled).toEqual(response);
    expect(calls).toBe(decisions);
  });

  test('if a large change is interrupted repeatedly, other changes wait for it, but the event loop is not blocked', async () => {
    const test = await startCluster();
    const { clock } = test.world.node('controller').platform;
    const names: string[] = [];
    const interruptions = clock.every(0, () => {
      names.push(`small-${names.length}`);
      test.createTopic(names.at(-1)!).catch(() => {});
    });
    let [steps, stepsInTurn, maxStepsInTurn] = [0, 0, 0];
    const decide = function* () {
      for (let step = 0; step < 200; step++) {
        if (stepsInTurn++ === 0) clock.after(0, () => (stepsInTurn = 0));
        maxStepsInTurn = Math.max(maxStepsInTurn, stepsInTurn);
        steps++;
        yield;
      }
      return { records: [], response: { throttleTimeMs: 0, topics: [] } };
    };

    const large = observePromise(
      test.service.handle({ ...createTopicsApi, decide }, { topics: [], timeoutMs: 1000, validateOnly: false }, 7),
    );
    await test.world.run({ forMs: 100 });
    interruptions.cancel();
    await test.world.run({ forMs: 100 });
    test.commit();
    await runMicrotasks();

    expect(large.value).toBeDefined();
    expect(steps).toBeGreaterThan(200);
    // In simulated time, a tick has a budget of 64 steps for long work, and as many for new work.
    expect(maxStepsInTurn).toBeLessThanOrEqual(130);
    expect(names.length).toBeGreaterThan(20);
    expect(names.filter((name) => test.loader.image.topics.byName(name) === undefined)).toEqual([]);
  });

  test('a broker is not fenced if its heartbeat arrives while the controller prepares the fencing records', async () => {
    const test = await startCluster();
    const { fenceExpiredBrokers } = Controller.prototype;
    let isPreparing = false;
    const observed = vi.spyOn(Controller.prototype, 'fenceExpiredBrokers').mockImplementation(function (this: Controller, now) {
      isPreparing ||= this.expiredBrokerIds(now).length > 0;
      return fenceExpiredBrokers.call(this, now);
    });

    await test.world.run({ forMs: 60_000, until: () => isPreparing });
    const { length } = test.log.batches;
    await test.heartbeat(2);
    await test.world.run({ forMs: 300 });
    observed.mockRestore();

    expect(isPreparing).toBe(true);
    expect(test.log.batches).toHaveLength(length);
    expect(test.loader.image.brokers.get(2)?.fenced).toBe(false);
  });
});

test('CreateTopics waits up to 3 s for brokers in --peers that have not registered yet', async () => {
  const test = await (await new TestService({ expectedBrokers: 3 }).lead()).startBrokers(1, 2);
  const before = test.log.logEndOffset;

  const response = observePromise(test.createTopic('orders'));
  await test.world.run({ forMs: 2900 });
  expect(test.log.logEndOffset).toBe(before);
  await test.world.run({ forMs: 200 });

  expect(test.log.logEndOffset).toBeGreaterThan(before);
  expect(response.state).toBe('pending');
});

test('CreateTopics does not wait for a broker that crashed under the previous controller (L1)', async () => {
  const test = await (await new TestService({ expectedBrokers: 3 }).lead()).startBrokers(1, 2, 3);
  test.log.leaderEpoch = 2;
  test.service.handleLeaderChange({ leaderId: 2, leaderEpoch: 2 });
  test.log.leaderEpoch = 3;
  await test.lead();
  test.service.fenceDeadBroker(3, test.loader.image.brokers.get(3)!.epoch);
  test.commit();
  const before = test.log.logEndOffset;

  void test.createTopic('orders');
  await runMicrotasks();

  expect(test.log.logEndOffset).toBeGreaterThan(before);
});

test('a node that is not the controller ignores reports of crashed brokers (R14)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  test.service.handleLeaderChange({ leaderId: 2, leaderEpoch: 2 });
  const { logEndOffset } = test.log;

  test.service.fenceDeadBroker(2, test.loader.image.brokers.get(2)!.epoch);

  expect(test.log.logEndOffset).toBe(logEndOffset);
});

test('a controller that lost leadership does not confirm an ISR that its successor may have changed (R14, P4)', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const topics = [createTopicRequest('orders', { numPartitions: 1, replicationFactor: 2 })];
  test.service.handle(createTopicsApi, { topics, timeoutMs: 1, validateOnly: false }, 7).catch(() => undefined);
  await test.commitAndWait(runMicrotasks());
  const ask = (brokerEpoch: bigint) => {
    const newIsrWithEpochs = [1, 2].map((brokerId) => ({ brokerId, brokerEpoch }));
    const isrChange = {
      partitionIndex: 0,
      leaderEpoch: 0,
      newIsr: [],
      newIsrWithEpochs,
      leaderRecoveryState: 0,
      partitionEpoch: 0,
      successor: -2,
      lacksRecords: false,
    };
    const topicId = test.loader.image.topics.byName('orders')!.id;
    const request = { brokerId: 1, brokerEpoch: test.loader.image.brokers.get(1)!.epoch, topics: [{ topicId, partitions: [isrChange] }] };
    return responseOrError(test.service.handle(alterPartitionApi, request, 3));
  };

  const [ineligible, same] = [observePromise(ask(99n)), observePromise(ask(-1n))];
  await runMicrotasks();
  expect([ineligible.state, same.state]).toEqual(['pending', 'pending']);
  test.log.leaderEpoch = 2;
  test.service.handleLeaderChange({ leaderId: 2, leaderEpoch: 2 });
  await runMicrotasks();

  expect([ineligible.value, same.value]).toMatchObject([{ errorCode: 'NOT_CONTROLLER' }, { errorCode: 'NOT_CONTROLLER' }]);
});

test('the preferred replica becomes leader again after leader.imbalance.check.interval.seconds', async () => {
  const test = await (await new TestService().lead()).startBrokers(1, 2);
  const partition = () => test.loader.image.topics.byName('orders')!.partitions[0]!;
  const topics = [createTopicRequest('orders', { numPartitions: 1, replicationFactor: 2 })];
  test.service.handle(createTopicsApi, { topics, timeoutMs: 1, validateOnly: false }, 7).catch(() => undefined);
  await test.commitAndWait(runMicrotasks());
  test.service.fenceDeadBroker(1, test.loader.image.brokers.get(1)!.epoch);
  await test.commitAndWait(runMicrotasks());
  await test.commitAndWait(test.heartbeat(1));
  expect(partition()).toMatchObject({ leader: 2, isr: [2] });
  const { leaderEpoch, partitionEpoch } = partition();
  const newIsrWithEpochs = [1, 2].map((brokerId) => ({ brokerId, brokerEpoch: -1n }));
  const isrChange = {
    partitionIndex: 0,
    leaderEpoch,
    newIsr: [],
    newIsrWithEpochs,
    leaderRecoveryState: 0,
    partitionEpoch,
    successor: -2,
    lacksRecords: false,
  };
  const topicId = test.loader.image.topics.byName('orders')!.id;
  const brokerEpoch = test.loader.image.brokers.get(2)!.epoch;
  await test.commitAndWait(
    responseOrError(
      test.service.handle(alterPartitionApi, { brokerId: 2, brokerEpoch, topics: [{ topicId, partitions: [isrChange] }] }, 3),
    ),
  );

  for (let second = 0; second < 11; second++) {
    await test.world.run({ forMs: 1000 });
    for (const id of [1, 2]) await test.commitAndWait(test.heartbeat(id));
  }

  expect(partition()).toMatchObject({ leader: 2, successor: 1, isr: [1, 2] });
});
