import { parseArgs } from 'node:util';
import type { Program } from '../../compatibility/clients/programs.ts';
import { type Layout, layouts, startCluster } from './clusters.ts';
import { addTopic, runSituation } from './run-situation.ts';
import { failuresOnKafka, programs, type Situation, situations, waitingMsOf, withLogins } from './situations.ts';

const clients = Object.entries(programs).map(([name, program]) => ({ name, program }));
const namesOf = (choices: readonly { name: string }[]) => choices.map(({ name }) => name).join(', ');
const usage = `usage: npm run campaign ordinary -- [--only NAME,...] [--client NAME,...] [--cluster NAME,...] [--kafka]
Runs clients with default settings. It fails if a record does not arrive, or if a broker closes a connection for a limit or gives up a partition.
  --only NAME,...     run only these situations: ${namesOf(situations)}
  --client NAME,...   use only these clients: ${namesOf(clients)}
  --cluster NAME,...  use only these clusters: ${namesOf(layouts)}
  --kafka             run the same programs on Apache Kafka`;

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    client: { type: 'string' },
    cluster: { type: 'string' },
    kafka: { type: 'boolean', default: false },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const chosenSituations = choose(situations, values.only);
const chosenPrograms = choose(clients, values.client).map(
  ({ name, program }) => program ?? refuse(`${name} is not installed. Run npm run test:install.`),
);

const problems: string[] = [];
for (const layout of choose(layouts, values.cluster)) await runOnCluster(layout);
console.log([...problems.map((problem) => `PROBLEM: ${problem}`), `${problems.length} problems`].join('\n'));
process.exit(problems.length === 0 ? 0 : 1);

/** Runs the situations that mostly wait all at once, and meanwhile the others one by one. */
async function runOnCluster(layout: Layout): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = await startCluster(layout, values.kafka, cleanup);
  cleanup.defer(() => {
    for (const line of cluster.warnings()) {
      console.log(`${layout.name} logged ${line}`);
      if (/closing the connection|was refused|handing the partition over/.test(line)) problems.push(`${layout.name} logged ${line}`);
    }
  });

  const run = async (situation: Situation, program: Program, topic: string) => {
    const name = `${layout.name} ${situation.name} ${program.client}`;
    const known = failuresOnKafka.find(({ runs }) => runs.test(name));
    if (known !== undefined) console.log(`${name} fails on Apache Kafka: ${known.reason}`);
    if (known !== undefined && !values.kafka) return;
    const startedAt = performance.now();
    const sized = layout.isSecure ? withLogins(situation, program.client) : situation;
    const failure = await runSituation(cluster, sized, program, topic).catch((error: Error) => error);
    console.log(`${failure ? 'FAILED' : 'ok'} ${name}, ${Math.round((performance.now() - startedAt) / 1_000)} s`);
    if (!failure) return;
    console.log(failure.message.replace(/^/gm, '    '));
    if (known === undefined) problems.push(name);
  };

  const waiting: Promise<void>[] = [];
  for (const situation of chosenSituations.filter((each) => waitingMsOf(each) > 0)) {
    for (const program of chosenPrograms) {
      const topic = `${situation.name}.${program.client}`;
      await addTopic(cluster, topic, situation.partitions);
      waiting.push(run(situation, program, topic));
    }
  }
  for (const situation of chosenSituations.filter((each) => waitingMsOf(each) === 0)) {
    // The clients share a topic, because thousands of partitions take long to create.
    await addTopic(cluster, situation.name, situation.partitions);
    for (const program of chosenPrograms) await run(situation, program, situation.name);
  }
  await Promise.all(waiting);
}

function choose<Choice extends { name: string }>(choices: readonly Choice[], names: string | undefined): readonly Choice[] {
  const find = (wanted: string) => choices.find(({ name }) => name === wanted) ?? refuse(`${wanted} is unknown. Use ${namesOf(choices)}.`);
  return names?.split(',').map(find) ?? choices;
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
