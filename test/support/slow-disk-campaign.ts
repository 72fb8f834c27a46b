import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { goProgram, javaProgram, type Program } from '../compatibility/clients/programs.ts';
import { BrokerProcesses } from './broker-processes.ts';
import { KafkaProcesses } from './kafka-processes.ts';
import { type Brokers, waitTimeoutMs } from './operator.ts';
import { SlowDisks } from './slow-disks.ts';
import { mountSmallDisk, type SmallDisk } from './small-disk.ts';

const imageBytes = 4 * 2 ** 30;

interface SlowDiskCampaignOptions {
  readonly name: string;
  /** True to run Apache Kafka instead of our brokers. The campaign then prints its problems, but never fails. */
  readonly isKafka: boolean;
  /** Time that is added to each fsync. */
  readonly syncMs: number;
  /** Default: 3. */
  readonly brokerCount?: number;
  /** True to give each broker its own file system on a loop device. That needs root. */
  readonly mountsDisks?: boolean;
}

export interface CampaignContext {
  /** Started brokers with default settings. */
  readonly brokers: Brokers;
  readonly disks: SlowDisks;
  /** The file system of each broker. Empty without `mountsDisks`. */
  readonly fileSystems: ReadonlyMap<number, SmallDisk>;
  /** The plain producers, for a `SteadyWriter`. */
  readonly java: Program;
  readonly sarama: Program;
  /** Aborts at Ctrl-C. */
  readonly signal: AbortSignal;
  /** Takes the clients, so that they can be stopped at any time. */
  readonly cleanup: AsyncDisposableStack;
}

/**
 * The main program of a campaign on slow disks. Starts the brokers, runs `findProblems`, prints the verdict, and exits.
 * A failed campaign keeps the logs and the data.
 */
export async function runSlowDiskCampaign(
  { name, isKafka, syncMs, brokerCount = 3, mountsDisks }: SlowDiskCampaignOptions,
  findProblems: (context: CampaignContext) => Promise<string[]>,
): Promise<never> {
  const [java, sarama] = [javaProgram('Java', 'PlainProducer'), goProgram('sarama', 'saramaPlain')];
  if (java === undefined || sarama === undefined) {
    console.error("not installed: Apache Kafka's clients or sarama. Run npm run test:install -- system java go.");
    process.exit(2);
  }
  const interrupt = new AbortController();
  const { signal } = interrupt;
  for (const signalName of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signalName, () => interrupt.abort());
  const directory = mkdtempSync(join(tmpdir(), `${name}-`));

  const run = async () => {
    await using cleanup = new AsyncDisposableStack();
    const disks = await SlowDisks.build(directory, syncMs);
    const brokers = await prepareBrokers(brokerCount, directory, disks, isKafka);
    const fileSystems = new Map<number, SmallDisk>();
    for (const id of mountsDisks ? brokers.ids : []) {
      const disk = mountSmallDisk(brokers.dataDirectoryOf(id), imageBytes);
      if (disk === undefined) throw new Error('cannot mount an ext4 image. That needs root, mkfs.ext4 and a free loop device per broker.');
      cleanup.defer(() => disk.remove({ keep: true }));
      fileSystems.set(id, disk);
    }
    if (brokers instanceof KafkaProcesses) await brokers.format();
    cleanup.defer(() => brokers.stop({ keep: true }));
    signal.throwIfAborted();
    for (const id of brokers.ids) brokers.startBroker(id);
    const work = async () => {
      await (brokers instanceof BrokerProcesses ? brokers.waitUntilInSync() : brokers.waitUntilReady(brokers.ids, waitTimeoutMs));
      signal.throwIfAborted();
      return findProblems({ brokers, disks, fileSystems, java, sarama, signal, cleanup });
    };
    // Do not wait for the work after Ctrl-C, because a request may hang for a long time.
    return await Promise.race([work(), once(signal, 'abort').then(() => [])]);
  };
  const problems = await run().catch((error: unknown) => [
    error instanceof SuppressedError ? `${error.suppressed}\n${error.error}` : String(error),
  ]);

  if (signal.aborted) {
    rmSync(directory, { recursive: true, force: true });
    process.exit(130);
  }
  for (const problem of problems) console.log(problem);
  const hasFailed = problems.length > 0 && !isKafka;
  if (hasFailed) console.log(`the logs and the data are in ${directory}\nFAILED`);
  else {
    rmSync(directory, { recursive: true, force: true });
    console.log(isKafka ? `finished, with ${problems.length} findings` : 'passed');
  }
  process.exit(hasFailed ? 1 : 0);
}

function prepareBrokers(count: number, directory: string, disks: SlowDisks, isKafka: boolean): Promise<Brokers> {
  const env = (id: number) => disks.attach(id);
  if (isKafka) return KafkaProcesses.prepare(count, { directory, env });
  return BrokerProcesses.prepare(count, { directory, logsToFiles: true, launch: (id) => ({ nodeArgs: [], env: env(id) }) });
}
