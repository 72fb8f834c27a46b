import { rmSync } from 'node:fs';
import { Kafka, logLevel, type Producer } from 'kafkajs';
import { expect, test } from 'vitest';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { eventually, runCommand } from './cluster.ts';

const partitions = [0, 1, 2];

async function command(brokers: BrokerProcesses, ...args: string[]): Promise<string> {
  const program = runCommand([...args, `--bootstrap-server=${brokers.bootstrap}`]);
  program.endInput();
  expect(await program.ended, program.errors).toBe(0);
  return program.output;
}

/** The response of `/readyz`; undefined while the broker is not ready. */
async function readiness(brokers: BrokerProcesses, id: number): Promise<Record<string, unknown> | undefined> {
  const response = await fetch(brokers.url(id, '/readyz')).catch(() => undefined);
  const body = (await response?.json()) as Record<string, unknown> | undefined;
  return response?.status === 200 ? body : undefined;
}

/** Writes the numbers 0, 1, 2 and so on to each partition. Sends the next number when the previous one is acknowledged with acks=all. */
class Load {
  readonly acknowledged = partitions.map(() => 0);
  readonly #producer: Producer;
  readonly #writers: Promise<void>[];
  #isOver = false;

  constructor(producer: Producer) {
    this.#producer = producer;
    this.#writers = partitions.map((partition) => this.#write(partition));
    // Prevent an unhandled rejection here. `end` throws the error later.
    for (const writer of this.#writers) writer.catch(() => {});
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#writers);
  }

  async #write(partition: number): Promise<void> {
    while (!this.#isOver) {
      const value = String(this.acknowledged[partition]);
      await this.#producer.send({ topic: 'orders', acks: -1, messages: [{ partition, value }] });
      this.acknowledged[partition]!++;
    }
  }
}

test('no record is lost when each broker in turn gets an empty disk under load, and all brokers become voters again', {
  timeout: 300_000,
}, async () => {
  await using brokers = await BrokerProcesses.start(3);
  await command(brokers, 'topic', 'create', 'orders', '--partitions=3', '--replication-factor=3');
  const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 500 };
  const kafka = new Kafka({ brokers: brokers.bootstrap.split(','), logLevel: logLevel.NOTHING, retry });
  const producer = kafka.producer({ idempotent: true, retry });
  await producer.connect();
  const load = new Load(producer);

  for (const id of brokers.ids) {
    const before = [...load.acknowledged];
    await eventually(
      async () => load.acknowledged.every((count, partition) => count > before[partition]! + 20),
      (hasGrown) => hasGrown,
      60_000,
    );
    await brokers.kill(id);
    rmSync(brokers.dataDirectoryOf(id), { recursive: true });
    brokers.startBroker(id);
    await eventually(
      () => readiness(brokers, id),
      (ready) => ready?.votes === true && ready.partitionsNotInSync === 0,
      60_000,
    );
  }

  await load.end();
  await producer.disconnect();
  const lines = (await command(brokers, 'consume', 'orders', '-e', '-f', '%p %v\n')).trimEnd().split('\n');
  for (const partition of partitions) {
    const values = lines.filter((line) => line.startsWith(`${partition} `)).map((line) => Number(line.split(' ')[1]));
    expect(values).toEqual(Array.from({ length: load.acknowledged[partition]! }, (_, value) => value));
  }
  const { voters } = JSON.parse(await command(brokers, 'quorum', 'describe', '--json')) as { voters: { node: number }[] };
  expect(voters.map(({ node }) => node).sort()).toEqual([1, 2, 3]);
  await eventually(
    () => readiness(brokers, 1),
    (ready) => ready?.trouble === null,
  );
});
