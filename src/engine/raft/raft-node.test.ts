import { expect, test } from 'vitest';
import { batch, TestNode, voter } from './testing.ts';
import type { FetchMessage, RaftEffect, VoteMessage } from './types.ts';

const responseBase = (epoch: number, leaderId = -1) => ({
  error: 'NONE' as const,
  epoch,
  leaderId,
  leaderAddress: leaderId < 0 ? undefined : voter(leaderId).address,
});

const vote = (from: number, epoch: number, more: Partial<VoteMessage> = {}): VoteMessage => ({
  type: 'vote',
  clusterId: 'cluster',
  epoch,
  candidate: { id: from, directoryId: `directory-${from}` },
  voter: { id: 1, directoryId: 'directory-1' },
  lastEpoch: 1,
  lastOffset: 1n,
  preVote: false,
  ...more,
});

const fetch = (from: number, epoch: number, fetchOffset: bigint, more: Partial<FetchMessage> = {}): FetchMessage => ({
  type: 'fetch',
  clusterId: 'cluster',
  replica: { id: from, directoryId: `directory-${from}` },
  epoch,
  fetchOffset,
  lastFetchedEpoch: epoch,
  highWatermark: 0n,
  maxWaitMs: 500,
  ...more,
});

const beginQuorumEpoch = (leaderId: number, epoch: number) => ({
  type: 'beginQuorumEpoch' as const,
  clusterId: 'cluster',
  epoch,
  leaderId,
  leaderAddress: voter(leaderId).address,
  voter: { id: 1, directoryId: 'directory-1' },
});

const effectTypes = (effects: readonly RaftEffect[]) => effects.map(({ type }) => type);
const sent = (effects: readonly RaftEffect[], type: string) =>
  effects.flatMap((effect) => (effect.type === 'send' && effect.request.type === type ? [effect] : []));

/** A follower of broker 2 in epoch 2 that has sent its first fetch. */
function follower(options: ConstructorParameters<typeof TestNode>[0] = {}): { node: TestNode; fetchId: number } {
  const node = new TestNode(options);
  const { effects } = node.request({ ...beginQuorumEpoch(2, 2), voter: voter(options.id ?? 1) });
  return { node, fetchId: sent(effects, 'fetch')[0]!.requestId };
}

test('a voter persists its vote before it sends the vote response (R2, R3)', () => {
  const node = new TestNode();

  const { response, effects } = node.request(vote(2, 2));

  expect(response).toMatchObject({ granted: true, epoch: 2 });
  const lastPersist = effectTypes(effects).lastIndexOf('persistElection');
  expect(effects[lastPersist]).toMatchObject({ election: { epoch: 2, votedFor: { id: 2, directoryId: 'directory-2' } } });
  expect(lastPersist).toBeLessThan(effectTypes(effects).indexOf('respond'));
});

test.each([
  { request: vote(2, 2, { lastOffset: 0n }), because: 'its log is shorter' },
  { request: vote(2, 2, { lastEpoch: 0, lastOffset: 9n }), because: 'its last record has an older epoch' },
])('a voter denies its vote to a candidate because $because (R6)', ({ request }) => {
  expect(new TestNode().request(request).response).toMatchObject({ error: 'NONE', granted: false, epoch: 2 });
});

test.each([
  vote(2, 2_147_483_647),
  vote(2, 2_147_483_647, { preVote: true }),
  beginQuorumEpoch(2, 2_000_000),
  { type: 'endQuorumEpoch', clusterId: 'cluster', epoch: 2_000_000, leaderId: 2, preferred: [] } as const,
])('a $type request with the impossible epoch $epoch is rejected, and the epoch of the node does not change', (request) => {
  const node = new TestNode();

  expect(node.request(request).response).toMatchObject({ error: 'INVALID_REQUEST', epoch: 1 });
  expect(node.core.epoch).toBe(1);
});

test('a voter grants its vote to only one candidate per epoch, even after a restart (R2)', () => {
  const node = new TestNode();
  node.request(vote(2, 2));

  expect(node.request(vote(3, 2)).response).toMatchObject({ granted: false });
  expect(node.request(vote(2, 2)).response).toMatchObject({ granted: true });

  const restarted = new TestNode({ election: { epoch: 2, votedFor: voter(2) } });
  expect(restarted.request(vote(3, 2)).response).toMatchObject({ granted: false });
});

test.each([
  { request: vote(2, 0), error: 'FENCED_LEADER_EPOCH', because: 'its epoch is old' },
  {
    request: vote(2, 2, { voter: { id: 3, directoryId: 'directory-3' } }),
    error: 'INVALID_VOTER_KEY',
    because: 'it is addressed to another broker',
  },
  {
    request: vote(2, 2, { voter: { id: 1, directoryId: 'lost-disk' } }),
    error: 'INVALID_VOTER_KEY',
    because: 'it is addressed to the previous disk of this broker',
  },
  { request: vote(2, 2, { clusterId: 'foreign' }), error: 'INCONSISTENT_CLUSTER_ID', because: 'it comes from another cluster' },
])('a vote request fails with $error and does not change the epoch when $because', ({ error, request }) => {
  const node = new TestNode();

  expect(node.request(request).response).toMatchObject({ error, granted: false });
  expect(node.core.epoch).toBe(1);
});

test('a voter without a leader starts a new epoch only after a majority has granted its pre-vote', () => {
  const node = new TestNode();
  let effects: readonly RaftEffect[] = [];
  while (node.core.stateName !== 'prospective') effects = node.wait();
  const requests = sent(effects, 'vote');
  expect(requests.map(({ request }) => request)).toMatchObject([
    { epoch: 1, preVote: true },
    { epoch: 1, preVote: true },
  ]);

  const won = node.step({
    type: 'response',
    requestId: requests[0]!.requestId,
    response: { type: 'vote', ...responseBase(1), granted: true },
  });

  expect(node.core.stateName).toBe('candidate');
  expect(effectTypes(won).indexOf('persistElection')).toBeLessThan(effectTypes(won).indexOf('send'));
  expect(sent(won, 'vote')[0]?.request).toMatchObject({ epoch: 2, preVote: false });
});

test('the first leader after a restart skips some epochs, because a restored voter may have forgotten its votes in them (R5)', () => {
  const node = new TestNode({ skippedEpochs: 500 });

  node.lead(2);

  expect(node.core.stateName).toBe('leader');
  expect(node.core.epoch).toBeGreaterThan(500);
});

test('a follower denies pre-votes while its fetches from the leader succeed (KIP-996)', () => {
  const { fetchId, node } = follower();
  const preVote = vote(3, 2, { preVote: true });
  expect(node.request(preVote).response).toMatchObject({ granted: true });

  node.step({
    type: 'response',
    requestId: fetchId,
    response: { type: 'fetch', ...responseBase(2, 2), highWatermark: 1n, logStartOffset: 0n },
  });

  expect(node.request(preVote).response).toMatchObject({ granted: false });
});

/** Steps through the timers of a follower whose leader refuses connections. @returns the time at which it requests pre-votes */
function timeOfPreVote(node: TestNode): number {
  for (let requests = node.sent('fetch'); node.core.stateName === 'follower'; requests = node.sent('fetch')) {
    for (const { requestId } of requests) node.step({ type: 'failed', requestId, refused: true });
    node.wait();
  }
  return node.now;
}

test('if the leader refuses connections, the other voters request pre-votes one after another, the first one within 0.1 s', () => {
  const [first, second] = [follower({ id: 1 }).node, follower({ id: 3 }).node].map(timeOfPreVote);

  expect(first).toBeLessThanOrEqual(100);
  expect(second! - first!).toBeGreaterThanOrEqual(100);
  expect(second).toBeLessThanOrEqual(200);
});

test('a node soon retries its pre-vote if the leader refuses connections but another voter still follows that leader', () => {
  const { node } = follower();
  const denied = timeOfPreVote(node);
  const [toLeader, toVoter] = node.sent('vote');

  node.step({ type: 'response', requestId: toVoter!.requestId, response: { type: 'vote', ...responseBase(2, 2), granted: false } });
  node.step({ type: 'failed', requestId: toLeader!.requestId, refused: true });

  expect(node.core.stateName).toBe('follower');
  expect(timeOfPreVote(node) - denied).toBeLessThanOrEqual(100);
});

test('a candidate soon retries an election that it lost because one voter denied its vote and the other voter was down', () => {
  const { node } = follower();
  timeOfPreVote(node);
  const [, toVoter] = node.sent('vote');
  node.step({ type: 'response', requestId: toVoter!.requestId, response: { type: 'vote', ...responseBase(2), granted: true } });
  const [toLeader, toOther] = node.sent('vote');
  const startedAt = node.now;

  node.step({ type: 'failed', requestId: toLeader!.requestId, refused: true });
  node.step({ type: 'response', requestId: toOther!.requestId, response: { type: 'vote', ...responseBase(3), granted: false } });

  expect(node.core.stateName).toBe('candidate');
  expect(node.core.deadline - startedAt).toBeLessThanOrEqual(201);
});

test('an observer never starts an election (KAFKA-17067)', () => {
  const node = new TestNode({ id: 4 });

  for (let round = 0; round < 100; round++) node.wait();

  expect(node.core.stateName).toBe('unattached');
  expect(node.core.epoch).toBe(1);
});

test('a new leader of an existing cluster appends a LeaderChange record and no VotersRecord', () => {
  const node = new TestNode();
  node.lead(2);

  expect(node.core.epoch).toBe(2);
  expect(node.log.batches.at(-1)).toMatchObject({ baseOffset: 1n, lastOffset: 1n, epoch: 2 });
});

test('records of older epochs are committed only together with a record of the leader’s epoch (R8)', () => {
  const node = new TestNode({ batches: [batch(0n, 1, [1, 2, 3]), batch(1n, 1), batch(2n, 1)] });
  node.lead(2);

  node.request(fetch(2, 2, 3n, { lastFetchedEpoch: 1 }));
  expect(node.core.highWatermark).toBe(0n);
  expect(node.core.isEstablishedLeader).toBe(false);

  const { effects } = node.request(fetch(2, 2, 4n));
  expect(node.core.highWatermark).toBe(4n);
  expect(effects).toContainEqual({ type: 'leaderChange', leaderId: 1, epoch: 2 });
});

test('the leader holds a fetch without new data until the maximum wait time of the fetch has passed', () => {
  const node = new TestNode();
  node.lead(2);
  const waiting = node.request(fetch(3, 2, 2n));
  expect(waiting.response).toMatchObject({ highWatermark: 2n });

  const idle = node.request(fetch(3, 2, 2n, { highWatermark: 2n }));

  expect(idle.response).toBeUndefined();
  expect(effectTypes(node.step({ type: 'tick' }, node.now + 500))).toContain('respond');
});

test('the leader returns the diverging epoch to a follower with a diverging log', () => {
  const node = new TestNode({ batches: [batch(0n, 1, [1, 2, 3]), batch(1n, 1), batch(2n, 3)], election: { epoch: 3 } });
  node.lead(2);

  expect(node.request(fetch(2, 4, 5n, { lastFetchedEpoch: 2 })).response).toMatchObject({ diverging: { epoch: 1, endOffset: 2n } });
});

test('a leader without fetches from a majority resigns after 1.5 fetch timeouts (R14)', () => {
  const node = new TestNode();
  node.lead(2);
  const since = node.now;

  while (node.core.stateName === 'leader') node.wait();

  expect(node.now - since).toBe(3000);
  expect(() => node.core.append(2, [Buffer.from('x')], node.now)).toThrow(/is not the leader/);
});

/** Responds to the node's latest vote or pre-vote request to broker 2. */
function answerVote(node: TestNode, granted: boolean): void {
  const { requestId } = node.sent('vote').findLast(({ expectedId }) => expectedId === 2)!;
  node.step({ type: 'response', requestId, response: { type: 'vote', ...responseBase(node.core.epoch), granted } });
}

function winNextPreVote(node: TestNode): void {
  while (node.core.stateName !== 'prospective') node.wait();
  answerVote(node, true);
}

test.each([
  { answer: 'late', newEpochs: 0 },
  { answer: 'denied', newEpochs: 1 },
])('if a vote request was $answer, the candidate’s next election attempt raises the epoch by $newEpochs', ({ answer, newEpochs }) => {
  const node = new TestNode();
  winNextPreVote(node);
  const { epoch } = node.core;
  if (answer === 'denied') answerVote(node, false);

  winNextPreVote(node);

  expect([node.core.stateName, node.core.epoch]).toEqual(['candidate', epoch + newEpochs]);
});

test.each([
  { commitMs: 10, waitsLonger: false },
  { commitMs: 2000, waitsLonger: true },
])(
  'a leader that is elected late extends its fetch timeout only after a slow commit ($commitMs ms: $waitsLonger)',
  ({ commitMs, waitsLonger }) => {
    const node = new TestNode();
    winNextPreVote(node);
    winNextPreVote(node);
    answerVote(node, true);
    node.step({ type: 'flushed' });
    node.request(fetch(2, node.core.epoch, node.log.endOffset), node.now + commitMs);
    expect(node.core.isEstablishedLeader).toBe(true);
    const since = node.now;

    while (node.core.stateName === 'leader') node.wait();

    expect(node.now - since > 3000).toBe(waitsLonger);
  },
);

test('a follower flushes fetched records before its next fetch', () => {
  const { fetchId, node } = follower();
  const response = {
    type: 'fetch' as const,
    ...responseBase(2, 2),
    highWatermark: 2n,
    logStartOffset: 0n,
    batches: [batch(1n, 2)],
    bytes: Buffer.alloc(0),
  };

  const effects = node.core.step({ type: 'response', requestId: fetchId, response }, 1);

  expect(effectTypes(effects)).toEqual(['appendFetched', 'flush']);
  expect(node.core.highWatermark).toBe(0n);
});

test('a follower with unflushed records after recovery flushes them before its first fetch', () => {
  const node = new TestNode();
  node.log.append(batch(1n, 1));

  const { effects } = node.request(beginQuorumEpoch(2, 2));

  expect(effectTypes(effects)).toContain('flush');
  expect(sent(effects, 'fetch')).toMatchObject([{ request: { fetchOffset: 2n } }]);
});

test('a follower fails with an error instead of truncating a committed record (R10)', () => {
  const { fetchId, node } = follower({ batches: [batch(0n, 1, [1, 2, 3]), batch(1n, 2)] });
  const next = node.step({
    type: 'response',
    requestId: fetchId,
    response: { type: 'fetch', ...responseBase(2, 2), highWatermark: 2n, logStartOffset: 0n },
  });
  expect(node.core.highWatermark).toBe(2n);
  const diverging = {
    type: 'fetch' as const,
    ...responseBase(2, 2),
    highWatermark: 2n,
    logStartOffset: 0n,
    diverging: { epoch: 1, endOffset: 1n },
  };

  const effects = node.step({ type: 'response', requestId: sent(next, 'fetch')[0]!.requestId, response: diverging });

  expect(effects.filter(({ type }) => type === 'fatal' || type === 'truncate')).toEqual([
    { type: 'fatal', message: expect.stringContaining('lacks metadata from offset 1') },
  ]);
});

test('a leader rejects a voter change while another change is pending, and before it has committed a record of its epoch (R12)', () => {
  const node = new TestNode();
  node.lead(2);
  const remove = (id: number) => node.request({ type: 'removeVoter', clusterId: 'cluster', voter: voter(id) });
  expect(remove(3).response).toMatchObject({ error: 'REQUEST_TIMED_OUT' });
  node.request(fetch(2, 2, 2n));

  expect(remove(3).response).toBeUndefined();
  expect(node.core.voters.map(({ id }) => id)).toEqual([1, 2]);
  expect(remove(2).response).toMatchObject({ error: 'REQUEST_TIMED_OUT' });

  const { effects } = node.request(fetch(2, 2, 3n));
  expect(effects).toContainEqual(
    expect.objectContaining({ type: 'respond', response: expect.objectContaining({ type: 'removeVoter', error: 'NONE' }) }),
  );
});

test('a removed leader does not count itself in the quorum, and resigns when its removal is committed (KAFKA-16530, R12)', () => {
  const node = new TestNode();
  node.lead(2);
  node.request(fetch(2, 2, 2n));
  node.request({ type: 'removeVoter', clusterId: 'cluster', voter: voter(1) });

  node.request(fetch(2, 2, 3n));
  expect(node.core.highWatermark).toBe(2n);
  expect(node.core.stateName).toBe('leader');

  const { effects } = node.request(fetch(3, 2, 3n));
  expect(node.core.stateName).toBe('resigned');
  expect(
    sent(effects, 'endQuorumEpoch').map(({ to }) => to.port),
    'the other voters are notified',
  ).toEqual([2, 3]);
});

test('a follower does not return to a resigned leader when another broker still reports that leader', () => {
  const { node, fetchId } = follower();
  node.request({ type: 'endQuorumEpoch', clusterId: 'cluster', epoch: 2, leaderId: 2, preferred: [voter(3), voter(1)] });

  const response = { type: 'fetch', ...responseBase(2, 2), highWatermark: -1n, logStartOffset: -1n } as const;
  node.step({ type: 'response', requestId: fetchId, response });

  expect(node.core.stateName).toBe('unattached');
});

test('the leader appends the VotersRecord only after the new voter has caught up (KIP-853)', () => {
  const node = new TestNode();
  node.lead(2);
  node.request(fetch(2, 2, 2n));
  node.request({ type: 'addVoter', clusterId: 'cluster', voter: voter(4), timeoutMs: 1000, ackWhenCommitted: true });
  expect(node.core.voters).toHaveLength(3);

  node.request(fetch(4, 2, 0n, { lastFetchedEpoch: 0 }));
  expect(node.core.voters).toHaveLength(3);

  node.request(fetch(4, 2, 2n));
  expect(node.core.voters.map(({ id }) => id)).toEqual([1, 2, 3, 4]);
});

test.each([
  { change: { voter: voter(9), epoch: 2 }, error: 'VOTER_NOT_FOUND', because: 'the broker is not a voter' },
  {
    change: { voter: { ...voter(3), directoryId: 'other-disk' }, epoch: 2 },
    error: 'VOTER_NOT_FOUND',
    because: 'the voter has a different directory id',
  },
  { change: { voter: voter(3), epoch: 1 }, error: 'FENCED_LEADER_EPOCH', because: 'its epoch is old' },
  { change: { voter: voter(3), epoch: 3 }, error: 'UNKNOWN_LEADER_EPOCH', because: 'its epoch is newer than the leader’s' },
  { change: { voter: voter(3), epoch: 2 }, error: 'NONE', because: 'the address is unchanged' },
])('UpdateRaftVoter returns $error and appends nothing when $because', ({ change, error }) => {
  const node = new TestNode();
  node.lead(2);
  node.request(fetch(2, 2, 2n));

  expect(node.request({ type: 'updateVoter', clusterId: 'cluster', ...change }).response).toMatchObject({ error });
  expect(node.log.endOffset).toBe(2n);
});

test('the leader responds to UpdateRaftVoter when the voter’s new address is committed (R12)', () => {
  const node = new TestNode();
  node.lead(2);
  node.request(fetch(2, 2, 2n));
  const moved = { ...voter(3), address: { host: 'elsewhere', port: 33 } };

  expect(node.request({ type: 'updateVoter', clusterId: 'cluster', epoch: 2, voter: moved }).response).toBeUndefined();
  expect(node.core.voters).toEqual([voter(1), voter(2), moved]);

  const { effects } = node.request(fetch(2, 2, 3n));
  expect(effects).toContainEqual(
    expect.objectContaining({ type: 'respond', response: expect.objectContaining({ type: 'updateVoter', error: 'NONE' }) }),
  );
});

test('a leader that restarts is unattached, and does not vote for another candidate in the epoch that it led', () => {
  const node = new TestNode({ election: { epoch: 4, leaderId: 1, votedFor: voter(1) } });

  expect(node.core.stateName).toBe('unattached');
  expect(node.request(vote(2, 4)).response).toMatchObject({ granted: false });
});

test('a broker without a cluster ignores requests from brokers that are not in its --peers', () => {
  const node = new TestNode({ batches: [], clusterId: undefined, election: { epoch: 0 } });

  expect(node.request(vote(7, 3, { clusterId: null, lastEpoch: 0, lastOffset: 0n })).response).toMatchObject({ granted: false });
  expect(node.request({ ...beginQuorumEpoch(7, 3), clusterId: null }).response).toMatchObject({ error: 'INCONSISTENT_VOTER_SET' });
  expect(node.core.epoch).toBe(0);
});

test('until the first VotersRecord is committed, a candidate needs votes from a majority of --peers', () => {
  const named = [2, 3, 4, 5].map((id) => voter(id).address);
  const batches = [batch(0n, 1, [1, 2, 3])];
  const uncommitted = new TestNode({ batches, clusterId: undefined, formation: { named, founded: false } });
  const committed = new TestNode({ batches, formation: { named, founded: true } });

  for (const node of [uncommitted, committed]) node.lead(2);

  expect(uncommitted.core.stateName).not.toBe('leader');
  expect(committed.core.stateName).toBe('leader');
});

test('a broker persists the cluster id before it persists that the cluster is formed', () => {
  const formation = { named: [2, 3].map((id) => voter(id).address), founded: false };
  const node = new TestNode({ clusterId: undefined, formation });
  const fetchId = sent(node.request({ ...beginQuorumEpoch(2, 2), clusterId: null }).effects, 'fetch')[0]!.requestId;

  const effects = node.step({
    type: 'response',
    requestId: fetchId,
    response: { type: 'fetch', ...responseBase(2, 2), highWatermark: 1n, logStartOffset: 0n, batches: [] },
  });

  const kept = effectTypes(effects).filter((type) => type.startsWith('persist'));
  expect(kept).toEqual(['persistClusterId', 'persistFormation']);
});

test('a broker that has begun to form a cluster alone finishes forming it, even if it restarts with --peers (C7)', () => {
  const node = new TestNode({ batches: [batch(0n, 1, [1])], clusterId: undefined, peers: [2, 3] });

  node.step({ type: 'tick' });

  expect(node.core.stateName).toBe('leader');
});
