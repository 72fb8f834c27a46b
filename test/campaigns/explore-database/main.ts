import assert from 'node:assert';
import { parseArgs } from 'node:util';
import { Semaphore } from '#util';
import { mainFile } from '../../../src/products/cli/testing.ts';
import { missingPrograms } from '../../compatibility/clients/installed.ts';
import { freePorts } from '../../support/ports.ts';
import { startPostgres } from '../../support/postgres.ts';
import { run } from '../../support/processes.ts';
import { type Attempt, checkVerdict, type Example, examples, textOf, type Verdict } from './examples.ts';

const usage = `usage: npm run campaign explore-database -- [NAME...] [--only faulty|correct] [--jobs 8] [--short] [--stories]
Explores a NestJS service, a handler with two statements and an outbox with a real PostgreSQL, each with its bugs and corrected. Needs npm run test:install -- postgres.
Fails if a bug is missed or badly diagnosed, or if a corrected service is blamed or lacks a kind of fault.
  NAME       ${examples.map(({ name }) => name).join(', ')}
  --jobs     explorations at a time
  --short    try only the fault that shows each bug, also on the twin
  --stories  print each report`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string' },
    jobs: { type: 'string', default: '8' },
    short: { type: 'boolean' },
    stories: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const missing = missingPrograms().filter((line) => line.includes('PostgreSQL'));
if (missing.length > 0) {
  console.error(missing.join('\n'));
  process.exit(2);
}

const timeoutMs = 25 * 60_000;
/** A missing result counts as lost only after `--timeout`, whose default is a minute. */
const shortFlags = ['--timeout=5s'];

const attempts = examples
  .filter(({ name }) => positionals.length === 0 || positionals.includes(name))
  .flatMap(attemptsOf)
  .filter(({ bug }) => values.only === undefined || values.only === (bug ? 'faulty' : 'correct'));
assert(attempts.length > 0, `No service fits these arguments.\n${usage}`);

await using postgres = await startPostgres();
let problems = 0;
// Overlap the explorations, because they mostly wait.
const running = new Semaphore(Number(values.jobs));
await Promise.all(attempts.map((attempt) => running.run(() => exploreAndReport(attempt))));
console.log(`${attempts.length} explorations, problems: ${problems}`);
process.exitCode = problems === 0 ? 0 : 1;

function attemptsOf(example: Example): Attempt[] {
  if (!values.short) return [{ example }, ...example.bugs.map((bug) => ({ example, bug }))];
  return example.bugs.flatMap((bug) => [
    { example, bug, fault: bug.fault },
    { example, fault: bug.fault },
  ]);
}

async function exploreAndReport(attempt: Attempt): Promise<void> {
  const { example, bug, fault } = attempt;
  const name = `${example.name} (${bug?.name ?? 'correct'}${fault === undefined ? '' : `, only ${fault}`})`;
  const startedAt = performance.now();
  try {
    const verdict = await explore(attempt);
    checkVerdict(attempt, verdict);
    const result = verdict.passed ? /passed with \d+ faults?/.exec(verdict.summary)![0] : 'found';
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
    console.log(`${name}: ${result} in ${seconds} s${values.stories ? `\n${textOf(verdict)}\n` : ''}`);
  } catch (error) {
    console.log(`PROBLEM: ${name}: ${(error as Error).message}\n`);
    problems++;
  }
}

/** Explores a service in a new process, with a database of its own. @throws with the output, if there is no verdict */
async function explore({ example: { schema, program, flags }, bug, fault }: Attempt): Promise<Verdict> {
  const database = await postgres.createDatabase(schema);
  const service = [program, ...(bug === undefined ? [] : [bug.name])];
  const command = [mainFile, 'explore', '--json', `--database=${database}`, ...(values.short ? shortFlags : [])];
  const { stdout, stderr } = await run(process.execPath, flags ? [...command, ...flags, '--', process.execPath, ...service] : service, {
    cwd: import.meta.dirname,
    env: {
      ...postgres.environment,
      ...(flags ? { PORT: String((await freePorts(1))[0]) } : { DATABASE_URL: database, KAFKAJS_LOG_LEVEL: 'nothing' }),
      KAFKA_FAULT: fault ?? '',
    },
    timeoutMs,
  });
  assert(stdout.startsWith('{'), `There is no verdict.\n${stdout}\n${stderr}`);
  return JSON.parse(stdout);
}
