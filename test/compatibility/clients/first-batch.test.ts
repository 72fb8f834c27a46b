import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { describe, expect, test } from 'vitest';
import { type Fault, type KafkaCluster, startCluster } from '#embed';
import { freePorts } from '../../support/ports.ts';
import { collectOutput } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { goProgram, javaProgram, nodeProgram, onlyInstalled, type Program, pythonProgram } from './programs.ts';

/** Idempotent producers with default settings meet the rule for a partition's first batch. See docs/internals/storage.md. */
const programs = onlyInstalled([
  javaProgram('Java', 'PlainProducer'),
  pythonProgram('librdkafka', 'confluent_plain.py'),
  pythonProgram('aiokafka', 'aiokafka_plain.py'),
  pythonProgram('kafka-python', 'kafka_python_plain.py'),
  nodeProgram('kafkajs', 'kafkajs-plain.ts'),
  goProgram('franz-go', 'goPlain', 'franz-go'),
  goProgram('sarama', 'goPlain', 'sarama'),
]);
const topics = { orders: { partitions: 1, config: { 'max.message.bytes': 1000 } } };
const idempotence: Record<string, string[]> = { librdkafka: ['enable.idempotence=true'], aiokafka: ['enable_idempotence=true'] };
const values = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

function startProducer({ client, command, before }: Program, { bootstrap }: KafkaCluster) {
  const child = spawn(command, [...before, bootstrap, 'orders', ...(idempotence[client] ?? [])]);
  const [stdout, stderr] = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
  // If the program has exited, its output explains why.
  child.stdin.on('error', () => {});
  const details = () => stdout() + stderr();
  const lineOf = (value: string) => new RegExp(`^${value} (.*)\n`, 'm').exec(stdout())?.[1];
  return {
    details,
    send: (value: string) => void child.stdin.write(`0 ${value}\n`),
    /** Waits for `ok OFFSET`, or for `failed` and the reason. */
    async outcomeOf(value: string): Promise<string> {
      await until(() => lineOf(value) !== undefined, { details });
      return lineOf(value)!;
    },
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  };
}

type Producer = ReturnType<typeof startProducer>;

async function write(producer: Producer, value: string): Promise<string> {
  producer.send(value);
  return await producer.outcomeOf(value);
}

/** Delays the next Produce request while the producer sends more batches. Checks that each value is stored once and in order. */
async function expectWritesInOrder(producer: Producer, cluster: KafkaCluster, fault: Fault = {}): Promise<void> {
  using delay = cluster.inject({ api: 'Produce', times: 1, delayMs: 1000, ...fault });
  for (const value of values) {
    producer.send(value);
    await until(() => delay.hits > 0, { details: producer.details });
    await sleep(50);
  }

  const outcomes = await Promise.all(values.map(producer.outcomeOf));

  expect(outcomes).toEqual(values.map((_, offset) => `ok ${offset}`));
  expect((await cluster.records('orders')).map(({ value }) => String(value))).toEqual(values);
}

describe.each(programs)('the idempotent producer of $client', { timeout: 180_000 }, (program) => {
  // Leave out what a client does not survive without the rule either. franz-go keeps the old topic id, and kafka-python stops at the error.
  const followsNewTopicId = program.client !== 'franz-go';
  const survivesRefusedRecord = program.client !== 'kafka-python';

  test('keeps the order if later batches overtake its first one (I1)', async () => {
    await using cluster = await startCluster({ topics });
    using producer = startProducer(program, cluster);

    await expectWritesInOrder(producer, cluster, { error: 'NOT_LEADER_OR_FOLLOWER' });
  });

  if (followsNewTopicId)
    test('continues in a new cluster at the same address (I6)', async () => {
      const [port] = (await freePorts(1)) as [number];
      await using old = await startCluster({ topics, port });
      using producer = startProducer(program, old);
      expect(await write(producer, 'before')).toBe('ok 0');

      await old.close();
      await using cluster = await startCluster({ topics, port });

      await expectWritesInOrder(producer, cluster);
    });

  if (followsNewTopicId)
    test('continues in a recreated topic (I6)', async () => {
      await using cluster = await startCluster({ topics });
      using producer = startProducer(program, cluster);
      expect(await write(producer, 'before')).toBe('ok 0');

      await cluster.deleteTopics(['orders']);
      await cluster.createTopics(topics);

      await expectWritesInOrder(producer, cluster);
    });

  if (survivesRefusedRecord)
    test('continues after its first record was too large (I6)', async () => {
      await using cluster = await startCluster({ topics });
      using producer = startProducer(program, cluster);

      expect(await write(producer, randomBytes(2000).toString('hex'))).toMatch(/^failed/);

      await expectWritesInOrder(producer, cluster);
    });
});

test('kafkajs loses no record of concurrent sends to a recreated topic with several partitions (I6)', async () => {
  const twoPartitions = { orders: { partitions: 2 } };
  await using cluster = await startCluster({ topics: twoPartitions });
  const producer = new kafkajs.Kafka({ brokers: cluster.brokers, logLevel: kafkajs.logLevel.NOTHING }).producer({ idempotent: true });
  const send = (value: string, ...partitions: number[]) =>
    producer.send({ topic: 'orders', messages: partitions.map((partition) => ({ partition, value: value + partition })) });
  await producer.connect();
  await using _ = { [Symbol.asyncDispose]: () => producer.disconnect() };
  await send('before', 0, 1);
  await cluster.deleteTopics('orders');
  await cluster.createTopics(twoPartitions);

  await send('a', 0);
  await Promise.all([send('b', 0, 1), send('c', 0), send('d', 0)]);

  expect((await cluster.records('orders')).map(({ value }) => String(value)).sort()).toEqual(['a0', 'b0', 'b1', 'c0', 'd0']);
});
