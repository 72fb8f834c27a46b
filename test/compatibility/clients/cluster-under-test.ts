import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { until } from '../../support/until.ts';

/** The cluster that the tested clients connect to. */
export interface ClusterUnderTest {
  readonly bootstrap: string;
  /** Our broker processes. Undefined for an external cluster. */
  readonly brokers: BrokerProcesses | undefined;
  /** @returns the name of the topic. It has a suffix if the name may be taken */
  createTopic(name: string, partitions: number): Promise<string>;
  stop(): Promise<void>;
}

/**
 * Starts three brokers of this checkout. If CLIENTS_BOOTSTRAP=host:port is set, uses that running cluster instead. If a test also fails
 * with a cluster of Apache Kafka, our broker is not the cause.
 * @param configs broker settings that make a test faster; an external cluster ignores them
 */
export async function startClusterUnderTest(configs: Readonly<Record<string, string | number>> = {}): Promise<ClusterUnderTest> {
  const external = process.env['CLIENTS_BOOTSTRAP'];
  const brokers =
    external === undefined
      ? await BrokerProcesses.start(3, { args: Object.entries(configs).flatMap(([name, value]) => ['--config', `${name}=${value}`]) })
      : undefined;
  const bootstrap = external ?? brokers!.bootstrap;
  const { Kafka, logLevel } = (await import('kafkajs')).default;
  const admin = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.ERROR }).admin();
  await admin.connect();
  const usedNames = new Set<string>();
  return {
    bootstrap,
    brokers,
    async createTopic(name, numPartitions) {
      // An external cluster may still have topics of earlier runs.
      const topic = external !== undefined || usedNames.has(name) ? `${name}-${Date.now().toString(36)}` : name;
      usedNames.add(name);
      if (!(await admin.createTopics({ topics: [{ topic, numPartitions }], waitForLeaders: external === undefined })))
        throw new Error(`the topic ${topic} was not created`);
      if (external !== undefined) await waitForLeaders(bootstrap, topic, numPartitions);
      return topic;
    },
    async stop() {
      await admin.disconnect();
      await brokers?.stop();
    },
  };
}

/** Waits until each partition of a new topic has a leader. kafkajs cannot: it throws while a broker of Apache Kafka does not know the topic. */
async function waitForLeaders(bootstrap: string, topic: string, partitions: number): Promise<void> {
  using client = new KafkaClient(bootstrap);
  for (let partition = 0; partition < partitions; partition++) {
    const hasLeader = async () => (await client.endOffset(topic, partition).catch(() => undefined)) !== undefined;
    await until(hasLeader, { forMs: 30_000, details: () => `${topic}-${partition} has no leader` });
  }
}
