import { parseArgs } from 'node:util';
import { startObjectServer } from '../../test/support/object-servers.ts';
import { describeMachine, describeVersion } from '../report/environment.ts';
import { toJson, writeResults } from '../write-results.ts';
import { measureCpuTime } from './cpu-time.ts';
import { backupCostsPage } from './page.ts';
import { startCountingPuts } from './puts.ts';
import { measureReads } from './reads.ts';
import { type BackupResults, checkTargets, resultsPath } from './results.ts';

const usage = `npm run benchmark backup -- [--smoke] [--output DIRECTORY]
Measures the CPU time and the PUTs of a backup to MinIO, and the rates of a restore and of tiered reads. Writes ${resultsPath} and
docs/operating/bucket-providers.md. Takes 3 minutes on an idle machine with Linux. A missed target is no failure.
--smoke runs every case once and briefly. --output replaces the repository as the place for the files; with --smoke, the default is a temporary directory.
Needs MinIO: npm run test:install`;

const { values } = parseArgs({ options: { smoke: { type: 'boolean' }, output: { type: 'string' }, help: { type: 'boolean' } } });
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const isSmokeTest = values.smoke === true;
const print = (name: string, result: unknown) => console.log(`[${Math.round(process.uptime())} s] ${name}: ${toJson(result)}`);

await using cleanup = new AsyncDisposableStack();
const server = await startObjectServer('minio');
cleanup.defer(() => server.stop());
const counting = await startCountingPuts(server, cleanup, isSmokeTest ? 60_000 : undefined);
const cpu = await measureCpuTime(server, isSmokeTest ? { pairs: 1, seconds: 0.5 } : { pairs: 5, seconds: 2 });
print('CPU seconds per GB', cpu);
const reads = await measureReads(server, isSmokeTest ? { megabytes: 150, rounds: 1 } : { megabytes: 400, rounds: 3 });
print('MB/s', reads);
const puts = await counting.rates;
print('PUTs per minute', puts);

const date = new Date().toISOString().slice(0, 10);
const measured: BackupResults = { date, isSmokeTest, version: describeVersion(), machine: describeMachine(), cpu, puts, reads };
const results = writeResults(measured, { path: resultsPath, output: values.output, pages: (read) => [backupCostsPage(read)] });
for (const { label, target, measured, verdict } of checkTargets(results)) console.log(`${verdict}: ${label}: ${measured} (${target})`);
