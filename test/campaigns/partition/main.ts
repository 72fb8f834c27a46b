import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { producers } from './producers.ts';
import { runSituation, situations } from './situation.ts';

const usage = `usage: npm run campaign partition -- [--cut-seconds 45] [--only SITUATION] [--against kafka]
Cuts three brokers apart in network namespaces, while clients still reach all of them. Checks the records of librdkafka's and Java's
producers, and prints how long they get no acknowledgements. Needs root and npm run test:install.
  --cut-seconds N    duration of each cut (45)
  --only SITUATION   run one of ${situations.map(({ id }) => id).join(', ')}
  --against kafka    test Apache Kafka instead`;

/** The campaign reports a longer pause, but does not fail, because pauses depend on the machine's speed. */
const targetMs = 15_000;

const { values } = parseArgs({
  options: {
    'cut-seconds': { type: 'string', default: '45' },
    only: { type: 'string' },
    against: { type: 'string', default: 'ours' },
    help: { type: 'boolean' },
  },
});
const cutMs = Number(values['cut-seconds']) * 1000;
const isKafka = values.against === 'kafka';
const chosen = situations.filter(({ id }) => id === (values.only ?? id));
if (values.help || !(cutMs > 0) || chosen.length === 0 || (!isKafka && values.against !== 'ours')) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (producers.some(({ program }) => program === undefined)) {
  console.error("not installed: Apache Kafka's clients or confluent-kafka. Run npm run test:install.");
  process.exit(2);
}
const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => interruption.abort());

const header = ['situation', ...producers.map(({ name }) => name), 'duplicates of librdkafka plain'];
const rows = [header, header.map(() => '---')];
const notes: string[] = [];
let hasFailed = false;
for (const situation of chosen) {
  const { title, mustResume } = situation;
  const directory = mkdtempSync(join(tmpdir(), `partition-${situation.id}-`));
  const report = (line: string) => console.log(`${process.uptime().toFixed(0)} s: ${title}: ${line}`);
  const problems: string[] = [];
  try {
    const { pauses, duplicates, ...outcome } = await runSituation(situation, {
      isKafka,
      cutMs,
      directory,
      report,
      signal: interruption.signal,
    });
    problems.push(...outcome.problems);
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
console.log(`\n${isKafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: longest pause of acknowledgements during a cut of ${cutMs / 1000} s\n`);
for (const row of rows) console.log(`| ${row.join(' | ')} |`);
console.log(['', ...notes, hasFailed ? 'FAILED' : 'passed'].join('\n'));
process.exit(hasFailed ? 1 : 0);
