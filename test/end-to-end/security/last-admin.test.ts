/** Our routes refuse changes that lock out the last admin, and entries that cannot work. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { addAcls, removeCredentials, setPassword } from '#admin';
import { RemoteCluster } from '#client';
import { type ClusterOptions, startCluster } from '#embed';
import { nodePlatform, silentLogger } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { type Acl, createScramUpsertion, scramClient, toAclCreation } from '#security';
import { BrokerClient } from '#transport';

vi.setConfig({ testTimeout: 60_000 });

const users = { root: 'secret', ops: 'secret', bob: 'secret' };
const adminAcl = (user: string) => ({ user, cluster: true, allow: 'all' }) as const;
const denyAll = { resourceType: 'cluster', principal: '*', operation: 'alter', permission: 'deny' };
const refused = { status: 400, code: 'POLICY_VIOLATION', detail: expect.stringContaining('no known admin') };
const onlyPasswords = { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512' };

async function start(acls: NonNullable<ClusterOptions['security']>['acls'], config: Record<string, string> = onlyPasswords) {
  const cluster = await startCluster({ config, security: { tls: false, users, ...(acls && { acls }) } });
  const { clock, network, random } = nodePlatform();
  const sasl = scramClient({ mechanism: 'SCRAM-SHA-512', user: 'root', password: 'secret', random });
  const client = new BrokerClient({ network, clock, log: silentLogger, clientId: 'test', sasl });
  onTestFinished(async () => {
    client.close();
    await cluster.close();
  });
  const { hostname: host, port } = new URL(cluster.httpUrl);
  const asRoot = new RemoteCluster({ client, clock, bootstrap: [{ host, port: Number(port) }], retryTimeoutMs: 10_000 });
  const send = async (user: string, method: string, path: string, body?: object, mechanism: 'PLAIN' | 'OAUTHBEARER' = 'PLAIN') => {
    const headers = { authorization: cluster.clientSettings(user, { mechanism }).http.authorization!, 'content-type': 'application/json' };
    const response = await fetch(cluster.httpUrl + path, { method, headers, ...(body && { body: JSON.stringify(body) }) });
    return { ...(response.status === 204 ? {} : ((await response.json()) as object)), status: response.status };
  };
  return { cluster, asRoot, random, send };
}

test('the only admin by ACL keeps its user, its ACL and its rights, and the test library can still replace them', async () => {
  const { cluster, send } = await start([adminAcl('root'), adminAcl('User:removed')]);

  expect(await send('root', 'DELETE', '/v1/users/root')).toMatchObject(refused);
  expect(await send('root', 'DELETE', '/v1/acls?user=root')).toMatchObject(refused);
  expect(await send('root', 'POST', '/v1/acls', { acls: [denyAll] })).toMatchObject(refused);

  expect(await send('root', 'POST', '/v1/acls', { acls: [{ ...denyAll, host: '10.0.0.0/8' }] })).toMatchObject({ status: 201 });
  expect(await send('root', 'DELETE', '/v1/users/bob')).toMatchObject({ status: 204 });
  await cluster.setAcls([{ user: '*', cluster: true, deny: 'all' }]);
  expect(await send('root', 'GET', '/v1/users')).toMatchObject({ status: 403 });
});

test('the only super user can leave after it has made another admin, who then cannot', async () => {
  const { send } = await start([], { ...onlyPasswords, 'super.users': 'User:root' });
  expect(await send('root', 'DELETE', '/v1/users/root')).toMatchObject(refused);

  await send('root', 'POST', '/v1/acls', { acls: [{ resourceType: 'cluster', principal: 'ops', operation: 'alter' }] });

  expect(await send('root', 'DELETE', '/v1/acls?user=nobody')).toMatchObject({ status: 200 });
  expect(await send('ops', 'DELETE', '/v1/users/root')).toMatchObject({ status: 204 });
  expect(await send('ops', 'DELETE', '/v1/users/ops')).toMatchObject(refused);
  expect(await send('ops', 'DELETE', '/v1/acls?cluster=true')).toMatchObject(refused);
});

test('without an authorizer, each user is an admin, and the last one stays', async () => {
  const { send } = await start(undefined);

  for (const user of ['bob', 'ops']) expect(await send(user, 'DELETE', `/v1/users/${user}`)).toMatchObject({ status: 204 });

  expect(await send('root', 'DELETE', '/v1/users/root')).toMatchObject(refused);
});

test('the last password may go if an admin has a token', async () => {
  const other = await start([adminAcl('root'), adminAcl('User:idp|ops')], {});
  const same = await start([adminAcl('root')], {});

  expect(await other.send('root', 'DELETE', '/v1/acls?user=root')).toMatchObject({ status: 200 });
  expect(await same.send('root', 'DELETE', '/v1/users/root')).toMatchObject(refused);
  expect(await same.send('root', 'DELETE', '/v1/users/root', undefined, 'OAUTHBEARER')).toMatchObject({ status: 204 });
});

test('the last password may go if an admin has a certificate', async () => {
  const { asRoot } = await start([adminAcl('root'), adminAcl('User:CN=ops,O=Example')]);
  const credentials = ['SCRAM-SHA-256', 'SCRAM-SHA-512'].map((mechanism) => ({ name: 'root', mechanism }));

  await expect(removeCredentials(asRoot, credentials, { user: 'root' })).rejects.toThrow('no known admin');
  // A command that logs in with a certificate knows no user name.
  await expect(removeCredentials(asRoot, credentials, {})).resolves.toBeUndefined();
});

test('the only admin keeps the only mechanism that the brokers accept', async () => {
  const config = { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512', 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512' };
  const jaas = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="b";';
  const { asRoot, send } = await start([adminAcl('root')], {
    ...config,
    'listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config': jaas,
  });
  const remove = (mechanism: string) => removeCredentials(asRoot, [{ name: 'root', mechanism }], { user: 'root' });

  expect(await send('root', 'PUT', '/v1/users/root', { password: 'new', mechanisms: ['SCRAM-SHA-256'] })).toMatchObject(refused);
  await expect(remove('SCRAM-SHA-512')).rejects.toThrow('no known admin');
  await expect(remove('SCRAM-SHA-256')).resolves.toBeUndefined();
});

test('HTTP refuses users and ACLs that cannot work, but manages those that another tool has created', async () => {
  const { asRoot, random, send } = await start([adminAcl('root')]);
  const acl = { resourceType: 'topic', patternType: 'literal', principal: 'User:bob', host: '*', operation: 'read', permission: 'deny' };
  const names = ['a, b', '*-events', 'orders-*'];
  const useless = names.map((resourceName) => ({ ...acl, resourceName }) as Acl);
  const invalid = { status: 400, code: 'INVALID_REQUEST' };
  for (const each of useless) expect(await send('root', 'POST', '/v1/acls', { acls: [each] })).toMatchObject(invalid);
  for (const user of ['bob ', 'svc:app', ' '])
    expect(await send('root', 'PUT', `/v1/users/${encodeURIComponent(user)}`, { password: 'x' })).toMatchObject(invalid);
  await expect(addAcls(asRoot, useless)).rejects.toThrow(
    'topic "a, b": this is a list, not the name of one topic. Create one ACL for each',
  );

  const old = { user: 'svc:app', password: 'x', iterations: 4096 };
  const upsertion = await createScramUpsertion({ ...old, mechanism: 'SCRAM-SHA-512', salt: random.bytes(16) });
  await asRoot.send('anyone', alterUserScramCredentials, { deletions: [], upsertions: [upsertion] });
  await asRoot.send('anyone', createAcls, { creations: useless.map(toAclCreation) });

  await setPassword(asRoot, { ...old, mechanisms: ['SCRAM-SHA-512'], random });
  expect(await send('root', 'DELETE', '/v1/users/svc%3Aapp')).toMatchObject({ status: 204 });
  for (const [index, name] of names.entries())
    expect(await send('root', 'DELETE', `/v1/acls?topic=${encodeURIComponent(name)}`)).toMatchObject({ acls: [useless[index]] });
});
