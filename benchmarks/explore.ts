import { parseArgs } from 'node:util';
import { checkVerdict, clients, findExample } from '../test/campaigns/explore/examples.ts';
import { exploreInProcess } from '../test/campaigns/explore/run.ts';
import { medianOf } from './statistics.ts';

const usage = `usage: npm run benchmark explore -- [CLIENT...] [--rounds 3]
Measures the time to explore one test of a correct relay, with two records and one broker. Needs npm run test:install.
Each round has a new process. The time does not include the start of the cluster.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '3' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}

for (const client of positionals.length === 0 ? clients : positionals) {
  const attempt = { example: findExample(client, 'relay'), hasBug: false };
  const seconds: number[] = [];
  let faults = '';
  for (let round = 0; round < Number(values.rounds); round++) {
    const verdict = await exploreInProcess(attempt);
    checkVerdict(attempt, verdict);
    seconds.push(verdict.durationMs / 1000);
    faults = /\d+ faults?/.exec(verdict.text)![0];
  }
  const [median, target] = [medianOf(seconds), client === 'kafkajs' ? 5 : 20];
  const rounds = seconds.map((each) => each.toFixed(1)).join(', ');
  console.log(
    `${median <= target ? 'met' : 'missed'}: ${client}: ${median.toFixed(1)} s for ${faults}, target ${target} s (rounds: ${rounds})`,
  );
}
