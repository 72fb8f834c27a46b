import { expect, test } from 'vitest';
import { batch, TestNode, voter } from './testing.ts';
import type { FetchMessage, RaftFetchResponse, RaftRequest } from './types.ts';

const maxInt32 = 2 ** 31 - 1;
const unknownVoter = voter(99);

const vote = (epoch: number, preVote = false, candidate = unknownVoter) =>
  ({ type: 'vote', clusterId: null, epoch, candidate, voter: voter(1), lastEpoch: epoch, lastOffset: 100n, preVote }) as const;
const begin = (epoch: number, { id, address } = unknownVoter) =>
  ({ type: 'beginQuorumEpoch', clusterId: null, epoch, leaderId: id, leaderAddress: address, voter: voter(1) }) as const;
const end = (epoch: number) =>
  ({ type: 'endQuorumEpoch', clusterId: null, epoch, leaderId: unknownVoter.id, preferred: [voter(1)] }) as const;
const electionRequests = (epoch: number): RaftRequest[] => [vote(epoch), vote(epoch, true), begin(epoch), end(epoch)];

function fetchAtEnd({ log }: TestNode, id: number, epoch: number): FetchMessage {
  const position = { fetchOffset: log.endOffset, lastFetchedEpoch: log.lastEpoch, highWatermark: 0n };
  return { type: 'fetch', clusterId: null, replica: voter(id), epoch, ...position, maxWaitMs: 0 };
}

/** Responds to the node's latest fetch. */
function respond(node: TestNode, epoch: number, leaderId: number, more: Partial<RaftFetchResponse> = {}): void {
  const leader = { epoch, leaderId, leaderAddress: leaderId < 0 ? undefined : voter(leaderId).address };
  const response = { type: 'fetch', error: 'NONE', ...leader, highWatermark: 0n, logStartOffset: 0n, ...more } as const;
  node.step({ type: 'response', requestId: node.sent('fetch')[0]!.requestId, response });
}

/** Runs the node's timers. No other broker responds. */
function runAlone(node: TestNode, forMs: number): TestNode {
  const until = node.now + forMs;
  node.step({ type: 'tick' });
  while (node.core.deadline <= until) node.step({ type: 'tick' }, Math.max(node.now, node.core.deadline));
  node.step({ type: 'tick' }, until);
  return node;
}

function leader(): TestNode {
  const node = new TestNode();
  node.lead(2);
  node.request(fetchAtEnd(node, 2, 2));
  return node;
}

function follower(): TestNode {
  const node = new TestNode();
  node.request(begin(2, voter(2)));
  respond(node, 2, 2);
  return node;
}

test.each([
  { name: 'a leader', create: leader },
  { name: 'a follower', create: follower },
  { name: 'a voter that has just restarted', create: () => runAlone(new TestNode(), 3900) },
  { name: 'a follower that has just lost its leader', create: () => runAlone(follower(), 5900) },
  { name: 'a follower that was paused for a minute', create: () => Object.assign(follower(), { now: 60_000 }) },
])('requests of a non-voter do not change the state of $name (R15)', ({ create }) => {
  const node = create();
  const { epoch, stateName } = node.core;

  const effects = [epoch, epoch + 1].flatMap(electionRequests).flatMap((request) => node.request(request).effects);

  expect(effects.filter(({ type }) => type !== 'respond')).toEqual([]);
  expect(effects).not.toContainEqual(expect.objectContaining({ response: expect.objectContaining({ granted: true }) }));
  expect(node.core).toMatchObject({ epoch, stateName });
});

test('a voter that has had no leader for 4 s votes for an unknown candidate that has skipped epochs, and follows it (KIP-853)', () => {
  const node = runAlone(new TestNode(), 4000);

  expect(node.request(vote(1, true)).response).toMatchObject({ granted: true });
  expect(node.request(vote(1001)).response).toMatchObject({ granted: true });
  expect(node.request(begin(1001)).response).toMatchObject({ error: 'NONE', leaderId: unknownVoter.id });
});

test('a non-voter can raise the epoch of a leaderless voter by at most 10,000 at once, and then by 10 per second (R15)', () => {
  const node = new TestNode();

  while (node.now < 100_000) {
    for (const step of [1_000_000, 5000, 100, 1]) for (const request of electionRequests(node.core.epoch + step)) node.request(request);
    runAlone(node, 100);
  }

  expect(node.core.epoch).toBeGreaterThan(10_000);
  expect(node.core.epoch).toBeLessThanOrEqual(11_001);
});

test('after a node has accepted election requests from non-voters, it rejects further ones for 4 s (R15)', () => {
  const node = runAlone(new TestNode(), 4000);
  node.request(vote(2));

  expect(runAlone(node, 2000).request(vote(3)).response).toMatchObject({ granted: false, epoch: 2 });
  expect(runAlone(node, 3900).request(vote(3)).response).toMatchObject({ granted: false, epoch: 2 });
  expect(runAlone(node, 100).request(vote(3)).response).toMatchObject({ granted: true, epoch: 3 });
});

test('a node that follows a non-voter switches to a voter that sends BeginQuorumEpoch for the same epoch', () => {
  const node = runAlone(new TestNode(), 4000);
  node.request(begin(2));

  expect(node.request(begin(2, voter(2))).response).toMatchObject({ error: 'NONE', leaderId: 2 });
});

test('a node ignores the epoch in a response of a leader that is not a voter (R15)', () => {
  const node = runAlone(new TestNode(), 4000);
  node.request(begin(2));

  respond(node, 500_000, unknownVoter.id, { error: 'FENCED_LEADER_EPOCH' });

  expect(node.core.epoch).toBe(2);
});

test('a voter can raise another voter’s epoch by at most 1,000,000 at once, counting requests and responses together (R15)', () => {
  const node = follower();

  respond(node, maxInt32, 3, { error: 'FENCED_LEADER_EPOCH' });

  expect(node.core).toMatchObject({ epoch: 1_000_001, leader: undefined });
  expect(node.request(vote(1_000_011, false, voter(2))).response).toMatchObject({ error: 'INVALID_REQUEST' });
  expect(node.request(vote(1_000_011, false, voter(2)), 1000).response).toMatchObject({ granted: true });
});

test('a broker with an empty log joins a cluster in any epoch', () => {
  const node = runAlone(new TestNode({ id: 4, batches: [] }), 100);

  respond(node, 50_000_000, 2, { error: 'FENCED_LEADER_EPOCH' });

  expect(node.core).toMatchObject({ epoch: 50_000_000, leader: { id: 2 } });
});

test('an observer whose epoch is later than the leader’s copies the leader’s log, and keeps its own epoch (R3)', () => {
  const node = runAlone(new TestNode({ id: 4, election: { epoch: 900 } }), 100);

  respond(node, 2, 2);
  respond(node, 2, 2, { batches: [batch(1n, 2)], highWatermark: 2n });

  expect(node.core).toMatchObject({ epoch: 900, leader: { id: 2 }, highWatermark: 2n });
  expect(node.request(fetchAtEnd(node, 5, 900)).response, 'broker 2 does not lead epoch 900').toMatchObject({ leaderId: -1 });
});

test.each([
  { lastEpoch: 3, highWatermark: 0n, because: 'a later leader has written' },
  { lastEpoch: 1, highWatermark: 2n, because: 'a later leader has committed' },
])('an observer in a later epoch does not truncate records for a stale leader if $because them (R10)', ({ highWatermark, lastEpoch }) => {
  const node = new TestNode({ id: 4, batches: [batch(0n, 1, [1, 2, 3]), batch(1n, lastEpoch)], election: { epoch: 900 } });
  respond(runAlone(node, 100), 3, 2);
  respond(node, 3, 2, { highWatermark });

  respond(node, 2, 2, { diverging: { epoch: 1, endOffset: 1n } });

  expect(node.log.endOffset).toBe(2n);
});

test('an observer in a later epoch knows the epoch of its leader, so that it can tell when it has caught up', () => {
  const node = new TestNode({ id: 4, batches: [batch(0n, 1, [1, 2, 3]), batch(1n, 3)], election: { epoch: 900 } });
  respond(runAlone(node, 100), 3, 2);

  respond(node, 3, 2, { highWatermark: 2n });

  expect([node.core.epoch, node.core.epochOfLeader]).toEqual([900, 3]);
});

test('a leader serves a fetch from an observer in a later epoch, but never counts that fetch towards a commit (R8)', () => {
  const node = new TestNode({ batches: [batch(0n, 1, [1, 2])] });
  node.lead(2);
  node.request(fetchAtEnd(node, 2, 2));
  node.log.append(batch(2n, 2));
  expect(node.request(fetchAtEnd(node, 4, 900)).response).toMatchObject({ error: 'NONE', epoch: 2 });

  node.request({ type: 'addVoter', clusterId: null, voter: voter(4), timeoutMs: 1000, ackWhenCommitted: true });

  expect(node.core.voters).toHaveLength(3);
  expect(node.core.highWatermark).toBe(2n);
  expect(node.request(fetchAtEnd(node, 4, 900)).response).toMatchObject({ error: 'UNKNOWN_LEADER_EPOCH' });
});
