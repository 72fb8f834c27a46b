import kafkajs from 'kafkajs';
import { runTransactionalProgram } from './transactional-program.ts';

/** The kafkajs program for test/compatibility/clients/transactions. The README there describes its commands and output. */
const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 40 };
const hasDefaults = process.argv.includes('defaults');
/** With its default backoff, kafkajs commits only a few transactions per second. */
const maxRecordsPerTransaction = hasDefaults ? 500 : 10;
/** Returns the settings, unless the client must keep its defaults. */
const tuning = <Settings>(settings: Settings) => (hasDefaults ? {} : settings);
const kafkaOf = (bootstrap: string) =>
  new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING, ...tuning({ retry }) });

async function producerOf(bootstrap: string, transactionalId: string, transactionTimeout: number): Promise<kafkajs.Producer> {
  const { DefaultPartitioner: createPartitioner } = kafkajs.Partitioners;
  const settings = { transactionalId, idempotent: true, maxInFlightRequests: 1, createPartitioner, ...tuning({ transactionTimeout }) };
  const producer = kafkaOf(bootstrap).producer(settings);
  await producer.connect();
  return producer;
}

async function fetchCommittedOffset(bootstrap: string, groupId: string, topic: string, partition: number): Promise<bigint> {
  const admin = kafkaOf(bootstrap).admin();
  try {
    await admin.connect();
    const [found] = await admin.fetchOffsets({ groupId, topics: [topic] });
    return BigInt(found!.partitions.find((each) => each.partition === partition)!.offset);
  } finally {
    await admin.disconnect();
  }
}

await runTransactionalProgram({
  async produce(bootstrap, topic, transactionalId, timeoutMs) {
    const producer = await producerOf(bootstrap, transactionalId, timeoutMs);
    let transaction: kafkajs.Transaction;
    return {
      begin: async () => {
        transaction = await producer.transaction();
      },
      send: (partition, value) => transaction.send({ topic, messages: [{ partition, value }] }),
      commit: () => transaction.commit(),
      abort: () => transaction.abort(),
    };
  },

  // kafkajs commits offsets without the member id and the generation (no KIP-447), so the broker cannot fence former group members.
  // Therefore all copiers of a group must use the same transactional id: a new copier then fences the previous one.
  async copy({ bootstrap, source, target, group, transactionalId, timeoutMs, targets, abortsFirst, copied }) {
    let producer = await producerOf(bootstrap, transactionalId, timeoutMs);
    const consumer = kafkaOf(bootstrap).consumer({
      groupId: group,
      ...tuning({ sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 200 }),
    });
    await consumer.connect();
    await consumer.subscribe({ topics: [source], fromBeginning: true });
    const write = async (messages: kafkajs.KafkaMessage[], partition: number, end: 'commit' | 'abort') => {
      const transaction = await producer.transaction();
      // Send one partition per request. If a request contains several partitions, kafkajs can skip or repeat messages after an error.
      for (const to of targets(partition))
        await transaction.send({ topic: target, messages: messages.map(({ key, value }) => ({ partition: to, key, value })) });
      const offsets = [{ partition, offset: String(BigInt(messages.at(-1)!.offset) + 1n) }];
      await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic: source, partitions: offsets }] });
      await transaction[end]();
    };
    // kafkajs repeats neither EndTxn nor AddOffsetsToTxn when the coordinator moves, and a failed commit leaves its producer unusable. So
    // after a retriable error, a new producer ends the transaction, and the committed offset shows the outcome.
    const commitWithRetries = async (messages: kafkajs.KafkaMessage[], partition: number) => {
      for (let hasFailed = false; ; hasFailed = true) {
        try {
          if (hasFailed) {
            await producer.disconnect();
            producer = await producerOf(bootstrap, transactionalId, timeoutMs);
            await (await producer.transaction()).abort();
            if ((await fetchCommittedOffset(bootstrap, group, source, partition)) > BigInt(messages.at(-1)!.offset)) return;
          }
          return await write(messages, partition, 'commit');
        } catch (error) {
          if (!(error as kafkajs.KafkaJSError).retriable) throw error;
          console.error(`replacing the producer after a retriable error: ${error}`);
        }
      }
    };
    await consumer.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: async ({ batch: { messages, partition }, resolveOffset, heartbeat, isRunning, isStale }) => {
        for (let start = 0; start < messages.length && isRunning() && !isStale(); start += maxRecordsPerTransaction) {
          const some = messages.slice(start, start + maxRecordsPerTransaction);
          try {
            if (abortsFirst()) await write(some, partition, 'abort');
            await (hasDefaults ? commitWithRetries(some, partition) : write(some, partition, 'commit'));
          } catch (error) {
            // Exit without ending the transaction. The next producer with this transactional id aborts it.
            console.error(error);
            process.exit(1);
          }
          resolveOffset(some.at(-1)!.offset);
          copied(some.length);
          await heartbeat();
        }
      },
    });
    return async () => {
      await consumer.disconnect();
      await producer.disconnect();
    };
  },
});
