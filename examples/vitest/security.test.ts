// Starts a cluster with TLS, two users and ACLs, to test how an application logs in and what it does without access.
import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import { useCluster } from 'kafka-lite-cluster/vitest';
import { Kafka, logLevel } from 'kafkajs';
import { expect, test } from 'vitest';

const cluster = useCluster({
  topics: ['orders'],
  security: {
    users: { shop: 'secret', billing: 'other secret' },
    acls: [
      { user: 'shop', topic: 'orders', producer: true },
      { user: 'billing', topic: 'orders', group: 'billing-*', consumer: true },
    ],
  },
});

test('the billing service reads the records that the shop service has written', async () => {
  const producer = new Producer({ clientId: 'shop', ...cluster.clientSettings('shop').platformatic, serializers: stringSerializers });
  await producer.send({ messages: [{ topic: 'orders', key: 'a', value: 'paid' }] });
  await producer.close();

  const consumer = new Consumer({
    clientId: 'billing',
    groupId: 'billing-1',
    ...cluster.clientSettings('billing').platformatic,
    deserializers: stringDeserializers,
    maxWaitTime: 100,
  });
  const stream = await consumer.consume({ topics: ['orders'], mode: 'earliest' });
  for await (const { value } of stream) {
    expect(value).toBe('paid');
    break;
  }
  await consumer.close(true);
});

test('the producer fails when it loses access', async () => {
  const producer = new Kafka({ ...cluster.clientSettings('shop').kafkajs, logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });

  await cluster.setAcls([]);

  await expect(producer.send({ topic: 'orders', messages: [{ value: 'two' }] })).rejects.toThrow('Topic authorization failed');
  await producer.disconnect();
});
