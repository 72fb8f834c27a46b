import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  type Clock,
  type Disk,
  DiskError,
  formatAddress,
  ignoreError,
  NetworkError,
  nodePlatform,
  readTextIfExists,
  securityErrorOf,
  sleep,
} from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import type { ClientCredentials } from '#security';
import type { BrokerClient } from '#transport';
import { CliError } from '../cli-error.ts';
import { createCommandClient } from '../command-client.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import type { KafkaInstallation } from './kafka-installation.ts';
import type { KafkaBroker } from './kafka-properties.ts';
import { kafkaFile } from './saved-settings.ts';

const pollIntervalMs = 200;
const requestTimeoutMs = 5_000;
/** How often to print which brokers are not ready yet. */
const reportIntervalMs = 15_000;
/** Time for a clean shutdown. The last brokers always reach this timeout, because they no longer have a controller. */
const stopTimeoutMs = 30_000;
/** Number of log bytes to print if a broker does not start. */
const printedLogBytes = 2_000;
const logFile = 'kafka.log';

interface RunningBroker {
  readonly broker: KafkaBroker;
  readonly process: ChildProcess;
  readonly exited: Promise<unknown>;
}

export interface KafkaRun {
  readonly kafka: KafkaInstallation;
  readonly brokers: readonly KafkaBroker[];
  /** The login with which to check whether the brokers are ready. */
  readonly credentials: ClientCredentials;
  /** Called when clients can use all partitions. */
  onReady(): void;
}

/** Runs Apache Kafka on the prepared data until a signal stops it. @throws CliError if a broker exits */
export async function runKafka({ kafka, brokers, credentials, onReady }: KafkaRun): Promise<ExitCode> {
  const { clock, disk } = nodePlatform();
  const releaseProcess = keepProcessAlive();
  const client = createCommandClient(credentials);
  let isStopping = false;
  const running = brokers.map((broker) => startBroker(kafka, broker, disk));
  const { promise: stopped, resolve: stop } = Promise.withResolvers<ExitCode>();
  const removeHandlers = onStopSignals(clock, {
    onFirstSignal: () => {
      isStopping = true;
      printNotice('Stopping Apache Kafka (Ctrl-C again kills it).');
      stopBrokers(running, clock).then(() => stop(exitCodes.ok));
    },
    onRepeatedSignal: (code) => {
      for (const { process: child } of running) child.kill('SIGKILL');
      stop(code);
    },
  });
  let isReady = false;
  try {
    const exits = running.map(async ({ broker, exited }) => {
      await exited;
      if (isStopping) return;
      if (!isReady) throw exitError(broker, disk);
      printNotice(`Apache Kafka broker ${broker.id} exited. See its log ${broker.directory}/${logFile}`);
    });
    const allExited = Promise.all(exits).then(() => (isStopping ? stopped : exitCodes.failed));
    const ready = waitUntilReady(client, brokers, clock, () => isStopping).then((succeeded) => {
      isReady = succeeded;
      if (isReady) onReady();
      return allExited;
    });
    return await Promise.race([ready, allExited]);
  } catch (error) {
    isStopping = true;
    await stopBrokers(running, clock);
    throw error;
  } finally {
    removeHandlers();
    client.close();
    releaseProcess();
  }
}

function startBroker({ directory, java, heapOptions }: KafkaInstallation, broker: KafkaBroker, disk: Disk): RunningBroker {
  const options = [...heapOptions, '-Dlog4j2.level=INFO', '-cp', `${directory}/libs/*`];
  const child = spawn(java, [...options, 'kafka.Kafka', `${broker.directory}/${kafkaFile}`], { stdio: ['ignore', 'pipe', 'pipe'] });
  const log = disk.open(`${broker.directory}/${logFile}`, 'create');
  for (const output of [child.stdout, child.stderr])
    output.on('data', (text: Buffer) => {
      try {
        log.write([text], log.size);
      } catch (error) {
        // A full disk must not stop the brokers.
        if (!(error instanceof DiskError)) throw error;
      }
    });
  return { broker, process: child, exited: once(child, 'close').catch(ignoreError) };
}

async function stopBrokers(running: readonly RunningBroker[], clock: Clock): Promise<void> {
  const kill = clock.after(stopTimeoutMs, () => {
    for (const { process: child } of running) child.kill('SIGKILL');
  });
  for (const { process: child } of running) child.kill('SIGTERM');
  await Promise.all(running.map(({ exited }) => exited));
  kill.cancel();
}

function exitError({ id, directory }: KafkaBroker, disk: Disk): CliError {
  const path = `${directory}/${logFile}`;
  const log = readTextIfExists(disk, path) ?? '';
  return new CliError(`Apache Kafka broker ${id} exited. The end of its log ${path}:`, exitCodes.failed, {
    help: log.slice(-printedLogBytes),
  });
}

/**
 * Waits until the metadata of every broker contains all brokers, and a leader for each partition.
 * @returns false if the user has stopped the command
 */
async function waitUntilReady(
  client: BrokerClient,
  brokers: readonly KafkaBroker[],
  clock: Clock,
  isStopping: () => boolean,
): Promise<boolean> {
  let nextReportAt = clock.monotonic() + reportIntervalMs;
  for (const { id, endpoints } of brokers) {
    for (;;) {
      if (isStopping()) return false;
      const reason = await findReasonToWait(client, endpoints[0]!, brokers.length);
      if (reason === undefined) break;
      if (clock.monotonic() >= nextReportAt) {
        printNotice(`Broker ${id} is not ready yet: ${reason}`);
        nextReportAt = clock.monotonic() + reportIntervalMs;
      }
      await sleep(clock, pollIntervalMs);
    }
  }
  return true;
}

async function findReasonToWait(
  client: BrokerClient,
  address: KafkaBroker['endpoints'][number],
  count: number,
): Promise<string | undefined> {
  try {
    const request = { topics: null, allowAutoTopicCreation: false };
    const { brokers, topics } = await client.send(address, metadata, request, { timeoutMs: requestTimeoutMs });
    if (brokers.length < count) return `its metadata contains ${brokers.length} of ${count} brokers`;
    const leaderless = topics.find(({ partitions }) => partitions.some(({ leaderId }) => leaderId < 0));
    return leaderless === undefined ? undefined : `topic ${leaderless.name} has a partition without a leader`;
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    // A broker opens its client port when it is ready. Even a rejected login therefore shows that it is ready.
    if (securityErrorOf(error) !== undefined || error.code === 'ECONNRESET') return undefined;
    return `${formatAddress(address)} does not respond (${error.code})`;
  }
}
