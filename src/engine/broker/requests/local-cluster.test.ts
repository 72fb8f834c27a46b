import { describe, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { encodeResponse } from '#protocol';
import { type CreateTopicsResponseInput, createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { Peer, PeerClient } from '#transport';
import { buildBatch, ordersId, TestBroker } from '../testing.ts';
import type { ControllerChannel } from './controller-channel.ts';
import { LocalCluster } from './local-cluster.ts';

async function startCluster(options: { isController?: boolean; failure?: NetworkError } = {}) {
  const broker = await TestBroker.start({
    controller: {
      isActive: options.isController ?? false,
      handle: async () => ({ throttleTimeMs: 0, topics: [{ name: 'orders', errorCode: 'NONE', errorMessage: null }] }),
    },
  });
  const sent: { to: string; api: string }[] = [];
  let refusal: ((response: object) => string) | undefined;
  const client = {
    send: async ({ id, address }: Peer, { name }: { name: string }) => {
      sent.push({ to: `${id} at ${address.host}:${address.port}`, api: name });
      if (options.failure !== undefined) throw options.failure;
      return { of: name };
    },
  };
  const channel = {
    send: async ({ name }: { name: string }, _: unknown, given: { refusal: (response: object) => string }) => {
      sent.push({ to: 'controller', api: name });
      refusal = given.refusal;
      return buildEnvelopeResponse({ throttleTimeMs: 0, topics: [] });
    },
  };
  const cluster = new LocalCluster({
    decompression: broker.memory.decompression,
    nodeId: 1,
    image: () => broker.image,
    dispatcher: broker.dispatcher,
    client: client as unknown as PeerClient,
    channel: channel as unknown as ControllerChannel,
    isController: () => options.isController ?? false,
    addressOf: (id) => broker.addressOf(id),
  });
  return { broker, cluster, sent, refusalOf: (response: object) => refusal!(response) };
}

/** Builds the Envelope response that contains the controller's response to CreateTopics. */
function buildEnvelopeResponse(response: CreateTopicsResponseInput) {
  return { errorCode: 'NONE', responseData: Buffer.concat(encodeResponse(createTopics, 7, 0, response)).subarray(4) };
}

const topicResult = (errorCode: 'NONE' | 'NOT_CONTROLLER') => ({ name: 'orders', errorCode, errorMessage: null });

const createOrdersRequest = {
  topics: [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 1000,
};

describe('Requests of the HTTP API', () => {
  test.each(['anyone', 1] as const)(
    'a request with destination %s is handled by this broker, and the response has all fields',
    async (to) => {
      const { cluster, sent } = await startCluster();

      const result = await cluster.send(to, metadata, { topics: null });

      expect(result.brokers.map(({ nodeId }) => nodeId)).toEqual([1, 2]);
      expect([result.errorCode, result.throttleTimeMs, sent]).toEqual(['NONE', 0, []]);
    },
  );

  test('a request with the id of another broker as its destination is sent once, to that broker', async () => {
    const { cluster, sent } = await startCluster();

    await cluster.send(2, metadata, { topics: null });

    expect(sent).toEqual([{ to: '2 at localhost:8081', api: 'Metadata' }]);
  });

  test('a request to another broker is not retried after a connection reset, because the request may have taken effect (H2)', async () => {
    const { cluster, sent } = await startCluster({ failure: new NetworkError('ECONNRESET', 'the connection was reset') });

    const noResponse = cluster.send(2, produce, { acks: -1, timeoutMs: 1000, topicData: [] });

    await expect(noResponse).rejects.toMatchObject({ name: 'NetworkError', code: 'ECONNRESET' });
    expect(sent).toEqual([{ to: '2 at localhost:8081', api: 'Produce' }]);
  });

  test('a request to an unregistered broker is rejected (H2)', async () => {
    const { cluster, sent } = await startCluster();

    await expect(cluster.send(77, metadata, { topics: null })).rejects.toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });
    expect(sent).toEqual([]);
  });

  test.each([
    { isController: true, expected: [] },
    { isController: false, expected: [{ to: 'controller', api: 'Envelope' }] },
  ])(
    'a request to the controller is sent to another broker only if this broker is not the controller; isController=$isController',
    async ({ isController, expected }) => {
      const { cluster, sent } = await startCluster({ isController });

      await cluster.send('controller', createTopics, createOrdersRequest);

      expect(sent).toEqual(expected);
    },
  );

  test.each([
    { response: { errorCode: 'NOT_CONTROLLER', responseData: null }, expected: 'NOT_CONTROLLER' },
    { response: buildEnvelopeResponse({ throttleTimeMs: 0, topics: [topicResult('NOT_CONTROLLER')] }), expected: 'NOT_CONTROLLER' },
    {
      response: buildEnvelopeResponse({ throttleTimeMs: 0, topics: [topicResult('NOT_CONTROLLER'), topicResult('NONE')] }),
      expected: 'NONE',
    },
    { response: buildEnvelopeResponse({ throttleTimeMs: 0, topics: [] }), expected: 'NONE' },
  ])(
    'a response of the controller counts as NOT_CONTROLLER only if all its topics have this error: $expected',
    async ({ response, expected }) => {
      const { cluster, refusalOf } = await startCluster();
      await cluster.send('controller', createTopics, createOrdersRequest);

      expect(refusalOf(response)).toBe(expected);
    },
  );

  test('a Produce request to the local broker returns NOT_LEADER_OR_FOLLOWER if another broker leads the partition', async () => {
    const { broker, cluster } = await startCluster();
    await broker.createTopic('orders', ordersId, [2]);
    const topicData = [{ topicId: ordersId, partitionData: [{ index: 0, records: buildBatch(['a']) }] }];

    const result = await cluster.send('anyone', produce, { acks: -1, timeoutMs: 1000, topicData });

    expect(result.responses[0]!.partitionResponses[0]!.errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('a request to the local broker fails with a NetworkError if the handler returns no response (H1)', async () => {
    const { cluster } = await startCluster();

    const noResponse = cluster.send('anyone', produce, { acks: 0, timeoutMs: 1000, topicData: [] });

    await expect(noResponse).rejects.toMatchObject({ name: 'NetworkError', code: 'ECONNABORTED' });
  });
});
