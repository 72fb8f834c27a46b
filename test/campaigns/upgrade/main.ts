import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { percentile } from '../../support/load/pauses.ts';
import { findLastRelease } from './last-release.ts';
import { commitOf, packagedVersion } from './packaged-version.ts';
import { runUpgrade, type Version } from './rolling-upgrade.ts';

const usage = `usage: npm run campaign upgrade -- [--from COMMIT,...] [--load-ms 2000] [--seed N] [--most MS]
Starts a cluster of the last release, packed from its tag, upgrades one broker at a time to this checkout under load, and goes back the same way.
Without a release tag, restarts a cluster of this checkout broker by broker.
The cluster is secure, and has schemas and an encrypted bucket. In each round, one broker gets kill -9.
Producers, transactions, a consumer group and a share group run during the upgrades. No record may be lost, written twice or left out.
  --from COMMIT,...  earlier versions, upgraded in this order (the last tag v*)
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
const root = join(import.meta.dirname, '..', '..', '..');
const currentVersion = { name: 'this checkout', program: join(root, 'src', 'main.ts') };
const pauses = await upgrade(await chooseVersions());

const [p50, p99, longest] = [50, 99, 100].map((percent) => Math.round(percentile(pauses, percent)));
console.log(`longest wait of each producer during a clean restart: p50 ${p50} ms, p99 ${p99} ms, maximum ${longest} ms`);
if (p99! > mostMs) console.error(`FAILED: the p99 is above ${mostMs} ms`);
process.exit(p99! > mostMs ? 1 : 0);

/** Returns the versions that the cluster runs, in their order. Exits if the clone lacks one of them. */
async function chooseVersions(): Promise<[Version, ...Version[]]> {
  const names = values.from ?? (await findLastRelease(root));
  if (names === undefined) {
    console.log('This clone has no earlier release tag (v*), so no upgrade is tested. Restarting this checkout broker by broker.');
    return [currentVersion, currentVersion];
  }
  const earlierVersions: Version[] = [];
  for (const name of names.split(',')) {
    const commit = await commitOf(name);
    if (commit === undefined) {
      console.error(`FAILED: this clone does not have commit ${name}. Run git fetch --unshallow --tags.`);
      process.exit(1);
    }
    earlierVersions.push({ name, program: await packagedVersion(commit) });
  }
  const [first, ...rest] = earlierVersions as [Version, ...Version[]];
  return [first, ...rest, currentVersion, ...[...rest].reverse(), first];
}

/** Returns the pauses of the producers. Exits if a problem was found. */
async function upgrade(versions: [Version, ...Version[]]): Promise<readonly number[]> {
  console.log(`seed ${seed}: ${versions.map(({ name }) => name).join(' -> ')}`);
  const report = await runUpgrade({ versions, seed, loadMs, progress: (line) => console.log(line) });
  const { acknowledged, problems, directory } = report;
  for (const problem of problems.slice(0, 100)) console.error(problem);
  if (problems.length > 0) {
    // Repeat the first problem at the end, because it often causes the others.
    console.error(`FAILED with ${problems.length} problems. The first one: ${problems[0]!.split('\n')[0]}`);
    console.error(`The data and the logs of the brokers are in ${directory}`);
    process.exit(1);
  }
  console.log(`${acknowledged} records acknowledged; none is lost, duplicated or left out, and every version read all of them`);
  return report.pauses;
}
