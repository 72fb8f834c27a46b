import { expect, test } from 'vitest';
import { simulatedPlatform } from '#simulated';
import { recoverQuorum, type SurvivingLog } from './recover-quorum.ts';
import { startThreeBrokers, TestHosts } from './testing.ts';

const listener = { handleCommit() {}, handleSnapshot() {}, handleLeaderChange() {} };

function recover(hosts: TestHosts, name: string, execute = true): Promise<SurvivingLog> {
  return hosts.world.finish(
    recoverQuorum({ platform: simulatedPlatform(hosts.world, name), directory: '/data', execute, listener, recordsToAdd: () => [] }),
  );
}

const votersOf = (hosts: TestHosts) => hosts.leader?.raft.committedVoters.filter(({ awaited }) => awaited !== true).map(({ id }) => id);

test('after quorum recovery, the surviving voter is the leader, and the lost voters rejoin with empty disks', async () => {
  const hosts = await startThreeBrokers(31);
  for (const value of ['a', 'b']) await hosts.commit(value);
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
  for (const name of ['b2', 'b3']) hosts.world.node(name).replaceDisk();
  for (const name of ['b1', 'b2', 'b3']) await hosts.start(name);
  await hosts.world.run({ forMs: 10_000 });
  expect(hosts.leader).toBeUndefined();
  expect(hosts.brokers.get('b1')!.raft.lostVoters.map(({ id }) => id)).toEqual([2, 3]);

  await hosts.stop('b1');
  expect(await recover(hosts, 'b1')).toMatchObject({ nodeId: 1, voters: [1, 2, 3] });
  await hosts.start('b1');

  await hosts.until('three voters', () => votersOf(hosts)?.length === 3);
  await hosts.commit('c');
  expect([...hosts.brokers.values()].map(({ committed }) => committed)).toEqual([1, 2, 3].map(() => ['a', 'b', 'c']));
  hosts.kill('b1');
  await hosts.commit('d');
});

test('after quorum recovery, another surviving broker becomes a voter again with its old disk', async () => {
  const names = ['b1', 'b2', 'b3', 'b4', 'b5'];
  const hosts = new TestHosts(32);
  for (const name of names) await hosts.start(name, names);
  await hosts.commit('a');
  for (const name of names) hosts.cutPower(name);

  await recover(hosts, 'b2');
  for (const name of ['b1', 'b2']) await hosts.start(name, names);

  await hosts.until('both vote', () => votersOf(hosts)?.join() === '1,2');
  await hosts.commit('b');
  expect(hosts.brokers.get('b1')!.committed).toEqual(['a', 'b']);
});

test('a log that was replaced with a snapshot is reported as just as complete as the log of the leader', async () => {
  const hosts = await startThreeBrokers(33);
  const [leader, follower] = [await hosts.leaderName(), await hosts.replaceLogWithSnapshot()];
  for (const name of ['b1', 'b2', 'b3']) hosts.kill(name);

  const { lastEpoch, endOffset } = await recover(hosts, leader, false);
  expect(await recover(hosts, follower, false)).toMatchObject({ lastEpoch, endOffset });
});

test('quorum recovery changes no files if `execute` is not set', async () => {
  const hosts = await startThreeBrokers(33);
  await hosts.commit('a');
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);

  const first = await recover(hosts, 'b1', false);
  expect(await recover(hosts, 'b1', false)).toEqual(first);
  await hosts.start('b1');
  await hosts.world.run({ forMs: 10_000 });
  expect(hosts.leader, 'one of three voters is not a majority').toBeUndefined();
});

test('the quorum cannot be recovered from a broker with a corrupt metadata log', async () => {
  const hosts = await startThreeBrokers(34);
  await hosts.commit('a');
  hosts.cutPower('b1');
  hosts.flipBit('b1', '00000000000000000000.log', 0.4);

  await expect(recover(hosts, 'b1')).rejects.toThrow('is corrupt');
});
