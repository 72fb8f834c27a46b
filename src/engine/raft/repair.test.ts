import { expect, test } from 'vitest';
import { isRepaired } from './repair.ts';
import { batch, metadataDirectory, startThreeBrokers, TestHosts, TestNode, voter } from './testing.ts';
import type { EpochEnd, RaftFetchResponse } from './types.ts';

const segment = '00000000000000000000.log';
const repairFile = '/data/metadata-repair.json';

/** Cuts the power of all brokers, flips a bit in the middle of one broker's log, and starts only that broker. */
async function restartWithCorruptLog(hosts: TestHosts, name = 'b2'): Promise<void> {
  for (const each of [...hosts.brokers.keys()]) hosts.cutPower(each);
  hosts.flipBit(name, segment, 0.4);
  await hosts.start(name);
}

test('a voter with a corrupt log does not vote until it has copied the log from a leader (R13)', async () => {
  const hosts = await startThreeBrokers(21);
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  await restartWithCorruptLog(hosts, 'b2');
  await hosts.start('b3');

  await hosts.world.run({ forMs: 20_000 });
  expect(hosts.leader, 'b3 alone is not a majority').toBeUndefined();
  expect(hosts.brokers.get('b2')!.raft.isRepairing).toBe(true);

  await hosts.start('b1');
  await hosts.commit('d');
  expect([...hosts.brokers.values()].map(({ committed }) => committed)).toEqual([1, 2, 3].map(() => ['a', 'b', 'c', 'd']));
  expect(hosts.brokers.get('b2')!.raft.isRepairing).toBe(false);
  expect(hosts.world.node('b2').disk.stat(repairFile)).toBeUndefined();

  hosts.kill(hosts.followers.find((name) => name !== 'b2') ?? 'b1');
  for (const each of [...hosts.brokers.keys()]) hosts.cutPower(each);
  await hosts.start('b2');
  await hosts.start(hosts.brokers.has('b1') ? 'b1' : 'b3');
  await hosts.commit('e');
  expect(hosts.brokers.get('b2')!.committed).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('the files of a corrupt metadata log are kept unchanged in a renamed directory', async () => {
  const hosts = await startThreeBrokers(22);
  await hosts.commit('a');
  await restartWithCorruptLog(hosts, 'b2');

  const { disk } = hosts.world.node('b2');
  const renamedDirectory = disk.list('/data').find((name) => name.endsWith('-stray'))!;
  expect(disk.list(`/data/${renamedDirectory}`)).toContain(segment);
  expect(disk.list(`/data/${renamedDirectory}`)).toContain('quorum-state');
  expect(disk.stat(`/data/${renamedDirectory}/${segment}`)!.size).toBeGreaterThan(100);
});

test('a metadata log that cannot be opened because of too many open files is not replaced with an empty one', async () => {
  const hosts = await startThreeBrokers(23);
  await hosts.commit('a');
  hosts.kill('b2');
  const { disk } = hosts.world.node('b2');
  disk.failNext('open', 'EMFILE', { path: segment });

  await expect(hosts.start('b2')).rejects.toThrow('too many open files');

  expect(disk.list('/data').filter((name) => name.endsWith('-stray'))).toEqual([]);
});

test('no committed record is lost when the metadata logs of two of five brokers are corrupt', async () => {
  const names = ['b1', 'b2', 'b3', 'b4', 'b5'];
  const hosts = new TestHosts(23);
  for (const name of names) await hosts.start(name, names);
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  for (const name of names) hosts.cutPower(name);
  for (const name of ['b1', 'b4']) hosts.flipBit(name, segment, 0.5);

  for (const name of names) await hosts.start(name, names);
  await hosts.commit('d');

  for (const { committed, raft } of hosts.brokers.values()) {
    expect(committed).toEqual(['a', 'b', 'c', 'd']);
    expect(raft.isRepairing).toBe(false);
  }
});

test('no leader is elected while the metadata logs of a majority are corrupt (R13)', async () => {
  const hosts = await startThreeBrokers(24);
  await hosts.commit('a');
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
  for (const name of ['b1', 'b2']) hosts.flipBit(name, segment, 0.5);

  for (const name of ['b1', 'b2', 'b3']) await hosts.start(name);
  await hosts.world.run({ forMs: 30_000 });

  expect(hosts.leader).toBeUndefined();
  expect([...hosts.brokers.values()].map(({ raft }) => raft.isRepairing)).toEqual([true, true, false]);
  expect(hosts.brokers.get('b3')!.raft.logEndOffset).toBeGreaterThan(3n);
});

test('the repair of a corrupt metadata log continues after power failures (R13)', async () => {
  const hosts = await startThreeBrokers(25);
  await hosts.commit('a');
  await restartWithCorruptLog(hosts, 'b2');

  for (let round = 0; round < 3; round++) {
    hosts.cutPower('b2');
    await hosts.start('b2');
    expect(hosts.brokers.get('b2')!.raft.isRepairing).toBe(true);
  }
});

test('a corrupt log is repaired even if the power fails while it is replaced with an empty log (KAFKA-10471, R13)', async () => {
  let started = false;
  let moments = 0;
  for (let moment = 0; !started; moment++) {
    const hosts = await startThreeBrokers(26);
    await hosts.commit('a');
    for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
    hosts.flipBit('b2', segment, 0.4);
    hosts.startInBackground('b2').then(
      () => (started = true),
      () => {},
    );
    const { eventCount } = hosts.world;
    await hosts.world.run({ forMs: 1000, until: () => started || hosts.world.eventCount - eventCount >= moment });
    hosts.cutPower('b2');

    const restarted = await hosts.start('b2');
    expect(restarted.raft.isRepairing, `power failure after ${moment} events`).toBe(true);
    for (const name of ['b1', 'b3']) await hosts.start(name);
    await hosts.commit('b');

    expect(restarted.committed).toEqual(['a', 'b']);
    expect(restarted.raft.isRepairing).toBe(false);
    moments = moment;
  }
  expect(moments).toBeGreaterThan(10);
});

test('a restart detects corruption in the metadata log even after a clean shutdown (KAFKA-15375)', async () => {
  const hosts = await startThreeBrokers(27);
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  await hosts.stop('b2');
  hosts.flipBit('b2', segment, 0.5);

  const restarted = await hosts.start('b2');
  expect(restarted.raft.isRepairing).toBe(true);
  await hosts.commit('d');

  expect(restarted.committed).toEqual(['a', 'b', 'c', 'd']);
  expect(restarted.raft.isRepairing).toBe(false);
});

test('the only voter of a cluster fails to start if its log is corrupt, and leaves the log unchanged (R13)', async () => {
  const hosts = new TestHosts(28);
  await hosts.start('b1', []);
  for (const value of ['a', 'b', 'c']) await hosts.commit(value);
  hosts.cutPower('b1');
  hosts.flipBit('b1', segment, 0.5);
  const before = hosts.world.node('b1').disk.readFile(`${metadataDirectory}/${segment}`);

  for (let start = 0; start < 2; start++) {
    await expect(hosts.start('b1', [])).rejects.toThrow(/corrupt at offset .*This broker is the only voter/);
    hosts.world.node('b1').kill();
  }
  // Observers may have a copy of the log, but cannot become the leader.
  await expect(hosts.start('b1', ['b2', 'b3'])).rejects.toThrow(/This broker is the only voter/);

  expect(hosts.world.node('b1').disk.readFile(`${metadataDirectory}/${segment}`)).toEqual(before);
});

test('a broker starts if one copy of its election state is corrupt, but not if both copies are (R2, R3)', async () => {
  const hosts = await startThreeBrokers(29);
  await hosts.commit('a');
  const { leaderEpoch } = hosts.leader!.raft.leader;
  const copy = '../metadata-election.json';
  for (const files of [['quorum-state'], [copy]]) {
    hosts.cutPower('b2');
    for (const file of files) hosts.flipBit('b2', file, 0.4);
    const again = await hosts.start('b2');
    expect(again.raft.leader.leaderEpoch).toBeGreaterThanOrEqual(leaderEpoch);
    await hosts.commit('b');
  }

  hosts.cutPower('b2');
  hosts.world.node('b2').disk.remove(`${metadataDirectory}/quorum-state`);
  hosts.flipBit('b2', copy, 0.4);

  await expect(hosts.start('b2')).rejects.toThrow(/metadata-election.json is corrupt/);
});

test('a broker with a metadata log but without election state fails to start (R2, R3)', async () => {
  const hosts = await startThreeBrokers(30);
  await hosts.commit('a');
  hosts.cutPower('b2');
  const { disk } = hosts.world.node('b2');
  for (const path of [`${metadataDirectory}/quorum-state`, '/data/metadata-election.json']) disk.remove(path);

  await expect(hosts.start('b2')).rejects.toThrow(
    /quorum-state is missing or corrupt: it has epoch 0, but the log has records of epoch.*in-sync replica.*move the data directory away/,
  );
});

test('a voter whose metadata directory was deleted does not vote until it has copied the whole log (R2, R13)', async () => {
  const hosts = await startThreeBrokers(31);
  await hosts.commit('a');
  for (const name of ['b1', 'b2', 'b3']) hosts.cutPower(name);
  hosts.world.node('b2').disk.removeDirectory(metadataDirectory);
  for (const name of ['b2', 'b3']) await hosts.start(name);
  await hosts.world.run({ forMs: 20_000 });
  expect(hosts.leader, 'b2 must not vote without its log').toBeUndefined();

  await hosts.start('b1');
  await hosts.commit('b');

  expect(hosts.brokers.get('b2')!.committed).toEqual(['a', 'b']);
  expect(hosts.brokers.get('b2')!.raft.isRepairing).toBe(false);
});

test('a broker that has lost all files except meta.properties fails to start, because its votes are unknown (R2)', async () => {
  const hosts = await startThreeBrokers(32);
  await hosts.commit('a');
  hosts.cutPower('b2');
  const { disk } = hosts.world.node('b2');
  disk.removeDirectory(metadataDirectory);
  disk.remove('/data/metadata-election.json');

  await expect(hosts.start('b2')).rejects.toThrow(
    /the metadata log is empty.*quorum-state, which contains the votes of this broker, is missing/,
  );
});

test('a broker with a corrupt log and without election state fails to start (R2)', async () => {
  const hosts = await startThreeBrokers(33);
  await hosts.commit('a');
  hosts.cutPower('b2');
  hosts.flipBit('b2', segment, 0.4);
  const { disk } = hosts.world.node('b2');
  for (const path of [`${metadataDirectory}/quorum-state`, '/data/metadata-election.json']) disk.remove(path);

  await expect(hosts.start('b2')).rejects.toThrow(
    /the metadata log is corrupt .*quorum-state, which contains the votes of this broker, is missing/,
  );
});

/**
 * Creates a follower in epoch 5 that repairs its log. The log contains one batch for each epoch in `epochs`. The leader responds to the
 * first fetch with `response`.
 */
function startRepairingFollower(repairTarget: EpochEnd, epochs: readonly number[], response: Partial<RaftFetchResponse>): TestNode {
  const batches = epochs.map((epoch, index) => batch(BigInt(index), epoch, index === 0 ? [1, 2, 3] : undefined));
  const node = new TestNode({ batches, repairTarget, election: { epoch: 5 } });
  const { effects } = node.request({
    type: 'beginQuorumEpoch',
    clusterId: 'cluster',
    epoch: 5,
    leaderId: 2,
    leaderAddress: voter(2).address,
    voter: voter(1),
  });
  const fetch = effects.find((effect) => effect.type === 'send' && effect.request.type === 'fetch');
  const requestId = fetch?.type === 'send' ? fetch.requestId : -1;
  const responseBase = { error: 'NONE', epoch: 5, leaderId: 2, leaderAddress: voter(2).address } as const;
  node.step({
    type: 'response',
    requestId,
    response: { type: 'fetch', ...responseBase, highWatermark: 0n, logStartOffset: 0n, ...response },
  });
  return node;
}

test.each([
  {
    repairTarget: [5, 3n],
    log: [1, 5, 5],
    hasNoMoreRecords: false,
    repaired: true,
    because: 'it has all records that were flushed before',
  },
  {
    repairTarget: [5, 4n],
    log: [1, 5, 5],
    hasNoMoreRecords: false,
    repaired: false,
    because: 'the lost log was longer, and the leader may have counted its records as replicated',
  },
  { repairTarget: [5, 4n], log: [1, 5, 5], hasNoMoreRecords: true, repaired: true, because: 'it has all records of the leader' },
  {
    repairTarget: [4, 9n],
    log: [1, 5, 5],
    hasNoMoreRecords: false,
    repaired: true,
    because: 'a leader of a later epoch has committed a record',
  },
  {
    repairTarget: [4, 9n],
    log: [1, 4, 5],
    committed: 2n,
    hasNoMoreRecords: true,
    repaired: false,
    because: 'the leader has not committed a record in its epoch',
  },
  { repairTarget: [4, 2n], log: [1, 4, 4], hasNoMoreRecords: true, repaired: false, because: 'there is no record of the leader’s epoch' },
  {
    repairTarget: [5, 2n],
    log: [1, 5, 5],
    leaderHighWatermark: 7n,
    hasNoMoreRecords: false,
    repaired: false,
    because: 'committed records are missing',
  },
] as const)('a log with epochs $log and repair target $repairTarget has isRepaired=$repaired, because $because (R13)', (given) => {
  const batches = given.log.map((epoch, index) => batch(BigInt(index), epoch, index === 0 ? [1, 2, 3] : undefined));
  const { log } = new TestNode({ batches });
  const [epoch, endOffset] = given.repairTarget;
  const { committed = 3n, leaderHighWatermark = committed } = given as { committed?: bigint; leaderHighWatermark?: bigint };

  const repaired = isRepaired({ epoch, endOffset }, log, committed, {
    epoch: 5,
    highWatermark: leaderHighWatermark,
    hasNoMoreRecords: given.hasNoMoreRecords,
  });

  expect(repaired).toBe(given.repaired);
});

test('a node that repairs its log grants no votes or pre-votes and never starts an election (R13)', () => {
  const node = new TestNode({ repairTarget: { epoch: 5, endOffset: 9n }, election: { epoch: 5 } });
  const vote = { type: 'vote', clusterId: 'cluster', candidate: voter(2), voter: voter(1), lastEpoch: 9, lastOffset: 99n } as const;

  expect(node.request({ ...vote, epoch: 5, preVote: true }).response).toMatchObject({ error: 'NONE', granted: false });
  expect(node.request({ ...vote, epoch: 7, preVote: false }).response).toMatchObject({ error: 'NONE', granted: false, epoch: 7 });
  for (let round = 0; round < 50; round++) node.wait();

  expect(node.core.stateName).toBe('unattached');
  expect(node.core.epoch).toBe(7);
});

test('the repair of a corrupt log ends when the last missing batch has been fetched (R13)', () => {
  const node = startRepairingFollower({ epoch: 5, endOffset: 3n }, [1], { highWatermark: 1n, batches: [batch(1n, 5)] });
  expect(node.core.repairTarget).toBeDefined();
  const [next] = node.sent('fetch');
  const responseBase = {
    error: 'NONE',
    epoch: 5,
    leaderId: 2,
    leaderAddress: voter(2).address,
    highWatermark: 3n,
    logStartOffset: 0n,
  } as const;

  const effects = node.step({
    type: 'response',
    requestId: next!.requestId,
    response: { type: 'fetch', ...responseBase, batches: [batch(2n, 5)] },
  });

  expect(effects.map(({ type }) => type)).toContain('repaired');
});
