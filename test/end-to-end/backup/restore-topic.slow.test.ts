/** Accidents on three broker processes with a `file:` bucket, and the commands that undo them. The tests share the cluster. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Bucket, RestoreSource } from '#bucket';
import { runInProcess } from '#cli/testing-in-process.ts';
import { nodePlatform, openObjectStore } from '#platform';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { type DocumentedCommand, isShownOutput, parseConsoleBlock } from '../../support/console-block.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { until } from '../../support/until.ts';

const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-'));
const bucketUrl = `file://${directory}/bucket`;
const properties = [
  'bucket.upload.interval.ms=100',
  'bucket.idle.interval.ms=200',
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
];
let brokers: BrokerProcesses;
let client: KafkaClient;
let kafka: Kafka;

beforeAll(async () => {
  brokers = await BrokerProcesses.start(3, { args: [`--bucket=${bucketUrl}`, ...properties.map((property) => `--config=${property}`)] });
  client = new KafkaClient(brokers.bootstrap);
  kafka = new Kafka({ brokers: brokers.bootstrap.split(','), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 30, retries: 12 } });
});

afterAll(async () => {
  client.close();
  await brokers.stop();
  rmSync(directory, { recursive: true });
});

const run = (...args: string[]) => runInProcess([...args, `--bootstrap-server=${brokers.bootstrap}`]);
const restore = (...args: string[]) => run('restore', `--bucket=${bucketUrl}`, ...args);
const messagesOf = (partition: number, ...values: string[]) =>
  values.map((value) => ({ partition, key: value, value, headers: { value } }));

async function connectProducer(transactionalId?: string) {
  const options = { allowAutoTopicCreation: false, createPartitioner: Partitioners.DefaultPartitioner };
  const producer = kafka.producer({ ...options, ...(transactionalId && { transactionalId }) });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  return producer;
}

/** Waits for a restore point that has everything up to now. @returns its time */
async function awaitPoint(): Promise<string> {
  const now = Date.now();
  const store = await openObjectStore(bucketUrl, {});
  let timeMs = 0;
  const isCurrent = async () => {
    timeMs = (await RestoreSource.open(new Bucket({ store }, nodePlatform()), { takesLease: false })).range?.latest.timeMs ?? 0;
    // The time of a point is the end of its hold.
    return timeMs > now + 500;
  };
  await until(isCurrent, { forMs: 20_000 }).finally(() => store.close());
  return new Date(Math.ceil(timeMs)).toISOString();
}

async function readValues(from: KafkaClient, topic: string, partition = 0, offset = 0n): Promise<string[]> {
  await from.refresh();
  return (await from.readCommitted(topic, partition, offset)).records.map((record) => `${record.offset}:${record.value}`);
}

test('a topic that was deleted by mistake comes back with the same offsets, transactions and committed offsets', async () => {
  await client.createTopic('orders', 3, { 'retention.ms': '86400000' });
  const [producer, transactional, admin] = [await connectProducer(), await connectProducer('checkout'), kafka.admin()];
  onTestFinished(() => admin.disconnect());
  await producer.send({ topic: 'orders', messages: [...messagesOf(0, 'a', 'b', 'c'), ...messagesOf(1, 'd')] });
  await admin.fetchTopicOffsets('orders');
  await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '1' }] });
  const transact = async (value: string, offset: string) => {
    const transaction = await transactional.transaction();
    await transaction.send({ topic: 'orders', messages: messagesOf(1, value) });
    await transaction.sendOffsets({ consumerGroupId: 'billing', topics: [{ topic: 'orders', partitions: [{ partition: 0, offset }] }] });
    return transaction;
  };
  await (await transact('committed', '2')).commit();
  await (await transact('aborted', '3')).abort();
  await transact('open', '1');
  await producer.send({ topic: 'orders', messages: messagesOf(1, 'last') });
  await client.refresh();
  const readAll = () => Promise.all([client.fetch('orders', 0, 1n), client.fetch('orders', 1, 0n)]);
  const before = await readAll();
  await awaitPoint();

  await run('topic', 'delete', 'orders', '--yes');
  await client.createTopic('orders', 1);
  await awaitPoint();
  const { code } = codeBlocksOf('docs/operating/restore.md').find(({ note }) => note?.endsWith('restore-topic.slow.test.ts'))!;
  const [{ command, prints }] = parseConsoleBlock(code) as [DocumentedCommand];
  const result = await runInProcess(
    command
      .replace(/s3:\S+/, bucketUrl)
      .replace('8080', String(brokers.port(1)))
      .split(' ')
      .slice(1),
  );

  expect(result).toMatchObject({ code: 0, errors: '' });
  expect(isShownOutput(result.output, prints), result.output).toBe(true);
  expect(await readValues(client, 'orders', 1)).toEqual(['0:d', '1:committed', '6:last']);
  const abortMarker = expect.objectContaining({ offset: 7n });
  expect(await readAll()).toEqual([before[0], [...before[1], abortMarker]]);
  expect((await client.fetchFrom('orders', { partition: 0, offset: 0n })).errorCode).toBe('OFFSET_OUT_OF_RANGE');
  expect(client.partitionsOf('orders').map(({ isr }) => isr.length)).toEqual([3, 3, 3]);
  expect((await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] }))[0]!.partitions).toContainEqual(
    expect.objectContaining({ partition: 0, offset: '2' }),
  );
  expect((await run('config', 'describe', 'topic', 'orders', 'retention.ms')).output).toContain('86400000');
  const [appended] = await (await connectProducer()).send({ topic: 'orders', messages: messagesOf(0, 'next') });
  expect(appended!.baseOffset).toBe('3');
});

test('if a producer has recreated a deleted topic, the new topic stays, and the old topic is restored under another name', async () => {
  const write = async (value: string) => {
    await client.createTopic('bills', 1);
    await (await connectProducer()).send({ topic: 'bills', messages: messagesOf(0, value) });
    await awaitPoint();
  };
  await write('old');
  await run('topic', 'delete', 'bills', '--yes');
  await write('new');

  expect(await restore('--topic=bills')).toMatchObject({ code: 1, errors: expect.stringContaining('--as=bills-restored') });
  expect(await restore('--topic=bills', '--as=bills-restored')).toMatchObject({ code: 0, errors: expect.stringContaining('not deleted') });
  expect([await readValues(client, 'bills'), await readValues(client, 'bills-restored')]).toEqual([['0:new'], ['0:old']]);

  await run('topic', 'delete', 'bills', '--yes');
  const { code, errors } = await restore('--topic=bills');
  const flags = errors.match(/--point=\d+/g)!;
  expect([code, flags.length]).toEqual([2, 2]);
  expect(await restore('--topic=bills', flags[1]!)).toMatchObject({ code: 0 });
  expect(await readValues(client, 'bills')).toEqual(['0:old']);
  expect(await restore('--as=bills')).toMatchObject({ code: 2, errors: expect.stringContaining('needs --topic') });
  expect(await restore('--topic=bils')).toMatchObject({ code: 3, errors: expect.stringContaining('Did you mean "bills"?') });
});

test('a cluster is restored to the time before a bad write, and a damaged object is reported with the last good restore point', async () => {
  await client.createTopic('prices', 1);
  const producer = await connectProducer();
  await producer.send({ topic: 'prices', messages: messagesOf(0, 'good') });
  const time = await awaitPoint();
  await producer.send({ topic: 'prices', messages: messagesOf(0, 'a bad write') });
  await awaitPoint();

  const data = join(directory, 'copy');
  expect(await runInProcess(['restore', `--bucket=${bucketUrl}`, `--at=${time}`, '--count=1', `--data=${data}`])).toMatchObject({
    code: 0,
  });
  await using copy = await BrokerProcesses.start(1, { directory: data });
  using copyClient = new KafkaClient(copy.bootstrap);
  await expect.poll(() => readValues(copyClient, 'prices'), { timeout: 10_000 }).toEqual(['0:good']);

  const packs = readdirSync(`${directory}/bucket/packs`).map((name) => `${directory}/bucket/packs/${name}`);
  const pack = packs.find((path) => readFileSync(path).includes('a bad write'))!;
  writeFileSync(pack, readFileSync(pack, 'latin1').replace('a bad write', 'damaged now'), 'latin1');
  const { code, errors } = await restore('--topic=prices', '--as=damaged');
  expect([code, errors]).toEqual([1, expect.stringContaining(pack)]);
  await run('topic', 'delete', 'damaged', '--yes');
  expect(await restore('--topic=prices', '--as=damaged', /--point=\d+/.exec(errors)![0])).toMatchObject({ code: 0 });
  expect(await readValues(client, 'damaged')).toEqual(['0:good']);
});
