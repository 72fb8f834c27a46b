import { expect, test } from 'vitest';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import {
  acceptsRejoinRequest,
  decideStart,
  explainConflict,
  extendsWait,
  type Peer,
  type StartFacts,
  stepsDownForLateBroker,
} from './rules.ts';

const member = (id: number) => ({ id, host: `broker-${id}`, port: 9092 });
const peerStatus = (id: number, changes: Partial<PeerStatus>) =>
  ({ ...member(id), sinceMs: 100n, voters: [member(id)], isBootstrapping: false, hasRecords: true, ...changes }) as PeerStatus;

test.each([
  { when: 'it is alone, and its cluster is younger', yields: true },
  {
    when: 'it is older, but the others have several voters',
    own: { sinceMs: 1n },
    sender: { voters: [member(2), member(3)] },
    yields: true,
  },
  { when: 'the request names another id', expected: { id: 7 }, yields: false },
  { when: 'the request names another address', expected: { port: 1 }, yields: false },
  { when: 'its quorum has several voters', own: { voters: [member(1), member(5)] }, yields: false },
  { when: 'its cluster is older', own: { sinceMs: 1n }, sender: { isBootstrapping: true }, yields: false },
  {
    when: 'it is older, but empty, and bootstrap voters have waited for it',
    own: { sinceMs: 1n, hasRecords: false },
    sender: { isBootstrapping: true },
    yields: true,
  },
])('acceptsRejoinRequest returns $yields if $when (C2)', ({ own = {}, sender = {}, expected = {}, yields }) => {
  expect(acceptsRejoinRequest(peerStatus(1, own), peerStatus(2, { sinceMs: 50n, ...sender }), { ...member(1), ...expected })).toBe(yields);
});

test.each([
  { late: { sinceMs: 50n }, hasTopics: true, yields: true },
  { late: { sinceMs: 150n }, hasTopics: false, yields: false },
  { late: { sinceMs: 50n, hasRecords: false }, hasTopics: true, yields: false },
  { late: { sinceMs: 50n, hasRecords: false }, hasTopics: false, yields: true },
])(
  'bootstrap voters step down for an older cluster only if that cluster has records or they have no topics: %o',
  ({ late, hasTopics, yields }) => {
    expect(stepsDownForLateBroker(peerStatus(2, { isBootstrapping: true }), peerStatus(1, late), hasTopics)).toBe(yields);
  },
);

const three = [1, 2, 3].map(member);
const log = {
  clusterId: 'ours',
  voters: three,
  isElectionDeferred: true,
  lastEpoch: 5,
  logEndOffset: 50n,
  committed: { epoch: 4, endOffset: 40n },
};
const silent = (id: number, listed: Peer['listed'] = 'former'): Peer => ({
  address: member(id),
  answer: undefined,
  listed,
  provesStale: false,
});
const up = (id: number, changes: Partial<PeerStatus> = {}): Peer => ({ ...silent(id), answer: peerStatus(id, { ...log, ...changes }) });
const rejoinRequest = { clusterId: 'theirs', addresses: [member(2)], alone: { ...member(1), hasTopics: true } };

/** Returns the action of broker 1, and after how many seconds it comes. */
function outcomeOf(voters: PeerStatus['voters'], changes: Partial<StartFacts>): string {
  const facts = {
    own: peerStatus(1, { ...log, voters }),
    isEmpty: false,
    peers: [],
    brokers: [],
    retired: 0,
    wasRecovered: false,
    rejoinRequest: undefined,
    ...changes,
  };
  for (let seconds = 0; seconds < 60; seconds++) {
    const decision = decideStart({ ...facts, waitedMs: seconds * 1000 });
    if (decision.action !== 'wait')
      return `${'isProvisional' in decision && decision.isProvisional ? 'lead provisionally' : decision.action} ${seconds}`;
  }
  return 'wait';
}

test.each<[string, Partial<StartFacts>, string]>([
  ['all peers respond', { peers: [up(2), up(3)] }, 'go on 0'],
  ['one of two is silent', { peers: [up(2), silent(3)] }, 'go on 10'],
  ['both are silent', { peers: [silent(2), silent(3)] }, 'wait'],
  ['both are retired', { peers: [silent(2), silent(3)], retired: 2 }, 'go on 0'],
  ['two others are retired', { peers: [silent(2, 'new'), silent(3, 'new')], retired: 2 }, 'wait'],
  ['its only peer is silent', { peers: [silent(2)], brokers: [member(2)] }, 'lead provisionally 10'],
  ['its log and --peers name different brokers', { peers: [silent(2, 'new')], brokers: [member(3)] }, 'wait'],
  ['its log has a third broker', { peers: [silent(2)], brokers: three.slice(1) }, 'wait'],
  ['a peer has later metadata', { peers: [{ ...up(2), provesStale: true }] }, 'wait'],
  ['its quorum was recovered', { peers: [silent(2), silent(3)], wasRecovered: true }, 'go on 0'],
  ['its peer has another cluster', { peers: [up(2, { clusterId: 'theirs' })] }, 'leave 0'],
  [
    'the cluster of its rejoin request responds',
    { rejoinRequest, peers: [{ ...up(2, { clusterId: 'theirs' }), listed: 'no' }] },
    'leave 0',
  ],
  ['the cluster of its rejoin request is gone', { rejoinRequest, peers: [silent(2, 'no')] }, 'go on 10'],
  [
    'it has left the address of its rejoin request',
    { rejoinRequest: { ...rejoinRequest, alone: { ...member(7), hasTopics: true } } },
    'go on 0',
  ],
])('the only voter of a cluster makes the expected startup decision if %s', (_, facts, outcome) => {
  expect(outcomeOf([member(1)], facts)).toBe(outcome);
});

const noLog = { voters: [], isElectionDeferred: false, logEndOffset: 0n };
const theirs = (id: number, voters = three) => up(id, { clusterId: 'theirs', voters });

test.each<[string, Peer[], seconds: number | undefined, isEmpty?: boolean]>([
  ['its voters belong to another cluster', [theirs(1), theirs(2), theirs(3), up(4)], 0],
  ['two of its voters do, and the third is silent', [theirs(1), theirs(2), silent(3), up(4)], 10],
  ['its other member is empty too', [theirs(1), theirs(2), theirs(3), up(4, noLog)], 0],
  ['a majority of its voters remains', [theirs(1), up(2), up(3), up(4)], undefined],
  ['its voters are silent', [silent(1), silent(2), silent(3), up(4), theirs(6)], undefined],
  ['its voters run alone, and may step down', [theirs(1, [member(1)]), theirs(2, [member(2)]), up(4)], undefined],
  ['it has records', [theirs(1), theirs(2), theirs(3), up(4)], undefined, false],
])('a new broker that has heard of a cluster decides correctly whether to leave it if %s', (_, peers, seconds, isEmpty = true) => {
  const facts = {
    own: peerStatus(5, { ...log, ...noLog }),
    isEmpty,
    peers,
    brokers: [],
    retired: 0,
    wasRecovered: false,
    rejoinRequest: undefined,
  };

  const leavesAfter = [0, 9, 10, 60].find((each) => decideStart({ ...facts, waitedMs: each * 1000 }).action === 'leave');

  expect(leavesAfter).toBe(seconds);
});

test.each<[string, Peer[], string]>([
  ['all have the same log', [up(2), up(3)], 'go on 0'],
  ['a longer log has a lower epoch', [up(2), up(3, { lastEpoch: 4, logEndOffset: 90n })], 'go on 0'],
  ['a voter has a higher epoch', [up(2), up(3, { lastEpoch: 6, logEndOffset: 9n })], 'go on 10'],
  ['a voter has a longer log', [up(2), up(3, { logEndOffset: 51n })], 'go on 10'],
  ['a voter is silent', [up(2), silent(3)], 'go on 10'],
  ['an observer is silent', [up(2), up(3), silent(4)], 'go on 3'],
  ['a voter has kept running', [up(2, { isElectionDeferred: false }), silent(3)], 'go on 0'],
  ['a voter has a new disk', [up(2), up(3, { voters: [], isElectionDeferred: false })], 'go on 0'],
])('a voter in a quorum of three makes the expected startup decision if %s', (_, peers, outcome) => {
  expect(outcomeOf(three, { peers })).toBe(outcome);
});

test.each([
  { lastEpoch: 6, uptimeMs: 30_000, waits: true },
  { lastEpoch: 5, uptimeMs: 30_000, waits: false },
  { lastEpoch: 6, uptimeMs: 60_000, waits: false },
])(
  'after a cold start, a voter waits longer (up to a limit) only if another voter has a more recent log: %o',
  ({ lastEpoch, uptimeMs, waits }) => {
    expect(extendsWait(peerStatus(1, log), peerStatus(2, { ...log, lastEpoch }), uptimeMs)).toBe(waits);
  },
);

test.each<[string, Partial<PeerStatus>, Partial<PeerStatus>, boolean, RegExp]>([
  ['the others only lag', {}, { lastEpoch: 4 }, false, /^nothing$/],
  ['it only lags', {}, { lastEpoch: 6 }, true, /^nothing$/],
  ['it has a new disk', { logEndOffset: 0n, lastEpoch: 0 }, {}, true, /^nothing$/],
  ['all have new disks', { logEndOffset: 0n }, { logEndOffset: 0n }, false, /If all disks were lost/],
  ['its voters were replaced', {}, { clusterId: 'theirs' }, true, /another cluster .* \(2, 3\)/],
  ['its voters have forgotten a committed epoch', {}, { lastEpoch: 3, isElectionDeferred: false }, false, /two histories/],
  ['its voters were restored', {}, { lastEpoch: 4 }, true, /two histories/],
])('a starting broker gives recovery advice only if the status of its peers shows a conflict: %s', (_, own, others, lacks, advice) => {
  const responders = [2, 3].map((id) => peerStatus(id, { ...log, ...others }));

  expect(explainConflict(peerStatus(1, { ...log, ...own }), responders, () => lacks) ?? 'nothing').toMatch(advice);
});
