import { expect, test } from 'vitest';
import { describeGroupHistory } from '#protocol/extensions/group-history.ts';
import { lagOf } from '../groups/lag.ts';
import { FakeCluster } from '../testing.ts';
import { diagnoseGroups } from './diagnose-groups.ts';

test.each([
  { isolation: 'read_uncommitted', expected: ['unknown'] },
  { isolation: 'read_committed', expected: ['open-transaction'] },
])('a share group with $isolation that reaches an open transaction gets the lag causes $expected', async ({ isolation, expected }) => {
  const cluster = new FakeCluster();
  const [log] = cluster.addTopic('orders', 1);
  cluster.append('orders', 0, { records: [{ value: Buffer.from('a'), timestamp: BigInt(Date.now() - 60_000) }] });
  log!.lastStableOffset = 0n;
  const configs = [{ name: 'share.isolation.level', value: isolation, configSource: 8, synonyms: [] }];
  const responses: Record<string, object> = {
    DescribeConfigs: { results: [{ errorCode: 'NONE', resourceName: 'packers', configs }] },
    DescribeProducers: { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 'NONE', activeProducers: [] }] }] },
    [describeGroupHistory.name]: { groups: [] },
  };
  cluster.intercept = ({ api }) => responses[api];
  const [lag] = await lagOf(cluster, [{ topic: 'orders', partition: 0, offset: 0n }]);
  const group = {
    groupId: 'packers',
    type: 'share',
    state: 'Stable',
    coordinator: 1,
    members: 1,
    offsets: [{ ...lag!, currentOffset: 0n }],
  };

  const [diagnosis] = await diagnoseGroups(cluster, [group]);

  expect(diagnosis!.causes.map(({ cause }) => cause)).toEqual(expected);
});
