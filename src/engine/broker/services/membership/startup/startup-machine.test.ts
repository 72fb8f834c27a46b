import { expect, test } from 'vitest';
import { applyRecords, emptyImage } from '#metadata';
import { createUuid, topicRecords } from '#metadata/testing.ts';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import { RejoinError } from './rejoin-request.ts';
import { type LocalBroker, StartupMachine } from './startup-machine.ts';
import type { StartupEvent } from './states.ts';

const member = (id: number) => ({ id, host: `broker-${id}`, port: 9092 });
const addressOf = (id: number) => ({ host: `broker-${id}`, port: 9092 });

/** Broker 1 after a restart. It carries out the effects on Raft as the shell does. */
function restart(voters: readonly number[], peerIds: readonly number[]) {
  const raft = {
    nodeId: 1,
    directoryId: createUuid(1),
    clusterId: 'ours',
    voters: voters.map((id) => ({ id, directoryId: createUuid(id), address: addressOf(id) })),
    recordedVoters: [],
    candidacy: 'deferred' as LocalBroker['raft']['candidacy'],
    isBootstrapping: false,
    state: 'unattached',
    leader: { leaderId: 1, leaderEpoch: 5, address: undefined },
    hasCaughtUp: true,
    logEndOffset: 50n,
    position: { lastEpoch: 5, committed: { epoch: 5, endOffset: 50n } },
    lacks: ({ endOffset }: { endOffset: bigint }) => endOffset > 50n,
  };
  const peers = peerIds.map(addressOf);
  const facts = { isRegistered: false };
  const logDirectory = { path: '/data', partitions: () => [], failedPartitions: () => [] };
  const local = { raft, address: addressOf(1), logDirectory, peers, rejoinRequest: undefined, image: () => emptyImage };
  const machine = new StartupMachine({ ...local, isRegistered: () => facts.isRegistered, hasController: () => true }, []);
  const own = () => machine.describeSelf(100n);
  const step = (event: StartupEvent, now = 0) => {
    const effects = machine.step(event, now);
    for (const effect of effects) {
      if (effect.type === 'allowElection') raft.candidacy = effect.isProvisional ? 'provisional' : 'unrestricted';
      if (effect.type === 'confirmLeadership') raft.candidacy = 'unrestricted';
    }
    return effects;
  };
  const statusOf = (id: number, changes: Partial<PeerStatus>) => ({ ...own(), ...member(id), directoryId: createUuid(id), ...changes });
  const answer = (id: number, changes: Partial<PeerStatus> = {}) => {
    const call = { address: peers[peerIds.indexOf(id)]! };
    return step({ type: 'response', own: own(), call, response: { status: statusOf(id, changes) } });
  };
  step({ type: 'start' });
  return { machine, raft, facts, step, answer, own, statusOf };
}

function provisionalLeader() {
  const broker = restart([1], [2]);
  broker.step({ type: 'replayed', logEndOffset: 50n, image: emptyImage });
  broker.step({ type: 'tick' }, 10_000);
  broker.facts.isRegistered = true;
  expect(broker.machine.state.name).toBe('provisional');
  return broker;
}

test('a restarted voter defers its election until the other voters respond, and stops polling them once it is a member', () => {
  const { machine, facts, step, answer } = restart([1, 2, 3], [2, 3]);

  answer(2);
  expect(machine.state).toEqual({ name: 'electionDeferred', reason: expect.stringContaining('waits up to 10 s') });
  answer(3);
  expect(machine.state.name).toBe('joining');
  facts.isRegistered = true;

  expect(step({ type: 'tick' }).map(({ type }) => type)).toEqual(['scheduleTick', 'savePeers']);
  expect(machine.state.name).toBe('member');
});

test('a provisional leader becomes a normal cluster member if its peer has no newer metadata (C7)', () => {
  const { machine, answer } = provisionalLeader();

  answer(2);

  expect(machine.state.name).toBe('member');
});

test('a provisional leader stops if its peer has newer metadata (C7)', () => {
  const { machine, answer } = provisionalLeader();

  const effects = answer(2, { committed: { epoch: 6, endOffset: 60n } });

  expect(effects.at(-1)).toMatchObject({ type: 'fail', rejoinRequest: { clusterId: 'ours', addresses: [addressOf(2)] } });
  expect(machine.state.name).toBe('stopped');
});

test.each([
  { records: [], rejoins: true },
  { records: topicRecords('orders', createUuid(9), [1]), rejoins: false },
])(
  'a single broker accepts a rejoin request, but rejoins automatically only if it has no topics: $rejoins (C2)',
  ({ records, rejoins }) => {
    const { machine, raft, step, own, statusOf } = restart([1], []);
    raft.candidacy = 'unrestricted';
    const request = {
      type: 'request',
      own: own(),
      sender: statusOf(2, { clusterId: 'theirs', sinceMs: 1n }),
      expected: member(1),
    } as const;

    step(request);
    expect(machine.state.name).toBe('steppingDown');
    const [effect] = step({ type: 'replayed', logEndOffset: 50n, image: applyRecords(records) });

    expect(effect?.type === 'fail' && effect.error instanceof RejoinError).toBe(rejoins);
    expect(effect).toMatchObject({ rejoinRequest: { clusterId: 'theirs', alone: { hasTopics: !rejoins } } });
    expect([...step(request), ...step({ type: 'tick' })]).toEqual([]);
  },
);

test('a bootstrap voter steps down when a broker that starts later belongs to an older cluster with records (C2)', () => {
  const { machine, raft, facts, answer } = restart([1, 2], [2, 3]);
  Object.assign(raft, { candidacy: 'unrestricted', isBootstrapping: true });
  facts.isRegistered = true;
  expect(machine.state.name).toBe('bootstrapping');

  answer(3, { clusterId: 'theirs', sinceMs: 1n, hasRecords: true });

  expect(machine.state.name).toBe('stopped');
});
