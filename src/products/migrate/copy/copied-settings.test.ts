import { expect, test } from 'vitest';
import { settingsToCopy } from './copied-settings.ts';

test('a copied topic gets the retention and compaction settings of its source, but not cluster-specific settings', () => {
  const [topic, brokers, defaults] = [1, 4, 5];

  const copied = settingsToCopy([
    { name: 'cleanup.policy', value: 'compact', configSource: topic },
    { name: 'retention.ms', value: '-1', configSource: brokers },
    { name: 'segment.bytes', value: '1073741824', configSource: defaults },
    { name: 'min.insync.replicas', value: '2', configSource: topic },
    { name: 'leader.replication.throttled.replicas', value: '*', configSource: topic },
    { name: 'remote.storage.enable', value: 'true', configSource: topic },
    { name: 'confluent.value.schema.validation', value: 'true', configSource: topic },
    { name: 'key.payload.validation', value: 'true', configSource: topic },
    { name: 'restore.in.progress', value: 'orders from point 1', configSource: topic },
    { name: 'schema.registry.managed', value: 'true', configSource: topic },
    { name: 'message.timestamp.before.max.ms', value: '1000', configSource: topic },
    { name: 'message.timestamp.type', value: 'LogAppendTime', configSource: topic },
  ]);

  expect(copied).toEqual([
    { name: 'cleanup.policy', value: 'compact' },
    { name: 'retention.ms', value: '-1' },
  ]);
});
