import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem } from '#metadata';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { History, runCheckers } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { SteadyWriter } from '../../support/load/steady-writer.ts';
import { Operator } from '../../support/operator.ts';
import type { CampaignContext } from '../../support/slow-disk-campaign.ts';
import { formatTable } from '../chaos/table.ts';

const partitions = 6;
/** Time between two records of one producer for one partition. */
const intervalMs = 100;
/** The producers write for this long before and after each pause. A cluster may react only when the disks are back. */
const marginMs = 3000;

export interface Round {
  readonly name: string;
  readonly diskCount: number;
  readonly pauseMs: number;
  /** True to pause the controller's disk first. Otherwise, it is paused only if all disks are. */
  readonly startsWithController: boolean;
}

interface RoundContext extends CampaignContext {
  readonly client: KafkaClient;
  readonly operator: Operator;
}

/** Runs the rounds on started brokers, and prints the measurements. @returns the problems @throws if `signal` aborts */
export async function runCampaign(context: CampaignContext, rounds: readonly Round[]): Promise<string[]> {
  const { brokers, signal, cleanup } = context;
  const client = cleanup.use(new KafkaClient(brokers.bootstrap));
  const operator = new Operator({ brokers, client, signal, onLongWait: (obstacle) => console.log(`  waiting: ${obstacle}`) });
  const rows = [['disks', 'pause in s', 'controller', 'acknowledged', 'lost', 'failed sends', 'longest wait with acks=all in ms']];
  const problems: string[] = [];
  const warnings = new Set<string>();
  for (const [index, round] of rounds.entries()) {
    try {
      // Use a new topic, so that each broker leads two partitions, and each loss belongs to one round.
      const { row, violations } = await runRound({ ...context, client, operator }, round, `round-${index + 1}`);
      rows.push(row);
      const reported = brokers instanceof BrokerProcesses ? await readLossWarnings(brokers) : [];
      const newWarnings = [...reported].filter((warning) => !warnings.has(warning));
      for (const warning of newWarnings) warnings.add(warning);
      problems.push(...[...violations, ...newWarnings].map((problem) => `${round.name}: ${problem}`));
    } catch (error) {
      signal.throwIfAborted();
      problems.push(`${round.name}: ${error}`);
      break;
    }
  }
  console.log(`\n${formatTable(rows)}\n`);
  return problems;
}

async function runRound(context: RoundContext, round: Round, topic: string): Promise<{ row: string[]; violations: string[] }> {
  const { brokers, disks, java, sarama, client, operator, signal, cleanup } = context;
  await operator.createTopic(topic, partitions);
  const history = new History();
  const load = { bootstrap: brokers.bootstrap, topic, partitions, intervalMs, history };
  const clients = cleanup.use(new DisposableStack());
  const acksAllWriter = clients.use(new SteadyWriter({ ...load, program: java, isIdempotent: true }));
  const writers = [
    clients.use(new SteadyWriter({ ...load, program: sarama, isIdempotent: false })),
    clients.use(new SteadyWriter({ ...load, program: { ...java, client: 'Java-acks-1' }, settings: ['acks=1'], isIdempotent: false })),
    acksAllWriter,
  ];
  for (const writer of writers) writer.start();
  await operator.waitForWrites(writers);
  // Measure from here, because the first records wait for the start of the JVM.
  const start = performance.now();
  await sleep(marginMs, undefined, { signal });

  const controller = await client.controller();
  if (controller < 0) throw new Error('the cluster has no controller before the pause');
  const others = brokers.ids.filter((id) => id !== controller);
  const paused = (round.startsWithController ? [controller, ...others] : [...others, controller]).slice(0, round.diskCount);
  console.log(`${round.name}: pausing the disks of brokers ${paused.join(', ')}. The controller is ${controller}`);
  await disks.pause(paused, round.pauseMs);

  await sleep(marginMs, undefined, { signal });
  await operator.waitForWrites(writers);
  await operator.waitUntilInSync();
  if (brokers instanceof BrokerProcesses) await brokers.waitUntilInSync();
  await operator.stopWriters(writers);
  clients.dispose();

  // Do not wait for the acknowledged offsets, because a log that has lost records may never reach them.
  const unread = await readLogs(client, { history, topic, partitions, mayBeTruncated: true });
  const findings = runCheckers(history).filter(({ count }) => count > 0);
  const lost = sum(findings.filter(({ name }) => name === 'lost' || name === 'unseen').map(({ count }) => count));
  for (const { name, failures } of writers)
    for (const [message, count] of failures) console.log(`  ${name}: ${count} sends failed: ${message}`);
  const row = [
    round.diskCount,
    round.pauseMs / 1000,
    paused.includes(controller) ? 'paused' : 'not paused',
    history.count('acknowledged'),
    lost,
    sum(writers.flatMap(({ failures }) => [...failures.values()])),
    Math.round(acksAllWriter.longestWaitMs(start, performance.now())),
  ];
  const violations = findings.map(({ name, count, examples }) => `${name}, ${count} times: ${examples[0]}`);
  return { row: row.map(String), violations: [...unread, ...violations] };
}

/** Returns the problems of the kind `possible-loss` that any broker reports. */
async function readLossWarnings(brokers: BrokerProcesses): Promise<Set<string>> {
  const warnings = new Set<string>();
  for (const id of brokers.ids) {
    const { problems } = (await (await fetch(brokers.url(id, '/readyz'))).json()) as { problems: Problem[] };
    for (const { kind, text } of problems) if (kind === 'possible-loss') warnings.add(`${kind}: ${text}`);
  }
  return warnings;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
