import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, stringSerializers } from '@platformatic/kafka';
import {
  type ClientContext,
  ClientLoop,
  type RunningClient,
  recordValueFor,
  shuffledBootstrap,
} from '../../../support/load/client-loop.ts';

type StringProducer = Producer<string, string, string, string>;

/**
 * Starts an idempotent @platformatic/kafka producer with one batch in flight. After an error, a new producer replaces the old one, because
 * the old one would use the sequence numbers of the failed batch for other records.
 */
export function startPlatformaticProducer(name: string, context: ClientContext): RunningClient {
  const { history, topic, partitions, random } = context;
  const create = (): StringProducer => {
    const producer = new Producer({
      clientId: name,
      bootstrapBrokers: shuffledBootstrap(context),
      serializers: stringSerializers,
      idempotent: true,
      acks: -1,
      timeout: 5_000,
      connectTimeout: 2_000,
      retries: 15,
      retryDelay: 300,
      metadataMaxAge: 5_000,
    });
    producer.on('error', () => {}); // Ignore the error here, because `send` also rejects with it.
    return producer;
  };
  let incarnation = 0;
  let producer = create();
  let numbers: number[] = [];

  const step = async () => {
    const partition = random.below(partitions);
    const stream = `${name}.${incarnation}`;
    const first = numbers[partition] ?? 0;
    const count = 1 + random.below(10);
    numbers[partition] = first + count;
    const padding = () => random.bytes(random.below(100)).toString('hex');
    const values = Array.from({ length: count }, (_, i) => recordValueFor(stream, partition, first + i, padding()));
    const messages = values.map((value) => ({ topic, partition, key: stream, value }));
    const send = history.send({ process: stream, partition, values, isOrdered: true });
    try {
      const { offsets } = await producer.send({ messages });
      const baseOffset = offsets?.find((each) => each.partition === partition)?.offset;
      const offset = baseOffset === undefined || baseOffset < 0n ? undefined : Number(baseOffset);
      send.acknowledged(offset);
    } catch (error) {
      send.unknown(String(error));
      await producer.close(true).catch(() => {});
      producer = create();
      incarnation++;
      numbers = [];
    }
    await sleep(20 + random.below(60));
  };
  return new ClientLoop(name, step, () => producer.close(true).catch(() => {}));
}
