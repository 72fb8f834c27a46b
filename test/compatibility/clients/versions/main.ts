/**
 * Runs old and new versions of each client in clients.ts against three brokers: they produce, consume in a group, commit, and list all
 * groups with their offsets. Usage: `npm run campaign client-versions -- [--kafka] [CLIENT[@VERSION] ...]`. A version does not have to be
 * in the table. `--kafka` runs the same steps against Apache Kafka, which shows whether the client or our broker is wrong.
 */
import { parseArgs } from 'node:util';
import { NodeClock } from '#platform';
import { KafkaProcesses } from '../../../support/kafka-processes.ts';
import { LoadClients } from '../../../support/load/clients.ts';
import { startClusterUnderTest } from '../cluster-under-test.ts';
import { thirdParty } from '../installed.ts';
import type { Program } from '../programs.ts';
import { type Client, clients, isIn } from './clients.ts';
import { install } from './install.ts';
import { Steps } from './steps.ts';

/** The programs spend much of their time waiting for group coordinators. */
const concurrentPrograms = 4;

/** One version of a client, and its results so far. */
interface Candidate {
  readonly client: Client;
  readonly version: string;
  readonly passedSteps: string[];
  hasFailed: boolean;
}

/** Turns the arguments into client versions. No arguments select the whole table. */
function select(names: readonly string[]): Candidate[] {
  return (names.length > 0 ? names : clients.map(({ id }) => id)).flatMap((name) => {
    const [id, named] = name.split('@');
    const client = clients.find((each) => each.id === id);
    if (client === undefined) throw new Error(`unknown client ${id}; choose from ${clients.map((each) => each.id).join(', ')}`);
    return (named === undefined ? client.versions : [named]).map((version) => ({ client, version, passedSteps: [], hasFailed: false }));
  });
}

/** Runs a step and records its result. @returns undefined if the step fails */
async function attempt<T>(candidate: Candidate, step: string, act: () => Promise<T>): Promise<T | undefined> {
  try {
    const value = await act();
    candidate.passedSteps.push(step);
    return value;
  } catch (error) {
    candidate.hasFailed = true;
    const message = error instanceof Error ? error.message : String(error);
    const shortened = message.length > 4000 ? `${message.slice(0, 2000)}\n...\n${message.slice(-2000)}` : message;
    console.error(`${candidate.client.id} ${candidate.version} failed in the step ${step}: ${shortened}\n`);
    return undefined;
  }
}

async function runSteps(steps: Steps, programs: ReadonlyMap<Candidate, Program>): Promise<void> {
  const { scheduler } = new NodeClock();
  const forEachProgram = (run: (candidate: Candidate, program: Program) => Promise<void>) =>
    scheduler.forEach(programs, (entry) => run(...entry), { parallel: concurrentPrograms });
  const groupLines: string[] = [];
  await forEachProgram(async (candidate, program) => {
    const { client, version } = candidate;
    const topic = await attempt(candidate, 'produce', () => steps.produce(program));
    if (topic === undefined) return;
    const consume = () => steps.consume(program, topic, isIn(version, client.commitsLastReadOffset));
    groupLines.push(...((await attempt(candidate, 'consume and commit', consume)) ?? []));
    if (!isIn(version, client.shareConsumer)) return;
    for (const acknowledgeWith of ['poll', 'commit'] as const)
      await attempt(candidate, `share (${acknowledgeWith})`, () => steps.share(program, acknowledgeWith));
  });
  const expected = await steps.prepareGroups(groupLines);
  await forEachProgram(async (candidate, program) => {
    const { client, version } = candidate;
    if (!isIn(version, client.cannotListGroups))
      await attempt(candidate, 'list groups', () => steps.groups(program, expected, !isIn(version, client.omitsShareGroups)));
  });
}

const { values, positionals } = parseArgs({ options: { kafka: { type: 'boolean', default: false } }, allowPositionals: true });
if (values.kafka && thirdParty.kafkaTools === undefined) throw new Error('--kafka needs Apache Kafka: run npm run test:install');
const candidates = select(positionals);

console.log(`Installing ${candidates.length} client versions. The first time takes minutes.`);
const programs = new Map<Candidate, Program>();
// Each package manager installs one version at a time, because the versions share its cache.
const byRegistry = Map.groupBy(candidates, ({ client }) => client.source.registry);
await Promise.all(
  Array.from(byRegistry.values(), async (ofRegistry) => {
    for (const candidate of ofRegistry)
      await attempt(candidate, 'install', async () => programs.set(candidate, await install(candidate.client, candidate.version)));
  }),
);
console.log(`Installed ${programs.size} after ${Math.round(performance.now() / 1000)} s.`);

{
  await using cleanup = new AsyncDisposableStack();
  if (values.kafka) {
    const kafka = cleanup.adopt(await KafkaProcesses.start(3, { heap: '512m', startMs: 200_000 }), (each) => each.stop());
    process.env['CLIENTS_BOOTSTRAP'] = kafka.bootstrap;
  }
  const underTest = cleanup.adopt(await startClusterUnderTest(), (each) => each.stop());
  const ours = cleanup.adopt(await LoadClients.connect(underTest.bootstrap, undefined), (each) => each.close());
  await runSteps(new Steps(underTest, ours.cluster), programs);
}

for (const { client, version, passedSteps, hasFailed } of candidates)
  console.log(`${hasFailed ? 'FAILED' : 'ok    '} ${`${client.id} ${version}`.padEnd(24)} ${passedSteps.join(', ')}`);
const failed = candidates.filter(({ hasFailed }) => hasFailed).length;
console.log(`${candidates.length - failed} passed, ${failed} failed`);
if (failed > 0) process.exitCode = 1;
