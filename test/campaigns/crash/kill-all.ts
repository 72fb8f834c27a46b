import { parseArgs } from 'node:util';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { KafkaTools } from '../../compatibility/clients/kafka-tools.ts';
import { reportSkipped } from '../../support/ci-notes.ts';
import { runCampaign } from './campaign.ts';
import { checkFiles } from './check-files.ts';
import { runCompacted } from './compacted.ts';

const usage = `usage: npm run campaign crash -- [--rounds 50] [--seed N] [--data DIR] [--compacted]
Repeatedly kills three brokers at once with kill -9, at random moments under load, with the same data. After each restart every acknowledged
record must exist once and in order. At the end Kafka's dump-log checks every file, if Kafka's tools are installed.
  --rounds N   number of kills (50)
  --compacted  use a compacted topic and kill one broker at a time; at the end all readers and replicas must have the newest value of
               each key, and no deleted key
  --seed N     seed for the times of the kills and the written values; a run prints its seed
  --data DIR   directory for the data, which is then kept`;

const { values } = parseArgs({
  options: {
    rounds: { type: 'string' },
    seed: { type: 'string' },
    data: { type: 'string' },
    help: { type: 'boolean' },
    compacted: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const rounds = Number(values.rounds ?? 50);
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
if (!(rounds >= 1) || !Number.isSafeInteger(seed)) {
  console.error(usage);
  process.exit(2);
}

console.log(`seed ${seed}, ${rounds} rounds`);
if (values.compacted) {
  const compacted = await runCompacted({ kills: rounds, seed, progress: (line) => console.log(line) });
  console.log(`${compacted.acknowledged} records acknowledged; ${compacted.left} of them remain on all three replicas together`);
  for (const problem of compacted.problems.slice(0, 100)) console.error(problem);
  await compacted.cluster.stop({ keep: compacted.problems.length > 0 });
  if (compacted.problems.length > 0) console.error(`${compacted.problems.length} problems. The data is in ${compacted.cluster.directory}`);
  process.exit(compacted.problems.length > 0 ? 1 : 0);
}
const start = performance.now();
const report = await runCampaign({
  rounds,
  seed,
  directory: values.data,
  progress: (line) => console.log(line),
  withKafkasProducer: thirdParty.kafkaTools !== undefined,
});
const { cluster, acknowledged, acknowledgedToKafka, unknown, topics } = report;
const problems = [...report.problems];

if (thirdParty.kafkaTools === undefined) {
  reportSkipped("Apache Kafka's producer and dump-log. Run npm run test:install.");
} else if (problems.length === 0) {
  const tools = new KafkaTools();
  for (const id of cluster.ids) {
    const checked = await checkFiles(cluster.dataDirectoryOf(id), tools);
    const kinds = Object.entries(checked.files).map(([ending, count]) => `${count} ${ending}`);
    console.log(`Kafka's dump-log on broker ${id}: ${kinds.join(', ')}; ${checked.batches} batches; ${checked.problems.length} problems`);
    problems.push(...checked.problems);
  }
  tools.stop();
}

const seconds = Math.round((performance.now() - start) / 1000);
console.log(
  `${rounds} rounds in ${seconds} s: ${acknowledged} records acknowledged to our producers, ${acknowledgedToKafka} to Kafka's, ${unknown} with unknown outcome, ${topics} topics`,
);
if (problems.length > 0) {
  for (const problem of problems.slice(0, 100)) console.error(problem);
  console.error(
    `${problems.length} problems. Run it again: npm run campaign crash -- --rounds ${rounds} --seed ${seed}. The data is in ${cluster.directory}`,
  );
  process.exitCode = 1;
} else {
  await cluster.stop({ keep: values.data !== undefined });
  console.log('no record is lost, duplicated or out of order');
}
