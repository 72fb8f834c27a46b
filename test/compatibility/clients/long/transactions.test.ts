import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { until } from '../../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from '../cluster-under-test.ts';
import { fetchGroupOffsets } from '../groups/group-offsets.ts';
import { thirdParty } from '../installed.ts';
import type { Program } from '../programs.ts';
import { CopierProcess } from '../transactions/copier.ts';
import { KcatReader } from '../transactions/kcat-reader.ts';
import { readsUnstableOffsets, transactionalPrograms } from '../transactions/programs.ts';
import { RemoteProducer } from '../transactions/remote-producer.ts';

/**
 * Tests transactions of each client with three partitions on three brokers: read_committed consumers must receive exactly the records of
 * committed transactions.
 */
const partitions = 3;
const frequentTimeoutChecks = { 'transaction.abort.timed.out.transaction.cleanup.interval.ms': 200 };

describe('transactions of clients in other languages', () => {
  let cluster: ClusterUnderTest;
  let reader: KafkaClient;
  let kafka: kafkajs.Kafka;
  const producers: RemoteProducer[] = [];
  const copiers: CopierProcess[] = [];
  const readers: KcatReader[] = [];
  beforeAll(async () => {
    cluster = await startClusterUnderTest(frequentTimeoutChecks);
    reader = new KafkaClient(cluster.bootstrap);
    kafka = new kafkajs.Kafka({
      brokers: cluster.bootstrap.split(','),
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 30, maxRetryTime: 500 },
    });
  });
  afterEach(async () => {
    await Promise.all([...producers.splice(0).map((one) => one.stop()), ...copiers.splice(0).map((one) => one.stop('SIGKILL'))]);
    for (const one of readers.splice(0)) one.stop();
  });
  afterAll(async () => {
    reader?.close();
    await cluster?.stop();
  });

  async function start(program: Program, topic: string, transactionalId: string, timeoutMs: number): Promise<RemoteProducer> {
    const producer = await RemoteProducer.start(program, { bootstrap: cluster.bootstrap, topic, transactionalId, timeoutMs });
    producers.push(producer);
    return producer;
  }

  /** Builds the commands that begin a transaction and send a record to each partition. */
  const open = (value: string) => ['begin', ...Array.from({ length: partitions }, (_, partition) => `send ${partition} ${value}`)];

  /** Reads the committed values by partition. @throws if a transaction is open, or a partition has no leader */
  const committed = (topic: string) =>
    settled(topic).catch(async (error: unknown) => {
      await reader.refresh(); // Find the new leader if a partition leader has changed.
      throw error;
    });
  const settled = (topic: string) => Promise.all(Array.from({ length: partitions }, (_, partition) => stable(topic, partition)));
  async function stable(topic: string, partition: number): Promise<string[]> {
    const { records, lastStableOffset } = await reader.readCommitted(topic, partition);
    if (lastStableOffset !== (await reader.endOffset(topic, partition))) throw new Error(`${topic}-${partition} has an open transaction`);
    return records.map(({ value }) => String(value));
  }
  async function whenStable(topic: string): Promise<string[][]> {
    let found: string[][] | undefined;
    await until(
      async () => {
        found = await committed(topic).catch(() => undefined);
        return found !== undefined;
      },
      { forMs: 30_000 },
    );
    return found!;
  }

  test.for(transactionalPrograms)(
    '$client transactions are committed, aborted, fenced, and time out as in Apache Kafka (T1, T2, T4, T7)',
    {
      timeout: 120_000,
    },
    async (program) => {
      const topic = await cluster.createTopic(`${program.client}-ends`, partitions);

      const first = await start(program, topic, topic, 20_000);
      for (let i = 0; i < 10; i++) await first.runCommands(...open(`${i}`), i % 3 === 2 ? 'abort' : 'commit');
      await first.runCommands(...open('left-open'));
      const second = await start(program, topic, topic, 20_000);
      await second.runCommands(...open('successor'), 'commit');
      const fenced = await first.sendCommand('commit');
      const slow = await start(program, topic, `${topic}-slow`, 2000);
      // On a busy machine the transaction may time out before all records are sent.
      for (const command of open('slow')) await slow.sendCommand(command);
      const found = await whenStable(topic);
      const late = await slow.sendCommand('commit');

      expect(fenced).toMatch(/^failed/);
      expect(late).toMatch(/^failed/);
      expect(found).toEqual(Array(partitions).fill([0, 1, 3, 4, 6, 7, 9].map(String).concat('successor')));
      expect(await whenStable(topic)).toEqual(found);
    },
  );

  test('all clients copy each record exactly once while copiers, leaders and coordinators are killed (T1, T2, T6, T9)', {
    timeout: 300_000,
  }, async () => {
    const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    await producer.connect();
    const read = (target: string) => {
      const kcat = new KcatReader(cluster.bootstrap, target);
      readers.push(kcat);
      return kcat;
    };
    const lanes = await Promise.all(
      transactionalPrograms.map(async (program) => {
        const source = await cluster.createTopic(`${program.client}-source`, partitions);
        const target = await cluster.createTopic(`${program.client}-target`, partitions);
        const group = `${source}-copiers`;
        const copier = new CopierProcess(program, {
          ...{ bootstrap: cluster.bootstrap, source, target, group, partitions, copies: partitions, abortEvery: 3 },
          ...{ transactionalId: group, timeoutMs: 20_000 },
        });
        copiers.push(copier);
        return { program, source, target, group, copier, seen: thirdParty.kcat === undefined ? undefined : read(target) };
      }),
    );
    let written = 0;
    const feed = async (forMs: number) => {
      for (const end = performance.now() + forMs; performance.now() < end; await sleep(200)) {
        const messages = Array.from({ length: partitions }, (_, partition) => ({ partition, value: `${written}-${partition}` }));
        await Promise.all(lanes.map(({ source }) => producer.send({ topic: source, messages, acks: -1 })));
        written++;
      }
    };

    for (const { copier } of lanes) copier.start();
    await feed(4000);
    for (const { copier } of lanes) {
      await copier.stop('SIGKILL');
      copier.start();
    }
    for (const id of cluster.brokers?.ids ?? []) {
      await feed(2000);
      await cluster.brokers!.kill(id);
      await feed(2500);
      cluster.brokers!.startBroker(id);
      await cluster.brokers!.waitUntilReady([id]);
    }
    await feed(2000);
    await producer.disconnect();

    const admin = kafka.admin();
    await admin.connect();
    for (const { program, source, target, group, copier, seen } of lanes) {
      const inputs = (await whenStable(source)).flat().toSorted();
      expect(new Set(inputs).size).toBe(written * partitions);
      let found: string[][] = [];
      let groupOffsets = '';
      const isCopied = async () => {
        // Read the offsets for the error message: they tell a stalled copier from skipped records.
        groupOffsets = await admin.fetchOffsets({ groupId: group, topics: [source] }).then(JSON.stringify, String);
        found = await committed(target).catch(() => []);
        return found.length === partitions && found.every((values) => values.length >= inputs.length);
      };
      const lengths = () =>
        `${program.client}: ${found.map((values) => values.length)} of ${inputs.length}; ${groupOffsets}; ${copier.failures.join('\n').slice(-3000)}`;
      await until(isCopied, { forMs: 60_000, details: lengths });
      await copier.stop();
      found = await whenStable(target);

      const [first = []] = found.map((values) => values.toSorted());
      const mayCopyTwice = readsUnstableOffsets.has(program.client);
      // The producer of the source topic is not idempotent, so the source topic may contain duplicates.
      // The copy must contain the same duplicates.
      expect(mayCopyTwice ? [...new Set(first)] : first, program.client).toEqual(mayCopyTwice ? [...new Set(inputs)] : inputs);
      for (const values of found) expect(values.toSorted(), `${program.client}: each transaction is whole`).toEqual(first);
      const offsets = await fetchGroupOffsets(admin, group, source);
      const ends = await Promise.all(offsets.map(({ partition }) => reader.endOffset(source, partition)));
      expect(
        offsets.map(({ offset }) => BigInt(offset)),
        program.client,
      ).toEqual(ends);
      if (seen === undefined) continue;
      const counts = (lines: readonly string[][]) => lines.map(({ length }) => length).join(' + ');
      await until(() => seen.values(partitions).flat().length >= found.flat().length, {
        forMs: 20_000,
        details: () => `kcat has read ${counts(seen.values(partitions))} of ${counts(found)} from ${program.client}: ${seen.errorOutput}`,
      });
      expect(seen.values(partitions), `records of ${program.client} that kcat read in the meantime`).toEqual(found);
      for (const earlier of seen.earlier(partitions))
        expect(earlier, `records of ${program.client} that kcat read before it exited`).toEqual(
          found.map((values, partition) => values.slice(0, earlier[partition]!.length)),
        );
    }
    await admin.disconnect();
  });
});
