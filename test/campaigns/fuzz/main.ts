import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildBrokerProgram } from './broker-program.ts';
import { loadFailure } from './failures.ts';
import { FuzzCluster } from './fuzz-cluster.ts';
import { FuzzRun } from './fuzz-run.ts';
import { describeRequest } from './request.ts';

const usage = `usage: npm run campaign fuzz -- [--minutes 10] [--megabytes 192] [--seed N] [--from N] [--only REGEX] [--shrink-minutes 2] [--profile]
       npm run campaign fuzz -- --replay FILE [--profile]
Sends hostile requests to a cluster of three brokers under load, and reports what no client may be able to cause.
  --minutes N          how long to send requests (10)
  --megabytes N        memory of each broker, in MiB (192)
  --max-wait-ms N      how long the well-behaved clients may wait (5000)
  --seed N             seed of the requests; a run prints its seed
  --from N             number of the first request (0)
  --only REGEX         send only requests whose description matches, such as "nobody.*Fetch"
  --shrink-minutes N   maximum time to find the smallest requests for each failure; 0 to skip this (2)
  --max-tick-ms N      CPU time that one tick of a broker's event loop may use; raise it on a slow machine (250)
  --profile            print the busiest functions of each long tick; the brokers need more memory
  --replay FILE        send the requests of a saved failure to a new cluster`;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
    megabytes: { type: 'string', default: '192' },
    'max-wait-ms': { type: 'string', default: '5000' },
    from: { type: 'string', default: '0' },
    'shrink-minutes': { type: 'string', default: '2' },
    'max-tick-ms': { type: 'string', default: '250' },
    profile: { type: 'boolean', default: false },
    only: { type: 'string' },
    replay: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const minutes = Number(values.minutes);
const seed = Number(values.seed);
const from = Number(values.from);
const shrinkMinutes = Number(values['shrink-minutes']);
const limits = {
  maxTickMs: Number(values['max-tick-ms']),
  limitMegabytes: Number(values.megabytes),
  maxWaitMs: Number(values['max-wait-ms']),
};

if (values.help) console.log(usage);
else if (values.replay !== undefined) process.exit(await replay(values.replay));
else if (
  !(minutes > 0) ||
  !Object.values(limits).every((limit) => limit > 0) ||
  !(shrinkMinutes >= 0) ||
  !Number.isSafeInteger(seed) ||
  !Number.isSafeInteger(from)
) {
  console.error(usage);
  process.exitCode = 2;
} else process.exit(await fuzz());

async function fuzz(): Promise<number> {
  console.log(
    `npm run campaign fuzz -- --minutes ${minutes} --megabytes ${limits.limitMegabytes} --seed ${seed}${from === 0 ? '' : ` --from ${from}`}`,
  );
  const directory = mkdtempSync(join(tmpdir(), 'fuzz-'));
  const only = values.only === undefined ? undefined : new RegExp(values.only);
  const run = new FuzzRun({
    program: await buildBrokerProgram(),
    seed,
    from,
    only,
    minutes,
    shrinkMinutes,
    ...limits,
    isProfiled: values.profile,
    directory,
    print: (line) => console.log(line),
  });
  onInterrupt(() => run.abort());
  await run.run();
  console.log(`\n${run.summary()}`);
  if (run.failureCount === 0) {
    rmSync(directory, { recursive: true });
    console.log(run.sentCount > 0 ? 'passed' : 'FAILED: no request was sent. Check --only and --minutes');
    return run.sentCount > 0 ? 0 : 1;
  }
  console.log(`FAILED: ${run.failureCount} kinds of failures, saved in ${directory}`);
  return 1;
}

async function replay(path: string): Promise<number> {
  const saved = loadFailure(path);
  console.log(`${saved.requests.length} requests that caused: ${saved.what}`);
  const cluster = await FuzzCluster.start({
    program: await buildBrokerProgram(),
    seed: saved.seed,
    ...limits,
    isProfiled: values.profile,
    print: (line) => console.log(line),
    count: (request, { name }) => console.log(`${name}: ${describeRequest(request).slice(0, 300)}`),
  });
  onInterrupt(() => cluster.abort());
  const failures = await cluster.send(saved.requests);
  const hasFailed = failures.length > 0;
  failures.push(...(await cluster.stop({ keep: hasFailed })));
  for (const { what, stack = [] } of failures) console.log([`FAILURE: ${what}`, ...stack].join('\n    '));
  console.log(`Worst tick: ${cluster.worstTick.cpuMs} ms; peak resident memory: ${Math.round(cluster.highestMegabytes)} MiB`);
  console.log(hasFailed ? `The logs of the brokers are in ${cluster.directory}` : 'no failure');
  return failures.length > 0 ? 1 : 0;
}

/** Ends the run cleanly on the first Ctrl-C, and immediately on the second. */
function onInterrupt(abort: () => void): void {
  let isAborted = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      if (isAborted) process.exit(130);
      isAborted = true;
      console.log(`${signal}: stopping the brokers; send it again to exit immediately`);
      abort();
    });
  }
}
