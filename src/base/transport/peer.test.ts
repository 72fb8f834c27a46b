import { expect, test } from 'vitest';
import { decodeRequest, decodeRequestHeader, encodeResponse, type ResponseInput } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { SimulatedWorld } from '#simulated';
import { BrokerClient } from './broker-client.ts';
import { KafkaServer } from './kafka-server.ts';
import type { Peer } from './peer.ts';
import { recordingLogger } from './testing.ts';
import { heartbeatRequest, heartbeatResponse } from './testing-broker.ts';

const address = { host: 'kafka-2', port: 9092 };
const accepted = { errorCode: 'NONE', apiKeys: [{ apiKey: heartbeat.key, minVersion: 0, maxVersion: 4 }] } as const;
const rejected = { errorCode: 'REBOOTSTRAP_REQUIRED', apiKeys: [] } as const;

/** Starts a client, and a server at kafka-2 (10.0.0.1) that gives this response to ApiVersions. */
async function start(response: ResponseInput<typeof apiVersions>) {
  const world = new SimulatedWorld({ seed: 1 });
  const received: unknown[] = [];
  await KafkaServer.listen({
    ...world.node(address.host).platform,
    hosts: [address.host],
    port: address.port,
    onRequest: (frame) => {
      const { apiKey, apiVersion, bodyOffset, correlationId } = decodeRequestHeader(frame);
      if (apiKey === heartbeat.key) {
        received.push('request');
        return encodeResponse(heartbeat, apiVersion, correlationId, heartbeatResponse);
      }
      const { clusterId, nodeId } = decodeRequest(apiVersions, apiVersion, frame, bodyOffset);
      received.push({ clusterId, nodeId });
      return encodeResponse(apiVersions, apiVersion, correlationId, response);
    },
  });
  const { log, lines } = recordingLogger();
  const client = new BrokerClient({ ...world.node('client').platform, log, clientId: 'broker-1', clusterId: () => 'ours' });
  const send = (id: Peer['id']) => world.finish(client.send({ id, address }, heartbeat, heartbeatRequest));
  return { world, client, send, received, lines };
}

test.each([
  { who: 'broker 3', response: { ...rejected, responder: { nodeId: 3, isOtherCluster: false } } },
  { who: 'broker 2 of another cluster', response: { ...rejected, responder: { nodeId: 2, isOtherCluster: true } } },
  { who: 'another broker', response: rejected },
])('a request for broker 2 is not sent if $who answers (M8)', async ({ who, response }) => {
  const { client, send, received, lines } = await start(response);
  const cause = `kafka-2:9092 resolved to 10.0.0.1, where ${who} answered instead of broker 2`;

  await expect(send(2)).rejects.toMatchObject({ code: 'ECONNREFUSED', message: expect.stringContaining(cause) });

  expect(received).toEqual([{ clusterId: 'ours', nodeId: 2 }]);
  expect(client.describePeerProblems()).toBe(cause);
  expect(JSON.stringify(lines)).toContain(cause);
});

test('a host name with several IP addresses reaches the right broker, even if the first address belongs to another broker', async () => {
  const { world, send, received } = await start(accepted);
  await KafkaServer.listen({
    ...world.node('kafka-3').platform,
    hosts: ['kafka-3'],
    port: address.port,
    onRequest: (frame) => {
      const { apiVersion, correlationId } = decodeRequestHeader(frame);
      return encodeResponse(apiVersions, apiVersion, correlationId, rejected);
    },
  });
  const { dns } = world.network;
  dns.override(address.host, [dns.addressOf('kafka-3')!, dns.addressOf(address.host)!], ['client']);

  await expect(send(2)).rejects.toThrow('another broker answered');
  await world.run({ forMs: 1_000 });
  await send(2);

  expect(received).toContain('request');
});

test('a connection that was verified for one broker is not used for another (M8)', async () => {
  const { send, received } = await start(accepted);

  for (const id of ['anyone', 2, 2, 3] as const) await send(id);

  const checks = received.filter((entry) => entry !== 'request');
  expect(checks).toEqual([
    { clusterId: null, nodeId: -1 },
    { clusterId: 'ours', nodeId: 2 },
    { clusterId: 'ours', nodeId: 3 },
  ]);
});

test.each([
  { id: 'anyone', connections: 2 },
  { id: 2, connections: 1 },
] as const)(
  'requests to $id use $connections connections in 6 s, so that an unverified address is looked up again',
  async ({ id, connections }) => {
    const { world, send, received } = await start(accepted);

    await send(id);
    await world.run({ forMs: 6000 });
    await send(id);

    expect(received.filter((entry) => entry !== 'request')).toHaveLength(connections);
  },
);

test('the time of a DNS lookup does not count towards the connection timeout (L7)', async () => {
  const { world, send } = await start(accepted);
  world.network.dns.setDelay(12_000, ['client']);

  await expect(send(2)).resolves.toMatchObject(heartbeatResponse);
});

test('a host name that does not resolve is reported as a problem until a connection succeeds', async () => {
  const { world, client, send } = await start(accepted);
  world.network.dns.hide(address.host, ['client']);

  await expect(send(2)).rejects.toThrow('the name kafka-2 does not resolve');
  expect(client.describePeerProblems()).toMatch(/^the name kafka-2 does not resolve .*publishNotReadyAddresses/);

  world.network.dns.correct(address.host);
  await world.run({ forMs: 100 });
  await send(2);
  expect(client.describePeerProblems()).toBeUndefined();
});

test('a DNS resolver that does not answer is reported as a problem, but without the advice for unknown host names', async () => {
  const { world, client } = await start(accepted);
  world.network.dns.setDelay(60_000, ['client']);

  await world.finish(client.send({ id: 2, address }, heartbeat, heartbeatRequest, { timeoutMs: 40_000 })).catch(() => {});

  expect(client.describePeerProblems()).toBe('the DNS lookup of kafka-2 failed (EAI_AGAIN)');
});

test('a connection attempt to another broker that has timed out is not followed by a backoff', async () => {
  const { world, send } = await start(accepted);
  world.network.isolate(address.host);
  await expect(send(2)).rejects.toMatchObject({ code: 'ECONNREFUSED' });

  world.network.rejoin(address.host);

  expect(await send(2)).toMatchObject({ errorCode: heartbeatResponse.errorCode });
});

test('disconnect rejects a request that still waits for its connection as not sent', async () => {
  const { world, client } = await start(accepted);
  world.network.isolate(address.host);
  const response = client.send({ id: 2, address }, heartbeat, heartbeatRequest, { channel: 'a' });

  client.disconnect({ id: 2, address }, 'a', 'replaced');

  await expect(response).rejects.toMatchObject({ code: 'ECONNREFUSED', message: expect.stringContaining('not sent: replaced') });
});
