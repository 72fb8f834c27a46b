import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { describeSettings, removeAcls, removeCredentials, scramMechanisms, toAclFilters } from '#admin';
import { Broker } from '#broker';
import {
  alterSettings,
  type Cluster,
  ClusterWithTimeouts,
  deleteRecordsBefore,
  findOffsetsOrThrow,
  latestTimestamp,
  scanTopic,
} from '#client';
import { startCluster } from '#embed';
import { createHttpListener } from '#http';
import { applyDescription, type Description, type InitOptions, readDescription } from '#init';
import { memoryDisk, nodePlatform, SystemRandom } from '#platform';
import { hasOtherPassword } from '#security';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { freePorts } from '../support/ports.ts';

let running: BrokersInProcess;
let cluster: BrokersInProcess['brokers'][number]['cluster'];
beforeAll(async () => {
  running = await BrokersInProcess.start(3, { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' });
  cluster = running.brokers[running.controller]!.cluster;
});
afterAll(() => running[Symbol.asyncDispose]());

/** Applies a description, and returns the warnings. */
async function apply(init: InitOptions, through: Cluster = cluster): Promise<string[]> {
  return applyParsed(parse(init), through);
}

const parse = (init: InitOptions) => readDescription(init, { disk: memoryDisk(), environment: {} });

async function applyParsed(description: Description, through: Cluster = cluster): Promise<string[]> {
  const warnings: string[] = [];
  await applyDescription(through, description, {
    random: new SystemRandom(),
    image: () => cluster.metadata,
    registry: () => expect.unreachable('A description without schemas needs no registry.'),
    warn: (message) => warnings.push(message),
  });
  return warnings;
}

async function endsOf(topic: string): Promise<bigint[]> {
  const partitions = cluster.metadata.topics.byName(topic)!.partitions.map(({ partition }) => ({ topic, partition }));
  return (await findOffsetsOrThrow(cluster, partitions, latestTimestamp)).map(({ offset }) => offset);
}

/** The values of all records, by partition and offset. */
async function valuesOf(name: string): Promise<string[][]> {
  const topic = cluster.metadata.topics.byName(name)!;
  const ranges = (await endsOf(name)).map((until, partition) => ({ topic, partition, from: 0n, until }));
  const values = ranges.map((): string[] => []);
  await scanTopic({ cluster, topic, isolation: 'read_uncommitted', note: () => {} })(ranges, (index, { offset, value }) => {
    values[index]![Number(offset)] = String(value);
  });
  return values;
}

const records = Array.from({ length: 60 }, (_, index) => `record ${index}`);
const inTwoPartitions = [0, 1].map((partition) => records.filter((_, index) => index % 2 === partition));
/** Each partition needs several batches. */
const seeded = { partitions: 2, config: { 'max.message.bytes': 300 }, records };

test('three brokers that apply the same description at the same time write each record once, and a repetition changes nothing', async () => {
  const init = { topics: { together: seeded }, users: { alice: 'a' }, acls: [{ user: 'alice', topic: 'together', producer: true }] };

  const warnings = await Promise.all(running.brokers.map((broker) => apply(init, broker.cluster)));
  const sent = new Set<string>();
  warnings.push(
    await apply(
      init,
      observed((api) => sent.add(api)),
    ),
  );

  expect(warnings.flat()).toEqual([]);
  expect(await valuesOf('together')).toEqual(inTwoPartitions);
  expect([...sent].sort()).toEqual(['DescribeConfigs', 'ListOffsets', 'Metadata']);
});

/** The cluster, with a function that is called before each request. */
function observed(before: (api: string) => void): Cluster {
  const wrapped = new ClusterWithTimeouts(cluster, cluster.retryTimeoutMs);
  wrapped.send = async (to, api, request, options) => {
    before(api.name);
    return cluster.send(to, api, request, options);
  };
  return wrapped;
}

test.each([0, 1, 5])('seeding that is interrupted after %i batches continues at the next start', async (batches) => {
  const name = `interrupted-${batches}`;
  let left = batches;
  const crashing = observed((api) => {
    if (api === 'Produce' && left-- <= 0) throw new Error('crash');
  });
  await expect(apply({ topics: { [name]: seeded } }, crashing)).rejects.toThrow('crash');
  expect((await valuesOf(name)).flat().length).toBeLessThan(records.length);

  expect(await apply({ topics: { [name]: seeded } })).toEqual([]);

  expect(await valuesOf(name)).toEqual(inTwoPartitions);
});

test('seed records do not return after they were deleted, or after the topic got more partitions', async () => {
  await apply({ topics: { expired: seeded } });
  await deleteRecordsBefore(
    cluster,
    [0, 1].map((partition) => ({ topic: 'expired', partition, offset: 30n })),
  );

  expect(await apply({ topics: { expired: seeded } })).toEqual([]);
  expect(await apply({ topics: { expired: { ...seeded, partitions: 3 } } })).toEqual([]);

  expect(await endsOf('expired')).toEqual([30n, 30n, 0n]);
});

test('a seed record can be added after an earlier one has become older than the retention', async () => {
  const written = [{ value: 'old', timestamp: Date.UTC(2020, 0) }, 'young'];
  await apply({ topics: { aged: { partitions: 1, config: { 'retention.ms': -1 }, records: written } } });
  await alterSettings(cluster, { kind: 'topic', name: 'aged' }, { 'retention.ms': null });
  await expect
    .poll(() => describeSettings(cluster, { kind: 'topic', name: 'aged' }))
    .not.toContainEqual(expect.objectContaining({ name: 'retention.ms', value: '-1' }));

  await apply({ topics: { aged: { records: [...written, 'added'] } } });

  expect(await valuesOf('aged')).toEqual([['old', 'young', 'added']]);
});

test('a topic that already has other records gets no seed records, and causes a warning', async () => {
  await apply({ topics: { used: { records: ['other'] } } });

  expect(await apply({ topics: { used: { records } } })).toEqual([expect.stringContaining('topics.used.records: not written')]);
  expect(await valuesOf('used')).toEqual([['other']]);
});

test('changed topic settings are applied, but changes that could lose data, and changed passwords, only cause warnings', async () => {
  await apply({ topics: { changed: { partitions: 2, config: { 'retention.ms': -1, 'segment.ms': 70_000 } } }, users: { bob: 'new' } });

  const config = { 'retention.ms': 5000, 'cleanup.policy': 'compact', 'max.message.bytes': 5000 };
  const warnings = await apply({ topics: { changed: { partitions: 1, replicationFactor: 1, config } }, users: { bob: 'leaked' } });

  expect(warnings.map((warning) => warning.split(/[,.] /)[0])).toEqual([
    'topics.changed.partitions=1: the topic keeps its 2 partitions',
    'topics.changed.replicationFactor=1: the topic keeps its 3 replicas',
    'topics.changed.config.cleanup.policy="compact": the topic keeps delete',
    'topics.changed.config.retention.ms="5000": the topic keeps -1',
    'users.bob: the user exists and keeps another password',
  ]);
  const own = (await describeSettings(cluster, { kind: 'topic', name: 'changed' })).filter(({ source }) => source === 'topic');
  expect(own.map(({ name, value }) => `${name}=${value}`)).toEqual(['max.message.bytes=5000', 'retention.ms=-1', 'segment.ms=70000']);
  expect(await hasOtherPassword(cluster.metadata.scramCredentials, 'bob', 'new')).toBe(false);
});

test('a user can have a password for each mechanism, and a second start does not warn about it', async () => {
  const parsed = parse({ users: { dora: 'long' } });
  const passwordsByMechanism = new Map([['SCRAM-SHA-256', 'short']] as const);
  const description = { ...parsed, users: [{ ...parsed.users[0]!, passwordsByMechanism }] };

  expect([...(await applyParsed(description)), ...(await applyParsed(description))]).toEqual([]);

  const { scramCredentials } = cluster.metadata;
  expect(scramCredentials.of('dora')!.size).toBe(2);
  expect(await hasOtherPassword(scramCredentials, 'dora', 'short', ['SCRAM-SHA-256'])).toBe(false);
  expect(await hasOtherPassword(scramCredentials, 'dora', 'long', ['SCRAM-SHA-512'])).toBe(false);
});

test('a removed user or mechanism stays removed, and a user who is declared later is added', async () => {
  await apply({ users: { gone: 'leaked', half: 'h' } });
  for (const mechanism of scramMechanisms) await removeCredentials(cluster, [{ name: 'gone', mechanism }]);
  await removeCredentials(cluster, [{ name: 'half', mechanism: 'SCRAM-SHA-256' }]);

  const warnings = await apply({ users: { gone: 'leaked', half: 'h', later: 'l' } });

  expect(warnings).toEqual([expect.stringMatching(/^users.gone: the user was removed.*user add gone/)]);
  expect(['gone', 'half', 'later'].map((name) => cluster.metadata.scramCredentials.of(name)?.size)).toEqual([undefined, 1, 2]);
});

test("if a broker crashes after storing one of a user's two SCRAM credentials, the next start adds the other credential", async () => {
  let left = 1;
  const crashing = observed((api) => {
    if (api === 'AlterUserScramCredentials' && left-- <= 0) throw new Error('crash');
  });
  await expect(apply({ users: { erin: 'e' } }, crashing)).rejects.toThrow('crash');

  expect(await apply({ users: { erin: 'e' } })).toEqual([]);
  expect(cluster.metadata.scramCredentials.of('erin')!.size).toBe(2);
});

test('init adds a newly declared ACL, but restores a removed ACL only after the user has unset cluster.init.acls', async () => {
  const aclOf = (topic: string) => ({ user: 'User:fred', topic, allow: 'read' as const });
  const topics = () =>
    cluster.metadata.acls.all().flatMap(({ principal, resourceName }) => (principal === 'User:fred' ? resourceName : []));
  await apply({ acls: [aclOf('revoked')] });
  await removeAcls(cluster, toAclFilters({ users: ['fred'] }, { withPatterns: false }));
  const later = { acls: [aclOf('revoked'), aclOf('later')] };

  expect(await apply(later)).toEqual([expect.stringMatching(/read topic revoked.*config unset broker default cluster.init.acls/)]);
  expect(topics()).toEqual(['later']);

  await alterSettings(cluster, { kind: 'broker', name: '' }, { 'cluster.init.acls': null });
  expect(await apply(later)).toEqual([]);
  expect(topics().sort()).toEqual(['later', 'revoked']);
});

test('declared ACLs that do not fit into cluster.init.acls are still added, with a warning', async () => {
  const topic = Array.from({ length: 4000 }, (_, index) => `many-${index}`);

  expect(await apply({ acls: [{ user: 'User:gina', topic, allow: 'read' }] })).toEqual([
    expect.stringContaining('cluster.init.acls is full'),
  ]);
  expect(cluster.metadata.acls.size).toBeGreaterThanOrEqual(4000);
});

test("the reset of an embedded cluster keeps the min.insync.replicas that was set in the cluster's options", async () => {
  await using embedded = await startCluster({ config: { 'min.insync.replicas': 3 } });

  await embedded.reset();

  expect(await (await fetch(`${embedded.httpUrl}/v1/cluster/config`)).text()).toMatch(/"min.insync.replicas","value":"3"/);
});

test('a client that logs in before the initial users exist is told to retry, and not that its password is wrong', async () => {
  const [port] = (await freePorts(1)) as [number];
  const platform = { ...nodePlatform(), disk: memoryDisk() };
  const properties = new Map([['listener.security.protocol.map', 'CLIENTS:SASL_PLAINTEXT']]);
  const broker = await Broker.start({
    platform,
    awaitsInit: true,
    config: { nodeId: 1, port, listenerName: 'CLIENTS', peers: [], directory: '/memory', properties },
    http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
  });
  onTestFinished(() => broker.stop());
  await broker.whenRunning();
  const logIn = async () =>
    (await fetch(`http://localhost:${port}/v1/topics`, { headers: { authorization: `Basic ${btoa('a:b')}` } })).status;

  expect(await logIn()).toBe(503);
  broker.admitClients();
  expect(await logIn()).toBe(401);
});

test('an init file cannot lock out the last admin', async () => {
  const user = 'User:last';
  await apply({ acls: [{ user, cluster: true, allow: 'alter' }] });

  await expect(apply({ acls: [{ user: '*', cluster: true, deny: 'all' }] })).rejects.toThrow(
    'acls: this change would leave no known admin',
  );
});

test('no declared topic is created if the cluster rejects any of the declared topics', async () => {
  await expect(apply({ topics: { fine: 1, wide: { replicationFactor: 4 } } })).rejects.toThrow('topics.wide: cannot create the topic: ');

  expect(cluster.metadata.topics.byName('fine')).toBeUndefined();
});

test('if a producer connects while an embedded cluster is starting, its record is appended after the seed records', async () => {
  const [port] = await freePorts(3);
  const retry = { retries: 10_000, initialRetryTime: 1, maxRetryTime: 2 };
  const producer = new Kafka({ brokers: [`127.0.0.1:${port}`], logLevel: logLevel.NOTHING, retry }).producer({ retry });
  const sending = producer.connect().then(() => producer.send({ topic: 'orders', messages: [{ value: 'early' }] }));
  // One batch for each record gives the client time to connect.
  const orders = { config: { 'max.message.bytes': 100 }, records: Array.from({ length: 200 }, () => 'seed') };

  await using _ = await startCluster({ brokers: 3, port: port!, topics: { orders } });

  expect(await sending.finally(() => producer.disconnect())).toMatchObject([{ baseOffset: '200' }]);
});
