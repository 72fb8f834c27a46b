/** What a client may send to a broker with the documented minimum of memory, and what its waiting requests hold. */
import kafkajs from 'kafkajs';
import { expect, onTestFinished, test } from 'vitest';
import { Broker } from '#broker';
import { memoryDisk } from '#platform';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { recordingLogger } from '#transport/testing.ts';
import { hangTimeoutMs, until } from '../../support/until.ts';
import { createClient, host, platform } from './broker-fixtures.ts';

const MiB = 1024 * 1024;

async function start(memoryBytes = 192 * MiB) {
  const { log, lines } = recordingLogger();
  const settings = {
    'memory.max.bytes': String(memoryBytes),
    'group.initial.rebalance.delay.ms': '0',
    'offsets.topic.num.partitions': '1',
  };
  const broker = await Broker.start({
    platform: { ...platform, log, disk: memoryDisk() },
    config: { nodeId: 1, port: 0, hosts: [host], peers: [], directory: '/data', properties: new Map(Object.entries(settings)) },
  });
  onTestFinished(() => broker.stop());
  await broker.whenReady(hangTimeoutMs);
  const kafka = new kafkajs.Kafka({ brokers: [`${host}:${broker.port}`], logLevel: kafkajs.logLevel.NOTHING });
  const [admin, producer] = [kafka.admin(), kafka.producer()];
  await admin.createTopics({ topics: [{ topic: 'imports', numPartitions: 12 }] });
  await admin.describeGroups(['group']);
  await producer.connect();
  onTestFinished(async () => void (await Promise.all([admin.disconnect(), producer.disconnect()])));
  /** Writes 1 MB to each of the first partitions, in one request. */
  const write = (megabytes: number) =>
    producer.send({
      topic: 'imports',
      messages: Array.from({ length: megabytes }, (_, partition) => ({ partition, value: Buffer.alloc(1e6) })),
    });
  return { address: { host, port: broker.port }, memory: broker.telemetry.services.memory, lines, write };
}

test('a Produce request that exceeds the memory limit fails, later requests succeed, and the log suggests a sufficient limit', async () => {
  const { write, lines } = await start();

  await expect(write(12)).rejects.toMatchObject({ type: 'MESSAGE_TOO_LARGE' });
  expect(await write(10)).toHaveLength(10);

  const [, advised] = /raise memory\.max\.bytes.* to (\d+)/.exec(lines.join('\n'))!;
  expect(await (await start(Number(advised))).write(12)).toHaveLength(12);
});

test('if a request has too many array elements to fit in memory, its connection is closed, and the log names the setting', async () => {
  const { address, lines } = await start();
  const fetchFrom = (count: number) => {
    const partitions = Array.from({ length: count }, (_, partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1 }));
    return createClient().send(
      address,
      fetch,
      { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'missing', partitions }] },
      { maxVersion: 12 },
    );
  };

  expect((await fetchFrom(10_000)).responses[0]!.partitions).toHaveLength(10_000);
  await expect(fetchFrom(99_000)).rejects.toThrow('closed');

  expect(lines.join('\n')).toMatch(/more than 10666 list elements\. Split the request, or raise memory\.max\.bytes/);
});

test('small requests that wait are charged, and long polls end early when these have used up their memory', async () => {
  const { address, memory, write } = await start();
  const poll = (count: number) => {
    const partitions = Array.from({ length: count }, (_, partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1 }));
    return createClient().send(
      address,
      fetch,
      { maxWaitMs: 600_000, minBytes: 1, topics: [{ topic: 'empty', partitions }] },
      { maxVersion: 12 },
    );
  };
  await createClient().send(address, createTopics, {
    topics: [{ name: 'empty', numPartitions: 200, replicationFactor: 1, assignments: [], configs: [] }],
  });
  poll(1).catch(() => {});
  await until(() => memory.waiting.usedBytes > 0);

  const polls = Array.from({ length: 100 }, () => poll(200));

  expect((await Promise.any(polls)).responses[0]!.partitions[0]!.errorCode).toBe('NONE');
  expect(await write(1)).toHaveLength(1);
});

test('Fetch, JoinGroup and SyncGroup requests use none of the request memory while they wait', async () => {
  const { address, memory, write } = await start();
  const protocols = Array.from({ length: 1_000 }, (_, index) => ({ name: `protocol-${index}`, metadata: Buffer.alloc(100) }));
  const group = { groupId: 'group', protocolType: 'test', sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000, protocols };
  const join = (memberId = '') => createClient().send(address, joinGroup, { ...group, memberId }, { maxVersion: 3 });
  const holdsNothing = () => memory.requests.usedBytes + memory.decoded.usedBytes === 0;
  /** Waits until the broker has received a request and has given its memory back, while it has no response. */
  const expectToWait = async (response: Promise<unknown>) => {
    let hasEnded = false;
    void response.catch(() => {}).then(() => (hasEnded = true));
    await write(1);
    await write(1);
    await until(holdsNothing, { forMs: 10_000 });
    expect(hasEnded).toBe(false);
  };
  const leader = await join();

  const joining = join();
  await expectToWait(joining);
  await join(leader.memberId);
  const { memberId, generationId } = await joining;
  const assignments = protocols.map(({ name, metadata }) => ({ memberId: name, assignment: metadata }));
  await expectToWait(createClient().send(address, syncGroup, { groupId: 'group', generationId, memberId, assignments }, { maxVersion: 3 }));
  const topics = [{ topic: 'imports', partitions: [{ partition: 11, fetchOffset: 0n, partitionMaxBytes: 1 }] }];
  await expectToWait(createClient().send(address, fetch, { maxWaitMs: 20_000, minBytes: 1, topics }, { maxVersion: 12 }));
});
