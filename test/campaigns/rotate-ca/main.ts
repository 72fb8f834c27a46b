import { parseArgs } from 'node:util';
import { missingPrograms, thirdParty } from '../../compatibility/clients/installed.ts';
import { runRotations } from './rotations.ts';

const usage = `usage: npm run campaign rotate-ca -- [--rounds 1]
Replaces the CA of three brokers under load from Java and HTTPS clients. Fails if a record is lost, if the rotation fails a request, or if an
old certificate still works. Needs Java and npm run test:install.
  --rounds N  number of rotations (1)`;

const { values } = parseArgs({ options: { rounds: { type: 'string' }, help: { type: 'boolean' } } });
if (values.help) {
  console.log(usage);
  process.exit(0);
}
if (thirdParty.kafkaTools === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exit(2);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const problems = await runRotations(Number(values.rounds ?? 1), (line) => console.log(`${process.uptime().toFixed(0)} s: ${line}`));
for (const problem of problems.slice(0, 100)) console.error(problem.slice(0, 4_000));
console.log(problems.length === 0 ? 'no record was lost, and no old certificate works' : `FAILED: ${problems.length} problems`);
process.exit(problems.length === 0 ? 0 : 1);
