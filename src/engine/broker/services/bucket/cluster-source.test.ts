import { expect, test } from 'vitest';
import type { Cluster } from '#client';
import { ordersId, TestBroker } from '../../testing.ts';
import { ClusterSource } from './cluster-source.ts';

test.each([
  [0n, false],
  [1n, true],
])(
  'a cut does not become a restore point if a broker has newer metadata than the controller (%d records ahead)',
  async (ahead, isSpoiled) => {
    const broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId);
    const { clock, image, world } = broker;
    const send = async () => ({ errorCode: 'NONE', metadataOffset: image.offset + ahead, partitions: [] });
    const source = new ClusterSource({
      nodeId: 1,
      clock,
      raft: { clusterId: 'cluster', leader: { leaderId: 1, leaderEpoch: 1, address: undefined }, findBatch: () => expect.unreachable() },
      image: () => image,
      ownership: () => undefined,
      saveOwnership: undefined,
      cluster: () => ({ send }) as unknown as Cluster,
    });

    await world.finish(source.announce([]));
    const { problems } = await world.finish(source.takeCut());

    expect(problems.includes('broker 1 has newer metadata than the controller')).toBe(isSpoiled);
  },
);
