import { expect, test } from 'vitest';
import { createDelegationToken } from '#protocol/apis/create-delegation-token.ts';
import { describeDelegationToken } from '#protocol/apis/describe-delegation-token.ts';
import { expireDelegationToken } from '#protocol/apis/expire-delegation-token.ts';
import { renewDelegationToken } from '#protocol/apis/renew-delegation-token.ts';
import { FakeClient, TestBroker } from '../../testing.ts';

// Apache Kafka 4.4.0 without delegation.token.secret.key returns the same errors.

function clientOf(name: string): FakeClient {
  const client = new FakeClient();
  client.principal = { type: 'User', name };
  return client;
}

test.each([
  { name: 'ANONYMOUS', expected: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED' },
  { name: 'alice', expected: 'DELEGATION_TOKEN_AUTH_DISABLED' },
])('delegation token requests of User:$name return $expected', async ({ name, expected }) => {
  const broker = await TestBroker.start();
  const client = clientOf(name);
  const hmac = Buffer.from('a');

  const responses = [
    await broker.send(
      createDelegationToken,
      3,
      { renewers: [], maxLifetimeMs: -1n, ownerPrincipalType: null, ownerPrincipalName: null },
      client,
    ),
    await broker.send(renewDelegationToken, 2, { hmac, renewPeriodMs: -1n }, client),
    await broker.send(expireDelegationToken, 2, { hmac, expiryTimePeriodMs: -1n }, client),
    await broker.send(describeDelegationToken, 3, { owners: null }, client),
  ];

  expect(responses.map(({ errorCode }) => errorCode)).toEqual(responses.map(() => expected));
});

test('creating a delegation token for another user needs CREATE_TOKENS on this user', async () => {
  const broker = await TestBroker.start({
    properties: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users': 'User:admin' },
  });
  const request = { renewers: [], maxLifetimeMs: -1n, ownerPrincipalType: 'User', ownerPrincipalName: 'bob' };
  const create = async (name: string) => (await broker.send(createDelegationToken, 3, request, clientOf(name))).errorCode;

  expect(await create('alice')).toBe('DELEGATION_TOKEN_AUTHORIZATION_FAILED');
  expect(await create('bob')).toBe('DELEGATION_TOKEN_AUTH_DISABLED');
  expect(await create('admin')).toBe('DELEGATION_TOKEN_AUTH_DISABLED');
});
