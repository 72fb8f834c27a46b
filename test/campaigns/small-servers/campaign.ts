import { readdirSync, readFileSync } from 'node:fs';
import { History, runCheckers } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { SteadyWriter } from '../../support/load/steady-writer.ts';
import { type Brokers, describePartitions, Operator } from '../../support/operator.ts';
import type { CampaignContext } from '../../support/slow-disk-campaign.ts';
import { formatTable } from '../chaos/table.ts';

/** The start of the warning that Partition logs. */
const stepDownWarning = 'stepping down as the leader';

interface CampaignOptions extends CampaignContext {
  readonly partitions: number;
  /** True to give up a long wait if the cluster is harmed. The verdict is then known, and the cluster may never recover. */
  readonly stopsAtHarm: boolean;
}

/** Runs the phases on started brokers, and prints the measurements. @returns the problems @throws if `signal` aborts */
export async function runCampaign(options: CampaignOptions): Promise<string[]> {
  const { brokers, partitions, java, sarama, stopsAtHarm, signal, cleanup } = options;
  const { bootstrap } = brokers;
  const client = cleanup.use(new KafkaClient(bootstrap));
  const operator = new Operator({ brokers, client, signal, onLongWait });
  function onLongWait(obstacle: string): void {
    if (stopsAtHarm && findHarm(brokers, operator).length > 0) throw new Error(`gave up, because the cluster is harmed: ${obstacle}`);
    console.log(`  waiting: ${obstacle}`);
  }
  const wide = { topic: 'wide', partitions, intervalMs: 1000, history: new History() };
  const quiet = { topic: 'quiet', partitions: 1, intervalMs: 100, history: new History() };
  const quietWriter = cleanup.use(new SteadyWriter({ ...quiet, bootstrap, program: java, isIdempotent: true }));
  const javaWriter = cleanup.use(new SteadyWriter({ ...wide, bootstrap, program: java, isIdempotent: true }));
  const saramaWriter = cleanup.use(new SteadyWriter({ ...wide, bootstrap, program: sarama, isIdempotent: false }));
  const writers = [quietWriter, javaWriter, saramaWriter];

  const phases: Record<string, () => Promise<void>> = {
    'create the topic': () => operator.createTopic(wide.topic, partitions),
    'first writes': async () => {
      javaWriter.start();
      saramaWriter.start();
    },
    'lower the replication factor to 2': () => operator.setReplicationFactor(wide.topic, 2),
    'raise the replication factor to 3': () => operator.setReplicationFactor(wide.topic, 3),
    'move all leaders': () => operator.moveLeaders(wide.topic),
    'rolling restart': async () => {
      for (const id of brokers.ids) await operator.restart(id);
    },
  };

  const rows = [['phase', 'duration in s', 'longest wait in ms: quiet topic', 'Java', 'sarama']];
  const problems: string[] = [];
  let stage = 'prepare';
  try {
    await operator.createTopic(quiet.topic, quiet.partitions);
    quietWriter.start();
    await operator.waitForWrites(writers);
    for (const [name, work] of Object.entries(phases)) {
      stage = name;
      const start = performance.now();
      try {
        await work();
        await operator.waitForWrites(writers);
        await operator.waitUntilInSync();
      } finally {
        const end = performance.now();
        const [seconds, ...waits] = [(end - start) / 1000, ...writers.map((writer) => writer.longestWaitMs(start, end))].map(Math.round);
        rows.push([name, String(seconds), ...waits.map(String)]);
        console.log(`${name}: ${seconds} s, and the quiet topic waited up to ${waits[0]} ms`);
      }
    }

    stage = 'final reading';
    await operator.stopWriters(writers);
    for (const topic of [wide, quiet]) problems.push(...(await checkRecords(client, topic)));
  } catch (error) {
    signal.throwIfAborted();
    problems.push(`${stage}: ${error}`);
  }

  console.log(`\n${formatTable(rows)}\n`);
  const counts = [wide.history.count('acknowledged', java.client), wide.history.count('acknowledged', sarama.client)];
  console.log(
    `acknowledged records: ${quiet.history.count('acknowledged')} of the quiet topic, ${counts[0]} of Java, ${counts[1]} of sarama`,
  );
  for (const { name, failures } of writers)
    for (const [message, count] of failures) console.log(`${name}: ${count} sends failed: ${message}`);
  if (operator.leaderless.size > 0) console.log(`${describePartitions([...operator.leaderless])} showed no leader for a time`);
  console.log(`longest wait of the quiet topic: ${Math.max(0, ...rows.slice(1).map((row) => Number(row[2])))} ms`);
  return [...problems, ...findHarm(brokers, operator)];
}

/** Reads a topic. @returns a line for each kind of violation, with its count and an example */
async function checkRecords(client: KafkaClient, options: { topic: string; partitions: number; history: History }): Promise<string[]> {
  const unread = await readLogs(client, options);
  const violations = runCheckers(options.history).filter(({ count }) => count > 0);
  return [...unread, ...violations.map(({ name, count, examples }) => `${options.topic}: ${name}, ${count} times: ${examples[0]}`)];
}

/** Finds step-downs, other leader changes that nobody has asked for, and `-stray` directories. */
function findHarm(brokers: Brokers, { unplannedMoves }: Operator): string[] {
  const harm = unplannedMoves.size > 0 ? [`${describePartitions([...unplannedMoves])} got another leader without a request`] : [];
  for (const id of brokers.ids) {
    const stepDowns = readFileSync(brokers.outputFileOf(id), 'utf8').split(stepDownWarning).length - 1;
    if (stepDowns > 0) harm.push(`broker ${id} stepped down at least ${stepDowns} times`);
    const strays = readdirSync(brokers.dataDirectoryOf(id)).filter((name) => name.endsWith('-stray'));
    if (strays.length > 0) harm.push(`broker ${id} has ${strays.length} stray directories, such as ${strays[0]}`);
  }
  return harm;
}
