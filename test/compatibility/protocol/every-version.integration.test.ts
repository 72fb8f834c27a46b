import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { listHandlers, supportedVersionsOf } from '#broker/testing.ts';
import { decodeResponse, encodeRequest, encodeResponse, errorNames, KafkaError, withDefaults } from '#protocol';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { RawConnection } from '../../support/raw-connection.ts';
import { type RequestIds, typicalRequest } from '../../support/typical-requests.ts';

const handlers = await listHandlers();
const cases = handlers.map((handler) => ({ name: handler.api.name, handler }));

const nonexistentIds: RequestIds = {
  topic: 'missing',
  topicId: 'bWlzc2luZy1taXNzaW5nLQ',
  group: 'missing',
  transactionalId: 'missing',
  brokerId: 77,
};
let existingIds: RequestIds;
let cluster: BrokersInProcess;
let connection: RawConnection;

beforeAll(async () => {
  cluster = await BrokersInProcess.start(1);
  using client = new KafkaClient(cluster.bootstrap);
  expect(await client.createTopic('orders', 1)).toBe('NONE');
  const topicId = cluster.brokers[0]!.cluster.metadata.topics.byName('orders')!.id;
  existingIds = { topic: 'orders', topicId, group: 'readers', transactionalId: 'writer', brokerId: 1 };
});
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

beforeEach(async () => {
  connection = await RawConnection.open(cluster.brokers[0]!.port);
});
afterEach(() => connection.close());

/**
 * APIs that are tested only with a topic or broker that does not exist. Otherwise they would delete the topic or unregister the broker of
 * this test.
 */
const destructive: ReadonlySet<string> = new Set(['DeleteTopics', 'UnregisterBroker', 'BrokerRegistration']);

test.each(cases)(
  'a $name request of any advertised version gets a response, whether its topic and group exist or not',
  async ({ name, handler }) => {
    for (const version of supportedVersionsOf(handler)) {
      for (const ids of destructive.has(name) ? [nonexistentIds] : [nonexistentIds, existingIds]) {
        const request = typicalRequest(handler.api, version, { ...ids, group: `${ids.group}-${version}` });
        connection.send(...encodeRequest(handler.api, version, { correlationId: 1, clientId: 'test' }, request));

        const frame = await connection.next();

        if (frame === 'closed')
          throw new Error(`the broker closed the connection after a request of version ${version} for topic ${ids.topic}`);
        const response = JSON.stringify(decodeResponse(handler.api, version, frame).response, jsonValue);
        expect(response, `version ${version} about ${ids.topic}`).not.toContain('UNKNOWN_SERVER_ERROR');
      }
    }
  },
);

test.each(cases)('a $name response of any advertised version can contain any error code', ({ handler }) => {
  for (const version of supportedVersionsOf(handler)) {
    const request = withDefaults(handler.api.request, typicalRequest(handler.api, version, nonexistentIds));
    for (const errorName of errorNames.filter((name) => name !== 'NONE')) {
      const error = new KafkaError(errorName, 'a reason');
      const response = handler.failed?.(request as never, error, version) ?? { errorCode: errorName, errorMessage: error.message };
      if (response === 'close') continue;
      // Version 1 and 2 of DescribeLogDirs have no error code for this. As in Kafka, clients see that no directory is described.
      if (handler.api.name === 'DescribeLogDirs' && version < 3 && errorName === 'CLUSTER_AUTHORIZATION_FAILED') continue;

      const frame = Buffer.concat(encodeResponse(handler.api, version, 1, response as never)).subarray(4);

      expect(JSON.stringify(decodeResponse(handler.api, version, frame).response, jsonValue)).toMatch(/errorCode":"(?!NONE")/i);
    }
  }
});

function jsonValue(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}
