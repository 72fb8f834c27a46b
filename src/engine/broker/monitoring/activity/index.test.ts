import { expect, test } from 'vitest';
import { describeGroupHistory } from '#protocol/extensions/group-history.ts';
import type { Caller } from '../../requests/caller.ts';
import { TestBroker } from '../../testing.ts';
import type { PartitionSample } from './partition-facts.ts';

test.each([
  { denied: 'nothing', expected: ['billing'] },
  { denied: 'billing', expected: [] },
  { denied: 'orders', expected: [] },
])('DescribeGroupHistory returns $expected to a client that may not describe $denied', async ({ denied, expected }) => {
  const broker = await TestBroker.start();
  const histories = broker.groupHistories;
  const partitions = [{ measured: { topic: 'orders', partition: 0, logEndOffset: 3n }, committedOffset: 1n } as PartitionSample];
  histories.addSamples([{ groupId: 'billing', clientIds: [], partitions }], []);
  const handler = broker.handlers.find(({ api }) => api === describeGroupHistory)!;
  const caller = { mayAsFilter: (_operation: string, resource: object) => !Object.values(resource).includes(denied) } as Caller;

  for (const groupIds of [['billing', 'unknown'], null])
    expect(await handler.handle({ groupIds, maxSamples: 10 }, { caller, apiVersion: 0 })).toMatchObject({
      groups: expected.map((groupId) => ({ groupId })),
    });
});
