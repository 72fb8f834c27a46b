/**
 * Copies a million records between two clusters, with `topic copy` and with `consume | produce`. Interrupts each copy twice, with Ctrl-C
 * and with SIGKILL. Then lets the copy finish, and compares source and target. Usage: `npm run campaign copy -- [--records=N]`. If Apache Kafka
 * is installed, it is also used as source and as target.
 */
import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { KafkaProcesses } from '../../../support/kafka-processes.ts';
import { thirdParty } from '../installed.ts';
import { buildCopyCommand, checksumOfTopic, copyAndInterrupt, createTopicWithRecords, type Way } from './copying.ts';

const { values } = parseArgs({ options: { records: { type: 'string', default: '1000000' }, pair: { type: 'string' } } });
const records = Number(values.records);
const ways: readonly Way[] = ['topic copy', 'consume | produce'];

const ours = () => BrokerProcesses.start(1);
const kafkaCluster = () =>
  KafkaProcesses.start(1, {
    heap: '1g',
    startMs: 200_000,
    properties: { 'transaction.state.log.replication.factor': 1, 'transaction.state.log.min.isr': 1 },
  });
const clusterPairs = [
  { name: 'ours to ours', from: ours, to: ours },
  ...(thirdParty.kafkaTools === undefined
    ? []
    : [
        { name: 'ours to Apache Kafka', from: ours, to: kafkaCluster },
        { name: 'Apache Kafka to ours', from: kafkaCluster, to: ours },
      ]),
];

for (const { name, from, to } of clusterPairs.filter(({ name }) => values.pair === undefined || name === values.pair)) {
  const source = await from();
  const target = await to();
  try {
    await createTopicWithRecords(source.bootstrap, 'orders', records);
    const wanted = await checksumOfTopic(source.bootstrap, 'orders', records);
    for (const way of ways) {
      const as = way === 'topic copy' ? 'copied' : 'piped';
      const command = buildCopyCommand(way, source.bootstrap, target.bootstrap, 'orders', as);
      const copyTarget = { bootstrap: target.bootstrap, topic: as };
      if (way !== 'topic copy') await createTopicWithRecords(target.bootstrap, as, 0);
      const runs = [
        await copyAndInterrupt(command, copyTarget, { signal: 'SIGINT', afterOffsets: records / 20 }),
        await copyAndInterrupt(command, copyTarget, { signal: 'SIGKILL', afterOffsets: records / 20 }),
        await copyAndInterrupt(command, copyTarget),
      ];
      const got = await checksumOfTopic(target.bootstrap, as, records);
      const isSame = JSON.stringify(got) === JSON.stringify(wanted);
      const times = runs.map(({ ms, how }) => `${(ms / 1000).toFixed(1)} s (${how})`).join(', ');
      console.log(
        `${name}, ${way}: ${got.counts.reduce((sum, each) => sum + each)} records, ${isSame ? 'equal checksums' : 'DIFFERENT CHECKSUMS'}; runs: ${times}`,
      );
      if (!isSame) {
        console.log(runs.map(({ errorOutput }) => errorOutput).join('---\n'), wanted, got);
        process.exitCode = 1;
      }
      if (way === 'topic copy') {
        const straight = await copyAndInterrupt(
          `${buildCopyCommand(way, source.bootstrap, target.bootstrap, 'orders', 'straight')} --name=straight`,
          copyTarget,
        );
        console.log(`${name}, ${way}, without interruption: ${(straight.ms / 1000).toFixed(1)} s`);
      } else {
        await createTopicWithRecords(target.bootstrap, 'straight-pipe', 0);
        const straight = await copyAndInterrupt(
          buildCopyCommand(way, source.bootstrap, target.bootstrap, 'orders', 'straight-pipe').replace(
            /--resume=\S+/,
            '--resume=straight-pipe',
          ),
          copyTarget,
        );
        console.log(`${name}, ${way}, without interruption: ${(straight.ms / 1000).toFixed(1)} s`);
      }
    }
  } finally {
    await source.stop();
    await target.stop();
  }
}
