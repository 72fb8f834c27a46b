import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { percentile } from '../chaos/pauses.ts';
import { commitOf, packagedVersion } from './packaged-version.ts';
import { runUpgrade, type Version } from './rolling-upgrade.ts';

/** The oldest version from which clusters can be upgraded. */
const oldest = 'd078fb4';
/** The first version with share groups and share.version, without which they are rejected. They are in use during the upgrade. */
const withShareGroups = '7d92de15';
const usage = `usage: npm run campaign upgrade -- [--from COMMIT,...] [--load-ms 2000] [--seed N] [--most MS]
Starts a cluster of an earlier version, packed from its commit, upgrades one broker at a time to this checkout under load, and goes back the same way.
Producers, transactions, a consumer group and a share group run during the upgrades. No record may be lost, written twice or left out.
  --from COMMIT,...  earlier versions, upgraded in this order (first ${oldest}, then another cluster with ${withShareGroups})
  --load-ms N        load before and after each restart
  --seed N           decides what is written
  --most MS          fail if the p99 of the pauses of producers is longer (1000)`;

const { values } = parseArgs({
  options: {
    from: { type: 'string' },
    'load-ms': { type: 'string' },
    seed: { type: 'string' },
    most: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
const loadMs = Number(values['load-ms'] ?? 2_000);
const mostMs = Number(values.most ?? 1_000);
const currentVersion = { name: 'this checkout', program: join(import.meta.dirname, '..', '..', '..', 'src', 'main.ts'), isEarlier: false };
const pauses: number[] = [];
for (const names of values.from === undefined ? [[oldest], [withShareGroups]] : [values.from.split(',')]) await upgradeFrom(names);

const [p50, p99, longest] = [50, 99, 100].map((percent) => Math.round(percentile(pauses, percent)));
console.log(`longest wait of each producer during a restart: p50 ${p50} ms, p99 ${p99} ms, maximum ${longest} ms`);
if (p99! > mostMs) console.error(`FAILED: the p99 is above ${mostMs} ms`);
process.exit(p99! > mostMs ? 1 : 0);

/** Exits if a problem was found. */
async function upgradeFrom(names: readonly string[]): Promise<void> {
  const earlierVersions: Version[] = [];
  for (const name of names) {
    const commit = await commitOf(name);
    if (commit === undefined) {
      console.log(`skipped: this clone does not have commit ${name}. Run git fetch --unshallow to test upgrades.`);
      process.exit(0);
    }
    earlierVersions.push({ name, program: await packagedVersion(commit), isEarlier: true });
  }
  const [first, ...rest] = earlierVersions as [Version, ...Version[]];
  const versions: [Version, ...Version[]] = [first, ...rest, currentVersion, ...[...rest].reverse(), first];
  console.log(`seed ${seed}: ${versions.map(({ name }) => name).join(' -> ')}`);
  const report = await runUpgrade({ versions, seed, loadMs, progress: (line) => console.log(line) });
  const { acknowledged, problems, cluster } = report;
  pauses.push(...report.pauses);
  await cluster.stop({ keep: problems.length > 0 });
  for (const problem of problems.slice(0, 100)) console.error(problem);
  if (problems.length > 0) {
    // Repeat the first problem at the end, because it often causes the others.
    console.error(`FAILED with ${problems.length} problems. The first one: ${problems[0]!.split('\n')[0]}`);
    console.error(`The data and the logs of the brokers are in ${cluster.directory}`);
    process.exit(1);
  }
  console.log(`${acknowledged} records acknowledged; none is lost, duplicated or left out, and every version read all of them`);
}
