import { expect, test } from 'vitest';
import { resultWithin, sleep } from '#platform';
import { SimulatedWorld } from '#simulated';
import { loadContainerSettings } from './load.ts';
import type { BrokerStart } from './settings.ts';
import { ZooKeeperPresence } from './zookeeper-presence.ts';

const sized = (bytes: Buffer) => Buffer.concat([Buffer.of(0, 0, bytes.length >> 8, bytes.length & 0xff), bytes]);

/** Serves the requests of ZooKeeperPresence. Nodes never expire, but end with their session. @returns the nodes */
async function startZooKeeper(world: SimulatedWorld): Promise<Set<string>> {
  const nodes = new Set(['zookeeper']);
  await world.node('keeper').platform.network.listen({ hosts: ['0.0.0.0'], port: 2181 }, (connection) => {
    let received = Buffer.alloc(0);
    let node = '';
    connection.onData((bytes) => {
      received = Buffer.concat([received, bytes]);
      while (received.length >= 4 && received.length >= 4 + received.readInt32BE()) {
        const request = received.subarray(4, 4 + received.readInt32BE());
        received = received.subarray(4 + request.length);
        if (request.readInt32BE(4) === 1) nodes.add((node = request.toString('utf8', 13, 12 + request.readInt32BE(8))));
        if (request.readInt32BE(4) === -11) nodes.delete(node);
        const names = request.readInt32BE(4) === 8 ? Array.from(nodes, (name) => sized(Buffer.from(name))) : [];
        connection.write([sized(Buffer.concat([request.subarray(0, 4), Buffer.alloc(15), Buffer.of(names.length), ...names]))]);
      }
    });
  });
  return nodes;
}

test.each([
  { case: 'another broker', connect: 'keeper:2181,other:2181', name: 'A://b:1', found: 'A://b:1' },
  { case: 'its own previous run', connect: 'keeper', name: '1', found: undefined },
  { case: 'a broker of another cluster', connect: 'keeper:2181/other', name: '2', found: undefined },
])('if ZooKeeper starts after the broker and lists $case, the broker finds $found', async ({ connect, name, found }) => {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('keeper').platform;
  const first = new ZooKeeperPresence(world.node('first').platform, 'keeper:2181', '1');
  const second = new ZooKeeperPresence(world.node('second').platform, connect, name);
  await world.finish(sleep(clock, 3000).then(() => startZooKeeper(world)));

  await world.finish(second.whenRegistered(10_000));

  expect(await world.finish(resultWithin(clock, 5000, first.otherBroker))).toBe(found);
});

test('a broker that restarts with another address does not mistake its previous run for another broker', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  await world.finish(startZooKeeper(world));
  const first = new ZooKeeperPresence(world.node('first').platform, 'keeper', 'A://old:1');
  await world.finish(first.whenRegistered(10_000).then(() => first.leave()));

  const { otherBroker } = new ZooKeeperPresence(world.node('second').platform, 'keeper', 'A://new:1');

  expect(await world.finish(resultWithin(world.node('keeper').platform.clock, 5000, otherBroker))).toBeUndefined();
});

test.each([
  { case: 'expires, because it was killed', found: undefined },
  { case: 'stays', found: 'A://old:1' },
])('a broker without an id finds $found if the znode of an earlier broker without an id $case', async ({ found }) => {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('keeper').platform;
  const nodes = await world.finish(startZooKeeper(world));
  const earlier = `kafka-lite@${encodeURIComponent('A://old:1')}`;
  nodes.add(earlier);
  if (found === undefined) clock.after(22_000, () => nodes.delete(earlier));

  const { otherBroker } = new ZooKeeperPresence(world.node('second').platform, 'keeper', 'A://new:1');

  expect(await world.finish(resultWithin(clock, 30_000, otherBroker))).toBe(found);
});

test('a broker without an id immediately finds a second broker that starts later', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  await world.finish(startZooKeeper(world));
  const first = new ZooKeeperPresence(world.node('first').platform, 'keeper', 'A://a:1');
  await world.finish(first.whenRegistered(10_000));

  new ZooKeeperPresence(world.node('second').platform, 'keeper', 'A://b:1');

  expect(await world.finish(resultWithin(world.node('keeper').platform.clock, 5000, first.otherBroker))).toBe('A://b:1');
});

test.each([
  { ids: [1, 2, 3], hasCluster: false, outcome: 'kafka-1:9092,kafka-2:9092,kafka-3:9092' },
  { ids: [1, 2], hasCluster: false, outcome: 'refused' },
  { ids: [1, 2], hasCluster: true, outcome: 'kafka-1:9092,kafka-2:9092' },
])('brokers that need three replicas take their peers from ZooKeeper: %j', async ({ ids, hasCluster, outcome }) => {
  const world = new SimulatedWorld({ seed: 1 });
  await world.finish(startZooKeeper(world));
  const load = async (id: number) => {
    const { platform, disk } = world.node(`kafka-${id}`);
    disk.makeDirectory('/data');
    if (hasCluster) disk.append('/data/peers.json', Buffer.from('{}'));
    await sleep(platform.clock, 4000 * id);
    const environment = {
      KAFKA_LITE_CONTAINER: 'true',
      KAFKA_ZOOKEEPER_CONNECT: 'keeper',
      KAFKA_BROKER_ID: `${id}`,
      KAFKA_DEFAULT_REPLICATION_FACTOR: '3',
    };
    const merge: BrokerStart['merge'] = ({ settings, variables }) => ({ properties: new Map(settings), sources: variables });
    const start: Partial<BrokerStart> = { environment, hostName: `kafka-${id}`, merge };
    const { variables } = await loadContainerSettings(start as BrokerStart, platform);
    return variables.settings.get('controller.quorum.bootstrap.servers')!.split(',').sort().join();
  };

  const outcomes = await world.finish(Promise.all(ids.map((id) => load(id).catch(() => 'refused'))), 90_000);

  expect(outcomes).toEqual(ids.map(() => outcome));
});
