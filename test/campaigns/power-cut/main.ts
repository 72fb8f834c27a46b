import { parseArgs } from 'node:util';
import { runPowerCuts } from './campaign.ts';
import { PoweredCluster } from './powered-cluster.ts';

const usage = `usage: npm run campaign power-cut -- [--cuts 25] [--brokers 1,3] [--seed N]
Runs brokers under load, each on its own ext4 file system. Repeatedly shuts down all file systems without a flush, and restarts the brokers.
Every acknowledged record must survive, except in a topic with flush.mode=os, which must lose some. Needs root on Linux.
  --cuts N        number of power cuts for each cluster (25)
  --brokers LIST  sizes of the clusters, which run one after another (1,3)
  --seed N        seed for the times of the cuts and the written values; a run prints its seed`;

const { values } = parseArgs({
  options: {
    cuts: { type: 'string', default: '25' },
    brokers: { type: 'string', default: '1,3' },
    seed: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const cuts = Number(values.cuts);
const sizes = values.brokers.split(',').map(Number);
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
if (values.help || ![cuts, ...sizes].every((count) => Number.isInteger(count) && count >= 1) || !Number.isSafeInteger(seed)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (process.platform !== 'linux' || process.getuid?.() !== 0) {
  console.error('This campaign mounts file systems on loop devices. Run it as root on Linux.');
  process.exit(1);
}
// The exit handler of the cluster kills the brokers and unmounts their disks.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));

console.log(`seed ${seed}`);
for (const size of sizes) {
  console.log(`${size === 1 ? '1 broker' : `${size} brokers`}, ${cuts} cuts`);
  const cluster = await PoweredCluster.create(size, cuts);
  const problems = await runPowerCuts(cluster, { cuts, seed, progress: console.log }).catch((error: Error) => [
    error.stack!,
    ...cluster.loggedErrors(),
  ]);
  cluster.remove({ keep: problems.length > 0 });
  if (problems.length > 0) {
    for (const problem of problems.slice(0, 50)) console.error(problem);
    console.error(`${problems.length} problems. The disk images and the output of the brokers are in ${cluster.directory}`);
    console.error(`Run it again: npm run campaign power-cut -- --cuts ${cuts} --brokers ${size} --seed ${seed}`);
    // Clients may still be retrying.
    process.exit(1);
  }
}
console.log(`${cuts * sizes.length} power cuts: only the topic with flush.mode=os has lost records`);
