import { expect, test } from 'vitest';
import { applyRecords, EffectiveConfigs } from '#metadata';
import { configRecord, createUuid, topicRecords, unfencedBrokerRecord } from '#metadata/testing.ts';
import { explainShadowedSettings } from './shadowed-settings.ts';

/** Three brokers, and a transaction log with one partition and one replica. */
function explain(setting: string, stored?: string): string[] {
  const [name, value] = setting.split('=') as [string, string];
  const image = applyRecords([
    ...[1, 2, 3].map((id) => unfencedBrokerRecord(id, 1n)),
    ...topicRecords('__transaction_state', createUuid(1), [1]),
    configRecord(2, '__transaction_state', 'segment.bytes', '2000000'),
    ...(stored === undefined ? [] : [configRecord(4, '', name, stored)]),
  ]);
  return explainShadowedSettings(image, new EffectiveConfigs({ nodeId: 1, properties: new Map([[name, value]]) }));
}

test.each([
  ['min.insync.replicas=3', '2', 'config set broker default min.insync.replicas=3'],
  ['min.insync.replicas=3', undefined, 'config set broker default min.insync.replicas=3'],
  ['controller.quorum.target.voters=3', '5', 'config set broker default controller.quorum.target.voters=3'],
  ['offsets.retention.minutes=60', '99999', 'config set broker default offsets.retention.minutes=60'],
  ['bucket.retention.ms=86400000', '2592000000', 'config set broker default bucket.retention.ms=86400000'],
  ['transaction.state.log.min.isr=3', undefined, 'config set topic __transaction_state min.insync.replicas=3'],
  ['transaction.state.log.segment.bytes=3000000', undefined, 'config set topic __transaction_state segment.bytes=3000000'],
  ['transaction.state.log.replication.factor=3', undefined, 'topic alter __transaction_state --replication-factor=3'],
  ['transaction.state.log.num.partitions=2', undefined, 'must keep its 1 partition. Remove the setting'],
])('the startup setting %s with the stored value %s gets the advice "%s"', (setting, stored, advice) => {
  expect(explain(setting, stored)).toEqual([expect.stringContaining(advice)]);
});

test.each([
  ['min.insync.replicas=3', '3'],
  ['min.insync.replicas=2', undefined],
  ['offsets.retention.minutes=60', undefined],
  ['log.retention.ms=60', '70'],
  ['transaction.state.log.min.isr=2', undefined],
  ['transaction.state.log.segment.bytes=2000000', undefined],
  ['transaction.state.log.replication.factor=4', undefined],
  ['transaction.state.log.num.partitions=1', undefined],
  ['offsets.topic.num.partitions=7', undefined],
])('the startup setting %s with the stored value %s gets no warning', (setting, stored) => {
  expect(explain(setting, stored)).toEqual([]);
});
