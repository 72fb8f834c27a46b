import { expect, test } from 'vitest';
import { encodeRequest, privateApis } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { envelope } from '#protocol/apis/envelope.ts';
import { awaitTopics } from '#protocol/extensions/await-topics.ts';
import { brokerReport } from '#protocol/extensions/broker-report.ts';
import { TestBroker } from '../testing.ts';

const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
const query = Buffer.from('{"after":5}');

test.each([
  { version: 0, request: {}, expected: [] },
  { version: 4, request: software, expected: [] },
  { version: 4, request: { ...software, includePrivateApis: true }, expected: [...privateApis.keys()] },
])('ApiVersions v$version lists the private APIs only if the request asks for them: $expected', async ({ version, request, expected }) => {
  const broker = await TestBroker.start();

  const { apiKeys } = await broker.send(apiVersions, version, request);

  expect(apiKeys.map(({ apiKey }) => apiKey).filter((key) => key > 1_000)).toEqual(expected);
});

test('a super user cannot send the private APIs', async () => {
  const properties = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  };
  const broker = await TestBroker.start({ properties });

  const responses = [
    await broker.send(brokerReport, 0, { name: 'events', query }, broker.client),
    await broker.send(awaitTopics, 0, { brokerId: 2, topicNames: ['orders'], timeoutMs: 1 }, broker.client),
  ];

  expect(responses.map(({ errorCode }) => errorCode)).toEqual(['CLUSTER_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED']);
});

test('BrokerReport returns the requested report to another broker as JSON', async () => {
  const broker = await TestBroker.start();
  Object.assign(broker.activity, { report: async (name: string, parameters: object) => [name, parameters] });

  const { report } = await broker.send(brokerReport, 0, { name: 'events', query });

  expect(report.toString()).toBe('["events",{"after":5}]');
});

test.each(['{', 'null'])('BrokerReport rejects the query %s', async (text) => {
  const broker = await TestBroker.start();

  expect((await broker.send(brokerReport, 0, { name: 'events', query: Buffer.from(text) })).errorCode).toBe('INVALID_REQUEST');
});

test('an Envelope cannot contain a private request', async () => {
  const broker = await TestBroker.start();
  const frame = encodeRequest(brokerReport, 0, { correlationId: 1, clientId: null }, { name: 'events', query });
  const request = { requestData: Buffer.concat(frame).subarray(4), requestPrincipal: null, clientHostAddress: Buffer.alloc(0) };

  expect((await broker.send(envelope, 0, request)).errorCode).toBe('INVALID_REQUEST');
});
