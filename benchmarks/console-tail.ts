import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createClient } from '#http/client/index.ts';
import { ConsoleBrowser, takeLongTasks } from '../test/end-to-end/console/console-browser.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';

const usage = `npm run benchmark console-tail -- [--rate N] [--seconds N] [--partitions N]
Opens the live tail of the web console in Chromium while three brokers receive records: by default 20,000 per second for 20 seconds, in 6
partitions. Prints how many of them the page has received, how long it needed, and how long tasks have blocked it.`;

const { values } = parseArgs({
  options: { rate: { type: 'string' }, seconds: { type: 'string' }, partitions: { type: 'string' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const rate = Number(values.rate ?? 20_000);
const seconds = Number(values.seconds ?? 20);
const batchRecords = 1_000;
const maxCatchUpMs = 60_000;

const cluster = await BrokerProcesses.start(3);
try {
  const client = createClient(cluster.url(1));
  await client.createTopic({ name: 'orders', partitions: Number(values.partitions ?? 6), replicas: 3 });
  // The first request builds the console.
  await (await fetch(cluster.url(2, '/console/'))).text();
  await using browser = await ConsoleBrowser.launch();
  const page = await browser.open(cluster.url(2, '/console/topics/orders/records?from=live'));
  const received = async () => Number((await page.locator('.received').innerText()).replaceAll(/\D/g, ''));
  await page.getByText('Live', { exact: true }).waitFor();
  await takeLongTasks(page);
  await page
    .context()
    .browser()!
    .startTracing(page, { categories: ['toplevel'] });
  const startedAt = performance.now();
  const count = rate * seconds;
  const writes: Promise<unknown>[] = [];
  for (let from = 0; from < count; from += batchRecords) {
    await sleep(startedAt + (from * 1_000) / rate - performance.now());
    const records = Array.from({ length: batchRecords }, (_, index) => ({
      key: `customer-${(from + index) % 5_000}`,
      value: { number: from + index, status: 'paid', items: [{ name: 'tea', price: 4.5 }], padding: 'p'.repeat(40) },
    }));
    writes.push(client.writeRecords({ topic: 'orders', records }));
  }
  await Promise.all(writes);
  const writtenAt = performance.now();
  while ((await received()) < count && performance.now() < writtenAt + maxCatchUpMs) await sleep(50);
  const delayMs = performance.now() - writtenAt;
  const longTasks = await takeLongTasks(page);
  const longestTaskMs = findLongestTask(await page.context().browser()!.stopTracing());
  console.log(
    `The page has received ${await received()} of ${count} records, written in ${((writtenAt - startedAt) / 1_000).toFixed(1)} s, ` +
      `the last one ${delayMs.toFixed(0)} ms after it was written. Tasks over 50 ms: ${longTasks.length === 0 ? 'none' : longTasks.join(', ')}. ` +
      `The longest one has used ${longestTaskMs.toFixed(0)} ms of CPU time.`,
  );
} finally {
  await cluster.stop();
}

/** Returns the maximum CPU time of a task in the main thread of the page. Unlike its duration, this does not depend on other programs. */
function findLongestTask(trace: Buffer): number {
  const { traceEvents } = JSON.parse(trace.toString()) as { traceEvents: readonly TraceEvent[] };
  const threads = new Set(
    traceEvents
      .filter(({ name, args }) => name === 'thread_name' && args?.name === 'CrRendererMain')
      .map(({ pid, tid }) => `${pid}/${tid}`),
  );
  const durations = traceEvents.filter(({ pid, tid }) => threads.has(`${pid}/${tid}`)).map(({ tdur = 0 }) => tdur / 1_000);
  return durations.reduce((longest, each) => Math.max(longest, each), 0);
}

interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  /** Processor time in microseconds. */
  readonly tdur?: number;
  readonly args?: { readonly name?: string };
}
