import assert from 'node:assert';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { Semaphore } from '#util';
import { type Attempt, checkVerdict, type Example, examples } from './examples.ts';
import { exploreInProcess } from './run.ts';

const usage = `usage: npm run campaign explore -- [NAME...] [--only faulty|correct] [--repeats 1] [--jobs 3] [--short] [--busy] [--stories]
Explores faulty services, their corrected twins, and correct services that are easy to blame. Needs npm run test:install.
Fails if a bug is missed or badly explained, if its fault alone does not show it, or if a correct service is blamed.
  NAME       a client, a service, or both as CLIENT:SERVICE
  --repeats  explorations of each service
  --jobs     explorations at a time
  --short    try only the fault that shows the bug, also on the twin
  --busy     keep a core busy
  --stories  print each report`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string' },
    repeats: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '3' },
    short: { type: 'boolean' },
    busy: { type: 'boolean' },
    stories: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}

let problems = 0;

async function exploreAndReport(attempt: Attempt): Promise<void> {
  const { client, service, scenario = 'invoices', brokers = 1 } = attempt.example;
  const form = `${attempt.hasBug ? 'faulty' : 'correct'}${attempt.fault === undefined ? '' : `, only ${attempt.fault}`}`;
  const name = `${client}:${service} (${scenario}, ${brokers === 1 ? '' : `${brokers} brokers, `}${form})`;
  try {
    const verdict = await exploreInProcess(attempt);
    checkVerdict(attempt, verdict);
    const result = verdict.hasPassed ? /passed with \d+ faults?/.exec(verdict.text)![0] : 'found';
    console.log(`${name}: ${result} in ${(verdict.durationMs / 1000).toFixed(1)} s${values.stories ? `\n${verdict.text}\n` : ''}`);
  } catch (error) {
    console.log(`PROBLEM: ${name}: ${(error as Error).message}\n`);
    problems++;
  }
}

function attemptsOf(example: Example): Attempt[] {
  const [correct, faulty] = [
    { example, hasBug: false },
    { example, hasBug: true },
  ];
  const [fault] = example.bug ?? [];
  if (fault === undefined) return values.short ? [] : [correct];
  return values.short
    ? [
        { ...correct, fault: example.twinFault ?? fault },
        { ...faulty, fault },
      ]
    : [correct, faulty, { ...faulty, fault }];
}

const attempts = examples
  .filter(
    ({ client, service }) =>
      positionals.length === 0 || positionals.some((name) => [client, service, `${client}:${service}`].includes(name)),
  )
  .flatMap(attemptsOf)
  .filter(({ hasBug }) => values.only === undefined || values.only === (hasBug ? 'faulty' : 'correct'));
assert(attempts.length > 0, `No service fits these arguments.\n${usage}`);
const repeated = Array.from({ length: Number(values.repeats) }, () => attempts).flat();
// A thread cannot outlive this process, even after kill -9.
if (values.busy) new Worker('for (;;);', { eval: true }).unref();
// Overlap the explorations, because they mostly wait for the timers of clients.
const running = new Semaphore(Number(values.jobs));
await Promise.all(repeated.map((attempt) => running.run(() => exploreAndReport(attempt))));
console.log(`${repeated.length} explorations, problems: ${problems}`);
process.exitCode = problems === 0 ? 0 : 1;
