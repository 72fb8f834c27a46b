import { parseArgs } from 'node:util';
import { pythonProgram } from '../../compatibility/clients/programs.ts';
import { acksOneProducers } from '../../support/load/acks-one-producers.ts';
import { runSlowDiskCampaign } from '../../support/slow-disk-campaign.ts';
import { type Round, runCampaign } from './campaign.ts';

const defaultRounds = '1x4,2x4c,3x4,1x15c,2x15,3x15,1x7f,1x7cf,2x7f,3x7f';
const usage = `usage: npm run campaign paused-disks -- [--kafka] [--brokers 4] [--rounds LIST] [--repeat 1]
Pauses the disks of the voters, while aiokafka and sarama write with acks=1, and Java and librdkafka with idempotence.
Checks that no acknowledged record is lost, no idempotent producer writes a duplicate, and no healthy broker is fenced.
Prints the longest wait of each producer.
  --kafka         run Apache Kafka instead, and only report
  --brokers N     number of brokers, at least 3. Three of them are voters (4)
  --rounds LIST   the pauses, as DISKSxSECONDS. With a c after that, the controller's disk is among them. With a final f, fsfreeze
                  blocks all writes, which needs root (${defaultRounds})
  --repeat N      run the list N times (1)`;

function parseRound(text: string): Round | undefined {
  const [, disks, seconds, controller, freeze] = /^([123])x(\d+)(c?)(f?)$/.exec(text) ?? [];
  if (disks === undefined) return undefined;
  const pauseMs = Number(seconds) * 1000;
  return { name: text, diskCount: Number(disks), pauseMs, startsWithController: controller === 'c', freezes: freeze === 'f' };
}

const { values } = parseArgs({
  options: {
    kafka: { type: 'boolean', default: false },
    brokers: { type: 'string', default: '4' },
    rounds: { type: 'string', default: defaultRounds },
    repeat: { type: 'string', default: '1' },
    help: { type: 'boolean' },
  },
});
const rounds = values.rounds.split(',').map(parseRound);
const [brokerCount, repeat] = [Number(values.brokers), Number(values.repeat)];
const hasValidCounts = [brokerCount - 3, repeat - 1].every((number) => Number.isInteger(number) && number >= 0);
if (values.help || !hasValidCounts || !rounds.every((round) => round !== undefined)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const librdkafka = pythonProgram('librdkafka', 'confluent_plain.py');
if (librdkafka === undefined) {
  console.error('not installed: confluent-kafka. Run npm run test:install -- system java python go.');
  process.exit(2);
}

const allRounds = Array.from({ length: repeat }, () => rounds).flat();
const mountsDisks = rounds.some(({ freezes }) => freezes);
console.log(
  `${values.kafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: ${brokerCount} brokers, ${allRounds.length} rounds of ${values.rounds}`,
);
await runSlowDiskCampaign({ name: 'paused-disks', isKafka: values.kafka, syncMs: 0, brokerCount, mountsDisks }, (context) =>
  runCampaign(context, allRounds, [
    { program: context.java, isIdempotent: true },
    { program: librdkafka, settings: ['enable.idempotence=true'], isIdempotent: true },
    ...acksOneProducers(),
  ]),
);
