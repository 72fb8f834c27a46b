import { parseArgs } from 'node:util';
import { runTable } from './run-table.ts';
import { clientNames, situations } from './situations.ts';

const usage = `usage: npm run campaign lag -- [--only NAME,...] [--client NAME] [--verbose]
Stages each situation of situations.ts with each client on three brokers, and asks why the groups are behind.
Then it kills the broker that coordinates most groups. It fails if an answer is wrong, or if fewer than nine of ten are right.
  --only NAME,...  stage only these situations: ${situations.map(({ name }) => name).join(', ')}
  --client NAME    use only the clients whose name starts like this: kafkajs, librdkafka or Java
  --verbose        print each change of an answer, with its evidence`;

const { values } = parseArgs({
  options: { only: { type: 'string' }, client: { type: 'string' }, verbose: { type: 'boolean' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const { table, problems } = await runTable({
  situations: situations.filter(({ name }) => values.only?.split(',').includes(name) ?? true),
  clients: clientNames.filter((name) => name.startsWith(values.client ?? '')),
  hasFailover: true,
  sampleEveryMs: 5_000,
  log: values.verbose ? console.log : () => {},
});
console.log([...table.sort(), ...problems.map((problem) => `PROBLEM: ${problem}`), `${problems.length} problems`].join('\n'));
// Producers may still retry.
process.exit(problems.length === 0 ? 0 : 1);
