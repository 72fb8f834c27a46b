import { credentialsIn } from '#certificates';
import { createScramSettings, KafkaProcesses } from '../../support/kafka-processes.ts';
import { freePorts } from '../../support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';

const memoryBytes = 256 * 1024 * 1024;
const kafkaStopTimeoutMs = 30_000;

/** Running brokers with TLS and SCRAM. */
export interface Cluster {
  readonly ports: readonly number[];
  readonly security: { readonly user: string; readonly password: string; readonly ca: string };
  /** Sends SIGTERM to all brokers, and waits until they have exited. */
  stop(): Promise<unknown>;
  /** Starts all brokers at once, and waits until they say that they run. */
  start(): Promise<unknown>;
  /** Returns the warnings and errors that our brokers have logged since their latest start. */
  warnings(): string[];
}

/** Starts our brokers. `cleanup` stops them and deletes their data. */
export async function startOurs(count: number, cleanup: AsyncDisposableStack): Promise<Cluster> {
  const [ids, ports] = [brokerIds.slice(0, count), await freePorts(count)];
  const cluster = cleanup.use(new SecureCluster(ports, { args: [`--config=memory.max.bytes=${memoryBytes}`] }));
  await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
  for (const id of ids.slice(1)) await cluster.start(id, { joinToken: await cluster.command('join-token') });
  return {
    ports,
    security: { ...credentialsIn(cluster.clientSettings)!, ca: cluster.securityFile(1, 'ca.pem') },
    stop: () => Promise.all(ids.map((id) => cluster.stop(id))),
    start: () => Promise.all(ids.map((id) => cluster.start(id))),
    warnings: () => [...cluster.brokers.values()].flatMap(({ errors }) => errors.match(/^.*"level":"(warn|error)".*$/gm) ?? []),
  };
}

/** Starts Apache Kafka. `cleanup` stops it and deletes its data. */
export async function startKafka(count: number, cleanup: AsyncDisposableStack): Promise<Cluster> {
  const { security, properties, formatArgs } = await createScramSettings();
  const kafka = await KafkaProcesses.start(count, {
    startMs: 300_000,
    properties: { ...properties, 'default.replication.factor': count },
    formatArgs,
  });
  cleanup.defer(() => kafka.stop());
  const signalAll = (signal: NodeJS.Signals) => Promise.all(kafka.ids.map((id) => kafka.kill(id, signal)));
  process.on('exit', () => signalAll('SIGKILL'));
  return {
    ports: kafka.ids.map((id) => kafka.portsOf(id).clients),
    security,
    async stop() {
      // Kill the remaining brokers, because a controlled shutdown waits for minutes when the quorum is gone.
      using _timer = setTimeout(() => signalAll('SIGKILL'), kafkaStopTimeoutMs);
      await signalAll('SIGTERM');
    },
    start() {
      for (const id of kafka.ids) kafka.startBroker(id);
      return kafka.waitUntilReady(kafka.ids, 300_000);
    },
    warnings: () => [],
  };
}
