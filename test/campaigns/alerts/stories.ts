import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ignoreError } from '#platform';
import { KafkaClient } from '../../support/kafka-client.ts';
import { faultsOf, flipBit } from '../handovers/moves.ts';
import { loseRecords } from './lose-records.ts';
import type { Setup, Stage } from './stage.ts';

export interface Story extends Setup {
  /** All alerts that may and must fire, in the form of `findAlerts`. */
  readonly alerts: readonly string[];
  play(stage: Stage): Promise<unknown>;
}

const mebibyte = 2 ** 20;
/** A group is behind after 30 s at the earliest. These scrapes take longer. */
const scrapesOfGroup = 15;
const quickBackup = { hasBucket: true, config: ['bucket.upload.interval.ms=1000', 'bucket.stale.after.ms=10000'] };

const assign = (count: number, replicas: number[]) => Array.from({ length: count }, (_, partition) => ({ partition, replicas }));

async function startLoad(stage: Stage): Promise<void> {
  await stage.keepWriting();
  await stage.keepReading('billing');
}

async function unbalance(stage: Stage): Promise<void> {
  await stage.createTopic({ topic: 'skewed', replicaAssignment: assign(24, [1]) });
  await stage.untilProblem('unbalanced');
}

/** What happens to a cluster, and which alerts that raises. */
export const stories: Readonly<Record<string, Story>> = {
  'rolling-restart': {
    alerts: [],
    hasBucket: true,
    async play(stage) {
      await startLoad(stage);
      for (const id of stage.targets) await stage.restart(id).then(() => stage.untilInSync());
      // The preferred leaders return after leader.imbalance.check.interval.seconds.
      await stage.scrapes(5);
    },
  },
  growing: {
    alerts: [],
    brokers: 4,
    running: 3,
    async play(stage) {
      await startLoad(stage);
      stage.targets.push(4);
      stage.brokers.startBroker(4);
      await stage.untilInSync();
      await stage.command('cluster', 'balance');
    },
  },
  balancing: {
    alerts: [],
    async play(stage) {
      await startLoad(stage);
      await unbalance(stage);
      await stage.command('cluster', 'balance');
    },
  },
  'replay-of-old-records': {
    alerts: [],
    async play(stage) {
      await stage.keepWriting(3 * 86_400_000);
      await stage.scrapes(3);
      await stage.keepReading('importer');
      await stage.scrapes(scrapesOfGroup);
    },
  },
  'idle-groups': {
    alerts: [],
    async play(stage) {
      await (await stage.producer()).send({ topic: 'orders', messages: [{ value: 'paid' }] });
      await stage.keepReading('waiting');
      const { promise: hasRead, resolve } = Promise.withResolvers<void>();
      const finished = await stage.keepReading('finished', async () => resolve());
      await hasRead.then(() => stage.scrapes(2)).then(() => finished.disconnect());
      await stage.scrapes(scrapesOfGroup);
    },
  },
  // The group never commits the offsets of the last markers and aborted records.
  transactions: {
    alerts: [],
    async play(stage) {
      await stage.keepReading('billing');
      const producer = await stage.producer({ transactionalId: 'shop' });
      for (const end of ['commit', 'abort', 'commit', 'abort'] as const) {
        const transaction = await producer.transaction();
        await transaction.send({ topic: 'orders', messages: [{ partition: 0, value: end }] });
        await stage.scrapes(1);
        await transaction[end]();
      }
      await stage.scrapes(scrapesOfGroup);
    },
  },

  'one-dead': {
    alerts: ['BrokerDown 3'],
    async play(stage) {
      await startLoad(stage);
      await stage.brokers.kill(3);
      await stage.untilProblem('under-replicated');
    },
  },
  'two-dead': {
    alerts: ['BrokerDown 2', 'BrokerDown 3', 'NoController'],
    async play(stage) {
      await startLoad(stage);
      await Promise.all([2, 3].map((id) => stage.brokers.kill(id)));
      await stage.untilProblem('no-controller');
    },
  },
  'all-dead': {
    alerts: ['TargetDown 1', 'TargetDown 2', 'TargetDown 3'],
    play: ({ brokers }) => Promise.all(brokers.ids.map((id) => brokers.kill(id))),
  },
  'too-few-replicas': {
    alerts: ['BrokerDown 3', 'OfflinePartitions', 'UnderMinIsr'],
    async play(stage) {
      await stage.createTopic({ topic: 'single', replicaAssignment: assign(1, [3]) });
      await stage.createTopic({ topic: 'strict', replicationFactor: 3, configEntries: [{ name: 'min.insync.replicas', value: '3' }] });
      await stage.brokers.kill(3);
      await stage.untilProblem('offline-partitions');
    },
  },
  'restart-loop': {
    alerts: ['BrokerRestarts 3'],
    async play(stage) {
      for (let round = 0; round < 4; round++) await stage.restart(3, 'SIGKILL').then(() => stage.scrapes(2));
      await stage.untilInSync();
      await stage.scrapes(5);
    },
  },
  // The pauses are too short for a fence, but long enough for an ISR shrink.
  'lagging-follower': {
    alerts: ['InSyncReplicasFlap 4'],
    brokers: 4,
    running: 3,
    config: ['replica.lag.time.max.ms=2000', 'broker.session.timeout.ms=60000', 'auto.leader.rebalance.enable=false'],
    async play(stage) {
      // The last broker is no voter and leads nothing, so only its replicas notice the pauses.
      stage.brokers.startBroker(4);
      await stage.brokers.waitUntilReady([4]);
      await stage.createTopic({ topic: 'flapping', replicaAssignment: assign(2, [1, 2, 4]) });
      const producer = await stage.producer();
      const write = () => producer.send({ topic: 'flapping', messages: [0, 1].map((partition) => ({ partition, value: 'paid' })) });
      // A partition's first commit waits until each follower has fetched or is fenced (C1). So it must come before the first pause.
      await write();
      for (let round = 0; round < 5; round++) {
        process.kill(stage.brokers.pid(4), 'SIGSTOP');
        await write();
        process.kill(stage.brokers.pid(4), 'SIGCONT');
        await stage.untilInSync();
        await stage.scrapes(1);
      }
      await stage.command('cluster', 'balance');
    },
  },
  'full-disk': {
    alerts: ['DiskTakesNoRecords 3'],
    diskBytes: 512 * mebibyte,
    async play(stage) {
      await startLoad(stage);
      stage.disk!.fill(10 * mebibyte);
      await stage.untilProblem('disk-unwritable');
      await stage.scrapes(5);
    },
  },
  'almost-full-disk': {
    alerts: ['DiskAlmostFull 3'],
    diskBytes: 512 * mebibyte,
    async play(stage) {
      stage.disk!.fill(50 * mebibyte);
      await stage.untilProblem('disk-almost-full');
    },
  },
  'slow-disk': {
    alerts: ['DiskSlow 3'],
    async play(stage) {
      await startLoad(stage);
      mkdirSync(faultsOf(stage.directory, 3));
      writeFileSync(join(faultsOf(stage.directory, 3), 'slow'), '');
      await stage.untilProblem('disk-slow');
      await stage.untilProblem('under-replicated');
    },
  },
  damage: {
    alerts: ['RecordsDamaged 3'],
    async play(stage) {
      await stage.createTopic({ topic: 'single', replicaAssignment: assign(1, [3]) });
      const producer = await stage.producer();
      for (const value of ['first', 'second']) await producer.send({ topic: 'single', messages: [{ value }] });
      await stage.restart(3, 'SIGTERM', () => flipBit(join(stage.brokers.dataDirectoryOf(3), 'single-0', `${'0'.repeat(20)}.log`)));
      await stage.untilInSync();
      using client = new KafkaClient(stage.brokers.bootstrap);
      await client.fetch('single', 0, 0n).catch(ignoreError);
      await stage.untilProblem('damaged-records');
      await stage.scrapes(5);
    },
  },
  'lost-records': {
    alerts: ['PossibleLoss 3', 'UncleanElection'],
    async play(stage) {
      await loseRecords(stage.brokers, 'clicks');
      await stage.untilProblem('possible-loss');
      await stage.untilInSync();
      await stage.scrapes(5);
    },
  },
  'bucket-outage': {
    alerts: ['BackupStale'],
    ...quickBackup,
    async play(stage) {
      await startLoad(stage);
      renameSync(stage.bucket, `${stage.bucket}-away`);
      writeFileSync(stage.bucket, '');
      await stage.untilProblem('backup-stale');
    },
  },
  'bucket-flag-dropped': {
    alerts: ['BackupDisabled'],
    brokers: 1,
    hasBucket: true,
    play: (stage) => stage.restart(1, 'SIGTERM', () => stage.args.pop()),
  },
  'stuck-group': {
    alerts: ['GroupBehind billing'],
    async play(stage) {
      await stage.keepWriting();
      const consumer = await stage.keepReading('billing');
      await stage.scrapes(2);
      consumer.pause([{ topic: 'orders' }]);
      await stage.untilProblem('group-behind');
    },
  },
  'two-brokers': { alerts: ['NoSpareVoter'], brokers: 2, play: (stage) => stage.untilProblem('no-spare-voter') },
  unbalanced: { alerts: ['Unbalanced'], play: unbalance },
  'shared-rack': {
    alerts: ['ReplicasShareRack'],
    racks: ['a', 'a', 'b'],
    async play(stage) {
      await stage.createTopic({ topic: 'close', replicaAssignment: assign(1, [1, 2]) });
      await stage.untilProblem('shared-rack');
    },
  },
};
