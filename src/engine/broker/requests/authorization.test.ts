import { describe, expect, test } from 'vitest';
import {
  type AclOperation,
  type AclResourceType,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  encodeRequest,
} from '#protocol';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { offsetsTopic } from '../apis/coordination/internal-topics.ts';
import { billsId, buildBatch, decodeFrame, FakeClient, ordersId, TestBroker } from '../testing.ts';
import { CatchUpGate } from './catch-up-gate.ts';

const properties = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:CN=ops,O=Example; User:admin',
};

/** An ACL that allows everyone an operation. The id must be unique. */
function allow(id: string, type: AclResourceType, resourceName: string, operation: AclOperation): MetadataRecord {
  return {
    name: 'AccessControlEntryRecord',
    value: {
      id: Buffer.from(id.padEnd(16)).toString('base64url'),
      resourceType: aclResourceTypeCodes[type],
      resourceName,
      patternType: aclPatternTypeCodes.literal,
      principal: 'User:*',
      host: '*',
      operation: aclOperationCodes[operation],
      permissionType: aclPermissionCodes.allow,
    },
  };
}

function clientOf(name: string): FakeClient {
  const client = new FakeClient();
  client.principal = { type: 'User', name };
  return client;
}

test('a client that needs ACLs waits until the broker has caught up with the metadata log, but a super user does not wait', async () => {
  const broker = await TestBroker.start({ properties });
  const gate = new CatchUpGate(broker.clock);
  const dispatcher = broker.createDispatcher(broker.dispatcher.handlers, { catchUpGate: gate });
  const frame = Buffer.concat(encodeRequest(describeGroups, 4, { correlationId: 1, clientId: 'test' }, { groups: ['readers'] })).subarray(
    4,
  );
  const answered: string[] = [];
  const ask = async (name: string) => {
    const result = await dispatcher.dispatch(frame, clientOf(name));
    answered.push(name);
    return decodeFrame(describeGroups, 4, result);
  };

  const bob = ask('bob');
  await broker.done(ask('CN=ops,O=Example'));
  expect(answered).toEqual(['CN=ops,O=Example']);

  gate.open();
  expect((await broker.done(bob)).groups).toMatchObject([{ groupId: 'readers' }]);
});

test('a denied DeleteTopics request reports a missing topic only if the client may describe it', async () => {
  const broker = await TestBroker.start({ properties });
  await broker.createTopic('orders', ordersId);
  broker.commitMetadata(allow('1', 'topic', 'orders', 'describe'), allow('2', 'topic', 'missing', 'describe'));

  const { responses } = await broker.send(
    deleteTopics,
    5,
    { topicNames: ['orders', 'missing', 'hidden'], timeoutMs: 1000 },
    clientOf('bob'),
  );

  expect(responses.map(({ errorCode }) => errorCode)).toEqual([
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'TOPIC_AUTHORIZATION_FAILED',
  ]);
});

describe('a consumer that subscribes to a regular expression', () => {
  const joining = {
    groupId: 'readers',
    memberId: 'a',
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: null,
    subscribedTopicRegex: '.*',
    topicPartitions: [],
  };

  test('gets only the topics that it may describe, and further topics when ACLs allow them', async () => {
    const broker = await TestBroker.start({ properties });
    await broker.createTopic(offsetsTopic.name, 'b2Zmc2V0cy1vZmZzZXRzLQ', [1, 1, 1, 1]);
    await broker.createTopic('orders', ordersId);
    await broker.createTopic('bills', billsId);
    broker.commitMetadata(
      { name: 'FeatureLevelRecord', value: { name: 'group.version', featureLevel: 1 } },
      allow('1', 'group', '*', 'read'),
      allow('2', 'topic', 'orders', 'read'),
    );
    await broker.pass(10);

    const first = await broker.send(consumerGroupHeartbeat, 1, joining);
    expect(first.assignment?.topicPartitions.map(({ topicId }) => topicId)).toEqual([ordersId]);

    broker.commitMetadata(allow('3', 'topic', 'bills', 'read'));
    await broker.pass(11_000);
    const second = await broker.send(consumerGroupHeartbeat, 1, joining);
    expect(second.assignment?.topicPartitions.map(({ topicId }) => topicId).sort()).toEqual([billsId, ordersId].sort());
  });
});

test('a missing topic is created only for a client with CREATE on the topic or the cluster', async () => {
  const broker = await TestBroker.start({ properties });
  broker.commitMetadata(allow('1', 'topic', '*', 'describe'), allow('2', 'topic', 'mine', 'create'));

  const { topics } = await broker.send(metadata, 12, { topics: [{ name: 'mine' }, { name: 'other' }], allowAutoTopicCreation: true });

  expect(topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
    ['mine', 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['other', 'TOPIC_AUTHORIZATION_FAILED'],
  ]);
  expect(broker.sent.map(({ api, request }) => [api, (request as { topics: { name: string }[] }).topics.map(({ name }) => name)])).toEqual([
    [createTopics.name, ['mine']],
  ]);
});

describe('a fetch that waits for fetch.min.bytes and already holds records', () => {
  async function startWaitingFetch() {
    const broker = await TestBroker.start({ properties });
    await broker.createTopic('orders', ordersId);
    broker.commitMetadata(allow('1', 'topic', 'orders', 'read'));
    const alice = clientOf('alice');
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000 }];
    const request = { maxWaitMs: 500, minBytes: 100_000, maxBytes: 1_000_000, topics: [{ topicId: ordersId, partitions }] };
    const response = Promise.resolve(broker.dispatch(fetch, 13, request, alice));
    await broker.appendCommitted(buildBatch(['secret']));
    await broker.pass(100);
    return { broker, alice, response };
  }

  test('a waiting fetch returns an error instead of its records if the user has lost access to the topic', async () => {
    const { broker, response } = await startWaitingFetch();

    broker.commitMetadata({ name: 'RemoveAccessControlEntryRecord', value: { id: Buffer.from('1'.padEnd(16)).toString('base64url') } });

    const [partition] = decodeFrame(fetch, 13, await broker.done(response)).responses[0]!.partitions;
    expect([partition!.errorCode, partition!.records]).toEqual(['TOPIC_AUTHORIZATION_FAILED', Buffer.alloc(0)]);
  });

  test('a waiting fetch returns no records if the login is no longer valid', async () => {
    const { broker, alice, response } = await startWaitingFetch();

    alice.login = { principal: alice.principal, whyInvalid: () => 'The session has expired' };

    const [partition] = decodeFrame(fetch, 13, await broker.done(response)).responses[0]!.partitions;
    expect([partition!.errorCode, partition!.records]).toEqual(['NONE', Buffer.alloc(0)]);
  });

  test('a waiting fetch returns its records if the user still has access', async () => {
    const { broker, response } = await startWaitingFetch();

    const [partition] = decodeFrame(fetch, 13, await broker.done(response)).responses[0]!.partitions;
    expect(partition!.records!.length).toBeGreaterThan(0);
  });
});

describe.each([
  { waitsFor: 'its validation', records: buildBatch(Array(400).fill('x'.repeat(100_000)), { compression: 'zstd' }) },
  {
    waitsFor: 'the transaction coordinator',
    records: buildBatch(['x'], { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true }),
  },
])('a produced batch that waits for $waitsFor', ({ records }) => {
  async function produceAnd(change: (broker: TestBroker, alice: FakeClient) => void) {
    const broker = await TestBroker.start({ properties });
    await broker.createTopic('orders', ordersId);
    broker.commitMetadata(allow('1', 'topic', 'orders', 'write'), allow('2', 'transactionalId', 'payments', 'write'));
    const verification = Promise.withResolvers<void>();
    broker.onTransaction = () => verification.promise;
    const alice = clientOf('alice');
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const response = broker.dispatch(produce, 11, { transactionalId: 'payments', acks: 1, timeoutMs: 30_000, topicData }, alice);
    change(broker, alice);
    verification.resolve();
    const [partition] = decodeFrame(produce, 11, await broker.done(Promise.resolve(response))).responses[0]!.partitionResponses;
    return [partition!.errorCode, broker.partitions.leader('orders', 0, -1).log.logEndOffset > 0n];
  }

  test('is appended if the user still has access', async () => {
    expect(await produceAnd(() => {})).toEqual(['NONE', true]);
  });

  test('is not appended if the user has lost access to the topic', async () => {
    const id = Buffer.from('1'.padEnd(16)).toString('base64url');

    const result = await produceAnd((broker) => broker.commitMetadata({ name: 'RemoveAccessControlEntryRecord', value: { id } }));

    expect(result).toEqual(['TOPIC_AUTHORIZATION_FAILED', false]);
  });

  test('is not appended if the login has ended, and the producer may retry after a new login', async () => {
    const result = await produceAnd((_, alice) => {
      alice.login = { principal: alice.principal, whyInvalid: () => 'The user was removed' };
    });

    expect(result).toEqual(['NOT_ENOUGH_REPLICAS', false]);
  });
});
