import { Producer, stringSerializers } from '@platformatic/kafka';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { until } from '../../support/until.ts';

/**
 * Tests transactions of the npm clients on three brokers: read_committed consumers must receive exactly the records of committed
 * transactions.
 */
const partitions = 3;
let brokers: BrokerProcesses;
let reader: KafkaClient;
let kafka: kafkajs.Kafka;

beforeAll(async () => {
  const often = ['--config', 'transaction.abort.timed.out.transaction.cleanup.interval.ms=200'];
  brokers = await BrokerProcesses.start(3, { args: often });
  reader = new KafkaClient(brokers.bootstrap);
  const quiet = { brokers: brokers.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING };
  kafka = new kafkajs.Kafka({ ...quiet, retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 40 } });
});
afterAll(async () => {
  reader?.close();
  await brokers?.stop();
});

let created = 0;

/** Creates a topic with a unique name, so that a repeated test gets a new topic. */
async function createTopic(name: string): Promise<string> {
  const topic = `${name}-${++created}`;
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: partitions }], waitForLeaders: true });
  await admin.disconnect();
  return topic;
}

/** Creates a message for each partition. */
const messageForEachPartition = (value: string) => Array.from({ length: partitions }, (_, partition) => ({ partition, value }));

/** Reads the committed values of all partitions, after all transactions have ended. */
async function readCommittedValues(topic: string): Promise<string[][]> {
  const deadline = Date.now() + 30_000;
  for (;;) {
    const found = await Promise.all(Array.from({ length: partitions }, (_, partition) => readClosedPartition(topic, partition))).catch(
      () => [],
    );
    if (found.length === partitions) return found;
    if (Date.now() > deadline)
      throw new Error(`cannot read all partitions of ${topic}: after 30 s, a transaction is still open or a partition has no leader`);
    await new Promise((resolve) => setTimeout(resolve, 50));
    // The leaders may have changed since the last refresh.
    await reader.refresh().catch(() => {});
  }
}

/** Reads the committed values of a partition. @throws if a transaction is open, or the partition has no leader */
async function readClosedPartition(topic: string, partition: number): Promise<string[]> {
  const { records, lastStableOffset } = await reader.readCommitted(topic, partition);
  if (lastStableOffset !== (await reader.endOffset(topic, partition))) throw new Error(`${topic}-${partition} has an open transaction`);
  return records.map(({ value }) => String(value));
}

const expectedInAllPartitions = (values: string[]) => Array(partitions).fill(values);

function kafkajsProducer(transactionalId: string, transactionTimeout = 30_000): kafkajs.Producer {
  const { DefaultPartitioner: createPartitioner } = kafkajs.Partitioners;
  return kafka.producer({ transactionalId, transactionTimeout, idempotent: true, maxInFlightRequests: 1, createPartitioner });
}

/**
 * Connects a producer, with retries, because its bootstrap broker may just have been killed. Aborts the transaction that an earlier
 * producer with this transactional id left open. kafkajs does this only when the first transaction begins, not in `connect()`.
 */
async function connectProducer(transactionalId: string): Promise<kafkajs.Producer> {
  for (;;) {
    const producer = kafkajsProducer(transactionalId);
    try {
      await producer.connect();
      await (await producer.transaction()).abort();
      return producer;
    } catch {
      await producer.disconnect().catch(() => {});
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

/**
 * Sends one message per request. If a request contains several partitions and one broker returns an error, kafkajs repeats the requests to
 * all brokers that have not responded yet. The repeated requests have new sequence numbers, so the brokers append the messages twice. This
 * often happens after a commit, because the coordinator returns CONCURRENT_TRANSACTIONS until all markers are written.
 */
async function sendOneByOne(sender: Pick<kafkajs.Transaction, 'send'>, topic: string, messages: readonly kafkajs.Message[]): Promise<void> {
  for (const message of messages) await sender.send({ topic, messages: [message] });
}

test('read_committed consumers receive exactly the records of committed kafkajs transactions', { timeout: 60_000 }, async () => {
  const topic = await createTopic('kafkajs');
  const producer = kafkajsProducer('kafkajs');
  await producer.connect();

  for (let i = 0; i < 10; i++) {
    const transaction = await producer.transaction();
    await sendOneByOne(transaction, topic, [...messageForEachPartition(`${i}`), ...messageForEachPartition(`${i} again`)]);
    if (i % 3 === 2) await transaction.abort();
    else await transaction.commit();
  }
  await producer.disconnect();

  expect(await readCommittedValues(topic)).toEqual(expectedInAllPartitions([0, 1, 3, 4, 6, 7, 9].flatMap((i) => [`${i}`, `${i} again`])));
});

test('read_committed consumers receive exactly the records of committed @platformatic/kafka transactions', {
  timeout: 60_000,
}, async () => {
  const topic = await createTopic('platformatic');
  const producer = new Producer({
    clientId: 'platformatic',
    bootstrapBrokers: brokers.bootstrap.split(','),
    serializers: stringSerializers,
    idempotent: true,
    transactionalId: 'platformatic',
    acks: -1,
    retries: 20,
    retryDelay: 50,
  });

  for (let i = 0; i < 10; i++) {
    const transaction = await producer.beginTransaction();
    await transaction.send({ messages: messageForEachPartition(`${i}`).map((message) => ({ topic, ...message })) });
    if (i % 3 === 2) await transaction.abort();
    else await transaction.commit();
  }
  await producer.close();

  expect(await readCommittedValues(topic)).toEqual(expectedInAllPartitions(['0', '1', '3', '4', '6', '7', '9']));
});

test('a second kafkajs producer with the same transactional id fences the first one and aborts its transaction (T4)', {
  timeout: 60_000,
}, async () => {
  const topic = await createTopic('fenced');
  const [first, second] = [kafkajsProducer('same'), kafkajsProducer('same')];
  await first.connect();
  const left = await first.transaction();
  await sendOneByOne(left, topic, messageForEachPartition('left open'));

  await second.connect();
  const transaction = await second.transaction();
  await sendOneByOne(transaction, topic, messageForEachPartition('committed'));
  await expect(sendOneByOne(left, topic, messageForEachPartition('too late'))).rejects.toThrow();
  await expect(left.commit()).rejects.toThrow();
  await transaction.commit();
  await Promise.all([first.disconnect(), second.disconnect()]);

  expect(await readCommittedValues(topic)).toEqual(expectedInAllPartitions(['committed']));
});

/** Writes to each partition in a transaction with a short timeout. If it expires before the last write, repeats with a longer one. */
async function leaveTransactionOpen(topic: string) {
  for (let timeoutMs = 1000; ; timeoutMs *= 2) {
    const producer = kafkajsProducer('slow', timeoutMs);
    await producer.connect();
    const transaction = await producer.transaction();
    const startedAt = performance.now();
    try {
      await sendOneByOne(transaction, topic, messageForEachPartition('left open'));
      return { producer, transaction };
    } catch (error) {
      await producer.disconnect();
      if (performance.now() - startedAt < timeoutMs) throw error;
    }
  }
}

test('an open kafkajs transaction is aborted after its timeout, which unblocks consumers (T7)', { timeout: 60_000 }, async () => {
  const topic = await createTopic('timeout');
  const { producer, transaction: slow } = await leaveTransactionOpen(topic);
  const other = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await other.connect();
  await sendOneByOne(other, topic, messageForEachPartition('plain'));

  expect(await readCommittedValues(topic)).toEqual(expectedInAllPartitions(['plain']));

  await expect(slow.commit()).rejects.toThrow();
  await Promise.all([producer.disconnect(), other.disconnect()]);
});

test('kafkajs copies each input record exactly once if it commits the offsets in the same transaction (T6, T9)', {
  timeout: 120_000,
}, async () => {
  const [source, target] = [await createTopic('source'), await createTopic('target')];
  const groupId = `copiers of ${source}`;
  const writer = kafkajsProducer('source');
  await writer.connect();
  const inputs = Array.from({ length: 40 }, (_, i) => `input ${i}`);
  for (let i = 0; i < inputs.length; i += 10) {
    const transaction = await writer.transaction();
    const messages = inputs.slice(i, i + 10).map((value, at) => ({ value, partition: at % partitions }));
    await sendOneByOne(transaction, source, messages);
    await transaction.commit();
  }
  await writer.disconnect();

  // Each copier copies one record per transaction. For one record in three, it first aborts a transaction and then repeats it.
  // The first copier stops in the middle of a batch, and the next copier continues there.
  // kafkajs cannot wait for the pending offsets of a transaction (KIP-447). After a rebalance, it could fetch an old offset and copy a
  // record again. So a copier also stops after a rebalance or an error, and the next one ends the last transaction before it joins the group.
  const copy = async (enough: number) => {
    const producer = await connectProducer('copier');
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200 });
    await consumer.connect();
    await consumer.subscribe({ topics: [source], fromBeginning: true });
    let done = 0;
    let hasJoined = false;
    const once = async (partition: number, offset: string, value: string, abortsFirst: boolean) => {
      const transaction = await producer.transaction();
      await transaction.send({ topic: target, messages: [{ partition, value }] });
      const offsets = [{ partition, offset: String(BigInt(offset) + 1n) }];
      await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic: source, partitions: offsets }] });
      await (abortsFirst ? transaction.abort() : transaction.commit());
    };
    const finished = Promise.withResolvers<void>();
    const stop = () => {
      done = enough;
      finished.resolve();
    };
    consumer.on(consumer.events.GROUP_JOIN, () => {
      if (hasJoined) stop();
      hasJoined = true;
    });
    await consumer.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: async ({ batch: { messages, partition }, resolveOffset, heartbeat }) => {
        for (const { value, offset } of messages) {
          if (done >= enough) break;
          try {
            if (done % 3 === 0) await once(partition, offset, 'in vain', true);
            await once(partition, offset, `${value} copied`, false);
            resolveOffset(offset);
            await heartbeat();
            if (++done >= enough) stop();
          } catch {
            stop();
          }
        }
      },
    });
    const timer = setTimeout(() => finished.reject(new Error(`the copier received only ${done} of ${enough} records`)), 50_000);
    await finished.promise.finally(() => clearTimeout(timer));
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
  };
  const readCopies = async () => {
    await (await connectProducer('copier')).disconnect();
    return (await readCommittedValues(target)).flat();
  };
  await copy(15);
  let copied = await readCopies();
  while (copied.length < inputs.length) {
    await copy(inputs.length - copied.length);
    copied = await readCopies();
  }

  expect(copied.toSorted()).toEqual(inputs.map((value) => `${value} copied`).toSorted());
});

test('read_committed consumers see only complete transactions while partition leaders and coordinators are killed (T1, T2, T7)', {
  timeout: 180_000,
}, async () => {
  const topic = await createTopic('killed');
  const isOver = { now: false };
  const outcomes = new Map<string, 'committed' | 'aborted' | 'unknown'>();
  const write = async (name: string) => {
    let producer = await connectProducer(name);
    for (let i = 0; !isOver.now; i++) {
      const value = `${name} ${i}`;
      outcomes.set(value, 'unknown');
      try {
        const transaction = await producer.transaction();
        await sendOneByOne(transaction, topic, [...messageForEachPartition(value), ...messageForEachPartition(value)]);
        const isAborted = i % 4 === 3;
        await (isAborted ? transaction.abort() : transaction.commit());
        outcomes.set(value, isAborted ? 'aborted' : 'committed');
      } catch {
        // After an error, the transaction stays open until the next producer with this transactional id aborts it.
        await producer.disconnect().catch(() => {});
        producer = await connectProducer(name);
      }
    }
    await producer.disconnect().catch(() => {});
  };

  const count = (outcome: string) => [...outcomes.values()].filter((one) => one === outcome).length;
  const untilMoreTransactions = () => {
    const [committed, aborted] = [count('committed'), count('aborted')];
    return until(() => count('committed') > committed + 5 && count('aborted') > aborted + 1);
  };

  const writers = ['a', 'b', 'c', 'd'].map(write);
  try {
    for (const id of brokers.ids) {
      await untilMoreTransactions();
      await brokers.kill(id);
      await new Promise((resolve) => setTimeout(resolve, 2500));
      brokers.startBroker(id);
      await brokers.waitUntilReady([id]);
    }
    await untilMoreTransactions();
  } finally {
    isOver.now = true;
  }
  await Promise.all(writers);

  const found = await readCommittedValues(topic);
  const times = new Map<string, number>();
  for (const value of found.flat()) times.set(value, (times.get(value) ?? 0) + 1);
  const whole = 2 * partitions;
  for (const [value, outcome] of outcomes) {
    const expected = outcome === 'committed' ? [whole] : outcome === 'aborted' ? [0] : [0, whole];
    expect(expected, `${value}: ${outcome}`).toContain(times.get(value) ?? 0);
  }
});
