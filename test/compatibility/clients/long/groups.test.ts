import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { until } from '../../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from '../cluster-under-test.ts';
import {
  findCommitsAboveUnreadRecords,
  findDecreasingCommits,
  findPartitionsWithTwoOwners,
  findStartsBelowCommittedOffset,
  findUndeliveredValues,
} from '../groups/checks.ts';
import { ClientGroup, observerName, partitions } from '../groups/client-group.ts';
import { memberPrograms } from '../groups/programs.ts';

/**
 * Each client has its own consumer group, in which three members share twelve partitions. First, a member is killed and a new member joins.
 * Then a broker is killed that is the group coordinator and also leads a third of the partitions. The clients of one entry in
 * `memberPrograms` run at the same time.
 */
describe.each(Object.entries(memberPrograms))('consumer groups of clients for %s', (_, programs) => {
  let cluster: ClusterUnderTest;
  let client: KafkaClient;
  let clientGroups: ClientGroup[] = [];
  let isOver = false;
  let looking: Promise<void> | undefined;

  beforeAll(async () => {
    // With the consumer protocol, the broker sets the session timeout. Use the value that members with the classic protocol request.
    cluster = await startClusterUnderTest({
      'group.consumer.min.session.timeout.ms': 10_000,
      'group.consumer.min.heartbeat.interval.ms': 1000,
      'group.consumer.session.timeout.ms': 10_000,
      'group.consumer.heartbeat.interval.ms': 1000,
    });
    client = new KafkaClient(cluster.bootstrap);
    const kafka = new kafkajs.Kafka({
      brokers: cluster.bootstrap.split(','),
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 30, maxRetryTime: 500 },
    });
    const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    const admin = kafka.admin();
    await Promise.all([producer.connect(), admin.connect()]);
    clientGroups = await Promise.all(
      programs.map(async (program) => {
        const topic = await cluster.createTopic(`group-${program.client.replaceAll(/[^A-Za-z]+/g, '-')}`, partitions);
        return new ClientGroup(program, { bootstrap: cluster.bootstrap, topic, group: await groupOn(3, topic) });
      }),
    );
    const all = (act: (clientGroup: ClientGroup) => Promise<void>) => Promise.all(clientGroups.map(act));
    looking = (async () => {
      for (; !isOver; await sleep(250)) await all((clientGroup) => clientGroup.look(admin)).catch(() => {});
    })();

    await all((clientGroup) => clientGroup.write(producer, 10));
    await all((clientGroup) => clientGroup.start(3));
    await all((clientGroup) => clientGroup.waitUntilAllRead());
    await all((clientGroup) => clientGroup.waitUntilShared(3));
    await all((clientGroup) => clientGroup.members[0]!.kill());
    await all((clientGroup) => clientGroup.write(producer, 10));
    await all((clientGroup) => clientGroup.waitUntilAllRead());
    await all((clientGroup) => clientGroup.waitUntilShared(2));
    for (const clientGroup of clientGroups) clientGroup.join(1);
    await all((clientGroup) => clientGroup.write(producer, 5));
    await all((clientGroup) => clientGroup.waitUntilShared(3));
    await cluster.brokers?.kill(3);
    await all((clientGroup) => clientGroup.write(producer, 10));
    await all((clientGroup) => clientGroup.waitUntilAllRead());
    cluster.brokers?.startBroker(3);
    await cluster.brokers?.waitUntilReady([3]);
    await all((clientGroup) => clientGroup.write(producer, 5));
    await all((clientGroup) => clientGroup.waitUntilAllRead());
    await all((clientGroup) => Promise.all(clientGroup.members.map((member) => member.stop())).then(() => {}));
    isOver = true;
    await looking;
    await all((clientGroup) => clientGroup.look(admin));
    await Promise.all([producer.disconnect(), admin.disconnect()]);
  }, 400_000);

  afterAll(async () => {
    isOver = true;
    await looking;
    await Promise.all(clientGroups.flatMap(({ members }) => members.map((member) => member.kill())));
    client?.close();
    await cluster?.stop();
  });

  /** Finds a name for a consumer group whose coordinator is `broker`. */
  async function groupOn(broker: number, topic: string): Promise<string> {
    for (let i = 0; ; i++) {
      const group = `${topic}-readers-${i}`;
      if (cluster.brokers === undefined) return group;
      await until(async () => (await client.coordinatorOf(group)) >= 0, { forMs: 30_000 });
      if ((await client.coordinatorOf(group)) === broker) return group;
    }
  }

  test.each(programs.map(({ client }, index) => ({ client, index })))(
    'G1, G3, G9: group members with $client read all records, lose no record below a committed offset, and never share a partition',
    ({ index }) => {
      const { events, values } = clientGroups[index]!;

      expect(findUndeliveredValues(events, values)).toEqual([]);
      if (!programs[index]!.isLate) expect(findPartitionsWithTwoOwners(events)).toEqual([]);
      expect(findCommitsAboveUnreadRecords(events)).toEqual([]);
      if (!programs[index]!.isLate) expect(findStartsBelowCommittedOffset(events)).toEqual([]);
      if (!programs[index]!.isStale) expect(findDecreasingCommits(events, observerName)).toEqual([]);
      // Check that there were enough events, because the checks above also pass without any event.
      expect(events.filter(({ type }) => type === 'committed').length).toBeGreaterThan(partitions * 3);
      expect(new Set(events.flatMap((event) => (event.type === 'record' ? [event.member] : []))).size).toBeGreaterThanOrEqual(3);
    },
  );
});
