import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { KafkaClient } from '../../support/kafka-client.ts';
import { collectOutput, run } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { thirdParty } from './installed.ts';
import { javaProgram, onlyInstalled } from './programs.ts';

const partitions = 3;
const [javaMember] = onlyInstalled([javaProgram('Java', 'ShareGroupMember')]);

/** One delivery of a record, and its acknowledgement by the member. */
interface Delivery {
  /** Partition and offset. */
  readonly record: string;
  readonly type: string;
  /** False if the acknowledgement failed, for example because the broker was killed. The broker may have stored it or not. */
  readonly isConfirmed: boolean;
}

interface ShareGroupMember {
  readonly process: ChildProcess;
  deliveries(): Delivery[];
  errors(): string;
}

describe('share groups', () => {
  let cluster: ClusterUnderTest;
  const members: ShareGroupMember[] = [];
  beforeAll(async () => {
    // The members in franz-go's tests release a record up to 9 times. With the default limit of 5 deliveries, a record may be archived before
    // it is accepted, and the test then waits for it in vain.
    cluster = await startClusterUnderTest({ 'group.share.delivery.count.limit': 10 });
  });
  afterAll(async () => {
    for (const { process } of members) process.kill('SIGKILL');
    await cluster?.stop();
  });

  test.runIf(thirdParty.franzTests !== undefined)(
    "franz-go's own tests of share groups pass, and none is skipped",
    {
      timeout: 150_000,
    },
    async () => {
      const env = {
        KGO_SEEDS: cluster.bootstrap,
        KGO_TEST_RF: cluster.brokers === undefined ? '1' : '3',
        KGO_TEST_RECORDS: '5000',
        KGO_LOG_LEVEL: 'none',
      };
      const listed = await run(thirdParty.franzTests!, ['-test.list', 'Share']);

      const { stdout, stderr } = await run(thirdParty.franzTests!, ['-test.v', '-test.run', 'Share'], { env, timeoutMs: 140_000 });

      const passed = [...stdout.matchAll(/^--- PASS: (\S+)/gm)].map(([, name]) => name!);
      expect(passed).toContain('TestShareGroupETL');
      expect(passed.sort(), `${stdout}${stderr}`.slice(-5000)).toEqual(listed.stdout.trim().split('\n').sort());
    },
  );

  function startMember(topic: string, group: string): ShareGroupMember {
    const { command, before } = javaMember!;
    const configs = ['share.auto.offset.reset=earliest', 'share.record.lock.duration.ms=15000', 'share.delivery.count.limit=10'];
    const process = spawn(command, [...before, cluster.bootstrap, topic, group, ...configs], { stdio: ['pipe', 'pipe', 'pipe'] });
    const stdout = collectOutput(process, 'stdout');
    const member = {
      process,
      errors: collectOutput(process, 'stderr'),
      deliveries: () =>
        [...stdout().matchAll(/^(\w+) (\d+ \d+) (confirmed|unknown)$/gm)].map(([, type, record, result]) => ({
          record: record!,
          type: type!,
          isConfirmed: result === 'confirmed',
        })),
    };
    members.push(member);
    return member;
  }

  /** Writes the same number of records of each kind to each partition. */
  async function write(producer: kafkajs.Producer, topic: string, forMs: number): Promise<void> {
    const messages = ['accept', 'release', 'reject'].flatMap((value) =>
      Array.from({ length: partitions }, (_, partition) => ({ partition, value })),
    );
    for (const end = performance.now() + forMs; performance.now() < end; await sleep(50))
      await producer.send({ topic, messages, acks: -1 });
  }

  // The test kills brokers, so it cannot use an external cluster.
  test.runIf(javaMember !== undefined && process.env['CLIENTS_BOOTSTRAP'] === undefined)(
    "Java's share consumers complete each record exactly once while each broker is killed",
    { timeout: 150_000 },
    async () => {
      const brokers = cluster.brokers!;
      const topic = await cluster.createTopic('jobs', partitions);
      const retry = { retries: 30, maxRetryTime: 500 };
      const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING, retry });
      const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
      await producer.connect();
      const started = [startMember(topic, 'workers'), startMember(topic, 'workers')];
      const errors = () => started.map((member) => member.errors()).join('\n');
      const areReading = async () => {
        await write(producer, topic, 200);
        return started.every((member) => member.deliveries().length > 0);
      };
      await until(areReading, { forMs: 80_000, details: errors });

      for (const id of brokers.ids) {
        await brokers.kill(id);
        await write(producer, topic, 1000);
        brokers.startBroker(id);
        await brokers.waitUntilReady([id]);
        await write(producer, topic, 500);
      }
      await producer.disconnect();
      let group: { readonly lag?: number | null } = {};
      const isDone = async () => {
        group = (await (await fetch(brokers.url(1, '/v1/groups/workers'))).json()) as typeof group;
        return group.lag === 0;
      };
      await until(isDone, { forMs: 60_000, details: () => `${JSON.stringify(group)}\n${errors()}` });
      for (const { process } of started) process.stdin!.end();
      await Promise.all(started.map(({ process }) => once(process, 'close')));

      using reader = new KafkaClient(cluster.bootstrap);
      const deliveries = Map.groupBy(
        started.flatMap((member) => member.deliveries()),
        ({ record }) => record,
      );
      let count = 0;
      for (let partition = 0; partition < partitions; partition++)
        for await (const { offset, value } of reader.records(topic, partition)) {
          count++;
          const all = deliveries.get(`${partition} ${offset}`) ?? [];
          const completions = all.filter(({ type }) => type === (String(value) === 'reject' ? 'reject' : 'accept'));
          const details = `${value} ${partition} ${offset}: ${JSON.stringify(all)}`;
          expect(completions.length, details).toBeGreaterThan(0);
          expect(completions.filter(({ isConfirmed }) => isConfirmed).length, details).toBeLessThanOrEqual(1);
          expect(
            all.some(({ type }) => type === 'release'),
            details,
          ).toBe(String(value) === 'release');
        }
      expect(count).toBeGreaterThan(200);
      expect(deliveries.size).toBe(count);
    },
  );
});
