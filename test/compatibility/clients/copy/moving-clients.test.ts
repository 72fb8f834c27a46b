import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs, { type Consumer } from 'kafkajs';
import { expect, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { KafkaProcesses } from '../../../support/kafka-processes.ts';
import { collectOutput } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { thirdParty } from '../installed.ts';

const topic = 'orders';
const group = 'billing';
const partitions = 3;
/** Number of records that the group processes from each partition between two moves. */
const recordsBetweenMoves = 100;
/** The exit code after Ctrl-C. */
const interrupted = 130;

/** A producer of numbered records, and a consumer group. Both can move to another cluster. */
class MovingClients {
  readonly written = Array.from({ length: partitions }, () => 0);
  readonly received = Array.from({ length: partitions }, (): number[] => []);
  #consumer: Consumer | undefined;
  #isWriting = false;
  #writing = Promise.resolve();

  async start(bootstrap: string): Promise<void> {
    const kafka = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
    this.#consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 });
    await this.#consumer.connect();
    await this.#consumer.subscribe({ topic, fromBeginning: true });
    await this.#consumer.run({
      eachMessage: async ({ partition, message }) => void this.received[partition]!.push(Number(message.value)),
    });
    this.#isWriting = true;
    this.#writing = this.#write(kafka);
  }

  /** Waits until the group has processed {@link recordsBetweenMoves} more records of each partition. */
  async untilBusy(): Promise<void> {
    const before = this.received.map(({ length }) => length);
    const isBusy = () => this.received.every(({ length }, partition) => length >= before[partition]! + recordsBetweenMoves);
    await until(isBusy, { forMs: 60_000, details: () => `received ${this.received.map(({ length }) => length)} of ${this.written}` });
  }

  async stopConsumer(): Promise<void> {
    await this.#consumer?.disconnect();
  }

  async stopProducer(): Promise<void> {
    this.#isWriting = false;
    await this.#writing;
  }

  async #write(kafka: kafkajs.Kafka): Promise<void> {
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    while (this.#isWriting) {
      // One partition at a time: if a leader changes, kafkajs may repeat all partitions of a request.
      for (const [partition, value] of this.written.entries()) {
        await producer.send({ topic, messages: [{ partition, value: String(value) }] });
        this.written[partition]!++;
      }
      await sleep(5);
    }
    await producer.disconnect();
  }
}

/** Moves the clients as docs/migration.md describes, while `topic copy --follow --groups` keeps both clusters in step. */
async function moveClients(clients: MovingClients, from: string, to: string): Promise<void> {
  const args = ['topic', 'copy', topic, `--to=${to}`, '-b', from, '--follow', `--groups=${group}`];
  const copy = spawn(process.execPath, [mainFile, ...args], { stdio: ['ignore', 'ignore', 'pipe'] });
  const errors = collectOutput(copy, 'stderr');
  await clients.untilBusy();
  await clients.stopConsumer();
  await clients.stopProducer();
  using target = new KafkaClient(to);
  let copied: number[] = [];
  const isCopied = async () => {
    await target.refresh();
    const logs = clients.written.map((_, partition) => target.readCommitted(topic, partition));
    copied = await Promise.all(logs).then(
      (found) => found.map(({ records }) => records.length),
      () => [],
    );
    return copied.join() === clients.written.join();
  };
  await until(isCopied, { forMs: 60_000, details: () => `${copied} of ${clients.written} records are copied\n${errors()}` });
  copy.kill('SIGINT');
  const [code] = await once(copy, 'exit');
  expect(code, errors()).toBe(interrupted);
  await clients.start(to);
}

async function deleteTopic(bootstrap: string): Promise<void> {
  const admin = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING }).admin();
  await admin.connect();
  await admin.deleteTopics({ topics: [topic] });
  await admin.disconnect();
}

test.runIf(thirdParty.kafkaTools !== undefined)(
  'clients move to Apache Kafka and back while topic copy follows, and process each record exactly once and in order',
  async () => {
    const ours = await BrokerProcesses.start(3);
    const theirs = await KafkaProcesses.start(1, {
      heap: '384m',
      startMs: 200_000,
      properties: { 'transaction.state.log.replication.factor': 1, 'transaction.state.log.min.isr': 1 },
    });
    const clients = new MovingClients();
    try {
      using client = new KafkaClient(ours.bootstrap);
      await client.createTopic(topic, partitions);
      await clients.start(ours.bootstrap);

      await moveClients(clients, ours.bootstrap, theirs.bootstrap);
      await deleteTopic(ours.bootstrap);
      await moveClients(clients, theirs.bootstrap, ours.bootstrap);

      await clients.untilBusy();
      await clients.stopProducer();
      const count = () => clients.received.map(({ length }) => length).join();
      await until(() => count() === clients.written.join(), { forMs: 60_000, details: () => `${count()} of ${clients.written}` });
      await clients.stopConsumer();
      expect(clients.received).toEqual(clients.written.map((length) => Array.from({ length }, (_, value) => value)));
    } finally {
      await Promise.all([ours.stop(), theirs.stop()]);
    }
  },
  400_000,
);
