import { expect, test } from 'vitest';
import { metadataDirectory, startThreeBrokers, TestHosts } from './testing.ts';
import type { RaftBroker } from './testing-broker.ts';

/** These tests check that known bugs of other Raft implementations do not occur here. For corrupt logs, see also repair.test.ts. */

const voterChangeOptions = { clusterId: null, timeoutMs: 5000, ackWhenCommitted: true };

async function addVoter(hosts: TestHosts, name: string): Promise<string> {
  const joining = hosts.brokers.get(name)!.raft;
  const listeners = [{ name: 'CONTROLLER', host: name, port: 9092 }];
  const request = { ...voterChangeOptions, voterId: joining.nodeId, voterDirectoryId: joining.directoryId, listeners };
  return (await hosts.world.finish(hosts.leader!.raft.addRaftVoter(request))).errorCode!;
}

async function removeVoter(hosts: TestHosts, voterId: number, voterDirectoryId: string): Promise<string> {
  return (await hosts.world.finish(hosts.leader!.raft.removeRaftVoter({ ...voterChangeOptions, voterId, voterDirectoryId }))).errorCode!;
}

/** Creates a snapshot of all committed records on a broker. */
async function createSnapshot(hosts: TestHosts, name: string): Promise<void> {
  const { raft, committed } = hosts.brokers.get(name)!;
  const records = committed.map((value) => Buffer.from(value));
  await hosts.world.finish(raft.createSnapshot(raft.highWatermark - 1n, raft.leader.leaderEpoch, 1000, records));
}

function snapshotsOf(hosts: TestHosts, name: string): string[] {
  return hosts.world
    .node(name)
    .disk.list(metadataDirectory)
    .filter((file) => file.endsWith('.checkpoint'));
}

test('a committed record survives a power failure of all brokers right after the commit (KAFKA-10533)', async () => {
  for (let round = 0; round < 20; round++) {
    const hosts = await startThreeBrokers(100 + round);
    const leader = hosts.leader!;
    const offset = leader.append('committed');
    await hosts.until('the commit', () => leader.raft.highWatermark > offset);
    for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name, 'strict');

    // Any two of the three brokers must elect a leader that has the record.
    const absent = 1 + (round % 3);
    for (const id of [1, 2, 3]) if (id !== absent) await hosts.start(`b${id}`);
    await hosts.commit('next');

    expect(hosts.leader!.committed, `round ${round}`).toEqual(['committed', 'next']);
  }
});

test('a record that was committed with the help of a new voter survives a power failure (KAFKA-17332)', async () => {
  const hosts = await startThreeBrokers(120);
  const observer = await hosts.start('b4');
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  expect(await addVoter(hosts, 'b4')).toBe('NONE');
  const [first, second] = hosts.followers.filter((name) => name !== 'b4');
  hosts.kill(first!);
  const leader = hosts.leader!;
  const offset = leader.append('acknowledged by the new voter');
  await hosts.until('the commit', () => leader.raft.highWatermark > offset);
  expect(observer.raft.voters).toHaveLength(4);

  const leaderName = await hosts.leaderName();
  for (const name of [leaderName, second!, 'b4']) hosts.cutPower(name, 'strict');
  for (const name of [first!, second!, 'b4']) await hosts.start(name);
  await hosts.commit('next');

  expect(hosts.leader!.committed).toEqual(['a', 'b', 'c', 'acknowledged by the new voter', 'next']);
});

test('a leader that is partitioned from the voters, but not from an observer, resigns (KAFKA-15489, R14)', async () => {
  const hosts = await startThreeBrokers(130);
  const observer = await hosts.start('b4');
  await hosts.commit('a');
  const old = await hosts.leaderName();
  const voters = ['b1', 'b2', 'b3'].filter((name) => name !== old);

  for (const name of voters) hosts.world.network.cut(old, name);
  const cutAt = hosts.world.nowMs;
  await hosts.until('the old leader resigns', () => hosts.brokers.get(old)!.raft.leader.leaderId !== Number(old.slice(1)));
  expect(hosts.world.nowMs - cutAt).toBeLessThan(3500);
  await hosts.until('another leader', () => hosts.leader !== undefined);
  const offset = hosts.leader!.append('b');
  await hosts.until('the observer has it', () => observer.raft.highWatermark > offset);

  expect(observer.committed).toEqual(['a', 'b']);
  hosts.world.network.healAll();
  await hosts.commit('c');
  expect(hosts.brokers.get(old)!.committed).toEqual(['a', 'b', 'c']);
});

test('after a leader has removed itself from the voters, it and the other observers find the next leader within 0.5 s', async () => {
  const hosts = await startThreeBrokers(135);
  const observer = await hosts.start('b4');
  await hosts.commit('a');
  await hosts.until('the observer has it', () => observer.committed.length === 1);
  const { raft: old } = hosts.leader!;
  const { leaderEpoch } = old.leader;

  expect(await removeVoter(hosts, old.nodeId, old.directoryId)).toBe('NONE');
  await hosts.world.run({ forMs: 500 });

  for (const { leader } of [old, observer.raft]) expect([leader.leaderId > 0, leader.leaderEpoch]).toEqual([true, leaderEpoch + 1]);
});

test('an observer that was down while all voters were replaced follows the new leader when that leader contacts it', async () => {
  const hosts = new TestHosts(137);
  const { raft: first } = await hosts.start('b1', []);
  await hosts.start('b2', ['b1']);
  await hosts.commit('a');
  await hosts.stop('b2');
  const { raft: successor } = await hosts.start('b3', ['b1']);
  await hosts.commit('b');
  expect([await addVoter(hosts, 'b3'), await removeVoter(hosts, 1, first.directoryId)]).toEqual(['NONE', 'NONE']);
  await hosts.until('the new leader', () => hosts.leader?.raft === successor);
  hosts.kill('b1');
  const { raft: observer } = await hosts.start('b2', ['b1']);
  await hosts.world.run({ forMs: 20_000 });
  expect(observer.leader.leaderId).toBe(-1);

  successor.announceLeader({ id: 2, directoryId: observer.directoryId, address: { host: 'b2', port: 9092 } });

  await hosts.commit('c');
  expect(hosts.brokers.get('b2')!.committed).toEqual(['a', 'b', 'c']);
});

test('an observer without a leader never starts a new epoch (KAFKA-17067, R12)', async () => {
  const hosts = await startThreeBrokers(140);
  const observer = await hosts.start('b4');
  await hosts.commit('a');
  const { leaderEpoch } = observer.raft.leader;
  for (const name of ['b1', 'b2', 'b3']) hosts.kill(name);

  await hosts.world.run({ forMs: 60_000 });

  expect(observer.raft.leader).toMatchObject({ leaderId: -1, leaderEpoch });
});

test('a voter that rejoins after a long network partition does not cause an election (KIP-996)', async () => {
  const hosts = await startThreeBrokers(150);
  await hosts.commit('a');
  const before = hosts.leader!.raft.leader;
  const [cutOff] = hosts.followers;
  hosts.world.network.isolate(cutOff!);
  await hosts.world.run({ forMs: 60_000 });

  hosts.world.network.healAll();
  await hosts.commit('b');
  await hosts.world.run({ forMs: 10_000 });

  expect(hosts.leader!.raft.leader).toEqual(before);
  expect(hosts.brokers.get(cutOff!)!.raft.leader).toMatchObject({ leaderId: before.leaderId, leaderEpoch: before.leaderEpoch });
});

test('a node with only corrupt snapshots does not vote until it has fetched an intact snapshot (R11)', async () => {
  const hosts = await startThreeBrokers(160);
  await hosts.commit('a');
  const lateBroker = hosts.followers[0]!;
  // After its restart, this broker fetches a snapshot, so its log does not start at offset 0.
  hosts.kill(lateBroker);
  for (const value of ['b', 'c']) {
    await hosts.commit(value);
    await createSnapshot(hosts, await hosts.leaderName());
    await createSnapshot(hosts, hosts.followers[0]!);
  }
  await hosts.start(lateBroker);
  await hosts.commit('d');
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
  for (const file of snapshotsOf(hosts, lateBroker)) hosts.flipBit(lateBroker, file, 0.5);
  const [other, third] = ['b1', 'b2', 'b3'].filter((name) => name !== lateBroker);

  await hosts.start(lateBroker);
  await hosts.world.run({ forMs: 10_000 });
  expect(hosts.leader).toBeUndefined();
  await hosts.start(other!);
  await hosts.world.run({ forMs: 10_000 });
  expect(hosts.leader, 'the broker with the corrupt snapshots does not vote').toBeUndefined();
  await hosts.start(third!);
  await hosts.commit('e');

  expect(hosts.leader).not.toBe(hosts.brokers.get(lateBroker));
  for (const { committed } of hosts.brokers.values()) expect(committed).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('a leader with a corrupt latest snapshot sends the previous snapshot to followers', async () => {
  const hosts = await startThreeBrokers(161);
  await hosts.commit('a');
  const late = hosts.followers[0]!;
  hosts.kill(late);
  for (const value of ['b', 'c', 'd']) {
    await hosts.commit(value);
    for (const name of [...hosts.brokers.keys()]) await createSnapshot(hosts, name);
  }
  const leader = await hosts.leaderName();
  const newest = snapshotsOf(hosts, leader).at(-1)!;
  hosts.flipBit(leader, newest, 0.5);

  const back = await hosts.start(late);
  await hosts.commit('e');

  expect(back.committed).toEqual(['a', 'b', 'c', 'd', 'e']);
  expect(hosts.world.node(leader).disk.list(metadataDirectory)).toContain(`${newest}.damaged`);
});

test('the only voter of a cluster fails to start if all its snapshots are corrupt', async () => {
  const hosts = new TestHosts(162);
  await hosts.start('b1', []);
  for (const value of ['a', 'b', 'c']) {
    await hosts.commit(value);
    await createSnapshot(hosts, 'b1');
  }
  await hosts.stop('b1');
  for (const file of snapshotsOf(hosts, 'b1')) hosts.flipBit('b1', file, 0.98);

  await expect(hosts.start('b1', [])).rejects.toThrow(
    /__cluster_metadata-0 is corrupt: its log starts at offset \d+, but there is no readable snapshot.*This broker is the only voter/,
  );
});

test('a restart detects corruption in log segments older than the latest snapshot (R13)', async () => {
  const hosts = await startThreeBrokers(163);
  for (const value of ['a', 'b', 'c', 'd']) {
    await hosts.commit(value);
    await createSnapshot(hosts, hosts.followers[0]!);
  }
  const name = hosts.followers[0]!;
  await hosts.stop(name);
  hosts.flipBit(name, '00000000000000000000.log', 0.98);

  const again = await hosts.start(name);
  expect(again.raft.isRepairing).toBe(true);
  await hosts.commit('e');

  expect(again.committed).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('a leader stops if a fetch finds corruption in its log, and repairs the log after a restart (R13)', async () => {
  const hosts = await startThreeBrokers(164);
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  // Restart the brokers, so that the leader reads the log from disk instead of its cache.
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
  for (const name of ['b1', 'b2', 'b3']) await hosts.start(name);
  const name = await hosts.leaderName();
  const leader = hosts.leader!;
  hosts.flipBit(name, '00000000000000000000.log', 0.4);

  const newcomer = await hosts.start('b4');
  await hosts.until('the leader stops', () => leader.fatal !== undefined);
  expect(leader.fatal?.message).toMatch(/00000000000000000000.log is corrupt at offset/);
  hosts.kill(name);
  await hosts.commit('d');
  await hosts.start(name);
  await hosts.commit('e');

  expect(newcomer.committed).toEqual(['a', 'b', 'c', 'd', 'e']);
  expect(hosts.brokers.get(name)!.committed).toEqual(['a', 'b', 'c', 'd', 'e']);
  expect(hosts.brokers.get(name)!.raft.isRepairing).toBe(false);
});

/** Cuts the power of a broker and restarts it with an empty disk. */
async function replaceDisk(hosts: TestHosts, name: string): Promise<RaftBroker> {
  hosts.cutPower(name);
  hosts.world.node(name).disk.removeDirectory('/data');
  return hosts.start(name);
}

/** Whether all running brokers have this broker with its current disk in their voter set. */
function isVoterEverywhere(hosts: TestHosts, { raft: { directoryId } }: RaftBroker): boolean {
  return [...hosts.brokers.values()].every(
    ({ raft }) => raft.voters.length === 3 && raft.voters.some((voter) => voter.directoryId === directoryId),
  );
}

test('a voter that restarts with an empty disk becomes a voter again automatically', async () => {
  const hosts = await startThreeBrokers(171);
  await hosts.commit('a');

  for (const name of ['b2', 'b3', 'b1']) {
    const replaced = await replaceDisk(hosts, name);
    await hosts.until(`${name} is a voter again`, () => isVoterEverywhere(hosts, replaced), 5000);
  }
  await hosts.commit('b');
  hosts.kill('b2');
  await hosts.commit('c');

  expect(hosts.brokers.get('b1')!.committed).toEqual(['a', 'b', 'c']);
});

test('after losing its disk, a broker becomes a voter again, even if the leader fails before adding the new directory id', async () => {
  const hosts = await startThreeBrokers(172);
  await hosts.commit('a');
  const name = hosts.leader!.raft.nodeId === 2 ? 'b3' : 'b2';
  const replaced = await replaceDisk(hosts, name);

  await hosts.until('the old voter is removed', () => hosts.leader?.raft.voters.length === 2);
  const leader = await hosts.leaderName();
  hosts.cutPower(leader, 'ordered');
  await hosts.start(leader);

  await hosts.until(`${name} is a voter again`, () => isVoterEverywhere(hosts, replaced));
});

test('a voter that restarts with an empty disk cannot vote until its old directory id is replaced in the voter set (R2)', async () => {
  const hosts = await startThreeBrokers(170);
  await hosts.commit('a');
  const { directoryId } = hosts.brokers.get('b2')!.raft;
  hosts.cutPower('b2');
  hosts.world.node('b2').disk.removeDirectory('/data');
  const replaced = await hosts.start('b2');
  await hosts.commit('b');
  expect(replaced.raft.directoryId).not.toBe(directoryId);
  expect(replaced.committed).toEqual(['a', 'b']);

  // b2 cannot vote with its new disk. So after the leader is killed, only one of the three voters can vote, which is not a majority.
  const lost = hosts.leader!.raft.nodeId === 1 ? 'b1' : 'b3';
  hosts.kill(lost);
  await hosts.world.run({ forMs: 30_000 });
  expect(hosts.leader).toBeUndefined();
  await hosts.start(lost);
  await hosts.commit('c');

  expect(await addVoter(hosts, 'b2'), 'the old voter with that id must be removed first').toBe('DUPLICATE_VOTER');
  expect(await removeVoter(hosts, 2, replaced.raft.directoryId)).toBe('VOTER_NOT_FOUND');
  expect(await removeVoter(hosts, 2, directoryId)).toBe('NONE');
  expect(await addVoter(hosts, 'b2')).toBe('NONE');
  hosts.kill(lost);
  await hosts.commit('d');

  expect(replaced.committed).toEqual(['a', 'b', 'c', 'd']);
});
