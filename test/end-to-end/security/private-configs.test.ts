/** A client needs ALTER on the cluster to change the private state that the cluster keeps in configs. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { describeSettings } from '#admin';
import { alterSettings, createTopic } from '#client';
import { brokerConfigs, configResourceCodes, isPrivateConfig, topicConfigs } from '#metadata';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { aclOperationCodes, aclPatternTypeCodes, aclPermissionCodes, aclResourceTypeCodes, clusterResourceName } from '#protocol';
import { alterConfigs } from '#protocol/apis/alter-configs.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { configOperationCodes, incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { BrokerClient } from '#transport';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

const owners = { broker: '', topic: 'orders' };
const marks = { 'cleanup.policy': 'compact', 'schema.registry.managed': 'true', 'restore.in.progress': 'first' };
const denied = 'CLUSTER_AUTHORIZATION_FAILED';
const privateConfigs = [
  ...[...brokerConfigs.keys()].map((name) => ({ resource: 'broker', name }) as const),
  ...[...topicConfigs.keys()].map((name) => ({ resource: 'topic', name }) as const),
].filter(({ resource, name }) => isPrivateConfig(resource, name));

let cluster: BrokersInProcess;
const client = new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'test' });
/** Sends requests with the rights of a broker. */
const admin = () => cluster.brokers[0]!.cluster;

async function allow(operation: 'alter' | 'alter-configs' | 'create', type: 'cluster' | 'topic'): Promise<void> {
  const acl = {
    resourceType: aclResourceTypeCodes[type],
    resourceName: type === 'cluster' ? clusterResourceName : '*',
    resourcePatternType: aclPatternTypeCodes.literal,
    principal: 'User:ANONYMOUS',
    host: '*',
    operation: aclOperationCodes[operation],
    permissionType: aclPermissionCodes.allow,
  };
  await admin().send('anyone', createAcls, { creations: [acl] });
}

beforeAll(async () => {
  cluster = await BrokersInProcess.start(2, { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' });
  await createTopic(admin(), { name: 'orders', partitions: 1, replicationFactor: 1, settings: marks });
  await alterSettings(admin(), { kind: 'broker', name: '' }, { 'cluster.init.users': 'hash' });
  await allow('alter-configs', 'cluster');
  await allow('alter-configs', 'topic');
  await allow('create', 'topic');
}, 60_000);
afterAll(async () => {
  client.close();
  await cluster?.[Symbol.asyncDispose]();
});

const addressOf = (index: number) => ({ host: 'localhost', port: cluster.brokers[index]!.port });
const resourceOf = (resource: keyof typeof owners) => ({ resourceType: configResourceCodes[resource], resourceName: owners[resource] });

async function stored(kind: keyof typeof owners) {
  const settings = await describeSettings(admin(), { kind, name: owners[kind] });
  return Object.fromEntries(settings.map(({ name, value }) => [name, value]));
}

async function change(index: number, resource: keyof typeof owners, name: string, configOperation: number) {
  const resources = [{ ...resourceOf(resource), configs: [{ name, configOperation, value: 'false' }] }];
  return (await client.send(addressOf(index), incrementalAlterConfigs, { resources, validateOnly: false })).responses[0]!.errorCode;
}

async function replace(index: number, resource: keyof typeof owners, values: Record<string, string>) {
  const resources = [{ ...resourceOf(resource), configs: Object.entries(values).map(([name, value]) => ({ name, value })) }];
  return (await client.send(addressOf(index), alterConfigs, { resources, validateOnly: false })).responses[0]!.errorCode;
}

test('the configs that the cluster writes for itself are private', () => {
  const own = [...brokerConfigs.keys()].filter((name) => /^cluster\.(init|goal)\./.test(name));

  expect(privateConfigs.map(({ name }) => name).sort()).toEqual(
    [...own, 'bucket.ownership', 'cluster.super.users', 'restore.in.progress', 'schema.registry.managed'].sort(),
  );
});

// One of the two brokers forwards requests to the controller.
describe.each([0, 1])('without ALTER on the cluster, through the broker with index %i', (index) => {
  test.each(privateConfigs)('no request changes $name', async ({ resource, name }) => {
    const path = resource === 'broker' ? '/v1/cluster/config' : '/v1/topics/orders/config';

    for (const operation of Object.values(configOperationCodes)) expect(await change(index, resource, name, operation)).toBe(denied);
    expect(await replace(index, resource, { [name]: 'false' })).toBe(denied);
    const response = await fetch(cluster.url(index, path), { method: 'PATCH', body: JSON.stringify({ [name]: null }) });
    expect(await response.json()).toMatchObject({ status: 403, code: denied });
  });

  test('AlterConfigs keeps private configs that it omits, and may repeat their values', async () => {
    expect(await replace(index, 'topic', { 'cleanup.policy': 'compact' })).toBe('NONE');
    expect(await stored('topic')).toMatchObject(marks);

    expect(await replace(index, 'topic', { ...marks, 'retention.ms': '5' })).toBe('NONE');
    expect(await stored('topic')).toMatchObject({ ...marks, 'retention.ms': '5' });
  });

  test('CreateTopics refuses only the topic with a private config', async () => {
    const topicOf = (name: string, configs: object) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    });
    const request = { topics: [topicOf('plain', {}), topicOf('marked', marks)], timeoutMs: 10_000, validateOnly: true };

    const { topics } = await client.send(addressOf(index), createTopics, request);

    expect(topics.map(({ name, errorCode }) => `${name} ${errorCode}`)).toEqual(['plain NONE', `marked ${denied}`]);
  });
});

test('a client with ALTER on the cluster can remove a private config', async () => {
  expect(await stored('broker')).toMatchObject({ 'cluster.init.users': 'hash' });
  await allow('alter', 'cluster');

  expect(await change(1, 'broker', 'cluster.init.users', configOperationCodes.delete)).toBe('NONE');
  expect(await stored('broker')).not.toMatchObject({ 'cluster.init.users': 'hash' });
});

test('on an open cluster, only brokers can record the super users', { timeout: 60_000 }, async () => {
  await using open = await BrokersInProcess.start(2, {});

  for (const [index, broker] of open.brokers.entries()) {
    const body = JSON.stringify({ 'cluster.super.users': 'User:eve' });
    const response = await fetch(open.url(index, '/v1/cluster/config'), { method: 'PATCH', body });
    expect(await response.json()).toMatchObject({ status: 403, code: denied });

    await alterSettings(broker.cluster, { kind: 'broker', name: '' }, { 'cluster.super.users': `User:admin-${index}` });
    expect(broker.cluster.metadata.configs.of('broker', '').get('cluster.super.users')).toBe(`User:admin-${index}`);
  }
});
