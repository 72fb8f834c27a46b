import { expect, type Mock, test, vi } from 'vitest';
import { type Network, NetworkError } from '#platform';
import { decodeRequest } from '#protocol';
import { type ApiVersionsRequest, apiVersions } from '#protocol/apis/api-versions.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { settlePromises } from './testing.ts';
import {
  acceptAndNegotiate,
  brokerAddress,
  connectFakeBroker,
  createClient,
  FakeBroker,
  heartbeatRequest,
  heartbeatResponse,
} from './testing-broker.ts';

test('a new connection sends ApiVersions first, then requests in the highest common version', async () => {
  const { client, network } = createClient();

  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const peer = new FakeBroker(network.outgoing[0]!);
  const versionsRequest = await peer.next();
  expect(versionsRequest).toMatchObject({ apiKey: 18, apiVersion: 3, clientId: 'tests' });
  const request = decodeRequest(apiVersions, 3, versionsRequest.frame, versionsRequest.bodyOffset) as ApiVersionsRequest;
  expect(request).toMatchObject({ clientSoftwareName: 'kafka-lite-cluster' });
  peer.respondToApiVersions(versionsRequest, [{ apiKey: 12, minVersion: 0, maxVersion: 2 }]);
  const sent = await peer.next();
  expect(sent).toMatchObject({ apiKey: 12, apiVersion: 2 });
  peer.respond(heartbeat, sent, { errorCode: 'REBALANCE_IN_PROGRESS' });

  expect(await response).toMatchObject({ errorCode: 'REBALANCE_IN_PROGRESS' });
});

test.each([
  { theirs: [0, 99], maxVersion: undefined, sends: 4, because: 'this is the highest version of the client' },
  { theirs: [0, 3], maxVersion: undefined, sends: 3, because: 'this is the highest version of the broker' },
  { theirs: [0, 4], maxVersion: 1, sends: 1, because: 'the caller has set maxVersion' },
])(
  'for broker versions $theirs and maxVersion $maxVersion, the client sends version $sends: $because',
  async ({ theirs, maxVersion, sends }) => {
    const { client, network } = createClient();

    void client.send(brokerAddress, heartbeat, heartbeatRequest, maxVersion === undefined ? {} : { maxVersion }).catch(() => {});
    const peer = await acceptAndNegotiate(network, [{ apiKey: 12, minVersion: theirs[0]!, maxVersion: theirs[1]! }]);

    expect((await peer.next()).apiVersion).toBe(sends);
  },
);

test.each([
  { versions: [], says: 'broker-1:9092 does not support Heartbeat' },
  {
    versions: [{ apiKey: 12, minVersion: 90, maxVersion: 99 }],
    says: 'supports Heartbeat versions 90 to 99, but this client needs 0 to 4',
  },
])('a request fails and is not sent if client and broker have no common version: $says', async ({ versions, says }) => {
  const { client, network } = createClient();

  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const rejected = expect(response).rejects.toMatchObject({ errorName: 'UNSUPPORTED_VERSION', message: expect.stringContaining(says) });
  const peer = await acceptAndNegotiate(network, versions);
  await rejected;

  expect(await peer.all()).toEqual([]);
});

test('ApiVersions is retried in a lower version if the broker does not support version 3', async () => {
  const { client, network } = createClient();
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const peer = new FakeBroker(network.outgoing[0]!);

  const first = await peer.next();
  // An ApiVersions response with UNSUPPORTED_VERSION always has the format of version 0.
  peer.respond(
    apiVersions,
    { ...first, apiVersion: 0 },
    { errorCode: 'UNSUPPORTED_VERSION', apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 1 }] },
  );
  const second = await peer.next();
  expect(second).toMatchObject({ apiKey: 18, apiVersion: 1 });
  peer.respondToApiVersions(second, [{ apiKey: 12, minVersion: 0, maxVersion: 0 }]);
  peer.respond(heartbeat, await peer.next(), { errorCode: 'NONE' });

  expect(await response).toMatchObject({ errorCode: 'NONE' });
});

test('concurrent requests to a broker share one connection and are sent in one write', async () => {
  const { client, network } = createClient();
  const peer = await connectFakeBroker(client, network);
  const writes = peer.connection.writes.length;

  const responses = [1, 2, 3].map((generationId) => client.send(brokerAddress, heartbeat, { ...heartbeatRequest, generationId }));
  const requests = await peer.all();
  for (const request of requests) {
    const { generationId } = decodeRequest(heartbeat, request.apiVersion, request.frame, request.bodyOffset);
    peer.respond(heartbeat, request, { ...heartbeatResponse, throttleTimeMs: generationId });
  }

  expect((await Promise.all(responses)).map((response) => response.throttleTimeMs)).toEqual([1, 2, 3]);
  expect(peer.connection.writes.length - writes).toBe(1);
  expect(network.outgoing).toHaveLength(1);
});

test('requests with different channel names use different connections to the same broker', async () => {
  const { client, network } = createClient();

  for (const [to, channel] of [
    [brokerAddress, 'a'],
    [brokerAddress, 'b'],
    [brokerAddress, 'a'],
    [{ host: 'broker-2', port: 9092 }, 'a'],
  ] as const) {
    void client.send(to, heartbeat, heartbeatRequest, { channel }).catch(() => {});
  }

  expect(network.outgoing.map((connection) => connection.remote.host)).toEqual(['broker-1', 'broker-1', 'broker-2']);
});

test('requests fail with ECONNREFUSED during the reconnect backoff, which doubles after each failed connection attempt', async () => {
  const { client, network, clock } = createClient();
  const pauses: number[] = [];

  let response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  while (pauses.length < 7) {
    const dialled = network.outgoing.length;
    network.outgoing.at(-1)!.close(new NetworkError('EHOSTUNREACH', 'no route'));
    await expect(response).rejects.toMatchObject({ code: 'ECONNREFUSED', message: expect.stringContaining('no route') });
    const failedAt = clock.monotonic();
    for (;;) {
      response = client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: `${pauses.length % 2}` });
      if (network.outgoing.length > dialled) break;
      await expect(response).rejects.toMatchObject({ code: 'ECONNREFUSED', message: expect.stringContaining('no connection attempts') });
      await clock.advance(10);
    }
    pauses.push(clock.monotonic() - failedAt);
  }
  client.close();
  await expect(response).rejects.toThrow('was not sent');

  expect(pauses).toEqual([50, 100, 200, 400, 800, 1000, 1000]);
});

test('a successful connection resets the reconnect backoff', async () => {
  const { client, network, clock } = createClient();
  for (const wait of [50, 100]) {
    const refused = client.send(brokerAddress, heartbeat, heartbeatRequest);
    network.outgoing.at(-1)!.close();
    await expect(refused).rejects.toThrow('was not sent');
    await clock.advance(wait);
  }
  const peer = await connectFakeBroker(client, network);
  peer.connection.close();

  const refused = client.send(brokerAddress, heartbeat, heartbeatRequest);
  network.outgoing.at(-1)!.close();
  await expect(refused).rejects.toThrow('was not sent');
  await clock.advance(50);
  void client.send(brokerAddress, heartbeat, heartbeatRequest).catch(() => {});

  expect(network.outgoing).toHaveLength(5);
});

test('if several connections to a broker fail at the same time, the reconnect backoff increases only once', async () => {
  const { client, network, clock } = createClient();
  const responses = ['a', 'b', 'c'].map((channel) => client.send(brokerAddress, heartbeat, heartbeatRequest, { channel }));
  for (const connection of network.outgoing) connection.close();
  for (const response of responses) await expect(response).rejects.toThrow('was not sent');

  await clock.advance(50);
  void client.send(brokerAddress, heartbeat, heartbeatRequest).catch(() => {});

  expect(network.outgoing).toHaveLength(4);
});

test.each([
  { choices: [{}, undefined], expected: ['TLS', 'plaintext', 'TLS'] },
  { choices: [{}], expected: ['TLS', 'TLS', 'TLS'] },
])(
  'with the TLS choices $choices, the client retries failed connection attempts with the TLS settings $expected',
  async ({ choices, expected }) => {
    const { client, network, clock } = createClient({ tlsChoices: () => choices });
    const connect = vi.spyOn(network, 'connect') as unknown as Mock<Network['connect']>;

    for (const _ of expected) {
      const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
      network.outgoing.at(-1)!.close();
      await expect(response).rejects.toThrow();
      clock.advance(2_000);
    }

    expect(connect.mock.calls.map(([, options]) => (options?.tls === undefined ? 'plaintext' : 'TLS'))).toEqual(expected);
  },
);

test('the reconnect backoff has a jitter of 20%', async () => {
  const { client, network, clock } = createClient({ random: { fraction: () => 0 } as never });
  const refused = client.send(brokerAddress, heartbeat, heartbeatRequest);
  network.outgoing[0]!.close();
  await expect(refused).rejects.toThrow();

  await clock.advance(39);
  await expect(client.send(brokerAddress, heartbeat, heartbeatRequest)).rejects.toThrow('no connection attempts to broker-1:9092 for 1 ms');
  await clock.advance(1);
  void client.send(brokerAddress, heartbeat, heartbeatRequest).catch(() => {});

  expect(network.outgoing).toHaveLength(2);
});

test('a lost connection rejects its pending requests, and the next request reconnects immediately', async () => {
  const { client, network } = createClient();
  const peer = await connectFakeBroker(client, network);
  const responses = [client.send(brokerAddress, heartbeat, heartbeatRequest), client.send(brokerAddress, heartbeat, heartbeatRequest)];
  await peer.all();

  peer.connection.close(new NetworkError('ECONNRESET', 'cut'));

  for (const response of responses) {
    await expect(response).rejects.toMatchObject({ code: 'ECONNRESET', message: 'Heartbeat v4 to broker-1:9092: cut' });
  }
  await connectFakeBroker(client, network);
  expect(network.outgoing).toHaveLength(2);
});

test('no request is sent on a connection that the broker has half-closed', async () => {
  const { client, network } = createClient();
  const peer = await connectFakeBroker(client, network);
  const sent = client.send(brokerAddress, heartbeat, heartbeatRequest);
  await peer.all();

  peer.connection.receiveEnd();
  void client.send(brokerAddress, heartbeat, heartbeatRequest).catch(() => {});

  await expect(sent).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect(network.outgoing).toHaveLength(2);
});

test('a request timeout rejects the request and closes its connection', async () => {
  const { client, network, clock } = createClient();
  const peer = await connectFakeBroker(client, network);
  const slow = client.send(brokerAddress, heartbeat, heartbeatRequest, { timeoutMs: 300 });
  const behind = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const other = client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: 'other' });
  await settlePromises();

  await clock.advance(299);
  expect(peer.connection.isClosed).toBe(false);
  const rejections = [
    expect(slow).rejects.toMatchObject({ code: 'ETIMEDOUT' }),
    expect(behind).rejects.toMatchObject({ code: 'ECONNRESET' }),
  ];
  await clock.advance(1);
  await Promise.all(rejections);

  expect(peer.connection.isDestroyed).toBe(true);
  const otherPeer = await acceptAndNegotiate(network);
  otherPeer.respond(heartbeat, await otherPeer.next(), heartbeatResponse);
  expect(await other).toMatchObject({ errorCode: 'NONE' });
});

test('a request that times out while connecting is reported as not sent, and the connection attempt continues', async () => {
  const { client, network, clock } = createClient();
  const withShortTimeout = client.send(brokerAddress, heartbeat, heartbeatRequest, { timeoutMs: 100 });
  const withDefaultTimeout = client.send(brokerAddress, heartbeat, heartbeatRequest);

  const rejection = expect(withShortTimeout).rejects.toMatchObject({
    code: 'ECONNREFUSED',
    message: expect.stringContaining('within 100 ms'),
  });
  await clock.advance(100);
  await rejection;
  const peer = await acceptAndNegotiate(network);
  peer.respond(heartbeat, await peer.next(), heartbeatResponse);

  expect(await withDefaultTimeout).toMatchObject({ errorCode: 'NONE' });
});

test('a connection attempt fails if the broker does not respond to ApiVersions within 5 s', async () => {
  const { client, network, clock } = createClient();
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);

  const rejection = expect(response).rejects.toMatchObject({ code: 'ECONNREFUSED', message: expect.stringContaining('ApiVersions') });
  await clock.advance(5_000);
  await rejection;

  expect(network.outgoing[0]!.isDestroyed).toBe(true);
  await expect(client.send(brokerAddress, heartbeat, heartbeatRequest)).rejects.toThrow('no connection attempts');
});

test.each([
  { what: 'an unknown correlation id', bytes: Buffer.from([0, 0, 0, 8, 0, 0, 77, 77, 0, 0, 0, 0]), says: 'correlation id 19789' },
  { what: 'an HTTP response', bytes: Buffer.from('HTTP/1.1 400 Bad Request\r\n'), says: 'This is an HTTP response' },
  { what: 'a frame length of 2 GB', bytes: Buffer.from([0x7f, 0xff, 0xff, 0xff]), says: '2147483647 bytes is more than' },
  { what: 'a truncated body', bytes: Buffer.from([0, 0, 0, 5, 0, 0, 0, 2, 0]), says: 'HeartbeatResponse' },
])('an invalid response closes the connection, and pending requests fail with EPROTO: $what', async ({ bytes, says }) => {
  const { client, network, lines } = createClient();
  const peer = await connectFakeBroker(client, network, { respondsOnce: false });
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  await peer.next();

  peer.connection.receive(bytes);

  await expect(response).rejects.toMatchObject({ code: 'EPROTO', message: expect.stringContaining(says) });
  expect(peer.connection.isDestroyed).toBe(true);
  expect(lines).toHaveLength(1);
});

test('a request that cannot be encoded is rejected without affecting other requests', async () => {
  const { client, network } = createClient();
  const peer = await connectFakeBroker(client, network);

  const keys = { coordinatorKeys: ['a'] };
  await expect(client.send(brokerAddress, findCoordinator, keys, { maxVersion: 3 })).rejects.toThrow();
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  peer.respond(heartbeat, await peer.next(), heartbeatResponse);

  expect(await response).toMatchObject({ errorCode: 'NONE' });
});

test('an idle connection is closed after 5 minutes', async () => {
  const { client, network, clock } = createClient();
  const peer = await connectFakeBroker(client, network);

  await clock.advance(299_999);
  expect(peer.connection.isClosed).toBe(false);
  await clock.advance(1);

  expect(peer.connection.isDestroyed).toBe(true);
});

test('close() rejects pending and later requests', async () => {
  const { client, network } = createClient();
  const peer = await connectFakeBroker(client, network);
  const sent = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const unsent = client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: 'other' });
  await peer.next();

  client.close();

  await expect(sent).rejects.toMatchObject({ code: 'ECONNABORTED' });
  await expect(unsent).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  await expect(client.send(brokerAddress, heartbeat, heartbeatRequest)).rejects.toThrow('the client is closed');
  expect(network.outgoing.every((connection) => connection.isDestroyed)).toBe(true);
});
