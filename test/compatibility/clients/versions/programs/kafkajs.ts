/** The steps of ../steps.ts with kafkajs. */
import kafkajs from 'kafkajs';
import manifest from 'kafkajs/package.json' with { type: 'json' };

const [step, bootstrap, ...args] = process.argv.slice(2) as ['produce' | 'consume' | 'groups', string, string, string, string];
// kafkajs logs to standard output, which the test parses.
const logCreator = () => (entry: kafkajs.LogEntry) => console.error(entry.log);
const kafka = new kafkajs.Kafka({ clientId: 'versions', brokers: bootstrap.split(','), logCreator });

async function produce(topic: string, partitions: string, count: string): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  const messages = Array.from({ length: Number(count) }, (_, i) => ({
    partition: i % Number(partitions),
    key: `key-${i}`,
    value: `value-${i}`,
  }));
  await producer.send({ topic, messages });
  await producer.disconnect();
}

async function consume(topic: string, groupId: string, count: string): Promise<void> {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  let received = 0;
  await new Promise<void>((resolve, reject) => {
    const eachMessage = async ({ partition, message }: kafkajs.EachMessagePayload) => {
      console.log(`${partition} ${message.offset} ${message.key} ${message.value}`);
      if (++received === Number(count)) resolve();
    };
    consumer.run({ eachMessage }).catch(reject);
  });
  // The consumer commits after each batch, and finishes its batch before it disconnects.
  await consumer.disconnect();
}

async function groups(): Promise<void> {
  const admin = kafka.admin();
  await admin.connect();
  for (const { groupId } of (await admin.listGroups()).groups) {
    console.log(groupId);
    for (const { topic, partitions } of await fetchOffsets(admin, groupId))
      for (const { partition, offset } of partitions) if (offset !== '-1') console.log(`${groupId} ${topic} ${partition} ${offset}`);
  }
  await admin.disconnect();
}

/** Version 1 fetches the offsets of one named topic, and returns only its partitions. */
async function fetchOffsets(admin: kafkajs.Admin, groupId: string): ReturnType<kafkajs.Admin['fetchOffsets']> {
  if (!manifest.version.startsWith('1.')) return admin.fetchOffsets({ groupId });
  const ofTopic = admin.fetchOffsets as unknown as (options: {
    groupId: string;
    topic: string;
  }) => Promise<kafkajs.FetchOffsetsPartition[]>;
  const topics = (await admin.listTopics()).filter((topic) => groupId.startsWith(topic));
  return Promise.all(topics.map(async (topic) => ({ topic, partitions: await ofTopic({ groupId, topic }) })));
}

await { produce, consume, groups }[step](...args);
