import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { nodePlatform } from '#platform';
import { RaftBroker } from './testing-broker.ts';

test('three brokers form a cluster, replicate and restart on real sockets and disks', async () => {
  const platform = nodePlatform();
  const root = `${tmpdir()}/raft-test-${platform.random.bytes(6).toString('hex')}`;
  const until = (holds: () => boolean) => expect.poll(holds, { interval: 5 }).toBe(true);
  // Below the ports of other tests and of outgoing connections.
  const firstPort = 15_000 + platform.random.below(4000);
  const addresses = [1, 2, 3].map((id) => ({ host: '127.0.0.1', port: firstPort + id }));
  const startAll = () =>
    Promise.all(
      addresses.map((address, index) =>
        RaftBroker.start({
          platform,
          nodeId: index + 1,
          address,
          hosts: ['127.0.0.1'],
          peers: addresses.filter((other) => other !== address),
          directory: `${root}/${index + 1}`,
        }),
      ),
    );

  try {
    for (const expected of [['a'], ['a', 'b']]) {
      const brokers = await startAll();
      await until(() => brokers.some(({ isLeader: leads }) => leads));
      brokers.find(({ isLeader: leads }) => leads)?.append(expected.at(-1)!);
      await until(() => brokers.every(({ committed }) => committed.length === expected.length));
      expect(brokers.map(({ committed }) => committed)).toEqual([expected, expected, expected]);
      for (const broker of brokers) await broker.stop();
    }
  } finally {
    platform.disk.removeDirectory(root);
  }
});
