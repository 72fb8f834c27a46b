import { expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { readFormation } from './formation-file.ts';
import { readElection } from './quorum-state.ts';
import { metadataDirectory, startThreeBrokers, TestHosts } from './testing.ts';
import type { RaftBroker } from './testing-broker.ts';

test('three new brokers form one cluster, and all deliver the leader’s records in order', async () => {
  const hosts = await startThreeBrokers(1);

  hosts.leader?.append('a', 'b');
  hosts.leader?.append('c');
  await hosts.until('all three records', () => [...hosts.brokers.values()].every(({ committed }) => committed.length === 3));

  const brokers = [...hosts.brokers.values()];
  expect(brokers.map(({ committed }) => committed)).toEqual([1, 2, 3].map(() => ['a', 'b', 'c']));
  expect(new Set(brokers.map(({ raft }) => raft.clusterId)).size).toBe(1);
  expect(brokers[0]?.raft.voters.map(({ id }) => id)).toEqual([1, 2, 3]);
  expect(brokers.map(({ fatal }) => fatal)).toEqual([undefined, undefined, undefined]);
});

test('followers can fetch the largest batch that the controller appends: 8 MiB of records, and their headers', async () => {
  const hosts = await startThreeBrokers(1);
  const records = Array.from({ length: 2 ** 16 }, () => 'x'.repeat(128));

  hosts.leader?.append(...records);
  await hosts.until('all records', () => [...hosts.brokers.values()].every(({ committed }) => committed.length === records.length));
});

test('readAfter returns no batches to a node whose log ends in the middle of a local batch', async () => {
  const hosts = await startThreeBrokers(1);
  await hosts.commit('a');
  const { raft } = hosts.leader!;
  const { logEndOffset, position } = raft;
  hosts.leader!.append('b', 'c');
  await hosts.commit('d');

  const gotBatches: boolean[] = [];
  for (const [index, endOffset] of [logEndOffset, logEndOffset + 1n].entries()) {
    void raft.readAfter({ epoch: position.lastEpoch, endOffset }).then(({ length }) => gotBatches.push(length > 0));
    await hosts.until('the read', () => gotBatches.length > index);
  }

  expect(gotBatches).toEqual([true, false]);
});

test('a single broker forms a cluster immediately, and becomes the leader again immediately after a power failure', async () => {
  const hosts = new TestHosts(2);
  const before = hosts.world.nowMs;
  await hosts.start('b1', []);
  await hosts.commit('a');
  expect(hosts.world.nowMs - before).toBeLessThan(100);
  const { clusterId } = hosts.brokers.get('b1')!.raft;

  hosts.world.node('b1').cutPower('hostile');
  hosts.remove('b1');
  const again = hosts.world.nowMs;
  await hosts.start('b1', []);
  await hosts.commit('b');

  expect(hosts.world.nowMs - again).toBeLessThan(100);
  expect(hosts.brokers.get('b1')?.committed).toEqual(['a', 'b']);
  expect(hosts.brokers.get('b1')?.raft.clusterId).toBe(clusterId);
  expect(hosts.brokers.get('b1')?.raft.leader.leaderEpoch).toBe(2);
});

test('a single broker that loses power during the bootstrap of its cluster completes the bootstrap after a restart', async () => {
  let formed = false;
  for (let moment = 0; !formed; moment++) {
    const hosts = new TestHosts(18);
    const { eventCount } = hosts.world;
    const starting = hosts.startInBackground('b1', []);
    starting.then(
      ({ raft }) => hosts.world.after(20, () => (formed = raft.isFormed)),
      () => {},
    );
    await hosts.world.run({ forMs: 1000, until: () => formed || hosts.world.eventCount - eventCount >= moment });
    hosts.cutPower('b1');

    const again = await hosts.start('b1', []);
    await hosts.commit('a');

    expect(again.raft.isFormed, `power failure after ${moment} events`).toBe(true);
  }
});

test('after a power failure of the leader, another broker leads within 4 s and no committed record is lost', async () => {
  const hosts = await startThreeBrokers(3);
  await hosts.commit('a');
  const old = hosts.leader!;
  const name = `b${old.raft.nodeId}`;

  hosts.world.node(name).cutPower('hostile');
  hosts.remove(name);
  const cutAt = hosts.world.nowMs;
  await hosts.until('another leader', () => hosts.leader !== undefined);
  expect(hosts.world.nowMs - cutAt).toBeLessThan(4000);
  await hosts.commit('b');
  await hosts.start(name);
  await hosts.commit('c');

  expect(hosts.brokers.get(name)?.committed).toEqual(['a', 'b', 'c']);
});

test('after the leader process is killed, another broker leads within 2.5 s', async () => {
  const hosts = await startThreeBrokers(4);
  await hosts.commit('a');
  const name = `b${hosts.leader!.raft.nodeId}`;

  hosts.world.node(name).kill();
  hosts.remove(name);
  const killedAt = hosts.world.nowMs;
  await hosts.until('another leader', () => hosts.leader !== undefined);

  expect(hosts.world.nowMs - killedAt).toBeLessThan(2500);
});

test('after a clean shutdown of the leader, another broker leads within 0.4 s', async () => {
  const hosts = await startThreeBrokers(5);
  await hosts.commit('a');
  const old = hosts.leader!;
  const stoppedAt = hosts.world.nowMs;

  await hosts.world.finish(old.stop());
  hosts.remove(`b${old.raft.nodeId}`);
  await hosts.until('another leader', () => hosts.leader !== undefined);

  expect(hosts.world.nowMs - stoppedAt).toBeLessThan(400);
});

test('a broker that is not in --peers joins as an observer and copies the whole log', async () => {
  const hosts = await startThreeBrokers(6);
  await hosts.commit('a');

  const fourth = await hosts.start('b4', ['b1', 'b2', 'b3']);
  await hosts.commit('b');
  await hosts.world.run({ forMs: 3000 });

  expect(fourth.committed).toEqual(['a', 'b']);
  expect(fourth.raft.clusterId).toBe(hosts.brokers.get('b1')?.raft.clusterId);
  expect(fourth.raft.voters.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test('a broker that joins an existing cluster never adds the brokers in its own --peers as voters', async () => {
  const hosts = new TestHosts(1);
  await hosts.start('b1', []);
  await hosts.commit('a');

  const second = await hosts.start('b2', ['b1', 'b3']);
  await hosts.until('the new broker has caught up', () => second.committed.length > 0);
  await hosts.world.run({ forMs: 1000 });

  expect(hosts.world.node('b2').disk.stat(`${metadataDirectory}/formation.json`)).toBeUndefined();
});

test('a new broker that has the former IP address of its only peer joins that peer, and forms no second cluster', async () => {
  const hosts = new TestHosts(1);
  const { dns } = hosts.world.network;
  for (const name of ['b1', 'b2']) hosts.world.node(name);
  dns.freeze('b1', ['b2']);
  dns.swapAddresses('b1', 'b2');
  const first = await hosts.start('b1', []);
  const second = await hosts.start('b2', ['b1']);

  await hosts.world.run({ forMs: 10_000 });
  dns.correct('b1');

  await hosts.until('both brokers are in one cluster', () => second.raft.clusterId === first.raft.clusterId);
});

test('two of three brokers form the cluster, and the third becomes a voter when it starts a minute later', async () => {
  const hosts = new TestHosts(7);
  await hosts.start('b2');
  await hosts.start('b3');
  await hosts.commit('a');
  await hosts.world.run({ forMs: 60_000 });

  await hosts.start('b1');
  await hosts.until('three voters', () => [...hosts.brokers.values()].every(({ raft }) => raft.voters.length === 3));
  await hosts.commit('b');

  expect(hosts.brokers.get('b1')?.committed).toEqual(['a', 'b']);
  for (const name of ['b2', 'b3']) {
    expect(readFormation(hosts.world.node(name).platform.disk, metadataDirectory), 'formation.json is deleted').toBeUndefined();
  }
});

test('a follower that is far behind fetches the snapshot and then the rest of the log', async () => {
  const hosts = await startThreeBrokers(10);
  await hosts.commit('a');
  const late = hosts.followers[0]!;
  hosts.kill(late);
  await hosts.commitWithSnapshots(['x0', 'x1', 'x2']);

  const back = await hosts.start(late);
  await hosts.commit('z');

  expect(back.committed).toEqual(['a', 'x0', 'x1', 'x2', 'z']);
  const { disk } = hosts.world.node(late).platform;
  expect(disk.list(metadataDirectory).filter((name) => name.includes('checkpoint') && name !== 'leader-epoch-checkpoint')).toHaveLength(1);
});

test('a follower has caught up when it has a snapshot of the whole log, although no record follows', async () => {
  const hosts = await startThreeBrokers(10);

  const name = await hosts.replaceLogWithSnapshot();

  expect(hosts.brokers.get(name)!.raft.hasCaughtUp).toBe(true);
});

test('a large snapshot does not block the event loop', async () => {
  const hosts = new TestHosts(12);
  const { raft } = await hosts.start('b1', []);
  await hosts.commit('a');
  const { clock } = hosts.world.node('b1').platform;
  let encoded = 0;
  let mostPerTurn = 0;
  const records = function* () {
    for (; encoded < 1_000; encoded++) yield Buffer.from('a record');
  };

  const written = raft.createSnapshot(raft.highWatermark - 1n, raft.leader.leaderEpoch, 1_000, records());
  const observed = (async () => {
    for (let before = 0; before < 1_000; before = encoded) {
      await clock.nextTurn();
      mostPerTurn = Math.max(mostPerTurn, encoded - before);
    }
  })();
  await hosts.world.finish(Promise.all([written, observed]));

  // In simulated time, each of the scheduler's two queues gets 64 steps per tick.
  expect(mostPerTurn).toBeLessThanOrEqual(128);
});

test('a broker with a corrupt latest snapshot starts from the previous snapshot and the log', async () => {
  const hosts = new TestHosts(11);
  const broker = await hosts.start('b1', []);
  for (const value of ['a', 'b', 'c']) {
    await hosts.commit(value);
    const { raft, committed } = broker;
    await hosts.world.finish(
      raft.createSnapshot(
        raft.highWatermark - 1n,
        1,
        1_000,
        committed.map((text) => Buffer.from(text)),
      ),
    );
  }
  await hosts.world.finish(broker.stop());
  hosts.remove('b1');
  const { disk } = hosts.world.node('b1').platform;
  const newest = disk
    .list(metadataDirectory)
    .filter((name) => name.endsWith('.checkpoint'))
    .at(-1)!;
  const file = disk.open(`${metadataDirectory}/${newest}`, 'write');
  const byte = file.readNow(100, 1);
  file.write([Buffer.from([byte[0]! ^ 1])], 100);
  file.close();

  const again = await hosts.start('b1', []);
  await hosts.commit('d');

  expect(again.committed).toEqual(['a', 'b', 'c', 'd']);
  expect(disk.list(metadataDirectory)).toContain(`${newest}.damaged`);
});

test('quorum-state has the same format as in Apache Kafka (R2, R3)', async () => {
  const hosts = await startThreeBrokers(12);
  await hosts.commit('a');
  const { disk } = hosts.world.node('b2').platform;
  const { leaderEpoch, leaderId } = hosts.leader!.raft.leader;

  const state = JSON.parse(disk.readFile(`${metadataDirectory}/quorum-state`).toString());

  expect(Object.keys(state)).toEqual(['leaderId', 'leaderEpoch', 'votedId', 'votedDirectoryId', 'data_version']);
  expect(state).toMatchObject({ leaderId, leaderEpoch, data_version: 1 });
  expect(readElection({ disk, directory: metadataDirectory, root: '/data' }).election?.epoch).toBe(leaderEpoch);
});

test('an append fails unless the broker is the leader of the given epoch', async () => {
  const hosts = await startThreeBrokers(13);
  const leader = hosts.leader!;
  const follower = [...hosts.brokers.values()].find((broker) => !broker.isLeader)!;
  const { leaderEpoch } = leader.raft.leader;

  expect(() => follower.raft.append(leaderEpoch, [Buffer.from('x')])).toThrow(/is not the leader/);
  expect(() => leader.raft.append(leaderEpoch - 1, [Buffer.from('x')])).toThrow(/is not the leader/);
  expect(() => leader.raft.append(leaderEpoch, [])).toThrow(/at least one record/);
});

test('a follower with a failed disk leaves the quorum, and the other two voters still commit records', async () => {
  const hosts = await startThreeBrokers(14);
  await hosts.commit('a');
  const name = [...hosts.brokers.keys()].find((key) => !hosts.brokers.get(key)!.isLeader)!;
  const broker = hosts.brokers.get(name)!;
  hosts.world.node(name).disk.failNext('sync', 'EIO');

  hosts.leader?.append('b');
  await hosts.until('the failure', () => broker.fatal !== undefined);
  hosts.remove(name);
  await hosts.commit('c');

  expect(broker.committed).toEqual(['a']);
});

test('DescribeQuorum returns all voters on the leader and NOT_LEADER_OR_FOLLOWER on a follower', async () => {
  const hosts = await startThreeBrokers(15);
  await hosts.commit('a');
  const request = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
  const leader = hosts.leader!;
  const follower = [...hosts.brokers.values()].find((broker) => !broker.isLeader)!;

  const described = (await leader.raft.describeQuorum(request)).topics[0]?.partitions[0];
  const refused = (await follower.raft.describeQuorum(request)).topics[0]?.partitions[0];

  expect(described).toMatchObject({ errorCode: 'NONE', leaderId: leader.raft.nodeId, highWatermark: leader.raft.highWatermark });
  expect(described?.currentVoters.map(({ replicaId }) => replicaId)).toEqual([1, 2, 3]);
  expect(described?.currentVoters.every(({ replicaDirectoryId }) => replicaDirectoryId !== zeroUuid)).toBe(true);
  expect(refused).toMatchObject({ errorCode: 'NOT_LEADER_OR_FOLLOWER', leaderId: leader.raft.nodeId });
});

test('a broker stops with an error if it finds another broker with the same id', async () => {
  const hosts = new TestHosts(16);
  const first = await hosts.start('b1', ['b1', 'c1']);
  await hosts.start('c1', ['b1', 'c1']);

  await hosts.until('the refusal', () => first.fatal !== undefined);

  expect(first.fatal?.message).toBe('The broker at c1:9092 also has id 1. Give each broker a unique --id.');
});

test('an append to a full disk fails, and the next append succeeds once there is free space', async () => {
  const hosts = new TestHosts(17);
  const broker = await hosts.start('b1', []);
  await hosts.commit('a');
  const { disk } = hosts.world.node('b1');
  disk.setCapacity(1);

  expect(() => broker.append('x'.repeat(100_000))).toThrow();
  disk.setCapacity(undefined);
  await hosts.commit('b');

  expect(broker.committed).toEqual(['a', 'b']);
  expect(broker.fatal).toBeUndefined();
});

test('a voter with a full disk grants no votes until there is free space again (S6)', async () => {
  const hosts = new TestHosts(19);
  for (const name of ['b1', 'b2', 'b3']) await hosts.start(name);
  await hosts.commit('before');
  const others = hosts.followers;
  const leader = ['b1', 'b2', 'b3'].find((name) => !others.includes(name))!;

  for (const name of others) hosts.world.node(name).disk.setFreeBytes(0);
  hosts.kill(leader);
  await hosts.world.run({ forMs: 15_000 });
  const whileFull = { leader: hosts.leader, fatal: others.map((name) => hosts.brokers.get(name)!.fatal) };
  for (const name of others) hosts.world.node(name).disk.setFreeBytes(undefined);
  await hosts.until('another leader', () => hosts.leader !== undefined);

  expect(whileFull).toEqual({ leader: undefined, fatal: [undefined, undefined] });
});

test('a voter that restarts at another address reports it to the leader with UpdateRaftVoter', async () => {
  const hosts = await startThreeBrokers(19);
  await hosts.commit('a');
  const moved = hosts.followers[0]!;
  await hosts.stop(moved);

  const back = await hosts.start(moved, ['b1', 'b2', 'b3'], 9094);
  const addressOf = (broker: RaftBroker) => broker.raft.voters.find(({ id }) => id === back.raft.nodeId)?.address;
  await hosts.until('all brokers know its new address', () =>
    [...hosts.brokers.values()].every((broker) => addressOf(broker)?.port === 9094),
  );
  hosts.kill(await hosts.leaderName());
  await hosts.commit('b');

  expect(back.committed).toEqual(['a', 'b']);
});

test.each(['cleanly stopped', 'killed'])(
  'after all voters were %s and restart at other addresses, they elect a leader if --peers lists these addresses',
  async (how) => {
    const hosts = await startThreeBrokers(23);
    await hosts.commit('a');
    const names = ['b1', 'b2', 'b3'];
    for (const name of names) {
      if (how === 'killed') hosts.kill(name);
      else await hosts.stop(name);
    }

    for (const name of names) await hosts.start(name, ['b1:9094', 'b2:9094', 'b3:9094'], 9094);
    await hosts.commit('b');

    expect([...hosts.brokers.values()].map(({ committed }) => committed)).toEqual(names.map(() => ['a', 'b']));
    const ports = () => [...hosts.brokers.values()].flatMap(({ raft }) => raft.voters.map(({ address }) => address.port));
    await hosts.until('all brokers know all new addresses', () => ports().every((port) => port === 9094));
  },
);
