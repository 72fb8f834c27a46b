import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { Semaphore } from '#util';
import { formatMedian } from '../../../benchmarks/statistics.ts';
import { chooseClients, runTests } from './clients.ts';
import type { TestSeries } from './node/run.ts';

const usage = `usage: npm run campaign services -- [CLIENT...] [--tests 100] [--brokers 1,3] [--calm]
Tests a service that consumes, transforms and produces, with each client at its default settings. The service starts once, or per test.
Fails if a test misses its record, or sees one of another test. Needs npm run test:install.
  --tests  tests in a row for each combination
  --calm   do not keep a core busy`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tests: { type: 'string', default: '100' },
    brokers: { type: 'string', default: '1,3' },
    calm: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}

async function runAndReport(series: TestSeries): Promise<void> {
  const name = `${series.client}, started ${series.start}, brokers: ${series.brokers}`;
  try {
    const times = await runTests(series);
    console.log(`${name}: ${times.length} tests passed, median ${formatMedian(times, ' ms')}`);
  } catch (error) {
    console.log(`PROBLEM: ${name}: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}

const allSeries = (['per test', 'once'] as const).flatMap((start) =>
  chooseClients(positionals).flatMap((client) =>
    values.brokers.split(',').map((brokers) => ({ client, start, brokers: Number(brokers), count: Number(values.tests) })),
  ),
);
// A thread cannot outlive this process, even after kill -9.
if (!values.calm) new Worker('for (;;);', { eval: true }).unref();
// Overlap the series, because they mostly wait for the timers of clients.
const running = new Semaphore(3);
await Promise.all(allSeries.map((series) => running.run(() => runAndReport(series))));
