import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { producers } from './producers.ts';
import { runSituation, situations } from './situation.ts';

const usage = `usage: npm run campaign partition -- [--cut-seconds 4,45] [--only SITUATION] [--against kafka]
Cuts three brokers apart in network namespaces, while clients still reach all of them. Checks the records of librdkafka, Java,
aiokafka and sarama, and prints how long they get no acknowledgements. Needs root and npm run test:install.
  --cut-seconds LIST durations of the cuts; each situation runs once with each (4,45)
  --only SITUATION   run one of ${situations.map(({ id }) => id).join(', ')}
  --against kafka    test Apache Kafka instead, and only report the findings of the checkers`;

/** The campaign reports a longer pause, but does not fail, because pauses depend on the machine's speed. */
const targetMs = 15_000;

const { values } = parseArgs({
  options: {
    'cut-seconds': { type: 'string', default: '4,45' },
    only: { type: 'string' },
    against: { type: 'string', default: 'ours' },
    help: { type: 'boolean' },
  },
});
const cutsMs = values['cut-seconds'].split(',').map((seconds) => Number(seconds) * 1000);
const isKafka = values.against === 'kafka';
const chosen = situations.filter(({ id }) => id === (values.only ?? id));
if (values.help || !cutsMs.every((cutMs) => cutMs > 0) || chosen.length === 0 || (!isKafka && values.against !== 'ours')) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (producers.some(({ program }) => program === undefined)) {
  console.error("not installed: Apache Kafka's clients or confluent-kafka. Run npm run test:install.");
  process.exit(2);
}
const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => interruption.abort());

const header = ['situation', ...producers.map(({ name }) => name), 'duplicates without idempotence'];
const rows = [header, header.map(() => '---')];
const notes: string[] = [];
let hasFailed = false;
for (const { situation, cutMs } of cutsMs.flatMap((cutMs) => chosen.map((situation) => ({ situation, cutMs })))) {
  const title = `${situation.title} for ${cutMs / 1000} s`;
  // A short cut may end before the brokers have reacted.
  const mustResume = situation.mustResume && cutMs > targetMs;
  const directory = mkdtempSync(join(tmpdir(), `partition-${situation.id}-`));
  const report = (line: string) => console.log(`${process.uptime().toFixed(0)} s: ${title}: ${line}`);
  const problems: string[] = [];
  try {
    const { pauses, duplicates, violations, ...outcome } = await runSituation(situation, {
      isKafka,
      cutMs,
      directory,
      report,
      signal: interruption.signal,
    });
    problems.push(...outcome.problems);
    // Apache Kafka does not promise to keep records with acks=1.
    if (isKafka) notes.push(...violations.map((violation) => `${title}: ${violation}`));
    else problems.push(...violations);
    rows.push([title, ...pauses.map((ms) => (Number.isFinite(ms) ? `${(ms / 1000).toFixed(1)} s` : 'until healed')), String(duplicates)]);
    for (const [index, { name }] of mustResume && !isKafka ? producers.entries() : []) {
      if (!Number.isFinite(pauses[index])) problems.push(`acknowledgements for ${name} did not resume during the cut`);
      else if (pauses[index]! > targetMs) notes.push(`${title}: ${name} missed the target of ${targetMs / 1000} s`);
    }
  } catch (error) {
    problems.push(inspect(error));
  }
  if (problems.length === 0 || interruption.signal.aborted) rmSync(directory, { recursive: true, force: true });
  else notes.push(...[...problems, `the history, the logs and the data are in ${directory}`].map((line) => `${title}: ${line}`));
  if (interruption.signal.aborted) process.exit(130);
  hasFailed ||= problems.length > 0;
}
console.log(`\n${isKafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: longest pause of acknowledgements during a cut\n`);
for (const row of rows) console.log(`| ${row.join(' | ')} |`);
console.log(['', ...notes, hasFailed ? 'FAILED' : 'passed'].join('\n'));
process.exit(hasFailed ? 1 : 0);
