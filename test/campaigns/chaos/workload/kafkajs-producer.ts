import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import {
  type ClientContext,
  ClientLoop,
  type RunningClient,
  recordValueFor,
  shuffledBootstrap,
} from '../../../support/load/client-loop.ts';

/**
 * Starts an idempotent kafkajs producer with one batch in flight. If a batch still fails after about ten seconds of retries, it may or may
 * not be in the log. In this case, a new producer replaces the old one, because the old one would use the sequence numbers of the failed
 * batch for other records.
 */
export function startKafkajsProducer(name: string, context: ClientContext): RunningClient {
  const { history, topic, partitions, random } = context;
  const kafka = new kafkajs.Kafka({
    clientId: name,
    brokers: shuffledBootstrap(context),
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 2_000,
    requestTimeout: 5_000,
    retry: { initialRetryTime: 50, maxRetryTime: 1_000, retries: 12 },
  });
  let incarnation = 0;
  let producer: kafkajs.Producer | undefined;
  let numbers: number[] = [];

  const restart = async () => {
    const old = producer;
    producer = undefined;
    await old?.disconnect().catch(() => {});
  };
  const connected = async () => {
    if (producer !== undefined) return producer;
    const fresh = kafka.producer({ idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false });
    await fresh.connect();
    incarnation++;
    numbers = [];
    return (producer = fresh);
  };

  const step = async () => {
    const ready = await connected().catch(() => undefined);
    if (ready === undefined) return sleep(200);
    const partition = random.below(partitions);
    const stream = `${name}.${incarnation}`;
    const first = numbers[partition] ?? 0;
    const count = 1 + random.below(10);
    numbers[partition] = first + count;
    const padding = () => random.bytes(random.below(100)).toString('hex');
    const values = Array.from({ length: count }, (_, i) => recordValueFor(stream, partition, first + i, padding()));
    const messages = values.map((value) => ({ partition, key: stream, value }));
    const send = history.send({ process: stream, partition, values, isOrdered: true });
    try {
      const [response] = await ready.send({ topic, acks: -1, messages });
      const offset = response?.baseOffset === undefined || response.baseOffset === '-1' ? undefined : Number(response.baseOffset);
      send.acknowledged(offset);
    } catch (error) {
      send.unknown(String(error));
      await restart();
    }
    await sleep(20 + random.below(60));
  };
  return new ClientLoop(name, step, restart);
}
