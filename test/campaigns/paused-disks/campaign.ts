import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem } from '#metadata';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { History, runCheckers } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { type ProducerKind, SteadyWriter } from '../../support/load/steady-writer.ts';
import { type Brokers, Operator } from '../../support/operator.ts';
import type { CampaignContext } from '../../support/slow-disk-campaign.ts';
import { formatTable } from '../chaos/table.ts';

const partitionsPerBroker = 2;
/** Time between two records of one producer for one partition. */
const intervalMs = 100;
/** The producers write for this long before and after each pause. A cluster may react only when the disks are back. */
const marginMs = 3000;
/** The message of the controller's warning. */
const fencingWarning = 'fencing brokers';

export interface Round {
  readonly name: string;
  readonly diskCount: number;
  readonly pauseMs: number;
  /** True to pause the controller's disk first. Otherwise, it is paused only if the disks of all voters are. */
  readonly startsWithController: boolean;
  /** True to block all writes with `fsfreeze`. Otherwise, only syncs wait. */
  readonly freezes: boolean;
}

interface RoundContext extends CampaignContext {
  readonly client: KafkaClient;
  readonly operator: Operator;
  readonly producers: readonly ProducerKind[];
}

/** Runs the rounds on started brokers, and prints the measurements. @returns the problems @throws if `signal` aborts */
export async function runCampaign(
  context: CampaignContext,
  rounds: readonly Round[],
  producers: readonly ProducerKind[],
): Promise<string[]> {
  const { brokers, signal, cleanup } = context;
  const client = cleanup.use(new KafkaClient(brokers.bootstrap));
  const operator = new Operator({ brokers, client, signal, onLongWait: (obstacle) => console.log(`  waiting: ${obstacle}`) });
  const names = producers.map(({ program }) => program.client);
  const rows = [['round', 'controller', 'acknowledged', 'lost', 'failed sends', `longest wait in ms: ${names[0]}`, ...names.slice(1)]];
  const problems: string[] = [];
  const warnings = new Set<string>();
  for (const [index, round] of rounds.entries()) {
    try {
      // Use a new topic, so that each broker leads two partitions, and each loss belongs to one round.
      const { row, violations } = await runRound({ ...context, client, operator, producers }, round, `round-${index + 1}`);
      rows.push(row);
      for (const violation of violations) console.log(`  ${violation}`);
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
  const longest = names.map((_, index) => Math.max(0, ...rows.slice(1).map((row) => Number(row.at(index - names.length)))));
  console.log(`\n${formatTable(rows)}\n`);
  console.log(`longest wait in ms: ${names.map((name, index) => `${name} ${longest[index]}`).join(', ')}`);
  return problems;
}

async function runRound(context: RoundContext, round: Round, topic: string): Promise<{ row: string[]; violations: string[] }> {
  const { brokers, disks, fileSystems, producers, client, operator, signal, cleanup } = context;
  const partitions = partitionsPerBroker * brokers.ids.length;
  const fencedBefore = new Map(brokers.ids.map((id) => [id, countFencings(brokers, id)]));
  await operator.createTopic(topic, partitions);
  const history = new History();
  const load = { bootstrap: brokers.bootstrap, topic, partitions, intervalMs, history };
  const clients = cleanup.use(new DisposableStack());
  const writers = producers.map((producer) => clients.use(new SteadyWriter({ ...load, ...producer })));
  for (const writer of writers) writer.start();
  await operator.waitForWrites(writers);
  // Measure from here, because the first records wait for the start of the JVM.
  const start = performance.now();
  await sleep(marginMs, undefined, { signal });

  const { controller, voters } = await readQuorum(client);
  if (controller < 0) throw new Error('the cluster has no controller before the pause');
  if (brokers instanceof BrokerProcesses && voters.length !== 3) throw new Error(`expected three voters, but found [${voters}]`);
  const others = voters.filter((id) => id !== controller);
  const paused = (round.startsWithController ? [controller, ...others] : [...others, controller]).slice(0, round.diskCount);
  const action = round.freezes ? 'freezing the file systems' : 'pausing the disks';
  console.log(
    `${process.uptime().toFixed(0)} s, ${round.name}: ${action} of brokers ${paused.join(', ')}. The controller is ${controller}`,
  );
  if (round.freezes) await Promise.all(paused.map((id) => fileSystems.get(id)!.freeze(round.pauseMs, signal)));
  else await disks.pause(paused, round.pauseMs);

  await sleep(marginMs, undefined, { signal });
  await operator.waitForWrites(writers);
  await operator.waitUntilInSync();
  if (brokers instanceof BrokerProcesses) await brokers.waitUntilInSync();
  await operator.stopWriters(writers);
  clients.dispose();

  const unread = await readLogs(client, { history, topic, partitions });
  const findings = runCheckers(history).filter(({ count }) => count > 0);
  const lost = sum(findings.filter(({ name }) => name === 'lost' || name === 'unseen').map(({ count }) => count));
  for (const { name, failures } of writers)
    for (const [message, count] of failures) console.log(`  ${name}: ${count} sends failed: ${message}`);
  const row = [
    round.name,
    paused.includes(controller) ? 'paused' : 'not paused',
    history.count('acknowledged'),
    lost,
    sum(writers.flatMap(({ failures }) => [...failures.values()])),
    ...writers.map((writer) => Math.round(writer.longestWaitMs(start, performance.now()))),
  ];
  const violations = findings.map(({ name, count, examples }) => `${name}, ${count} times: ${examples[0]}`);
  const fenced = brokers.ids
    .filter((id) => !paused.includes(id) && countFencings(brokers, id) > fencedBefore.get(id)!)
    .map((id) => `broker ${id} was fenced, although its disk did not pause`);
  return { row: row.map(String), violations: [...unread, ...violations, ...fenced] };
}

async function readQuorum(client: KafkaClient): Promise<{ controller: number; voters: number[] }> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const quorum = (await client.send(describeQuorum, { topics })).topics[0]?.partitions[0];
  return { controller: quorum?.leaderId ?? -1, voters: quorum?.currentVoters.map(({ replicaId }) => replicaId) ?? [] };
}

/** Counts how often any controller has fenced a broker. Reads the logs, because polling could miss a short fencing. */
function countFencings(brokers: Brokers, id: number): number {
  if (!(brokers instanceof BrokerProcesses)) return 0;
  const lines = brokers.ids.flatMap((each) => brokers.stderr(each).split('\n'));
  const warnings = lines.filter((line) => line.includes(`"${fencingWarning}"`)).map((line) => JSON.parse(line) as { brokers: number[] });
  return warnings.filter((warning) => warning.brokers.includes(id)).length;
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
