import { expect, test } from 'vitest';
import { codecId, compress, zeroUuid } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { getTelemetrySubscriptions } from '#protocol/apis/get-telemetry-subscriptions.ts';
import { type PushTelemetryRequestInput, pushTelemetry } from '#protocol/apis/push-telemetry.ts';
import { FakeClient, TestBroker } from '../../testing.ts';
import { encodeMetrics, gauge } from './testing.ts';

const intervalMs = 10_000;
const latency = 'org.apache.kafka.producer.request.latency.avg';

/** Starts a broker with one subscription. */
async function brokerWith(configs: Readonly<Record<string, string>>): Promise<TestBroker> {
  const broker = await TestBroker.start();
  subscribe(broker, 'all', { 'interval.ms': String(intervalMs), ...configs });
  return broker;
}

function subscribe(broker: TestBroker, resourceName: string, configs: Readonly<Record<string, string | null>>): void {
  for (const [name, value] of Object.entries(configs))
    broker.commitMetadata({ name: 'ConfigRecord', value: { resourceType: 16, resourceName, name, value } });
}

const ask = (broker: TestBroker, clientInstanceId = zeroUuid, client?: FakeClient) =>
  broker.send(getTelemetrySubscriptions, 0, { clientInstanceId }, client);

async function push(broker: TestBroker, request: Partial<PushTelemetryRequestInput>, client?: FakeClient): Promise<string> {
  const whole = { clientInstanceId: zeroUuid, subscriptionId: 0, terminating: false, compressionType: 0, metrics: Buffer.alloc(0) };
  return (await broker.send(pushTelemetry, 0, { ...whole, ...request }, client)).errorCode;
}

const metricsOf = (broker: TestBroker, client: FakeClient = broker.client) => broker.features.clientMetrics.of(client)?.metrics;

test('ApiVersions lists the telemetry APIs only while there is a subscription', async () => {
  const broker = await TestBroker.start();
  const listed = async () => {
    const request = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
    const { apiKeys } = await broker.send(apiVersions, 4, request);
    return apiKeys.map(({ apiKey }) => apiKey).filter((key) => key === 71 || key === 72);
  };

  expect(await listed()).toEqual([]);
  subscribe(broker, 'all', { metrics: '*' });
  expect(await listed()).toEqual([71, 72]);
  subscribe(broker, 'all', { metrics: null });
  expect(await listed()).toEqual([]);
});

test('a client gets an id and the metrics of all subscriptions that match it', async () => {
  const broker = await brokerWith({ metrics: 'org.apache.kafka.producer.', match: 'client_id=te.*,client_source_address=10\\.0\\.0\\.7' });
  subscribe(broker, 'second', { metrics: 'org.apache.kafka.consumer.', 'interval.ms': '60000' });
  subscribe(broker, 'other', { metrics: '*', match: 'client_id=es' });

  const response = await ask(broker);

  expect(response).toMatchObject({
    errorCode: 'NONE',
    pushIntervalMs: intervalMs,
    acceptedCompressionTypes: [4, 3, 1, 2],
    telemetryMaxBytes: 1_048_576,
    requestedMetrics: ['org.apache.kafka.consumer.', 'org.apache.kafka.producer.'],
  });
  expect(response.clientInstanceId).not.toBe(zeroUuid);
});

test.each(['none', 'snappy', 'lz4'] as const)('the metrics of a client are kept until it disconnects (%s)', async (codec) => {
  const broker = await brokerWith({ metrics: '*' });
  const { clientInstanceId, subscriptionId } = await ask(broker);
  const metrics = compress(codec, encodeMetrics(gauge(latency, 1.5, { node_id: '1' }), gauge('idle', Number.NaN)));

  expect(await push(broker, { clientInstanceId, subscriptionId, compressionType: codecId(codec), metrics })).toBe('NONE');

  expect(metricsOf(broker)).toEqual([{ name: latency, value: 1.5, isSum: false, attributes: { node_id: '1' } }]);
  broker.client.disconnect();
  expect(metricsOf(broker)).toBeUndefined();
});

test('metrics expire when a client no longer sends them', async () => {
  const broker = await brokerWith({ metrics: '*' });
  const { clientInstanceId, subscriptionId } = await ask(broker);
  await push(broker, { clientInstanceId, subscriptionId, metrics: encodeMetrics(gauge(latency, 1)) });

  await broker.pass(59_000);
  expect(metricsOf(broker)).toHaveLength(1);
  await broker.pass(2_000);
  expect(metricsOf(broker)).toBeUndefined();
});

test('a client that sends requests too early is throttled', async () => {
  const broker = await brokerWith({ metrics: '*' });
  const { clientInstanceId, subscriptionId } = await ask(broker);
  const again = () => push(broker, { clientInstanceId, subscriptionId });

  expect((await ask(broker, clientInstanceId)).errorCode).toBe('THROTTLING_QUOTA_EXCEEDED');
  expect(await again()).toBe('NONE');
  expect(await again()).toBe('THROTTLING_QUOTA_EXCEEDED');
  await broker.pass(intervalMs);
  expect(await again()).toBe('NONE');
});

test('a client may request its telemetry subscription again without waiting if the subscription has changed', async () => {
  const broker = await brokerWith({ metrics: 'org.apache.kafka.producer.' });
  const { clientInstanceId, subscriptionId } = await ask(broker);
  subscribe(broker, 'all', { metrics: '*' });

  expect(await push(broker, { clientInstanceId, subscriptionId })).toBe('UNKNOWN_SUBSCRIPTION_ID');
  const changed = await ask(broker, clientInstanceId);

  expect(changed).toMatchObject({ errorCode: 'NONE', clientInstanceId, requestedMetrics: ['*'] });
  expect(await push(broker, { clientInstanceId, subscriptionId: changed.subscriptionId })).toBe('NONE');
});

test('a terminating client may push its last metrics before the interval ends, and later pushes are rejected', async () => {
  const broker = await brokerWith({ metrics: '*' });
  const { clientInstanceId, subscriptionId } = await ask(broker);
  await push(broker, { clientInstanceId, subscriptionId });

  expect(await push(broker, { clientInstanceId, subscriptionId, terminating: true })).toBe('NONE');
  expect(await push(broker, { clientInstanceId, subscriptionId, terminating: true })).toBe('INVALID_REQUEST');
});

test.each([
  { problem: 'no client id', request: { clientInstanceId: zeroUuid }, error: 'INVALID_REQUEST' },
  { problem: 'an unknown codec', request: { compressionType: 9 }, error: 'UNSUPPORTED_COMPRESSION_TYPE' },
  { problem: 'too many bytes', request: { metrics: Buffer.alloc(1_048_577) }, error: 'TELEMETRY_TOO_LARGE' },
  {
    problem: 'too many bytes after decompression',
    request: { compressionType: 3, metrics: compress('lz4', Buffer.alloc(2_000_000)) },
    error: 'INVALID_RECORD',
  },
  { problem: 'damaged metrics', request: { metrics: Buffer.from([0x0a, 0x7f]) }, error: 'INVALID_RECORD' },
  { problem: 'a million empty metrics', request: { metrics: Buffer.alloc(1_000_000, Buffer.from([0x0a, 0])) }, error: 'INVALID_RECORD' },
])('a request with $problem is rejected', async ({ request, error }) => {
  const broker = await brokerWith({ metrics: '*' });
  const { clientInstanceId, subscriptionId } = await ask(broker);

  expect(await push(broker, { clientInstanceId, subscriptionId, ...request })).toBe(error);
  expect(metricsOf(broker)).toBeUndefined();
});

test('the number of series is limited, for each client and for all clients together', async () => {
  const broker = await brokerWith({ metrics: '*' });
  const metrics = encodeMetrics(...Array.from({ length: 1100 }, (_, index) => gauge(`m${index}`, index)));
  const clients = Array.from({ length: 21 }, () => new FakeClient());
  for (const client of clients) {
    const { clientInstanceId, subscriptionId } = await ask(broker, zeroUuid, client);
    expect(await push(broker, { clientInstanceId, subscriptionId, metrics }, client)).toBe('NONE');
  }

  expect(metricsOf(broker, clients[0])).toHaveLength(1000);
  expect(metricsOf(broker, clients[20])).toBeUndefined();
  clients[0]!.disconnect();
  await broker.pass(intervalMs);
  const { clientInstanceId, subscriptionId } = await ask(broker, zeroUuid, clients[20]);
  await push(broker, { clientInstanceId, subscriptionId, metrics }, clients[20]);
  expect(metricsOf(broker, clients[20])).toHaveLength(1000);
});
