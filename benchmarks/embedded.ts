import { parseArgs } from 'node:util';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { formatMemoryPerBroker, startApacheKafka } from './benchmarked-clusters.ts';
import { type EmbeddedResult, isBundled, measureEmbeddedCluster } from './embedded-cluster.ts';

const usage = `npm run benchmark embedded -- [--brokers N] [--rounds N] [--kafka]
Measures the start time and idle memory of an embedded cluster, compared with a bare Node process. --kafka also measures
Apache Kafka with the same number of brokers. Each round runs in its own process. Numbers are medians.
Measures the published bundle if it exists (npm pack creates it), and the sources otherwise.
To measure Apache Kafka, install it: npm run test:install`;

const { values } = parseArgs({
  options: { brokers: { type: 'string' }, rounds: { type: 'string' }, kafka: { type: 'boolean' }, help: { type: 'boolean' } },
});
if (values.help || (values.kafka && thirdParty.kafkaTools === undefined)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const brokers = Number(values.brokers ?? 3);
const rounds = Number(values.rounds ?? 7);

const emptyProcessResults: EmbeddedResult[] = [];
const embeddedResults: EmbeddedResult[] = [];
for (let round = 0; round < rounds; round++) {
  emptyProcessResults.push(await measureEmbeddedCluster(0));
  embeddedResults.push(await measureEmbeddedCluster(brokers));
}
const addedMb = median(embeddedResults, 'residentMb') - median(emptyProcessResults, 'residentMb');
console.log(`an embedded cluster of ${brokers}, median of ${rounds} processes:`);
console.log(`  import of the ${isBundled() ? 'bundle      ' : 'sources     '} ${formatMedianAndRange('importMs', 'ms')}`);
console.log(`  startCluster() until ready ${formatMedianAndRange('startMs', 'ms')}`);
console.log(`  second startCluster()      ${formatMedianAndRange('startAgainMs', 'ms')}`);
console.log(`  reset()                    ${formatMedianAndRange('resetMs', 'ms')}`);
console.log(
  `  resident when idle         ${formatMedianAndRange('residentMb', 'MB')}; a bare process has ${median(emptyProcessResults, 'residentMb').toFixed(0)}, so ${addedMb.toFixed(0)} MB more`,
);
console.log(`  CPU when idle              ${formatMedianAndRange('idleCpuPercent', '%')} of one core`);
if (values.kafka) {
  const kafka = await startApacheKafka(brokers);
  try {
    const resident = Number(formatMemoryPerBroker(kafka)) * kafka.pids.length;
    console.log(`Apache Kafka, ${brokers} brokers: first record after ${kafka.startMs.toFixed(0)} ms, ${resident.toFixed(0)} MB`);
    const ready = median(embeddedResults, 'importMs') + median(embeddedResults, 'startMs');
    console.log(
      `  ratio: ready ${(kafka.startMs / ready).toFixed(0)} times faster, import included; memory above a bare process ${(addedMb / resident).toFixed(2)} x Kafka's`,
    );
  } finally {
    await kafka.stop();
  }
}

function median(measured: readonly EmbeddedResult[], what: keyof EmbeddedResult): number {
  return measured.map((each) => each[what]).sort((a, b) => a - b)[measured.length >> 1]!;
}

function formatMedianAndRange(what: keyof EmbeddedResult, unit: string): string {
  const all = embeddedResults.map((each) => each[what]).sort((a, b) => a - b);
  return `${median(embeddedResults, what).toFixed(0)} ${unit} (${all[0]!.toFixed(0)} to ${all.at(-1)!.toFixed(0)})`;
}
