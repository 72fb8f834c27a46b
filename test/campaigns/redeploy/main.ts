import { parseArgs } from 'node:util';
import bundleProgram from '../../../packaging/test-program.ts';

const usage = `usage: npm run campaign redeploy -- [--rounds 20]
Replaces a broker that runs with --restore-if-empty again and again, under writes, and deletes its disk each time. Fails if an acknowledged
record is lost. Needs npm run test:install.
  --rounds N     number of redeploys (20)`;

/** The campaign reports a longer wait, but does not fail, because it depends on the machine's speed. */
const targetMs = 5000;

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '20' }, help: { type: 'boolean' } } });
const rounds = Number(values.rounds);
if (values.help || !(Number.isInteger(rounds) && rounds > 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
// The modules read the path of the bundle when they are loaded.
process.on('exit', await bundleProgram());
const { runRedeploys } = await import('./redeploys.ts');
const { waitsMs, acknowledged, problems } = await runRedeploys(rounds, (line) => console.log(`${process.uptime().toFixed(0)} s: ${line}`));
const longestMs = Math.max(...waitsMs);
console.log(`${acknowledged} records were acknowledged. The longest wait for a successor was ${(longestMs / 1000).toFixed(1)} s.`);
if (longestMs > targetMs) console.log(`That misses the target of ${targetMs / 1000} s.`);
console.log([...problems.slice(0, 20), problems.length > 0 ? 'FAILED' : 'passed'].join('\n'));
process.exit(problems.length > 0 ? 1 : 0);
