import { Admin, Consumer, type MessagesStream, stringDeserializers } from '@platformatic/kafka';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { until } from '../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { fetchGroupOffsets } from './groups/group-offsets.ts';
import { closeGroupMember } from './node/platformatic-close.ts';

/** Consumer groups of the npm clients. Three members share twelve partitions while members join and leave and a broker crashes. */
const partitions = 12;
let cluster: ClusterUnderTest;

beforeAll(async () => {
  // Keep coordinators in place after a broker restart. The kafkajs admin client does not retry COORDINATOR_LOAD_IN_PROGRESS.
  cluster = await startClusterUnderTest({ 'auto.leader.rebalance.enable': 'false' });
});
afterAll(() => cluster?.stop());

const kafkaOf = () => new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });

/** Writes consecutive numbers, starting with `first`, to the partitions in turn. */
async function write(topic: string, first: number, count: number): Promise<void> {
  const producer = kafkaOf().producer({
    createPartitioner:
      () =>
      ({ message }) =>
        Number(message.key) % partitions,
  });
  await producer.connect();
  const messages = Array.from({ length: count }, (_, i) => ({ key: String(first + i), value: String(first + i) }));
  await producer.send({ topic, messages, acks: -1 });
  await producer.disconnect();
}

/** Remembers what each group member has read and which partitions it owns. */
class ReceivedRecords {
  readonly values = new Map<number, string[]>();
  readonly assignments = new Map<string, readonly number[]>();

  add(member: string, value: number): void {
    this.values.set(value, [...(this.values.get(value) ?? []), member]);
  }

  missing(upTo: number): number[] {
    return Array.from({ length: upTo }, (_, i) => i).filter((i) => !this.values.has(i));
  }

  /** True if each partition has exactly one owner, according to the group members. */
  get isShared(): boolean {
    const all = [...this.assignments.values()].flat().sort((a, b) => a - b);
    return all.length === partitions && all.every((partition, index) => partition === index);
  }
}

async function kafkajsMember(name: string, groupId: string, topic: string, seen: ReceivedRecords): Promise<kafkajs.Consumer> {
  const consumer = kafkaOf().consumer({ groupId, sessionTimeout: 6000, heartbeatInterval: 500, rebalanceTimeout: 10_000 });
  onTestFinished(() => consumer.disconnect());
  consumer.on('consumer.group_join', ({ payload }) => {
    seen.assignments.set(name, payload.memberAssignment[topic] ?? []);
  });
  consumer.on('consumer.rebalancing', () => void seen.assignments.delete(name));
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommitInterval: 200, eachMessage: async ({ message }) => seen.add(name, Number(message.value)) });
  return consumer;
}

async function fetchCommittedOffsets(groupId: string, topic: string): Promise<number> {
  const admin = kafkaOf().admin();
  await admin.connect();
  const offsets = await fetchGroupOffsets(admin, groupId, topic);
  await admin.disconnect();
  return offsets.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
}

test('G1, G2, G9: kafkajs members read all records while one leaves, one joins and a broker crashes', {
  timeout: 120_000,
}, async () => {
  const topic = await cluster.createTopic('group-kafkajs', partitions);
  const groupId = `${topic}-readers`;
  const seen = new ReceivedRecords();
  await write(topic, 0, 600);

  const members = await Promise.all(['a', 'b', 'c'].map((name) => kafkajsMember(name, groupId, topic, seen)));
  await until(() => seen.isShared && seen.missing(600).length === 0);
  await members[0]!.disconnect();
  seen.assignments.delete('a');
  await write(topic, 600, 600);
  await until(() => seen.isShared && seen.missing(1200).length === 0);
  members.push(await kafkajsMember('d', groupId, topic, seen));
  await until(() => seen.isShared && seen.assignments.size === 3);
  await until(async () => (await fetchCommittedOffsets(groupId, topic)) === 1200);

  if (cluster.brokers !== undefined) {
    await cluster.brokers.kill(2);
    await write(topic, 1200, 600);
    await until(() => seen.missing(1800).length === 0);
    cluster.brokers.startBroker(2);
    await cluster.brokers.waitUntilReady([2]);
  }
  await Promise.all(members.slice(1).map((member) => member.disconnect()));
  const before = [...seen.values].length;
  const late = new ReceivedRecords();
  const continued = await kafkajsMember('e', groupId, topic, late);
  await write(topic, before, 12);
  await until(() => late.values.size >= 12);
  await continued.disconnect();

  // The new member continues at the committed offsets, so it reads only the last twelve records.
  expect([...late.values.keys()].sort((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, i) => before + i));
});

async function platformaticMember(name: string, groupId: string, topic: string, seen: ReceivedRecords, protocol: 'classic' | 'consumer') {
  const consumer = new Consumer({
    clientId: name,
    groupId,
    bootstrapBrokers: cluster.bootstrap.split(','),
    deserializers: stringDeserializers,
    autocommit: 200,
    ...(protocol === 'classic'
      ? { sessionTimeout: 6000, heartbeatInterval: 500, rebalanceTimeout: 10_000 }
      : { groupProtocol: 'consumer' }),
  });
  const stop = () => closeGroupMember(consumer);
  onTestFinished(stop);
  const stream: MessagesStream<string, string, string, string> = await consumer.consume({
    topics: [topic],
    mode: 'committed',
    fallbackMode: 'earliest',
  });
  stream.on('data', ({ value }) => seen.add(name, Number(value)));
  stream.on('error', () => {});
  return { stop };
}

test.each(['classic', 'consumer'] as const)(
  'G9: @platformatic/kafka members with the %s protocol read a whole topic together, and continue from their committed offsets',
  {
    timeout: 90_000,
  },
  async (protocol) => {
    const topic = await cluster.createTopic(`group-platformatic-${protocol}`, partitions);
    const groupId = `${topic}-readers`;
    const seen = new ReceivedRecords();
    await write(topic, 0, 600);

    const members = await Promise.all(['a', 'b', 'c'].map((name) => platformaticMember(name, groupId, topic, seen, protocol)));
    await until(() => seen.missing(600).length === 0);
    await members[0]!.stop();
    await write(topic, 600, 600);
    await until(() => seen.missing(1200).length === 0);
    await until(async () => (await fetchCommittedOffsets(groupId, topic)) === 1200);
    await Promise.all(members.slice(1).map(({ stop }) => stop()));

    const late = new ReceivedRecords();
    const continued = await platformaticMember('d', groupId, topic, late, protocol);
    await write(topic, 1200, 12);
    await until(() => late.missing(1212).length === 1200);
    await continued.stop();
  },
);

test("G1, G9: this project's consume --group shares the partitions with a kafkajs member, which keeps reading", {
  timeout: 120_000,
}, async () => {
  const topic = await cluster.createTopic('group-mixed', partitions);
  const groupId = `${topic}-readers`;
  const seen = new ReceivedRecords();
  await write(topic, 0, 120);
  const member = await kafkajsMember('kafkajs', groupId, topic, seen);
  await until(() => seen.missing(120).length === 0);
  await until(async () => (await fetchCommittedOffsets(groupId, topic)) === 120);

  const ours = runMain(['consume', topic, `--bootstrap-server=${cluster.bootstrap.split(',')[0]}`, `--group=${groupId}`]);
  const printed = () => [...ours.output.matchAll(/^(\d+)\n/gm)].map(([, value]) => Number(value));
  const both = () => new Set([...seen.values.keys(), ...printed()]);
  await ours.untilError('to this consumer', 60_000);
  for (let next = 120; printed().length === 0 && next < 1200; next += 12) {
    await write(topic, next, 12);
    await until(() => both().size === next + 12, { details: () => `${both().size} of ${next + 12}\n${ours.errors}` });
  }
  expect(printed().length).toBeGreaterThan(0);
  // Records below the group's committed offset are not read again.
  expect(Math.min(...printed())).toBeGreaterThanOrEqual(120);

  const before = both().size;
  ours.signal('SIGINT');
  expect(await ours.ended).toBe(130);
  await write(topic, before, 12);
  await until(() => Array.from({ length: 12 }, (_, i) => before + i).every((value) => seen.values.has(value)));
  await member.disconnect();
});

test('@platformatic/kafka lists, describes and deletes groups', { timeout: 60_000 }, async () => {
  const topic = await cluster.createTopic('group-admin', partitions);
  const groupId = `${topic}-readers`;
  const seen = new ReceivedRecords();
  const member = await kafkajsMember('a', groupId, topic, seen);
  const admin = new Admin({ clientId: 'admin', bootstrapBrokers: cluster.bootstrap.split(',') });
  await until(() => seen.isShared);

  const listed = (await admin.listGroups()).get(groupId);
  const described = (await admin.describeGroups({ groups: [groupId] })).get(groupId);
  await member.disconnect();
  await admin.deleteGroups({ groups: [groupId] });
  const after = (await admin.listGroups()).get(groupId);
  await admin.close();

  expect(listed).toMatchObject({ state: 'Stable', protocolType: 'consumer' });
  expect(described).toMatchObject({ state: 'Stable', protocol: 'RoundRobinAssigner' });
  expect(described!.members.size).toBe(1);
  expect(after).toBeUndefined();
});
