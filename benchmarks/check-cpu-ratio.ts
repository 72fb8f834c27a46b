import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startLiteCluster } from './benchmarked-clusters.ts';
import { type CpuPair, cpuRatioOf, isAcceptableRatio } from './cpu-ratio.ts';
import { runLoad } from './load/generator.ts';
import { BareServer } from './load/limits.ts';
import { prepareLoad } from './load/loads.ts';
import { flushPageCache } from './page-cache.ts';
import { formatNumber } from './statistics.ts';

const usage = `npm run benchmark cpu-ratio -- [--update]
Measures the broker's CPU time per small request, relative to a bare node:net server. Fails if the ratio is 30 % worse than in
benchmarks/cpu-ratio.json. --update writes that file instead; use an idle machine.`;

const { values } = parseArgs({ options: { update: { type: 'boolean' }, help: { type: 'boolean' } } });
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const file = join(import.meta.dirname, 'cpu-ratio.json');
const warmupSeconds = 8;
/** The speed of a shared machine changes from second to second. Many short runs average that out. */
const pairCount = 61;

pinToOneCore();
const ratio = cpuRatioOf(await measurePairs());
if (values.update) writeFileSync(file, `{ "ratio": ${Number(ratio.toFixed(2))} }\n`);
const committed = (JSON.parse(readFileSync(file, 'utf8')) as { ratio: number }).ratio;
console.log(`A small request takes ${formatNumber(ratio)} times the CPU time of the bare server. The committed ratio is ${committed}.`);
if (!isAcceptableRatio(ratio, committed)) {
  console.error(
    'That is at least 30 % worse. Profile the broker under `npm run benchmark load -- small`, or accept the cost with --update.',
  );
  process.exitCode = 1;
}

/** Child processes inherit the core. With two cores, the ratio varies much more between runs. */
function pinToOneCore(): void {
  const [, core] = /^Cpus_allowed_list:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))!;
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core!, String(process.pid)]);
}

async function measurePairs(): Promise<CpuPair[]> {
  const cluster = await startLiteCluster(1);
  const bare = await BareServer.start();
  try {
    const sessions = await prepareLoad('small', cluster.bootstrap);
    const runBare = await bare.imitate(await prepareLoad('small', cluster.bootstrap));
    await flushPageCache();
    await runLoad(sessions, cluster.pids, warmupSeconds);
    await runBare(1);
    const pairs: CpuPair[] = [];
    while (pairs.length < pairCount) {
      const pair = { brokerUs: (await runLoad(sessions, cluster.pids, 0.5)).cpuUs, bareUs: (await runBare(0.4)).cpuUs };
      console.log(`broker ${formatNumber(pair.brokerUs)} µs, bare server ${formatNumber(pair.bareUs)} µs`);
      pairs.push(pair);
    }
    return pairs;
  } finally {
    bare.stop();
    await cluster.stop();
  }
}
