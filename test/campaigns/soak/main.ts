import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { freshBundle } from '../../../benchmarks/program.ts';
import { freePorts } from '../../support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';
import { findGrowth, findStalls, type Values } from './levels.ts';
import { SoakLoad } from './load.ts';
import { measureBroker, megabytesIn } from './measure.ts';

const usage = `usage: npm run campaign soak -- [--minutes 90] [--port N]
Runs three secure brokers with a bucket under a light load. Fails if a load stalls, or if memory, descriptors, timers or disk do not level off.
  --minutes N  duration (90)
  --port N     the first of three ports (free ones)`;

/** Internal topics take about 20 minutes to reach their size, and the bucket is swept every 10 minutes. */
const minMinutesToLevelOff = 60;

/** Everything that a broker keeps for days expires within minutes. */
const settings = {
  'log.roll.ms': 120_000,
  'log.retention.ms': 300_000,
  'log.retention.check.interval.ms': 30_000,
  'log.cleaner.delete.retention.ms': 120_000,
  'log.journal.file.bytes': 32 * 2 ** 20,
  'metadata.log.max.snapshot.interval.ms': 300_000,
  'producer.id.expiration.ms': 300_000,
  'transactional.id.expiration.ms': 300_000,
  'transaction.remove.expired.transaction.cleanup.interval.ms': 60_000,
  'bucket.retention.ms': 300_000,
};

const { values } = parseArgs({ options: { minutes: { type: 'string' }, port: { type: 'string' }, help: { type: 'boolean' } } });
if (values.help) {
  console.log(usage);
  process.exit(0);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const minutes = Number(values.minutes ?? 90);
const ports = values.port === undefined ? await freePorts(brokerIds.length) : brokerIds.map((id) => Number(values.port) + id - 1);
const args = Object.entries(settings).map(([name, value]) => `--config=${name}=${value}`);
const cluster = new SecureCluster(ports, {
  program: freshBundle(),
  args,
  nodeArgs: [`--import=${import.meta.resolve('./count-timers.ts')}`],
});
const bucket = join(cluster.directory, 'bucket');
args.push(`--bucket=${pathToFileURL(bucket)}`);

await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
const joinToken = await cluster.command('join-token', '--joins=2');
await Promise.all([2, 3].map((id) => cluster.start(id, { joinToken })));
const load = new SoakLoad(cluster, await cluster.connect());
await load.start();
console.log(`The brokers run in ${cluster.directory}. Sizes are in MiB.`);

const problems = await watch();
for (const id of brokerIds) await cluster.stop(id, 'SIGKILL');
for (const problem of problems) console.error(problem);
if (problems.length === 0) rmSync(cluster.directory, { recursive: true });
const success = minutes < minMinutesToLevelOff ? 'every load made progress' : 'every load made progress, and every value levelled off';
console.log(problems.length === 0 ? success : `FAILED: ${problems.length} problems; the logs are in ${cluster.directory}`);
process.exit(problems.length === 0 ? 0 : 1);

/** Prints the measurements of each minute. @returns the problems found */
async function watch(): Promise<string[]> {
  const start = performance.now();
  const progress = [load.progress];
  const measured = new Map<string, Values[]>();
  const record = (minute: number, name: string, sample: Values) => {
    measured.set(name, [...(measured.get(name) ?? []), sample]);
    console.log(`minute ${minute}, ${name}: ${format(sample)}`);
  };
  for (let minute = 1; minute <= minutes; minute++) {
    await sleep(Math.max(0, start + minute * 60_000 - performance.now()));
    for (const id of brokerIds) {
      const { process: child, errors } = cluster.brokers.get(id)!;
      if (child.exitCode !== null || child.signalCode !== null) throw new Error(`broker ${id} exited\n${errors.slice(-4000)}`);
      await measureBroker(cluster, id).then(
        (sample) => record(minute, `broker ${id}`, sample),
        (error: unknown) => console.log(`minute ${minute}, broker ${id}: cannot measure: ${error}`),
      );
    }
    record(minute, 'bucket', { disk: await megabytesIn(bucket) });
    progress.push(load.progress);
    console.log(`minute ${minute}, load: ${format(load.progress)}`);
    for (const failure of load.takeFailures()) console.log(`minute ${minute}, retried: ${failure}`);
    const problems = [...load.problems, ...findStalls(progress, Math.min(3, minutes))];
    if (problems.length > 0) return problems;
  }
  if (minutes < minMinutesToLevelOff) return [];
  return [...measured].flatMap(([name, samples]) => findGrowth(samples).map((problem) => `${name}: ${problem}`));
}

function format(sample: Values): string {
  return Object.entries(sample)
    .map(([name, value]) => `${name} ${Math.round(value)}`)
    .join(', ');
}
