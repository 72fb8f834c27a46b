import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { runSlowDiskCampaign } from '../../support/slow-disk-campaign.ts';
import { startBusyProcess } from './busy-process.ts';
import { runCampaign } from './campaign.ts';

const usage = `usage: npm run campaign small-servers -- [--kafka] [--partitions 1000] [--sync-ms 40] [--busy N]
Does an operator's ordinary work on three brokers with slow disks and little CPU, while sarama and Java write.
Checks that no record is lost and no leader steps down, and prints the longest wait of a quiet topic.
  --kafka          run Apache Kafka instead, and only report
  --partitions N   number of partitions of the new topic (1000)
  --sync-ms N      time that is added to each fsync (40)
  --busy N         number of busy processes (one per core)`;

const { values } = parseArgs({
  options: {
    kafka: { type: 'boolean', default: false },
    partitions: { type: 'string', default: '1000' },
    'sync-ms': { type: 'string', default: '40' },
    busy: { type: 'string', default: String(availableParallelism()) },
    help: { type: 'boolean' },
  },
});
const [partitions, syncMs, busy] = [Number(values.partitions), Number(values['sync-ms']), Number(values.busy)];
if (values.help || ![partitions - 1, syncMs, busy].every((number) => Number.isInteger(number) && number >= 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

console.log(
  `${values.kafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: ${partitions} partitions, fsyncs of ${syncMs} ms, ${busy} busy processes`,
);
await runSlowDiskCampaign({ name: 'small-servers', isKafka: values.kafka, syncMs }, (context) => {
  for (let count = 0; count < busy; count++) context.cleanup.use(startBusyProcess());
  return runCampaign({ ...context, partitions, stopsAtHarm: !values.kafka });
});
