import { type Address, NodeClock, NodeNetwork, silentLogger } from '#platform';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient, type ClientSecurity } from '#transport';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { createTlsSettings, KafkaProcesses } from '../test/support/kafka-processes.ts';
import { freePorts } from '../test/support/ports.ts';
import { freshBundle } from './program.ts';

/** A second listener of a single broker. */
export interface TlsListener {
  readonly port: number;
  readonly ca: string;
}

/** A running cluster to measure. */
export interface BenchmarkedCluster {
  readonly name: string;
  readonly bootstrap: string;
  readonly pids: readonly number[];
  readonly startMs: number;
  readonly tls?: TlsListener;
  /** Controls individual brokers, to restart or kill them. */
  readonly processes: Pick<BrokerProcesses | KafkaProcesses, 'bootstrap' | 'directory' | 'ids' | 'isRunning' | 'kill' | 'startBroker'>;
  stop(): Promise<void>;
}

/** Starts brokers of this project as processes, from a fresh bundle. */
export async function startLiteCluster(brokers: number, args: readonly string[] = []): Promise<BenchmarkedCluster> {
  const program = freshBundle();
  const started = performance.now();
  const cluster = await BrokerProcesses.prepare(brokers, { program, args });
  for (const id of cluster.ids) cluster.startBroker(id);
  return describeCluster('kafka-lite-cluster', cluster, started);
}

/** Starts brokers of Apache Kafka as processes, for comparison. The start time includes formatting the storage. */
export async function startApacheKafka(brokers: number): Promise<BenchmarkedCluster> {
  const started = performance.now();
  return describeCluster('Apache Kafka', await KafkaProcesses.start(brokers), started);
}

/** Starts one broker of this project with a second listener for TLS. */
export async function startLiteBrokerWithTls(): Promise<BenchmarkedCluster> {
  const { ca, cert, key } = await createTlsSettings();
  const port = (await freePorts(1))[0]!;
  // --port replaces the port of the first listener.
  const settings = [
    `listeners=PLAINTEXT://localhost:9092,SSL://localhost:${port}`,
    `ssl.keystore.certificate.chain=${cert}`,
    `ssl.keystore.key=${key}`,
  ];
  const args = settings.map((setting) => `--config=${setting}`);
  return Object.assign(await startLiteCluster(1, args), { tls: { port, ca } });
}

/** Starts one broker of Apache Kafka. Its listener for other brokers is otherwise unused, and serves TLS. */
export async function startApacheKafkaWithTls(): Promise<BenchmarkedCluster> {
  const { ca, properties } = await createTlsSettings();
  const started = performance.now();
  const protocols = { 'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,BROKERS:SSL,PLAINTEXT:PLAINTEXT' };
  const kafka = await KafkaProcesses.start(1, { properties: { ...properties, ...protocols } });
  return Object.assign(await describeCluster('Apache Kafka', kafka, started), { tls: { port: kafka.portsOf(1).brokers, ca } });
}

/** Waits for the first record. Stops the brokers if that fails, because the caller gets no object with which it could stop them. */
async function describeCluster(name: string, processes: BrokerProcesses | KafkaProcesses, started: number): Promise<BenchmarkedCluster> {
  const { bootstrap } = processes;
  try {
    const startMs = await measureStartTime(processes, started);
    return {
      name,
      bootstrap,
      get pids() {
        return processes.ids.map((id) => processes.pid(id));
      },
      startMs,
      processes,
      stop: () => processes.stop(),
    };
  } catch (error) {
    await processes.stop();
    throw error;
  }
}

/**
 * Creates a topic and produces a record, with retries until both succeed.
 * @returns milliseconds since `started`
 * @throws if a broker exits, or after five minutes
 */
export async function measureStartTime(processes: BenchmarkedCluster['processes'], started: number): Promise<number> {
  const to = firstAddressOf(processes.bootstrap);
  while (performance.now() - started < 300_000 && processes.ids.every((id) => processes.isRunning(id))) {
    // Use a new client for each attempt, because a client backs off after a refused connection.
    const client = newClient();
    try {
      if (await produceOnce(client, to)) return performance.now() - started;
    } finally {
      client.close();
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  throw new Error(`${processes.bootstrap} exited, or did not acknowledge a record within five minutes`);
}

export function firstAddressOf(bootstrap: string): Address {
  const [host, port] = bootstrap.split(',')[0]!.split(':') as [string, string];
  return { host, port: Number(port) };
}

/** The topic that exists after the start, because {@link measureStartTime} creates it. It has one partition. */
const firstTopic = 'first';

async function produceOnce(client: BrokerClient, to: Address): Promise<boolean> {
  try {
    await client.send(
      to,
      createTopics,
      { topics: [{ name: firstTopic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }], timeoutMs: 1000 },
      { timeoutMs: 1000 },
    );
    const found = await client.send(to, metadata, { topics: [{ name: firstTopic }], allowAutoTopicCreation: false });
    const topic = found.topics[0]!;
    const leader = found.brokers.find(({ nodeId }) => nodeId === topic.partitions[0]?.leaderId);
    if (leader === undefined) return false;
    const request = {
      transactionalId: null,
      acks: -1,
      timeoutMs: 1000,
      topicData: [
        {
          topicId: topic.topicId,
          partitionData: [
            { index: 0, records: buildRecordBatch({ records: [{ value: Buffer.from('first'), timestamp: BigInt(Date.now()) }] }) },
          ],
        },
      ],
    };
    const response = await client.send({ host: leader.host, port: leader.port }, produce, request);
    return response.responses[0]?.partitionResponses[0]?.errorCode === 'NONE';
  } catch {
    return false;
  }
}

/** Creates a client that works with brokers of this project and of Apache Kafka. */
export function newClient(security: ClientSecurity = {}): BrokerClient {
  return new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'benchmark', ...security });
}

/** Builds the command line of one of Kafka's tools. */
export function kafkaTool(mainClass: string, args: readonly string[]): { command: string; args: string[] } {
  return {
    command: 'java',
    args: ['-Xmx512m', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error', '-cp', `${thirdParty.kafkaTools}/*`, mainClass, ...args],
  };
}
