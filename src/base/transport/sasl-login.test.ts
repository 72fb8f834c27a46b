import { describe, expect, test } from 'vitest';
import { securityErrorOf } from '#platform';
import { decodeRequest, KafkaError } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import type { SaslClient } from './sasl-login.ts';
import { acceptAndNegotiate, brokerAddress, createClient, FakeBroker, heartbeatRequest, heartbeatResponse } from './testing-broker.ts';

const versions = [
  { apiKey: heartbeat.key, minVersion: 0, maxVersion: 4 },
  { apiKey: saslHandshake.key, minVersion: 0, maxVersion: 1 },
  { apiKey: saslAuthenticate.key, minVersion: 0, maxVersion: 2 },
];

/** A mechanism with two messages of the client. */
const twoSteps: SaslClient = {
  mechanism: 'TEST',
  start: () => ({
    next(challenge) {
      if (challenge === undefined) return Buffer.from('first');
      return String(challenge) === 'more' ? Promise.resolve(Buffer.from('second')) : undefined;
    },
  }),
};

/** Responds to the next login message, and returns it. */
async function respondToLogin(peer: FakeBroker, authBytes: string, sessionLifetimeMs = 0n): Promise<string> {
  const request = await peer.next();
  peer.respond(saslAuthenticate, request, { errorCode: 'NONE', authBytes: Buffer.from(authBytes), sessionLifetimeMs });
  return String(decodeRequest(saslAuthenticate, request.apiVersion, request.frame, request.bodyOffset).authBytes);
}

async function logIn(peer: FakeBroker, sessionLifetimeMs = 0n): Promise<void> {
  peer.respond(saslHandshake, await peer.next(), { errorCode: 'NONE', mechanisms: ['TEST'] });
  expect(await respondToLogin(peer, 'more')).toBe('first');
  expect(await respondToLogin(peer, 'done', sessionLifetimeMs)).toBe('second');
}

test('a client logs in before it sends requests', async () => {
  const { client, network } = createClient({ sasl: twoSteps });
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);

  const peer = await acceptAndNegotiate(network, versions);
  await logIn(peer);
  peer.respond(heartbeat, await peer.next(), heartbeatResponse);

  expect(await response).toMatchObject(heartbeatResponse);
});

test('a client sends no password to a broker that does not support its mechanism', async () => {
  const { client, network } = createClient({ sasl: twoSteps });
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const rejected = expect(response).rejects.toThrow('does not support the SASL mechanism TEST, only PLAIN');

  const peer = await acceptAndNegotiate(network, versions);
  peer.respond(saslHandshake, await peer.next(), { errorCode: 'UNSUPPORTED_SASL_MECHANISM', mechanisms: ['PLAIN'] });

  await rejected;
  expect(await peer.all()).toEqual([]);
});

test('a rejected login fails the request with the message of the broker', async () => {
  const { client, network } = createClient({ sasl: twoSteps });
  const failure = client.send(brokerAddress, heartbeat, heartbeatRequest).catch((error: unknown) => error);

  const peer = await acceptAndNegotiate(network, versions);
  peer.respond(saslHandshake, await peer.next(), { errorCode: 'NONE', mechanisms: ['TEST'] });
  const rejection = { errorCode: 'SASL_AUTHENTICATION_FAILED', errorMessage: 'wrong password', authBytes: Buffer.alloc(0) } as const;
  peer.respond(saslAuthenticate, await peer.next(), rejection);

  const error = securityErrorOf(await failure);
  expect(error?.message).toContain('wrong password');
  expect(error?.cause).toBeInstanceOf(KafkaError);
});

test('a client logs in again before its session expires, while earlier requests are pending', async () => {
  const { client, network, clock } = createClient({ sasl: twoSteps });
  const early = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const peer = await acceptAndNegotiate(network, versions);
  await logIn(peer, 10_000n);
  const earlyRequest = await peer.next();

  await clock.advance(9_000);
  const late = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const handshake = await peer.next();
  expect(handshake.apiKey).toBe(saslHandshake.key);
  peer.respond(heartbeat, earlyRequest, heartbeatResponse);
  peer.respond(saslHandshake, handshake, { errorCode: 'NONE', mechanisms: ['TEST'] });
  await respondToLogin(peer, 'done', 10_000n);
  peer.respond(heartbeat, await peer.next(), heartbeatResponse);

  expect(await early).toMatchObject(heartbeatResponse);
  expect(await late).toMatchObject(heartbeatResponse);
  expect(network.outgoing).toHaveLength(1);
});

test.each([
  { client: 'a broker', isInterBroker: true },
  { client: 'a gateway or command', isInterBroker: false },
])('$client sends ApiVersions with includePrivateApis=$isInterBroker', async ({ isInterBroker }) => {
  const { client, network } = createClient({ sasl: { mechanism: 'TEST', isInterBroker, start: () => ({ next: () => undefined }) } });

  client.send(brokerAddress, heartbeat, heartbeatRequest).catch(() => {});

  const { apiVersion, frame, bodyOffset } = await new FakeBroker(network.outgoing[0]!).next();
  expect(decodeRequest(apiVersions, apiVersion, frame, bodyOffset).includePrivateApis).toBe(isInterBroker);
  client.close();
});

describe('a second connection between two brokers', () => {
  const identity: SaslClient = {
    mechanism: 'TEST',
    isInterBroker: true,
    start: () => ({ next: (answer) => (answer ? undefined : Buffer.from('identity')) }),
  };

  async function connect() {
    const { client, network } = createClient({ sasl: identity });
    const first = client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: 'first' });
    const peer = await acceptAndNegotiate(network, versions);
    acceptLogin(peer, await peer.all());
    peer.respond(heartbeat, await peer.next(), heartbeatResponse);
    await first;
    const response = client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: 'second' });
    return { client, network, response, second: new FakeBroker(network.outgoing.at(-1)!) };
  }

  function acceptLogin(peer: FakeBroker, [handshake, authenticate]: Awaited<ReturnType<FakeBroker['all']>>): void {
    peer.respond(saslHandshake, handshake!, { errorCode: 'NONE', mechanisms: ['TEST'] });
    peer.respond(saslAuthenticate, authenticate!, { errorCode: 'NONE', authBytes: Buffer.from('done') });
  }

  test('a second connection pipelines ApiVersions and the login, and uses the new API versions of an upgraded broker', async () => {
    const { response, second } = await connect();

    const [versionsRequest, ...login] = await second.all();
    const updated = versions.map((range) => (range.apiKey === heartbeat.key ? { ...range, maxVersion: 2 } : range));
    second.respondToApiVersions(versionsRequest!, updated);
    acceptLogin(second, login);
    const request = await second.next();
    second.respond(heartbeat, request, heartbeatResponse);

    expect(login.map(({ apiKey }) => apiKey)).toEqual([saslHandshake.key, saslAuthenticate.key]);
    expect(request.apiVersion).toBe(2);
    expect(await response).toMatchObject(heartbeatResponse);
  });

  test('if the broker no longer supports the cached version of ApiVersions, a new connection negotiates versions before login', async () => {
    const { client, network, response, second } = await connect();
    response.catch(() => {});

    const [versionsRequest] = await second.all();
    const unsupported = { errorCode: 'UNSUPPORTED_VERSION', apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 1 }] } as const;
    second.respond(apiVersions, { ...versionsRequest!, apiVersion: 0 }, unsupported);
    await expect(response).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    client.resetBackoff(brokerAddress);
    client.send(brokerAddress, heartbeat, heartbeatRequest, { channel: 'second' }).catch(() => {});

    expect((await new FakeBroker(network.outgoing.at(-1)!).all()).map(({ apiKey }) => apiKey)).toEqual([apiVersions.key]);
  });
});

test('a client that does not log in is told that the broker may require a login', async () => {
  const { client, network } = createClient();
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const rejected = expect(response).rejects.toThrow('It may require a login: set security.protocol');

  const peer = await acceptAndNegotiate(network, versions);
  await peer.next();
  peer.connection.receiveEnd();

  await rejected;
});

test('a plaintext client is told that the broker requires TLS', async () => {
  const { client, network } = createClient();
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  const rejected = expect(response).rejects.toThrow('it requires TLS. Set security.protocol to SSL or SASL_SSL');

  network.outgoing[0]!.receive(Buffer.from([0x15, 3, 3, 0, 2, 2, 10]));

  await rejected;
});
