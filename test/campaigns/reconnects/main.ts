import { parseArgs } from 'node:util';
import { javaProgram, nodeProgram, pythonProgram } from '../../compatibility/clients/programs.ts';
import { formatTable } from '../chaos/table.ts';
import { columns, measureRestart } from './restart.ts';

const java = javaProgram('Java', 'ManyProducers');
// Replace the JVM options for small programs, because 300 logins need more heap and the optimizing compiler.
const javaArgs = java?.before.filter((option) => !/^-(Xmx|XX:TieredStopAtLevel)/.test(option)) ?? [];
const programs = new Map([
  ['Java', java && { ...java, before: ['-Xmx1g', ...javaArgs] }],
  ['librdkafka', pythonProgram('librdkafka', 'confluent_many.py')],
  ['kafkajs', nodeProgram('kafkajs', 'kafkajs-many.ts')],
]);
const allNames = [...programs.keys()].join();

const usage = `usage: npm run campaign reconnects -- [--kafka] [--only ${allNames}] [--clients 300] [--brokers 1]
Restarts a secure broker of 256 MiB under many producers with default settings. Checks that all come back, and that probes are answered.
  --kafka       run Apache Kafka instead, and only report
  --only LIST   the client libraries
  --clients N   number of producers of each library
  --brokers N   1 or 3. All brokers restart at once`;

const { values } = parseArgs({
  options: {
    kafka: { type: 'boolean', default: false },
    only: { type: 'string', default: allNames },
    clients: { type: 'string', default: '300' },
    brokers: { type: 'string', default: '1' },
    help: { type: 'boolean' },
  },
});
const names = values.only.split(',');
const options = { clientCount: Number(values.clients), brokerCount: Number(values.brokers), isKafka: values.kafka };
if (values.help || !names.every((name) => programs.has(name)) || !(options.clientCount >= 1) || ![1, 3].includes(options.brokerCount)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const missing = names.filter((name) => programs.get(name) === undefined);
if (missing.length > 0) {
  console.error(`not installed: ${missing.join(', ')}. Run npm run test:install -- java python.`);
  process.exit(2);
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));
const rows = [columns];
const problems: string[] = [];
for (const name of names) {
  console.log(`${values.kafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: restarting under ${options.clientCount} clients of ${name}`);
  try {
    const result = await measureRestart(programs.get(name)!, options);
    rows.push(result.row);
    problems.push(...result.problems.map((problem) => `${name}: ${problem}`));
  } catch (error) {
    problems.push(`${name}: ${error instanceof SuppressedError ? `${error.suppressed}\n${error.error}` : error}`);
  }
}
console.log(`\n${formatTable(rows)}\nTimes are from the restart, and in parentheses from the open port.\n`);
for (const problem of problems) console.log(problem);
const hasFailed = problems.length > 0 && !values.kafka;
console.log(values.kafka ? `finished, with ${problems.length} findings` : hasFailed ? 'FAILED' : 'passed');
process.exit(hasFailed ? 1 : 0);
