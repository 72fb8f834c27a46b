import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { collectOutput } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from '../cluster-under-test.ts';
import { javaProgram, onlyInstalled } from '../programs.ts';

const partitions = 3;
const words = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta', 'eta'];
const [wordCount] = onlyInstalled([javaProgram('Kafka Streams', 'WordCount')]);

/** Returns the words of line number `i`. */
const lineOf = (i: number) => Array.from({ length: 5 }, (_, at) => words[(i * 3 + at * at) % words.length]!).join(' ');

describe.runIf(wordCount !== undefined)('Kafka Streams with exactly_once_v2', () => {
  let cluster: ClusterUnderTest;
  let reader: KafkaClient;
  let directory: string;
  const instances: ChildProcess[] = [];
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'streams-'));
    cluster = await startClusterUnderTest({
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': 200,
      // The brokers set the timeouts of streams groups. Those of classic groups are in the program.
      'group.streams.min.session.timeout.ms': 6000,
      'group.streams.session.timeout.ms': 6000,
      'group.streams.min.heartbeat.interval.ms': 500,
      'group.streams.heartbeat.interval.ms': 500,
      'group.streams.num.standby.replicas': 1,
    });
    reader = new KafkaClient(cluster.bootstrap);
  });
  afterAll(async () => {
    for (const child of instances) child.kill('SIGKILL');
    reader?.close();
    await cluster?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  function start(application: string, source: string, target: string, protocol: string): ChildProcess & { printed(): string } {
    const { command, before } = wordCount!;
    const state = join(directory, String(instances.length));
    const child = spawn(command, [...before, cluster.bootstrap, application, source, target, state, `group.protocol=${protocol}`], {
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    instances.push(child);
    const [stdout, stderr] = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
    return Object.assign(child, { printed: () => `${stdout()}${stderr()}` });
  }

  /** Reads all committed counts of each word, in order. */
  async function readCounts(target: string): Promise<Map<string, number[]>> {
    const counts = new Map<string, number[]>();
    for (let partition = 0; partition < partitions; partition++)
      for (const { key, value } of (await reader.readCommitted(target, partition)).records)
        counts.set(String(key), [...(counts.get(String(key)) ?? []), Number(value)]);
    return counts;
  }

  test.each(['classic', 'streams'])(
    'a Kafka Streams program with the protocol %s counts each word exactly once while an instance and each broker are killed (T1, T9)',
    {
      timeout: 300_000,
    },
    async (protocol) => {
      const source = await cluster.createTopic(`${protocol}-lines`, partitions);
      const target = await cluster.createTopic(`${protocol}-counts`, partitions);
      const kafka = new kafkajs.Kafka({
        brokers: cluster.bootstrap.split(','),
        logLevel: kafkajs.logLevel.NOTHING,
        retry: { retries: 30, maxRetryTime: 500 },
      });
      const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
      await producer.connect();
      let written = 0;
      const feed = async (forMs: number) => {
        for (const end = performance.now() + forMs; performance.now() < end; await sleep(100)) {
          const messages = Array.from({ length: 30 }, (_, i) => ({ partition: i % partitions, value: lineOf(written + i) }));
          await producer.send({ topic: source, messages, acks: -1 });
          written += messages.length;
        }
      };

      const [first, second] = [start(`${protocol}-words`, source, target, protocol), start(`${protocol}-words`, source, target, protocol)];
      await until(async () => first.printed().includes('RUNNING') && second.printed().includes('RUNNING'), {
        forMs: 120_000,
        details: () => first.printed(),
      });
      await feed(2000);
      for (const id of cluster.brokers?.ids ?? []) {
        await cluster.brokers!.kill(id);
        await feed(3000);
        cluster.brokers!.startBroker(id);
        await cluster.brokers!.waitUntilReady([id]);
        await feed(1000);
      }
      second.kill('SIGKILL');
      await feed(3000);
      await producer.disconnect();

      // Count the words in the source topic, because the producer may have written some records twice after a request timeout.
      const expected = new Map<string, number>();
      for (let partition = 0; partition < partitions; partition++)
        for await (const { value } of reader.records(source, partition))
          for (const word of String(value).split(' ')) expected.set(word, (expected.get(word) ?? 0) + 1);
      let found = new Map<string, number[]>();
      const isCounted = async () => {
        found = await readCounts(target).catch(async () => {
          await reader.refresh(); // a partition has a new leader
          return found;
        });
        return [...expected].every(([word, count]) => found.get(word)?.at(-1) === count);
      };
      const details = () =>
        `${JSON.stringify([...expected].map(([word, count]) => [word, count, found.get(word)?.at(-1)]))}\n${first.printed().slice(-3000)}`;
      await until(isCounted, { forMs: 90_000, details });
      first.stdin!.end();
      await once(first, 'exit');

      expect(written).toBeGreaterThan(300);
      found = await readCounts(target);
      // The program writes a new count for every word that it reads. Check that it has written each count exactly once.
      for (const [word, count] of expected) expect(found.get(word), word).toEqual(Array.from({ length: count }, (_, i) => i + 1));
    },
  );
});
