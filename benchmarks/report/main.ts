import { mkdtempSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { thirdParty } from '../../test/compatibility/clients/installed.ts';
import { formatMedian, formatNumber } from '../statistics.ts';
import { writeResults } from '../write-results.ts';
import { describeEnvironment } from './environment.ts';
import { measureAll, separateCases } from './measure.ts';
import { performancePages } from './pages.ts';
import { addLaterRun, type CaseName, type CaseResult, type Results, readResults, resultsPath, valuesOf } from './results.ts';
import { type Row, rows, units } from './rows.ts';

const neededGb = 30;
const usage = `npm run benchmark report -- [--only CASE] [--smoke] [--output DIRECTORY]
Compares a fresh bundle with Apache Kafka, and writes ${resultsPath}, docs/operating/performance.md, its charts and a part of README.md.
Takes about 40 minutes on an idle machine with Linux, and ${neededGb} GB in the temporary directory. Fails if a case fails, but keeps the other cases.
--only measures one case in a few minutes, and keeps the other results. CASE is ${separateCases.join(' or ')}. Writes nothing if the case fails.
--smoke runs every case once and briefly. --output replaces the repository as the place for the files; with --smoke, the default is a temporary directory.
Needs Apache Kafka and franz-go: npm run test:install`;

const { values } = parseArgs({
  options: { only: { type: 'string' }, smoke: { type: 'boolean' }, output: { type: 'string' }, help: { type: 'boolean' } },
});
const only = separateCases.find((name) => name === values.only);
if (values.help || only !== values.only || thirdParty.kafkaTools === undefined || thirdParty.franzBenchmark === undefined) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const isSmokeTest = values.smoke === true;
const { bavail, bsize } = statfsSync(tmpdir());
if (!isSmokeTest && only === undefined && bavail * bsize < neededGb * 1e9) {
  console.error(`${tmpdir()} has less than ${neededGb} GB of free space. Free some, or set TMPDIR.`);
  process.exit(2);
}

const environment = describeEnvironment();
const earlier = only && readResults();
// The README names one version of Apache Kafka and one number of cores for all rows.
if (earlier && (earlier.versions.kafka !== environment.versions.kafka || earlier.machine.cores !== environment.machine.cores)) {
  console.error(
    `The other results are from Apache Kafka ${earlier.versions.kafka} on ${earlier.machine.cores} cores. Use the same, or omit --only.`,
  );
  process.exit(2);
}

const interrupt = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupt.abort());
const size = isSmokeTest ? { rounds: 1, scale: 0.05 } : { rounds: 5, scale: 1 };
const measured = await measureAll({ ...size, only, interrupt: interrupt.signal, report: printCase });
// An interrupted run must not replace the committed results.
const output = values.output ?? (interrupt.signal.aborted ? mkdtempSync(join(tmpdir(), 'kafka-lite-report-')) : undefined);

const date = new Date().toISOString().slice(0, 10);
const results: Results = { date, isSmokeTest, ...environment, ...measured };
const files = { path: resultsPath, output, pages: performancePages };
if (earlier === undefined) writeResults(results, files);
else if (results.failures.length === 0) writeResults(addLaterRun(earlier, results), files);
for (const failure of results.failures) console.error(`failed: ${failure}`);
process.exitCode = results.failures.length > 0 ? 1 : 0;

function printCase(name: CaseName, result: CaseResult | Error): void {
  const heading = `[${Math.round(process.uptime())} s] ${name}:`;
  if (result instanceof Error) {
    console.error(heading, result);
    return;
  }
  const metric = Object.values<Row>(rows).find((row) => row.name === name)?.metric ?? 'startMs';
  const [ours, kafka] = (['ours', 'kafka'] as const).map((subject) => formatMedian(valuesOf(result, subject, metric), units[metric]));
  const warmup =
    result.kafkaWarmup && `after ${formatNumber(result.kafkaWarmup.seconds)} s${result.kafkaWarmup.isCapped ? ', still warming up' : ''}`;
  console.log(heading, ours, kafka && `against Apache Kafka's ${kafka}`, warmup ?? '');
}
