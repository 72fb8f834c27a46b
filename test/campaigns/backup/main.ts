import { parseArgs } from 'node:util';
import bundleProgram from '../../../packaging/test-program.ts';
import { missingPrograms } from '../../compatibility/clients/installed.ts';
import { clients } from './workload.ts';

const usage = `usage: npm run campaign backup -- [--rounds 10] [--server seaweedfs|minio]
Kills three brokers under Kafka Streams and share groups, deletes their disks, and restores them from a bucket, as three brokers and as one.
Fails for a duplicate, a gap, a skipped record, or a loss of more than 10 s. Needs Java and npm run test:install.
  --rounds N     how often a cluster is lost (10)
  --server NAME  use only this server. By default, the first half of the rounds uses SeaweedFS, and the second half MinIO`;

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '10' }, server: { type: 'string' }, help: { type: 'boolean' } },
});
const rounds = Number(values.rounds);
const servers = (['seaweedfs', 'minio'] as const).filter((name) => name === (values.server ?? name));
if (values.help || servers.length === 0 || !(Number.isInteger(rounds) && rounds > 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (clients === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exit(2);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
// Each round starts six processes. The modules read the path of the bundle when they are loaded.
process.on('exit', await bundleProgram());
const { runRounds } = await import('./rounds.ts');
const losses: number[] = [];
for (const [index, server] of servers.entries()) {
  const count = Math.ceil((rounds - losses.length) / (servers.length - index));
  if (count > 0)
    losses.push(...(await runRounds(server, count, (line) => console.log(`${process.uptime().toFixed(0)} s, ${server}: ${line}`))));
}
console.log(`${losses.length} rounds passed. Seconds of lost input: ${losses.map((ms) => (ms / 1000).toFixed(1)).join(', ')}`);
process.exit(0);
