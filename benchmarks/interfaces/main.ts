import { parseArgs } from 'node:util';
import { describeMachine, describeVersion } from '../report/environment.ts';
import { performancePage } from '../report/pages.ts';
import { readResults } from '../report/results.ts';
import { medianOf } from '../statistics.ts';
import { writeResults } from '../write-results.ts';
import type { Size } from './bench.ts';
import { formatRounds } from './page.ts';
import { measureQueueDelay } from './queue-delay.ts';
import { measureNewest, measurePages } from './reads.ts';
import { measureReset } from './reset.ts';
import { type ComparisonName, comparisonNames, comparisons, type Round, ratiosOf, readInterfaceResults, resultsPath } from './results.ts';
import { measureAgainstBareServer, measureBatchSizes } from './single-records.ts';
import { measureCommandCpu, measureCommandMemory, measureUpload } from './writes.ts';

const usage = `npm run benchmark interfaces -- [NAME...] [--save] [--smoke]
Compares the costs of the commands, the HTTP API and the test library with references from the same run. A missed target is no failure.
NAME is one of ${comparisonNames.join(', ')}. Default: all, which takes about 3 minutes on an idle machine with Linux.
--save writes ${resultsPath} and docs/operating/performance.md. It keeps the results of the other names.
--smoke runs one short round. With --save, it writes to a temporary directory.
Needs kcat, and 2 GB in the temporary directory.`;

const measurements: Readonly<Record<ComparisonName, (size: Size) => Promise<Round[]>>> = {
  'cli-memory': measureCommandMemory,
  'cli-produce': measureCommandCpu,
  'queue-delay': (size) => measureQueueDelay(1, 1, size),
  'queue-delay-3': (size) => measureQueueDelay(3, 6, size),
  newest: measureNewest,
  pages: measurePages,
  'consume-route': measureBatchSizes,
  upload: measureUpload,
  'http-produce': (size) => measureAgainstBareServer('produce', size),
  'http-consume': (size) => measureAgainstBareServer('consume', size),
  reset: measureReset,
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { save: { type: 'boolean' }, smoke: { type: 'boolean' }, help: { type: 'boolean' } },
});
if (values.help || positionals.some((name) => !Object.hasOwn(comparisons, name))) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const isSmokeTest = values.smoke === true;
const size = isSmokeTest ? { rounds: 1, scale: 0.1 } : { rounds: 3, scale: 1 };
const run = { date: new Date().toISOString().slice(0, 10), version: describeVersion(), machine: describeMachine() };
const measured = { ...readInterfaceResults().comparisons };

for (const name of comparisonNames.filter((each) => positionals.length === 0 || positionals.includes(each))) {
  const rounds = await measurements[name](size);
  measured[name] = { run, rounds };
  const [cost, reference, ratio] = formatRounds(name, rounds);
  const { target } = comparisons[name];
  const verdict = medianOf(ratiosOf(rounds)) <= target ? 'met' : 'missed';
  console.log(`[${Math.round(process.uptime())} s] ${verdict}: ${name}: ${ratio}, target ${target}: ${cost} against ${reference}`);
}

if (values.save)
  writeResults(
    { isSmokeTest, comparisons: measured },
    { path: resultsPath, output: undefined, pages: (read) => [performancePage(readResults, read)] },
  );
