import { describe, expect, test } from 'vitest';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { KafkaProcesses } from '../../../support/kafka-processes.ts';
import { thirdParty } from '../installed.ts';
import {
  buildCopyCommand,
  checksumOfTopic,
  commitSomeOffsets,
  copyAndInterrupt,
  createTopicWithRecords,
  nextRecordsOfGroup,
  type Way,
} from './copying.ts';

const records = 30_000;
const ours = () => BrokerProcesses.start(1);
const kafkaCluster = () =>
  KafkaProcesses.start(1, {
    heap: '512m',
    startMs: 200_000,
    properties: { 'transaction.state.log.replication.factor': 1, 'transaction.state.log.min.isr': 1 },
  });

describe.runIf(thirdParty.kafkaTools !== undefined)('copying a topic from one cluster to another', { timeout: 400_000 }, () => {
  test.each<{ name: string; from: typeof ours | typeof kafkaCluster; to: typeof ours | typeof kafkaCluster }>([
    { name: 'from our brokers to Apache Kafka', from: ours, to: kafkaCluster },
    { name: 'from Apache Kafka to our brokers', from: kafkaCluster, to: ours },
  ])(
    'a topic copied $name has the same records and group offsets as its source, although the copy was interrupted twice',
    async ({ from, to }) => {
      const source = await from();
      const target = await to();
      try {
        await createTopicWithRecords(source.bootstrap, 'orders', records);
        const wanted = await checksumOfTopic(source.bootstrap, 'orders', records);
        await commitSomeOffsets(source.bootstrap, 'orders');
        for (const [way, as] of [
          ['topic copy', 'copied'],
          ['consume | produce', 'piped'],
        ] satisfies [Way, string][]) {
          const command = buildCopyCommand(way, source.bootstrap, target.bootstrap, 'orders', as);
          const copyTarget = { bootstrap: target.bootstrap, topic: as };
          if (way !== 'topic copy') await createTopicWithRecords(target.bootstrap, as, 0);
          for (const signal of ['SIGINT', 'SIGKILL'] as const)
            await copyAndInterrupt(command, copyTarget, { signal, afterOffsets: records / 10 });
          const last = await copyAndInterrupt(command, copyTarget);

          expect(last.how, last.errorOutput).toBe(0);
          expect(await checksumOfTopic(target.bootstrap, as, records), way).toEqual(wanted);
        }
        expect(await nextRecordsOfGroup(target.bootstrap, 'copied')).toEqual(await nextRecordsOfGroup(source.bootstrap, 'orders'));
      } finally {
        await source.stop();
        await target.stop();
      }
    },
  );
});
