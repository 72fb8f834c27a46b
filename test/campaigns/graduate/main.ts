import { parseArgs } from 'node:util';
import { missingPrograms, thirdParty } from '../../compatibility/clients/installed.ts';
import { runRounds } from './rounds.ts';

const usage = `usage: npm run campaign graduate -- [--rounds 10] [--load-ms 3000] [--seed N] [--only open|secure] [--brokers 3]
Moves a cluster under load to Apache Kafka and back. Half of the rounds use a cluster with TLS, logins and ACLs. Needs Java and
npm run test:install.
  --rounds N     number of moves to Apache Kafka and back (10)
  --load-ms N    load before each move (3000)
  --seed N       decides what is written, and which stops are kills
  --only KIND    only clusters of this kind
  --brokers N    number of brokers (3)`;

const { values } = parseArgs({
  options: {
    rounds: { type: 'string' },
    'load-ms': { type: 'string' },
    seed: { type: 'string' },
    only: { type: 'string' },
    brokers: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
if (thirdParty.kafkaTools === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exit(2);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const rounds = Number(values.rounds ?? 10);
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
const kinds = values.only === undefined ? ['open', 'secure'] : [values.only];
console.log(`seed ${seed}`);
const problems: string[] = [];
for (const [index, kind] of kinds.entries()) {
  const count = Math.floor((rounds + index) / kinds.length);
  if (count === 0) continue;
  const options = {
    brokers: Number(values.brokers ?? 3),
    isSecure: kind === 'secure',
    rounds: count,
    seed,
    loadMs: Number(values['load-ms'] ?? 3_000),
  };
  problems.push(...(await runRounds({ ...options, progress: (line) => console.log(`${kind}: ${line}`) })));
}
for (const problem of problems.slice(0, 100)) console.error(problem.slice(0, 2_000));
console.log(problems.length === 0 ? 'nothing was lost, duplicated or changed' : `FAILED: ${problems.length} problems`);
process.exit(problems.length === 0 ? 0 : 1);
