import { randomUUID } from 'node:crypto';
import { Kafka, logLevel } from 'kafkajs';
import { expect } from 'vitest';
import { until } from '../../support/until.ts';
import type { Container } from './container.ts';

/** Produces a record to a new topic with kafkajs, and consumes it in a group. @returns the advertised addresses of all brokers */
export async function roundTrip(bootstrap: string): Promise<string[]> {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
  const topic = randomUUID();
  const [admin, producer, consumer] = [kafka.admin(), kafka.producer(), kafka.consumer({ groupId: topic })];
  await using cleanup = new AsyncDisposableStack();
  for (const client of [admin, producer, consumer]) await cleanup.adopt(client, () => client.disconnect()).connect();
  const values: string[] = [];

  await admin.createTopics({ topics: [{ topic }] });
  await producer.send({ topic, messages: [{ value: 'paid' }] });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      values.push(String(message.value));
      // Pause the topic, so that the disconnect does not wait for an empty fetch.
      consumer.pause([{ topic }]);
    },
  });
  await until(() => values.length > 0);

  expect(values).toEqual(['paid']);
  return (await admin.describeCluster()).brokers.map(({ host, port }) => `${host}:${port}`).sort();
}

/** Like {@link roundTrip}, with our own commands in a container. @param flags the address and the login */
export async function roundTripInside(container: Container, flags: string): Promise<string[]> {
  const topic = randomUUID();
  const script = `kafka-lite-cluster topic create ${topic} ${flags} >&2
    echo paid | kafka-lite-cluster produce ${topic} ${flags} >&2
    kafka-console-consumer --topic ${topic} --from-beginning --max-messages 1 ${flags}
    kafka-broker-api-versions ${flags}`;

  const { code, stdout, stderr } = await container.exec('sh', '-ec', script);

  expect([code, stdout.split('\n')[0]], stderr).toEqual([0, 'paid']);
  return Array.from(stdout.matchAll(/^(\S+) \(id: /gm), ([, address]) => address!).sort();
}
