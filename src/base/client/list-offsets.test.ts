import { expect, test } from 'vitest';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { SimulatedWorld } from '#simulated';
import type { Cluster } from './cluster.ts';
import { findOffsetsOrThrow, latestTimestamp } from './list-offsets.ts';
import { FakeCluster } from './testing.ts';

test('if the old leader hangs, ListOffsets is sent to the new leader soon after the election', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const fake = new FakeCluster(world.node('client').platform.clock);
  const [partition] = fake.addTopic('orders', 1);
  fake.append('orders', 0, { records: [{ value: 'a' }], timestamp: 0 });
  const send: Cluster['send'] = fake.send.bind(fake);
  const sendOrHang: Cluster['send'] = (to, api, ...rest) => {
    if (to !== 1 || api.key !== listOffsets.key) return send(to, api, ...rest);
    partition!.leader = 2;
    return new Promise(() => {});
  };
  const cluster = Object.assign(fake, { send: sendOrHang, retryTimeoutMs: 10_000 });

  const [end] = await world.finish(findOffsetsOrThrow(cluster, [{ topic: 'orders', partition: 0 }], latestTimestamp), 5_000);

  expect(end!.offset).toBe(1n);
});
