import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runSuccessfully } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from '../cluster-under-test.ts';
import { KafkaTools } from '../kafka-tools.ts';
import {
  findCommitsAboveUnreadRecords,
  findPartitionsWithTwoOwners,
  findStartsBelowCommittedOffset,
  findUndeliveredValues,
} from './checks.ts';
import { ClientGroup, partitions } from './client-group.ts';
import { memberPrograms } from './programs.ts';

const [eager, cooperative, consumerProtocol] = memberPrograms['Java']!;

describe.runIf(consumerProtocol !== undefined)("consumer groups of Apache Kafka's Java client", () => {
  let cluster: ClusterUnderTest;
  let tools: KafkaTools;
  let producer: kafkajs.Producer;
  const clientGroups: ClientGroup[] = [];
  beforeAll(async () => {
    tools = new KafkaTools();
    cluster = await startClusterUnderTest();
    const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
    producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    await producer.connect();
  });
  afterAll(async () => {
    await Promise.all(clientGroups.flatMap(({ members }) => members.map((member) => member.kill())));
    await producer?.disconnect();
    tools?.stop();
    await cluster?.stop();
  });

  async function clientGroupOf(name: string): Promise<ClientGroup> {
    const topic = await cluster.createTopic(name, partitions);
    const clientGroup = new ClientGroup(eager!, { bootstrap: cluster.bootstrap, topic, group: `${topic}-readers` });
    clientGroups.push(clientGroup);
    return clientGroup;
  }

  test('a consumer group changes from the classic to the consumer protocol and back while its members read', {
    timeout: 240_000,
  }, async () => {
    const clientGroup = await clientGroupOf('group-migration');
    const there = ['--bootstrap-server', cluster.bootstrap];
    const isOfType = async (type: string) =>
      new RegExp(`${clientGroup.group}\\s+${type}`).test(await tools.succeed('consumerGroups', [...there, '--list', '--type']));
    const readMore = async () => {
      await clientGroup.write(producer, 10);
      await clientGroup.waitUntilAllRead();
    };
    clientGroup.join(2, cooperative);
    await readMore();

    clientGroup.join(1, consumerProtocol);
    await until(() => isOfType('Consumer'));
    await clientGroup.waitUntilShared(3);
    await readMore();
    await Promise.all(clientGroup.members.slice(0, 2).map((member) => member.stop()));
    await clientGroup.waitUntilShared(1);
    await readMore();
    clientGroup.join(1, cooperative);
    await clientGroup.waitUntilShared(2);
    await readMore();
    await clientGroup.members[2]!.stop();
    await until(() => isOfType('Classic'));
    await clientGroup.waitUntilShared(1);
    await readMore();

    for (const check of [findPartitionsWithTwoOwners, findCommitsAboveUnreadRecords, findStartsBelowCommittedOffset])
      expect(check(clientGroup.events), check.name).toEqual([]);
    expect(findUndeliveredValues(clientGroup.events, clientGroup.values)).toEqual([]);
  });

  test.runIf(process.env['CLIENTS_BOOTSTRAP'] === undefined)(
    "Apache Kafka's dump-log decodes our __consumer_offsets records",
    { timeout: 120_000 },
    async () => {
      const clientGroup = await clientGroupOf('group-dump');
      await clientGroup.write(producer, 10);
      clientGroup.join(1);
      await clientGroup.waitUntilAllRead();
      await clientGroup.members[0]!.stop();

      const commit = `{"type":"1","data":{"group":"${clientGroup.group}","topic":"${clientGroup.topic}","partition":7}}`;
      let dumped = '';
      // Small batches are durable in the journal, and reach their log file a little later.
      await until(async () => {
        const found = await runSuccessfully('find', [cluster.brokers!.directory, '-path', '*__consumer_offsets*.log', '-size', '+0']);
        const files = found.trim().split('\n').filter(Boolean);
        if (files.length > 0) dumped = await tools.succeed('dumpLog', ['--offsets-decoder', '--print-data-log', '--files', files.join()]);
        return dumped.includes(commit);
      });

      expect(dumped).toMatch(/"version":"[34]","data":\{"offset":10,"leaderEpoch":0,"metadata":""/);
      expect(dumped).toContain(`{"type":"2","data":{"group":"${clientGroup.group}"}}`);
      expect(dumped).toMatch(/"protocolType":"consumer","generation":1,"protocol":"range"/);
      expect(dumped).not.toMatch(/corrupt|mismatch/i);
    },
  );
});
