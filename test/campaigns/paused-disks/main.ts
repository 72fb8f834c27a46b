import { parseArgs } from 'node:util';
import { runSlowDiskCampaign } from '../../support/slow-disk-campaign.ts';
import { type Round, runCampaign } from './campaign.ts';

const defaultRounds = '1x4,2x4c,3x4,1x15c,2x15,3x15';
const usage = `usage: npm run campaign paused-disks -- [--kafka] [--rounds ${defaultRounds}]
Pauses the disks of three brokers, while sarama and Java write with acks=1, and another Java producer with acks=all.
Checks that no acknowledged record is lost, and prints the longest wait of the producer with acks=all.
  --kafka         run Apache Kafka instead, and only report
  --rounds LIST   the pauses, as DISKSxSECONDS. With a final c, the controller's disk is among them`;

function parseRound(text: string): Round | undefined {
  const [, disks, seconds, controller] = /^([123])x(\d+)(c?)$/.exec(text) ?? [];
  if (disks === undefined) return undefined;
  return { name: text, diskCount: Number(disks), pauseMs: Number(seconds) * 1000, startsWithController: controller === 'c' };
}

const { values } = parseArgs({
  options: { kafka: { type: 'boolean', default: false }, rounds: { type: 'string', default: defaultRounds }, help: { type: 'boolean' } },
});
const rounds = values.rounds.split(',').map(parseRound);
if (values.help || !rounds.every((round) => round !== undefined)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

console.log(`${values.kafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: rounds ${values.rounds}`);
await runSlowDiskCampaign({ name: 'paused-disks', isKafka: values.kafka, syncMs: 0 }, (context) => runCampaign(context, rounds));
