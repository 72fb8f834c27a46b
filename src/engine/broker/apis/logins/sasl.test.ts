import { expect, test } from 'vitest';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { clusterId, FakeClient, loginListener, TestBroker } from '../../testing.ts';

const properties = {
  'listener.name.clients.plain.sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
};

function connect(): FakeClient {
  const client = new FakeClient();
  client.listener = loginListener;
  client.restricted = true;
  return client;
}

test('a client on a listener with SASL can use the broker after its login', async () => {
  const broker = await TestBroker.start({ properties });
  const client = connect();

  expect((await broker.send(apiVersions, 3, { clientSoftwareName: 'a', clientSoftwareVersion: '1' }, client)).errorCode).toBe('NONE');
  expect(client.hasLoggedIn).toBe(false);
  expect(await broker.send(saslHandshake, 1, { mechanism: 'PLAIN' }, client)).toEqual({
    errorCode: 'NONE',
    mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN'],
  });
  expect(await broker.send(saslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0secret') }, client)).toMatchObject({
    errorCode: 'NONE',
  });

  expect(client).toMatchObject({ principal: { type: 'User', name: 'alice' }, hasLoggedIn: true });
  expect((await broker.send(metadata, 12, { topics: null }, client)).clusterId).toBe(clusterId);
});

test('a client that sends a request before its login is disconnected', async () => {
  const broker = await TestBroker.start({ properties });

  expect(broker.dispatch(metadata, 12, { topics: null }, connect())).toBe('close');
  expect(broker.lines.at(-1)).toContain('Set security.protocol=SASL_PLAINTEXT in the client');
});

test('only four logins wait for a broker that has not caught up, others are closed at their first request, and brokers pass', async () => {
  const broker = await TestBroker.start({ properties, isCaughtUp: false });

  const greet = (includePrivateApis = false) =>
    broker.dispatch(apiVersions, 3, { clientSoftwareName: 'a', clientSoftwareVersion: '1', includePrivateApis }, connect());

  const waiting = Array.from({ length: 4 }, () => greet());
  const others = [greet(), broker.dispatch(saslHandshake, 1, { mechanism: 'SCRAM-SHA-512' }, connect()), greet(true)];

  expect(await broker.done(Promise.all(others))).toEqual(['close', 'close', expect.any(Array)]);
  broker.catchUpGate.open();
  expect(await broker.done(Promise.all(waiting))).not.toContain('close');
});

test('without a controller, a login is closed at its first request, unless the settings have a user', async () => {
  const [withoutUsers, withUser] = [
    await TestBroker.start({ isCaughtUp: false }),
    await TestBroker.start({ properties, isCaughtUp: false }),
  ];
  const client = connect();

  expect(await withoutUsers.done(withoutUsers.dispatch(saslHandshake, 1, { mechanism: 'PLAIN' }, connect()))).toBe('close');
  await withUser.send(saslHandshake, 1, { mechanism: 'PLAIN' }, client);
  expect((await withUser.send(saslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0secret') }, client)).errorCode).toBe('NONE');
});
