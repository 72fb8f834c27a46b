import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import {
  type Api,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  apiByKey,
  decodeResponse,
  encodeMessage,
  encodeRequest,
  encodeResponse,
  KafkaError,
  ProtocolError,
  withDefaults,
} from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { type EnvelopeRequest, envelope } from '#protocol/apis/envelope.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { vote } from '#protocol/apis/vote.ts';
import { defaultPrincipalData } from '#protocol/stored/default-principal-data.ts';
import { openAuthorizer } from '#security';
import { brokerPrincipal } from '#transport';
import { buildBatch, decodeFrame, FakeClient, ordersId, TestBroker } from '../testing.ts';
import { Caller } from './caller.ts';
import { CatchUpGate } from './catch-up-gate.ts';
import type { ControllerChannel } from './controller-channel.ts';
import { forwardToController, readClientFromEnvelope } from './controller-requests.ts';
import { type Context, type Handler, handler } from './handler.ts';

const createOrdersRequest = {
  topics: [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 1000,
};

describe('Request frames', () => {
  test.each([
    { frame: Buffer.alloc(0), because: 'it is empty' },
    { frame: Buffer.from([0, 3]), because: 'its header is truncated' },
    { frame: Buffer.from('03e7000000000001ffff', 'hex'), because: 'no API has the key 999' },
    { frame: Buffer.from('000300010000000100047465', 'hex'), because: 'its client id is truncated' },
    { frame: Buffer.from('0003000100000001ffff7fffffff', 'hex'), because: 'its topic count is 2 billion' },
  ])('the broker closes the connection and logs the request frame when $because', async ({ frame }) => {
    const broker = await TestBroker.start();

    expect(broker.dispatcher.dispatch(frame, broker.client)).toBe('close');
    expect(broker.client.closeReasons).toHaveLength(1);
  });

  test.each(['ControlledShutdown v0', 'the unknown API key 95', 'Metadata v99', 'Produce v2'])(
    'a request for %s closes the connection, because the API or version is not advertised',
    async (what) => {
      const broker = await TestBroker.start();
      const [key, version] = {
        'ControlledShutdown v0': [7, 0],
        'the unknown API key 95': [95, 0],
        'Metadata v99': [3, 99],
        'Produce v2': [0, 2],
      }[what]!;
      const frame = Buffer.alloc(64);
      frame.writeInt16BE(key!, 0);
      frame.writeInt16BE(version!, 2);

      expect(broker.dispatcher.dispatch(frame, broker.client)).toBe('close');
    },
  );

  test('the refusal names the client, and calls it too old for each version below the supported ones', async () => {
    const broker = await TestBroker.start();
    Object.assign(broker.client, { clientSoftware: { name: 'sarama', version: 'v1.45.2' } });
    const reasonFor = (key: number, version: number) => {
      // The header has the client id "app", and no tagged fields.
      const frame = Buffer.concat([Buffer.alloc(8), Buffer.from('\0\x03app\0')]);
      frame.writeInt16BE(key, 0);
      frame.writeInt16BE(version, 2);
      expect(broker.dispatcher.dispatch(frame, broker.client)).toBe('close');
      return broker.client.closeReasons.at(-1);
    };
    const client = '(client id "app", sarama v1.45.2)';

    for (const { api, versions } of broker.dispatcher.handlers)
      for (let version = 0; version < versions.min; version++)
        expect(reasonFor(api.key, version)).toBe(
          `is too old for Kafka 4: it sent ${api.name} v${version}, but needs v${versions.min} or later ${client}`,
        );
    expect(broker.client.closeReasons.length).toBeGreaterThan(20);
    expect(reasonFor(produce.key, 99)).toBe(`sent Produce v99, but this broker supports v3 to v13 ${client}`);
  });

  test('a truncated request frame gets a response or closes the connection', async () => {
    const broker = await TestBroker.start();
    const request = { topics: [{ name: 'orders' }, { name: 'bills' }] };
    for (const version of [0, 4, 9, 12]) {
      const whole = Buffer.concat(encodeRequest(metadata, version, { correlationId: 1, clientId: 'c' }, request)).subarray(4);
      for (let length = 0; length < whole.length; length++) {
        const result = await broker.dispatcher.dispatch(whole.subarray(0, length), broker.client);
        expect(result === 'close' || Array.isArray(result)).toBe(true);
      }
    }
  });
});

describe('ApiVersions in an unsupported version', () => {
  test.each([6, 99])(
    'unsupported ApiVersions v%i gets a response in version 0 with the supported versions of ApiVersions',
    async (version) => {
      const broker = await TestBroker.start();
      const frame = Buffer.alloc(32);
      frame.writeInt16BE(apiVersions.key, 0);
      frame.writeInt16BE(version, 2);
      frame.writeInt32BE(77, 4);

      const result = broker.dispatcher.dispatch(frame, broker.client) as readonly Buffer[];

      const bytes = Buffer.concat(result).subarray(4);
      expect(bytes.readInt32BE(0)).toBe(77);
      expect(bytes.subarray(4).toString('hex')).toBe('00230000000100120000' + '0005');
    },
  );
});

describe('List of handlers', () => {
  test('handlers are sorted by API key without duplicates, and support only stable versions of the APIs', async () => {
    const broker = await TestBroker.start();
    const { handlers } = broker.dispatcher;

    expect(handlers.map(({ api }) => api.key)).toEqual([...new Set(handlers.map(({ api }) => api.key))].sort((a, b) => a - b));
    for (const { api, versions } of handlers) {
      expect(api).toBe(apiByKey(api.key));
      expect([versions.min >= api.versions.min, versions.max <= api.versions.max]).toEqual([true, true]);
    }
    expect(handlers.find(({ api }) => api.name === 'InitProducerId')!.versions.max).toBe(5);
  });

  test('a handler that throws an unexpected error returns UNKNOWN_SERVER_ERROR and logs the error', async () => {
    const broker = await TestBroker.start();
    const failing = (handle: Handler['handle']) =>
      broker.createDispatcher([
        { ...handler(vote, { versions: '0-2', access: 'broker', sender: () => 2 }, () => ({}) as never).bind(undefined), handle },
      ]);
    const frame = encodeRequestFrame(vote, 0, { clusterId: null, topics: [] });
    broker.client.principal = brokerPrincipal(2);

    const results = [
      failing(() => {
        throw new TypeError('oops');
      }).dispatch(frame, broker.client),
      failing(async () => {
        throw new TypeError('oops');
      }).dispatch(frame, broker.client),
    ];

    for (const result of results) expect(decodeFrame(vote, 0, await result).errorCode).toBe('UNKNOWN_SERVER_ERROR');
    expect(broker.lines).toEqual(['unexpected error in a request handler', 'unexpected error in a request handler']);
  });

  test('a response that cannot be encoded is logged, and the client gets an error response', async () => {
    const broker = await TestBroker.start();
    const unfit = { name: null as never, errorCode: 'NONE', errorMessage: null } as const;
    const wrong = handler(
      createTopics,
      {
        versions: '2-7',
        access: 'per resource',
        failed: (request, error) => ({
          throttleTimeMs: 0,
          topics: request.topics.map(({ name }) => ({ name, errorCode: error.errorName, errorMessage: error.message })),
        }),
      },
      () => ({ throttleTimeMs: 0, topics: [unfit] }),
    );

    const result = broker
      .createDispatcher([wrong.bind(undefined)])
      .dispatch(encodeRequestFrame(createTopics, 2, createOrdersRequest), broker.client);

    expect(decodeFrame(createTopics, 2, await result).topics[0]).toMatchObject({ name: 'orders', errorCode: 'UNKNOWN_SERVER_ERROR' });
    expect(broker.lines).toEqual(['could not describe a change for the audit log', 'could not encode the response of CreateTopics v2']);
  });
});

describe('Before the cluster is formed', () => {
  test('before the cluster is formed, a broker serves only Raft requests, ApiVersions and DescribeCluster', async () => {
    const broker = await TestBroker.start({ clusterId: undefined, raft: { vote: async () => ({ errorCode: 'NONE', topics: [] }) } });
    broker.isFormed = false;

    expect((await broker.send(apiVersions, 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' })).errorCode).toBe('NONE');
    expect((await broker.send(vote, 0, { clusterId: null, topics: [] })).errorCode).toBe('NONE');
    expect(await broker.done(Promise.resolve(broker.dispatch(metadata, 12, { topics: null })))).toBe('close');
    expect(await broker.done(Promise.resolve(broker.dispatch(createTopics, 7, createOrdersRequest)))).toBe('close');
  });
});

describe('Requests that only brokers may send', () => {
  const heartbeatOf = (brokerId: number) => ({
    brokerId,
    brokerEpoch: 1n,
    currentMetadataOffset: 1n,
    wantFence: true,
    wantShutDown: false,
  });

  test.each([
    { sender: undefined, accepted: false },
    { sender: 3, accepted: false },
    { sender: 2, accepted: true },
  ])('only broker 2 may send a heartbeat for broker 2 (sender: $sender, accepted: $accepted)', async ({ sender, accepted }) => {
    let handled = 0;
    const handle = async () => {
      handled++;
      return { errorCode: 'NONE' };
    };
    const broker = await TestBroker.start({ controller: { handle } });
    if (sender !== undefined) broker.client.principal = brokerPrincipal(sender);

    const { errorCode } = await broker.send(brokerHeartbeat, 0, heartbeatOf(2), broker.client);

    expect({ errorCode, handled }).toEqual(
      accepted ? { errorCode: 'NONE', handled: 1 } : { errorCode: 'CLUSTER_AUTHORIZATION_FAILED', handled: 0 },
    );
  });

  test('a client gets CLUSTER_AUTHORIZATION_FAILED from every API that only brokers may use', async () => {
    const broker = await TestBroker.start();
    const reserved = broker.dispatcher.handlers.filter(({ access }) => access === 'broker');

    const requests = reserved.map(async ({ api }) => {
      // The responses of a share coordinator have errors only in their partitions.
      const fields = api.name.includes('ShareGroupState') ? { topics: [{ topicId: ordersId, partitions: [{ partition: 0 }] }] } : {};
      const request = withDefaults(api.request, fields) as never;
      const response = await broker.dispatcher.dispatchLocal(api, request, new Caller({ clientId: 'broker-2' }, openAuthorizer));
      const [errorCode] =
        /(?<="errorCode":")\w+/.exec(JSON.stringify(response, (_, value) => (typeof value === 'bigint' ? `${value}` : value))) ?? [];
      return `${api.name}: ${errorCode}`;
    });

    expect(await Promise.all(requests)).toEqual(reserved.map(({ api }) => `${api.name}: CLUSTER_AUTHORIZATION_FAILED`));
  });

  test('Fetch with the replica id of a follower returns CLUSTER_AUTHORIZATION_FAILED to a client', async () => {
    const broker = await TestBroker.start();

    const request = { maxWaitMs: 0, minBytes: 0, replicaState: { replicaId: 2 }, topics: [], forgottenTopicsData: [] };

    const response = await broker.send(fetch, 17, request, broker.client);

    expect(response.errorCode).toBe('CLUSTER_AUTHORIZATION_FAILED');
  });
});

describe('Requests that a broker forwards to the controller', () => {
  test('a request for the controller is forwarded unchanged, and the client gets the unchanged response', async () => {
    const broker = await TestBroker.start({ controller: { isActive: false } });
    broker.onForward = async () => Buffer.concat(encodeResponse(createTopics, 7, 1, { throttleTimeMs: 0, topics: [] })).subarray(4);

    const response = await broker.send(createTopics, 7, createOrdersRequest);

    expect(response.topics).toEqual([]);
    expect(broker.forwarded).toEqual([encodeRequestFrame(createTopics, 7, createOrdersRequest, 'test')]);
  });

  test.each([
    { thrown: new KafkaError('NOT_CONTROLLER'), expected: 'NOT_CONTROLLER' },
    { thrown: new NetworkError('ECONNRESET', 'gone'), expected: 'REQUEST_TIMED_OUT' },
    { thrown: new NetworkError('ETIMEDOUT', 'late'), expected: 'REQUEST_TIMED_OUT' },
  ])('a client gets $expected when forwarding its request to the controller fails with $thrown.message', async ({ thrown, expected }) => {
    const broker = await TestBroker.start({ controller: { isActive: false } });
    broker.onForward = async () => {
      throw thrown;
    };

    expect((await broker.send(createTopics, 7, createOrdersRequest)).topics[0]!.errorCode).toBe(expected);
    expect(broker.lines).toEqual([]);
  });

  test('a malformed request is not forwarded to the controller', async () => {
    const broker = await TestBroker.start({ controller: { isActive: false } });
    const frame = encodeRequestFrame(createTopics, 7, createOrdersRequest);

    expect(broker.dispatcher.dispatch(frame.subarray(0, frame.length - 9), broker.client)).toBe('close');
    expect(broker.forwarded).toEqual([]);
  });

  test('the active controller serves client requests itself instead of forwarding them', async () => {
    const requested: unknown[] = [];
    const broker = await TestBroker.start({
      controller: {
        handle: async (_api: unknown, request: unknown, version: number) => {
          requested.push(version);
          return { topics: [{ name: (request as typeof createOrdersRequest).topics[0]!.name, errorCode: 'NONE' }] };
        },
      },
    });

    expect((await broker.send(createTopics, 5, createOrdersRequest)).topics[0]).toMatchObject({ name: 'orders', errorCode: 'NONE' });
    expect(requested).toEqual([5]);
  });
});

describe('Envelope', () => {
  const deleteOrders = encodeRequestFrame(deleteTopics, 6, { topics: [{ name: 'orders' }], timeoutMs: 1 });
  const wrap = (requestData: Buffer) => ({ requestData, requestPrincipal: null, clientHostAddress: Buffer.from([127, 0, 0, 1]) });

  test('an Envelope request contains a client request, and the Envelope response contains the response to the client', async () => {
    const broker = await TestBroker.start({
      controller: { handle: async () => ({ responses: [{ name: 'orders', errorCode: 'NONE' }] }) },
    });

    const { errorCode, responseData } = await broker.send(envelope, 0, wrap(deleteOrders));

    const inner = decodeResponse(deleteTopics, 6, responseData!);
    expect([errorCode, inner.correlationId, inner.response.responses[0]!.errorCode]).toEqual(['NONE', 1, 'NONE']);
  });

  test('an Envelope request contains the principal and the address of the client', async () => {
    const callers: Caller[] = [];
    const broker = await TestBroker.start();
    const deleteHandler = handler(deleteTopics, { versions: '1-6', access: 'per resource', location: 'controller' }, (_, { caller }) => {
      callers.push(caller);
      return { throttleTimeMs: 0, responses: [] };
    });
    const dispatcher = broker.createDispatcher([deleteHandler.bind(undefined)]);
    const channel = {
      send: async (_: unknown, request: EnvelopeRequest) => ({
        errorCode: 'NONE',
        responseData: await dispatcher.dispatchForwarded(request.requestData, readClientFromEnvelope(request)),
      }),
    } as unknown as ControllerChannel;

    for (const host of ['10.0.0.7', 'fd00::7:0:1'])
      await forwardToController(
        channel,
        deleteOrders,
        'DeleteTopics',
        new Caller({ principal: { type: 'User', name: 'alice' }, clientId: null, remote: { host, port: 51000 } }, openAuthorizer),
      );

    expect(callers.map(({ principal, remote }) => [principal.name, remote?.host])).toEqual([
      ['alice', '10.0.0.7'],
      ['alice', 'fd00:0:0:0:0:7:0:1'],
    ]);
  });

  test('a restarted broker does not serve a forwarded client request until it has read the latest ACLs', async () => {
    const broker = await TestBroker.start({
      properties: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' },
    });
    await broker.createTopic('orders', ordersId);
    const catchUpGate = new CatchUpGate(broker.platform.clock);
    const dispatcher = broker.createDispatcher(broker.dispatcher.handlers, { catchUpGate });
    const frame = encodeRequestFrame(metadata, 12, { topics: null });
    const forward = (name: string) => dispatcher.dispatchForwarded(frame, { principal: { type: 'User', name }, remote: undefined });

    const response = forward('alice');
    broker.commitMetadata({
      name: 'AccessControlEntryRecord',
      value: {
        id: ordersId,
        resourceType: aclResourceTypeCodes.topic,
        resourceName: 'orders',
        patternType: aclPatternTypeCodes.literal,
        principal: 'User:alice',
        host: '*',
        operation: aclOperationCodes.describe,
        permissionType: aclPermissionCodes.deny,
      },
    });
    catchUpGate.open();

    expect(decodeResponse(metadata, 12, (await broker.done(response))!).response.topics).toEqual([]);
  });

  test('a broker that is not the controller rejects an Envelope request with NOT_CONTROLLER', async () => {
    const broker = await TestBroker.start({ controller: { isActive: false } });

    expect(await broker.send(envelope, 0, wrap(deleteOrders))).toMatchObject({ errorCode: 'NOT_CONTROLLER', responseData: null });
  });

  test('an Envelope response contains NOT_CONTROLLER if the controller lost leadership during the request', async () => {
    const broker = await TestBroker.start({
      controller: {
        handle: async () => {
          throw new KafkaError('NOT_CONTROLLER');
        },
      },
    });

    const { errorCode, responseData } = await broker.send(envelope, 0, wrap(deleteOrders));

    expect([errorCode, decodeResponse(deleteTopics, 6, responseData!).response.responses[0]!.errorCode]).toEqual([
      'NONE',
      'NOT_CONTROLLER',
    ]);
  });

  test.each([
    { what: 'a request that brokers do not forward', requestData: encodeRequestFrame(apiVersions, 0, {}) },
    { what: 'another Envelope request', requestData: encodeRequestFrame(envelope, 0, wrap(deleteOrders)) },
    { what: 'nothing', requestData: Buffer.alloc(0) },
    { what: 'half a request', requestData: deleteOrders.subarray(0, 12) },
  ])('an Envelope request that contains $what is rejected', async ({ requestData }) => {
    const broker = await TestBroker.start();

    expect((await broker.send(envelope, 0, wrap(requestData))).errorCode).toBe('INVALID_REQUEST');
  });

  test.each([
    { replicaId: 2, expected: 'NONE' },
    { replicaId: 3, expected: 'CLUSTER_AUTHORIZATION_FAILED' },
  ])('a Fetch with replica id $replicaId, forwarded in an Envelope by broker 2, gets $expected', async ({ replicaId, expected }) => {
    const broker = await TestBroker.start();
    const frame = encodeRequestFrame(fetch, 12, { replicaId, maxWaitMs: 0, minBytes: 0, topics: [], forgottenTopicsData: [] });
    const principal = encodeMessage(defaultPrincipalData, 0, { type: 'Broker', name: String(replicaId), tokenAuthenticated: false });

    const { responseData } = await broker.send(envelope, 0, {
      ...wrap(frame),
      requestPrincipal: Buffer.concat([Buffer.alloc(2), principal]),
    });

    expect(decodeResponse(fetch, 12, responseData!).response.errorCode).toBe(expected);
  });

  test.each([[], [0], [0, 0, 1], [0, 9, 1, 1]])('an Envelope request with the invalid principal %j is rejected', async (...bytes) => {
    const broker = await TestBroker.start();

    const response = await broker.send(envelope, 0, { ...wrap(deleteOrders), requestPrincipal: Buffer.from(bytes) });

    expect(response.errorCode).toBe('PRINCIPAL_DESERIALIZATION_FAILURE');
  });
});

describe('Request order', () => {
  test('requests of one connection start in order, without waiting for earlier requests to complete', async () => {
    const broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId);
    const request = (text: string) => ({
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: 'orders', partitionData: [{ index: 0, records: buildBatch([text]) }] }],
    });

    const results = ['a', 'b', 'c'].map((text) => broker.dispatch(produce, 9, request(text)));
    const responses = await broker.done(Promise.all(results));

    const offsets = responses.map((result) => decodeFrame(produce, 9, result).responses[0]!.partitionResponses[0]!.baseOffset);
    expect(offsets).toEqual([0n, 1n, 2n]);
  });
});

describe('Requests of the HTTP API', () => {
  test('a request of the HTTP API uses the highest supported API version', async () => {
    const broker = await TestBroker.start();
    let seen: Pick<Context, 'apiVersion' | 'caller'> | undefined;
    const caller = new Caller({ clientId: 'http' }, openAuthorizer);
    const spy = handler(metadata, { versions: '0-13', access: 'per resource' }, (_, context) => {
      seen = context;
      return { brokers: [], topics: [] };
    });

    await broker.createDispatcher([spy.bind(undefined)]).dispatchLocal(metadata, withDefaults(metadata.request, { topics: [] }), caller);

    expect([seen!.apiVersion, seen!.caller]).toEqual([13, caller]);
  });

  test('the tasks of a request wait in the queue of its user, as those of a Kafka client do', async () => {
    const broker = await TestBroker.start();
    const { scheduler } = broker.clock;
    const started: string[] = [];
    const slow = handler(metadata, { versions: '0-13', access: 'per resource' }, async (_, { caller }) => {
      await scheduler.map([caller.principal.name], (name) => started.push(name));
      return { brokers: [], topics: [] };
    });
    const dispatcher = broker.createDispatcher([slow.bind(undefined)]);
    // Use up the budget of this tick, so that all tasks are queued.
    while (scheduler.pause() === undefined);

    const responses = ['busy', 'busy', 'busy', 'quiet'].map((name) => {
      const caller = new Caller({ principal: { type: 'User', name }, clientId: 'http' }, openAuthorizer);
      return dispatcher.dispatchLocal(metadata, withDefaults(metadata.request, { topics: [] }), caller);
    });
    await broker.done(Promise.all(responses));

    expect(started).toEqual(['busy', 'quiet', 'busy', 'busy']);
  });

  test('a request of the HTTP API fails with UNSUPPORTED_VERSION if the broker does not support the Kafka API', async () => {
    const broker = await TestBroker.start();

    await expect(
      broker.createDispatcher([]).dispatchLocal(fetch, {} as never, new Caller({ clientId: null }, openAuthorizer)),
    ).rejects.toMatchObject({
      errorName: 'UNSUPPORTED_VERSION',
    });
  });
});

test('an Envelope request with an unsupported API is rejected with a protocol error', async () => {
  const broker = await TestBroker.start();

  await expect(
    broker.dispatcher.dispatchForwarded(encodeRequestFrame(apiVersions, 0, {}), new Caller({ clientId: null }, openAuthorizer)),
  ).rejects.toBeInstanceOf(ProtocolError);
});

function encodeRequestFrame(api: Api, version: number, request: object, clientId: string | null = null): Buffer {
  return Buffer.concat(encodeRequest(api, version, { correlationId: 1, clientId }, request as never)).subarray(4);
}

test('a failed assertion in a request handler closes the connection and stops the broker', async () => {
  const broker = await TestBroker.start();
  const broken: unknown[] = [];
  const failing = {
    ...broker.dispatcher.handlers.find(({ api }) => api.name === 'Metadata')!,
    handle: () => assert(false, 'offsets go back'),
  };
  const dispatcher = broker.createDispatcher([failing], { onFatalError: (error) => broken.push(error.message) });

  const result = await dispatcher.dispatch(encodeRequestFrame(metadata, 12, { topics: null }), broker.client);

  expect(result).toBe('close');
  expect(broken).toEqual(['offsets go back']);
});

test('a long response of any API is encoded in several ticks', async () => {
  const broker = await TestBroker.start();
  let encoded = 0;
  const topics = Array.from({ length: 1_000 }, (_, index) => ({
    errorCode: 'NONE' as const,
    get name() {
      encoded++;
      return `topic-${index}`;
    },
    partitions: [],
  }));
  const list = handler(metadata, { versions: '0-13', access: 'per resource' }, () => ({
    brokers: [],
    topics,
  }));
  const dispatcher = broker.createDispatcher([list.bind(undefined)]);

  const result = dispatcher.dispatch(encodeRequestFrame(metadata, 8, { topics: null }), broker.client);
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  const early = encoded;
  const response = decodeFrame(metadata, 8, await broker.done(Promise.resolve(result)));

  expect(early).toBeLessThan(200);
  expect(response.topics).toHaveLength(1_000);
});

test('a request is not handled until the connection has reserved memory for the decoded request', async () => {
  const broker = await TestBroker.start();
  const asked: number[] = [];
  const client = Object.assign(new FakeClient(), { reserveDecoded: (bytes: number) => asked.push(bytes) > 1 });
  const request = { topics: Array.from({ length: 1000 }, () => ({ name: 'new' })), allowAutoTopicCreation: true };

  expect(broker.dispatch(metadata, 9, request, client)).toBeNull();
  await broker.pass(100);
  expect(broker.sent).toEqual([]);
  expect(asked[0]).toBeGreaterThan(100_000);

  await broker.send(metadata, 9, request, client);
  expect(broker.sent).toHaveLength(1);
});

test.each([
  { isForBrokers: true, whyInvalid: undefined, says: 'Use a listener for clients' },
  { isForBrokers: false, whyInvalid: 'The certificate has expired', says: 'The certificate has expired' },
])('a refused client is reported with the reason: $says', async ({ isForBrokers, whyInvalid, says }) => {
  const broker = await TestBroker.start();
  const dispatcher = broker.createDispatcher(broker.dispatcher.handlers, { isOnlyForBrokers: () => isForBrokers });
  broker.client.login = { principal: broker.client.principal, whyInvalid: () => whyInvalid };
  const frame = Buffer.concat(encodeRequest(metadata, 12, { correlationId: 1, clientId: 'c' }, { topics: [] })).subarray(4);

  expect(await dispatcher.dispatch(frame, broker.client)).toBe('close');
  expect(broker.client.closeReasons).toEqual([expect.stringContaining(says)]);
});
