import { connect, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { type Address, NodeClock, NodeNetwork, silentLogger } from '#platform';
import { batchesIn, buildRecordBatch, zeroUuid } from '#protocol';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient } from '#transport';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { until } from '../support/until.ts';

const openFilesLimit = 1024;
const count = 5000;
const partitions = Array.from({ length: count }, (_, index) => index);

test('a broker with a limit of 1,024 open files serves 5,000 partitions, even after a restart and a crash', async () => {
  await using cluster = await BrokerProcesses.start(1, { openFilesLimit });
  using client = new ManyPartitionsClient(cluster.port(1));
  expect(await post(cluster.url(1, '/create-topic'), { topic: 'many', partitions: count })).toBe(200);

  await client.produceToAll('first');
  expect(await client.readAll()).toEqual(partitions.map((partition) => [`first ${partition}`]));

  await restart('SIGTERM');
  await client.produceToAll('second');
  await restart('SIGKILL');
  await client.produceToAll('third');
  expect(await client.readAll()).toEqual(partitions.map((partition) => ['first', 'second', 'third'].map((word) => `${word} ${partition}`)));

  await client.deleteTopic();
  expect(await post(cluster.url(1, '/create-topic'), { topic: 'other', partitions: 1 })).toBe(200);
  expect(cluster.stderr(1)).not.toMatch(/offline|too many open files/);

  async function restart(signal: NodeJS.Signals): Promise<void> {
    await cluster.kill(1, signal);
    cluster.startBroker(1);
    await cluster.waitUntilReady();
  }
}, 600_000);

test('a broker near its limit of open files refuses new connections and still appends records', async () => {
  await using cluster = await BrokerProcesses.start(1, { openFilesLimit });
  expect(await post(cluster.url(1, '/create-topic'), { topic: 'orders', partitions: 100 })).toBe(200);
  const used = connect(cluster.port(1), 'localhost');
  const sockets: Socket[] = [];
  let closed = 0;
  try {
    for (let opened = 0; opened < 1500; opened++) {
      const socket = connect(cluster.port(1), 'localhost');
      socket.on('error', () => {});
      socket.on('close', () => closed++);
      sockets.push(socket);
    }
    await until(() => closed > 500, { forMs: 20_000 });
    expect(cluster.stderr(1)).toContain('ulimit -n');
  } finally {
    for (const socket of [used, ...sockets]) socket.destroy();
  }
  for (let partition = 0; partition < 100; partition++) {
    expect(await post(cluster.url(1, '/produce'), { topic: 'orders', partition, message: 'x' })).toBe(200);
  }
}, 60_000);

test('a restarted broker rejoins its cluster while clients use all connections of the other brokers', async () => {
  await using cluster = await BrokerProcesses.start(3, { openFilesLimit: 256 });
  expect(await post(cluster.url(1, '/create-topic'), { topic: 'orders', partitions: 3 })).toBe(200);
  const apiVersionsRequest = Buffer.from([0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff]);
  const sockets: Socket[] = [];
  const connectAll = () => {
    for (const id of [1, 3]) {
      for (let opened = 0; opened < 200; opened++) {
        const socket = connect(cluster.port(id), 'localhost', () => socket.write(apiVersionsRequest));
        socket.on('error', () => {});
        sockets.push(socket);
      }
    }
  };
  try {
    await cluster.kill(2);
    connectAll();
    await until(() => [1, 3].every((id) => cluster.stderr(id).includes('ulimit -n')), { forMs: 20_000 });
    cluster.startBroker(2);
    await cluster.waitUntilReady([2]);
    expect(sockets.filter((socket) => !socket.destroyed).length).toBeGreaterThan(150);
    await until(async () => (await post(cluster.url(2, '/produce'), { topic: 'orders', partition: 0, message: 'x' })) === 200, {
      forMs: 20_000,
    });
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}, 120_000);

async function post(url: string, body: unknown): Promise<number> {
  return (await fetch(url, { method: 'POST', body: JSON.stringify(body) })).status;
}

/** Sends requests that contain all partitions of the topic `many`. */
class ManyPartitionsClient {
  readonly #client = new BrokerClient({
    network: new NodeNetwork(),
    clock: new NodeClock(),
    log: silentLogger,
    clientId: 'test',
    requestTimeoutMs: 60_000,
  });
  readonly #address: Address;

  constructor(port: number) {
    this.#address = { host: 'localhost', port };
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }

  async produceToAll(word: string): Promise<void> {
    const partitionData = partitions.map((index) => ({
      index,
      records: buildRecordBatch({ records: [{ value: Buffer.from(`${word} ${index}`), timestamp: BigInt(Date.now()) }] }),
    }));
    const topicData = [{ ...(await this.#topic()), partitionData }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 60_000, topicData };
    const { responses } = await this.#client.send(this.#address, produce, request);
    expect(responses[0]!.partitionResponses.filter(({ errorCode }) => errorCode !== 'NONE')).toEqual([]);
  }

  /** Returns the values of all records by partition. */
  async readAll(): Promise<string[][]> {
    const { name, topicId } = await this.#topic();
    const { responses } = await this.#client.send(this.#address, fetchApi, {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: 0,
      topics: [
        { topic: name, topicId, partitions: partitions.map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 10_000 })) },
      ],
      forgottenTopicsData: [],
    });
    return responses[0]!.partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ records }) => [...batchesIn(records!)].flatMap((batch) => [...batch.records()].map(({ value }) => String(value))));
  }

  async deleteTopic(): Promise<void> {
    const request = { topics: [{ name: 'many', topicId: zeroUuid }], topicNames: ['many'], timeoutMs: 60_000 };
    const { responses } = await this.#client.send(this.#address, deleteTopics, request);
    expect(responses[0]?.errorCode).toBe('NONE');
  }

  async #topic(): Promise<{ name: string; topicId: string }> {
    const { topics } = await this.#client.send(this.#address, metadata, { topics: [{ name: 'many' }], allowAutoTopicCreation: false });
    return { name: 'many', topicId: topics[0]!.topicId };
  }
}
