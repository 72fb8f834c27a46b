/** The steps of ../steps.ts with @platformatic/kafka. */
import { Admin, Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';

const [step, bootstrap, ...args] = process.argv.slice(2) as ['produce' | 'consume' | 'groups', string, string, string, string];
const connection = { clientId: 'versions', bootstrapBrokers: bootstrap.split(',') };

async function produce(topic: string, partitions: string, count: string): Promise<void> {
  const producer = new Producer({ ...connection, serializers: stringSerializers });
  const messages = Array.from({ length: Number(count) }, (_, i) => ({
    topic,
    partition: i % Number(partitions),
    key: `key-${i}`,
    value: `value-${i}`,
  }));
  await producer.send({ messages, acks: -1 });
  await producer.close();
}

async function consume(topic: string, groupId: string, count: string): Promise<void> {
  const consumer = new Consumer({ ...connection, groupId, deserializers: stringDeserializers, autocommit: false, maxWaitTime: 200 });
  const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' });
  let received = 0;
  for await (const message of stream) {
    console.log(`${message.partition} ${message.offset} ${message.key} ${message.value}`);
    await message.commit();
    if (++received === Number(count)) void stream.close();
  }
  await consumer.close();
}

async function groups(): Promise<void> {
  const admin = new Admin(connection);
  const listed = await admin.listGroups({ types: [] });
  for (const { groupId, topics } of await admin.listConsumerGroupOffsets({ groups: [...listed.keys()] })) {
    console.log(groupId);
    for (const { name, partitions } of topics)
      for (const { partitionIndex, committedOffset } of partitions) console.log(`${groupId} ${name} ${partitionIndex} ${committedOffset}`);
  }
  await admin.close();
}

await { produce, consume, groups }[step](...args);
