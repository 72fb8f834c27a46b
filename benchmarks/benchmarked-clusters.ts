import { type Address, NodeClock, NodeNetwork, silentLogger } from '#platform';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient, type ClientSecurity } from '#transport';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { KafkaProcesses } from '../test/support/kafka-processes.ts';
import { runSuccessfully } from '../test/support/processes.ts';
import { findMeasuredProgram } from './program.ts';
import type { SecuredSettings } from './secured.ts';
import { readProcessUsage } from './usage.ts';

/** A running cluster to measure. */
export interface BenchmarkedCluster {
  readonly name: string;
  readonly bootstrap: string;
  readonly pids: readonly number[];
  readonly startMs: number;
  /** Client properties of the load generator; undefined without TLS. */
  readonly clientFile?: string;
  /** Credentials of a client that may create topics; undefined without TLS. */
  readonly credentials?: ClientSecurity;
  /** Controls individual brokers, to restart or kill them. */
  readonly processes: Pick<BrokerProcesses | KafkaProcesses, 'bootstrap' | 'directory' | 'ids' | 'isRunning' | 'kill' | 'startBroker'>;
  stop(): Promise<void>;
}

/** Formats the resident memory per broker in MB. */
export function formatMemoryPerBroker({ pids }: BenchmarkedCluster): string {
  return (readProcessUsage(pids).residentMb / pids.length).toFixed(0);
}

/** Starts brokers of this project as processes. @param secured if set, clients and brokers use TLS, and clients must log in */
export async function startLiteCluster(brokers: number, secured?: SecuredSettings): Promise<BenchmarkedCluster> {
  const started = performance.now();
  const { name, ...options } = findMeasuredProgram();
  const settings = secured && { ...secured.broker, 'security.inter.broker.protocol': 'SASL_SSL', 'super.users': 'User:CN=broker' };
  const args = Object.entries(settings ?? {}).map(([setting, value]) => `--config=${setting}=${value}`);
  const cluster = await BrokerProcesses.prepare(brokers, { ...options, args });
  for (const id of cluster.ids) cluster.startBroker(id);
  return describeCluster(name, cluster, started, secured);
}

/** Starts brokers of Apache Kafka as processes, for comparison. */
export async function startApacheKafka(brokers: number, secured?: SecuredSettings): Promise<BenchmarkedCluster> {
  const started = performance.now();
  const protocols = 'CONTROLLER:PLAINTEXT,BROKERS:SSL,PLAINTEXT:SASL_SSL';
  const properties = secured && {
    ...secured.broker,
    'listener.security.protocol.map': protocols,
    'ssl.endpoint.identification.algorithm': '',
  };
  const kafka = await KafkaProcesses.start(brokers, properties && { properties }); // the start time includes formatting the storage
  return describeCluster('Apache Kafka', kafka, started, secured);
}

/** Waits for the first record. Stops the brokers if that fails, because the caller gets no object with which it could stop them. */
async function describeCluster(
  name: string,
  processes: BrokerProcesses | KafkaProcesses,
  started: number,
  secured: SecuredSettings | undefined,
): Promise<BenchmarkedCluster> {
  const { bootstrap } = processes;
  try {
    const startMs = await measureStartTime(processes, started, secured?.adminCredentials);
    const login = secured && { clientFile: await addLoadUser(bootstrap, secured), credentials: secured.adminCredentials };
    return {
      name,
      bootstrap,
      get pids() {
        return processes.ids.map((id) => processes.pid(id));
      },
      startMs,
      ...login,
      processes,
      stop: () => processes.stop(),
    };
  } catch (error) {
    await processes.stop();
    throw error;
  }
}

/** Creates the SCRAM user for the load generator with Kafka's own tool. @returns the file with its client properties */
async function addLoadUser(bootstrap: string, secured: SecuredSettings): Promise<string> {
  const server = ['--bootstrap-server', bootstrap, '--command-config', secured.adminFile];
  const user = ['--alter', '--entity-type', 'users', '--entity-name', 'load', '--add-config', 'SCRAM-SHA-512=[password=secret]'];
  const { command, args } = kafkaTool('org.apache.kafka.tools.ConfigCommand', [...server, ...user]);
  await runSuccessfully(command, args);
  return secured.loadFile;
}

/**
 * Creates a topic and produces a record, with retries until both succeed.
 * @returns milliseconds since `started`
 * @throws if a broker exits, or after five minutes
 */
export async function measureStartTime(
  processes: BenchmarkedCluster['processes'],
  started: number,
  credentials?: ClientSecurity,
): Promise<number> {
  const to = firstAddressOf(processes.bootstrap);
  while (performance.now() - started < 300_000 && processes.ids.every((id) => processes.isRunning(id))) {
    // Use a new client for each attempt, because a client backs off after a refused connection.
    const client = newClient(credentials);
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
export const firstTopic = 'first';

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
  return new BrokerClient({ ...security, network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'benchmark' });
}

/** Builds the command line of one of Kafka's tools. */
export function kafkaTool(mainClass: string, args: readonly string[]): { command: string; args: string[] } {
  return {
    command: 'java',
    args: ['-Xmx512m', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error', '-cp', `${thirdParty.kafkaTools}/*`, mainClass, ...args],
  };
}
