import { hostname } from 'node:os';
import { Gateway } from '#http/gateway/index.ts';
import { nodePlatform } from '#platform';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';

/** A server of the HTTP API, and the cluster behind it. */
export interface HttpTarget {
  readonly url: string;
  readonly isGateway: boolean;
  /** Whether the cluster consists of Apache Kafka brokers. */
  readonly isApacheKafka: boolean;
  stop(): Promise<void>;
}

/** Starts a cluster of our brokers in this process, and uses one of them. */
export async function startBroker(): Promise<HttpTarget> {
  const cluster = await BrokersInProcess.start(2);
  return { url: cluster.url(1, ''), isGateway: false, isApacheKafka: false, stop: () => cluster[Symbol.asyncDispose]() };
}

/** Starts a gateway in front of a new cluster of our brokers. */
export async function startGatewayToBrokers(): Promise<HttpTarget> {
  const cluster = await BrokersInProcess.start(2);
  const gateway = await startGateway(cluster.bootstrap);
  return { ...gateway, isApacheKafka: false, stop: () => gateway.stop().then(() => cluster[Symbol.asyncDispose]()) };
}

/** Starts a gateway in front of a new Apache Kafka cluster. Needs `thirdParty.kafkaTools`. */
export async function startGatewayToKafka(): Promise<HttpTarget> {
  const properties = {
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
  };
  const kafka = await KafkaProcesses.start(1, { heap: '384m', startMs: 180_000, properties });
  const gateway = await startGateway(kafka.bootstrap);
  return { ...gateway, isApacheKafka: true, stop: () => gateway.stop().then(() => kafka.stop()) };
}

async function startGateway(bootstrapServers: string): Promise<Omit<HttpTarget, 'isApacheKafka'>> {
  const bootstrap = bootstrapServers.split(',').map((address) => {
    const [host, port] = address.split(':');
    return { host: host!, port: Number(port) };
  });
  const gateway = await Gateway.start({
    platform: nodePlatform(),
    cluster: { bootstrap, usesSasl: false },
    hosts: ['127.0.0.1'],
    port: 0,
    access: { hosts: [hostname()], origins: [] },
  });
  return { url: `http://127.0.0.1:${gateway.port}`, isGateway: true, stop: () => gateway.stop() };
}
