import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, stringSerializers } from '@platformatic/kafka';
import kafkajs from 'kafkajs';
import { NetworkError } from '#platform';
import { buildRecordBatch, KafkaError } from '#protocol';
import { KafkaClient } from '../../support/kafka-client.ts';
import { ClientLoop, type RunningClient } from '../../support/load/client-loop.ts';
import type { ChaosCluster } from './cluster.ts';

/**
 * How long a client waits after each record before it sends the next one, in milliseconds. The length of a pause is measured only with this
 * precision.
 */
const sendIntervalMs = 20;

/** A client that sends one record after another, and remembers when each was acknowledged. */
export interface MeasuredClient extends RunningClient {
  /**
   * Acknowledgement times (performance.now()) in ascending order. After each kill, the test measures the pause, and then deletes all times
   * except the last one.
   */
  readonly acknowledgements: number[];
}

type StartMeasuredClient = (cluster: ChaosCluster, topic: string) => MeasuredClient;

/** Creates a client that sends one record at a time to partition 0. */
function measuredClient(name: string, send: () => Promise<void>, finish: () => Promise<void>): MeasuredClient {
  const acknowledgements: number[] = [];
  const loop = new ClientLoop(
    name,
    async () => {
      await send().then(
        () => acknowledgements.push(performance.now()),
        () => {},
      );
      await sleep(sendIntervalMs);
    },
    finish,
  );
  return { name, acknowledgements, stop: () => loop.stop() };
}

const startClientByKind: Record<string, StartMeasuredClient> = {
  /** This project's Kafka client. It looks up the leader again after each error. */
  own(cluster, topic) {
    const client = new KafkaClient(cluster.bootstrap, 2_000);
    const send = async () => {
      const batch = buildRecordBatch({ records: [{ value: Buffer.from('pause'), timestamp: BigInt(Date.now()) }] });
      try {
        const { errorCode } = await client.produce(topic, 0, batch);
        if (errorCode !== 'NONE') throw new KafkaError(errorCode, 'produce');
      } catch (error) {
        if (!(error instanceof NetworkError) && !(error instanceof KafkaError)) throw error;
        await client.refresh().catch(() => {});
        throw error;
      }
    };
    return measuredClient('own', send, async () => client.close());
  },
  kafkajs(cluster, topic) {
    const kafka = new kafkajs.Kafka({
      brokers: cluster.bootstrap.split(','),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 1_000,
      requestTimeout: 5_000,
      retry: { initialRetryTime: 50, maxRetryTime: 200, retries: 100 },
    });
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    const connected = producer.connect();
    const send = async () => {
      await connected;
      await producer.send({ topic, acks: -1, messages: [{ partition: 0, value: 'pause' }] });
    };
    return measuredClient('kafkajs', send, () => producer.disconnect());
  },
  platformatic(cluster, topic) {
    const producer = new Producer({
      clientId: 'pause',
      bootstrapBrokers: cluster.bootstrap.split(','),
      serializers: stringSerializers,
      idempotent: true,
      acks: -1,
      timeout: 5_000,
      connectTimeout: 1_000,
      retries: 200,
      retryDelay: 100,
    });
    producer.on('error', () => {});
    const send = async () => {
      await producer.send({ messages: [{ topic, partition: 0, key: 'pause', value: 'pause' }] });
    };
    return measuredClient('platformatic', send, () => producer.close(true).catch(() => {}));
  },
};

/** Creates a client that sends over HTTP to a live broker, and switches to another broker after each error. */
function startHttpClient(cluster: ChaosCluster, topic: string): MeasuredClient {
  let index = 0;
  const send = async () => {
    const running = cluster.ids.filter((id) => cluster.isRunning(id));
    try {
      const response = await fetch(cluster.url(running[index % running.length]!, '/produce'), {
        method: 'POST',
        body: JSON.stringify({ topic, partition: 0, message: 'pause' }),
        signal: AbortSignal.timeout(5_000),
      });
      await response.arrayBuffer();
      if (response.status !== 200) throw new Error(String(response.status));
    } catch (error) {
      index++;
      throw error;
    }
  };
  return measuredClient('http', send, async () => {});
}

/** Starts one client of each kind that the cluster supports. */
export function startClients(cluster: ChaosCluster, topic: string): MeasuredClient[] {
  const starts = cluster.hasHttp ? [...Object.values(startClientByKind), startHttpClient] : Object.values(startClientByKind);
  return starts.map((begin) => begin(cluster, topic));
}
