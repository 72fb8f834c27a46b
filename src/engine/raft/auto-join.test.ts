import { expect, test } from 'vitest';
import { TestNode, voter } from './testing.ts';
import type { RaftEffect, ReplicaKey, Voter } from './types.ts';

const brokerWithEmptyDisk = { id: 2, directoryId: 'an-empty-disk' };

function sendFetch(node: TestNode, replica: ReplicaKey): readonly RaftEffect[] {
  const { endOffset: fetchOffset, lastEpoch: lastFetchedEpoch } = node.log;
  const { epoch, highWatermark } = node.core;
  const request = {
    type: 'fetch',
    clusterId: 'cluster',
    replica,
    epoch,
    fetchOffset,
    lastFetchedEpoch,
    highWatermark,
    maxWaitMs: 0,
  } as const;
  return node.request(request).effects;
}

/**
 * Simulates a leader (broker 1, with voters 1, 2 and 3) while the given replicas fetch every 100 ms. Returns all effects that the leader's
 * RaftNode has emitted.
 */
function runLeader(node: TestNode, forMs: number, ...fetching: readonly ReplicaKey[]): readonly RaftEffect[] {
  const effects: RaftEffect[] = [];
  for (const end = node.now + forMs; node.now < end;) {
    effects.push(...node.step({ type: 'tick' }, node.now + 100));
    for (const replica of fetching) effects.push(...sendFetch(node, replica));
  }
  return effects;
}

function startLeader(): TestNode {
  const node = new TestNode();
  node.lead(3);
  runLeader(node, 100, voter(3));
  return node;
}

/**
 * Returns the pre-vote requests for the broker with the empty disk. The leader sends them to all known addresses, to find out at which
 * address this broker is.
 */
function addressSearchRequests(effects: readonly RaftEffect[]): Extract<RaftEffect, { type: 'send' }>[] {
  return effects.filter(
    (effect) =>
      effect.type === 'send' && effect.request.type === 'vote' && effect.request.voter.directoryId === brokerWithEmptyDisk.directoryId,
  ) as Extract<RaftEffect, { type: 'send' }>[];
}

/** Returns the voter set of each appended VotersRecord. */
function appendedVoterSets(effects: readonly RaftEffect[]): (readonly Voter[])[] {
  return effects
    .flatMap((effect) => (effect.type === 'appendControl' ? effect.records : []))
    .flatMap((record) => (record.type === 'voters' ? [record.voters] : []));
}

function respondToAddressSearch(node: TestNode, { requestId }: { requestId: number }): readonly RaftEffect[] {
  const responseBase = { error: 'NONE' as const, epoch: node.core.epoch, leaderId: 1, leaderAddress: voter(1).address };
  return node.step({ type: 'response', requestId, response: { type: 'vote', ...responseBase, granted: false } });
}

test('a broker with an empty disk becomes a voter again only after the removal of its old directory id is committed (R12)', () => {
  const node = startLeader();
  const [search] = addressSearchRequests(runLeader(node, 1500, voter(3), brokerWithEmptyDisk));

  const removal = respondToAddressSearch(node, search!);
  expect(appendedVoterSets(removal)).toEqual([[voter(1), { ...voter(2), awaited: true }, voter(3)]]);
  expect(node.core.voters.map(({ id }) => id)).toEqual([1, 3]);
  // The broker with the empty disk is an observer, so its fetches do not count when the leader commits the removal.
  expect(appendedVoterSets(sendFetch(node, brokerWithEmptyDisk))).toEqual([]);

  const addition = sendFetch(node, voter(3));
  expect(appendedVoterSets(addition)).toEqual([[voter(1), { ...brokerWithEmptyDisk, address: search!.to }, voter(3)]]);
});

test('a voter that still fetches stays in the voter set when a second broker with the same id starts', () => {
  const node = startLeader();

  expect(addressSearchRequests(runLeader(node, 10_000, voter(2), voter(3), brokerWithEmptyDisk))).toEqual([]);
});

test('a leader stays in the voter set when a second broker with the same id starts', () => {
  const node = startLeader();
  const duplicate = { id: 1, directoryId: brokerWithEmptyDisk.directoryId };

  expect(addressSearchRequests(runLeader(node, 10_000, voter(2), voter(3), duplicate))).toEqual([]);
});

test('a broker that was never a voter stays an observer when it joins an existing cluster', () => {
  const node = startLeader();

  expect(addressSearchRequests(runLeader(node, 10_000, voter(3), { id: 4, directoryId: brokerWithEmptyDisk.directoryId }))).toEqual([]);
});
