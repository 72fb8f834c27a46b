import { beforeEach, expect, test } from 'vitest';
import { GroupHistory, type MemberIncarnation } from './group-history.ts';
import { HistoryClock } from './history-clock.ts';
import { OffsetHistory } from './offset-history.ts';

const sessionTimeoutMs = 1000;
let nowMs = 0;
let clock: HistoryClock;
let history: GroupHistory;
let ann: MemberIncarnation;
let bob: MemberIncarnation;

beforeEach(() => {
  nowMs = 0;
  clock = new HistoryClock();
  history = new GroupHistory({ clock, nowMs: () => nowMs, note: () => {} });
  ann = startMember('ann');
  bob = startMember('bob');
});

function startMember(name: string, instanceId: string | null = null): MemberIncarnation {
  const incarnation = history.addMember({ group: 'group', name, instanceId, isMixed: false, sessionTimeoutMs: sessionTimeoutMs });
  history.recordResponse(incarnation, nowMs, clock.tick(), undefined);
  return incarnation;
}

const partitionKeysOf = (...partitions: number[]) => new Set(partitions.map((partition) => `topic/${partition}`));

test("a partition may move to another member after its owner has revoked it, or the owner's session has expired", () => {
  history.recordAssignment(ann, 1, partitionKeysOf(0, 1));
  history.recordRevocation(ann, ['topic/1']);
  history.recordAssignment(bob, 2, partitionKeysOf(1));
  nowMs = sessionTimeoutMs;

  expect(() => history.recordAssignment(bob, 3, partitionKeysOf(0, 1))).not.toThrow();
});

test('the responses of an overruled coordinator do not keep a session alive, but those of other coordinators do (G5)', () => {
  let coordinator = { isOverruled: false };
  const watchCoordinator = () => {
    const watched = coordinator;
    return () => watched.isOverruled;
  };
  history = new GroupHistory({ clock, nowMs: () => nowMs, note: () => {}, watchCoordinator });
  const eve = startMember('eve');
  coordinator = { isOverruled: false };
  nowMs = sessionTimeoutMs - 1;
  history.recordResponse(eve, nowMs, clock.tick(), undefined);

  coordinator.isOverruled = true;
  expect(() => history.checkUnknownMember(eve)).toThrow('G5:');
  nowMs = sessionTimeoutMs;
  expect(() => history.checkUnknownMember(eve)).not.toThrow();
  coordinator.isOverruled = false;
  expect(() => history.checkUnknownMember(eve)).toThrow('G5:');
});

test('a static member that joins through a former coordinator does not fence the current member with the same instance id', () => {
  history = new GroupHistory({ clock, nowMs: () => nowMs, note: () => {}, isCoordinator: (_group, host) => host === 'broker-2' });
  const former = startMember('eve', 'static');
  const current = startMember('eve restarted', 'static');
  history.recordJoin(current, 'broker-2');
  history.recordJoin(former, 'broker-1');

  expect(() => history.recordResponse(current, nowMs, clock.tick(), 'broker-2')).not.toThrow();
});

test('a restarted static member may get the same partitions as before the restart', () => {
  history.recordAssignment(startMember('eve', 'static'), 1, partitionKeysOf(0));

  expect(() => history.recordAssignment(startMember('eve restarted', 'static'), 1, partitionKeysOf(0))).not.toThrow();
});

test('an offset commit may fail with STALE_MEMBER_EPOCH if the member has lost one of the partitions in the commit', () => {
  expect(() => history.checkStaleCommit(ann, ['topic/0', 'topic/1'], partitionKeysOf(0))).not.toThrow();
});

test('a group may commit an offset if its members have received all records below this offset', () => {
  history.recordPoll('group', 'topic/0', [0n, 1n]);

  expect(() => history.checkFinalCommit('group', 'topic/0', 2n, 3n)).not.toThrow();
});

const newCommit = () => new OffsetHistory(clock).recordCommitRequest('group', 'topic/0', 5n, 'ann');

test.each([
  {
    invariant: 'G1',
    what: 'two members own one partition',
    action: () => {
      history.recordAssignment(ann, 1, partitionKeysOf(0));
      history.recordAssignment(bob, 2, partitionKeysOf(0));
    },
  },
  {
    invariant: 'G1',
    what: 'two members own one partition in the same generation, although the session of the first member has expired',
    action: () => {
      history.recordAssignment(ann, 1, partitionKeysOf(0));
      nowMs = 2 * sessionTimeoutMs;
      history.recordAssignment(bob, 1, partitionKeysOf(0));
    },
  },
  {
    invariant: 'G1',
    what: 'a member receives an assignment that the group leader did not send',
    action: () => {
      history.recordLeaderAssignment('group', 1, new Map([['ann', partitionKeysOf(0)]]));
      history.recordClassicAssignment(ann, 1, partitionKeysOf(1), 'ann');
    },
  },
  {
    invariant: 'G1',
    what: 'a member receives two assignments in one generation',
    action: () => {
      history.recordClassicAssignment(ann, 1, partitionKeysOf(0), 'ann');
      history.recordClassicAssignment(ann, 1, partitionKeysOf(1), 'ann');
    },
  },
  {
    invariant: 'G1',
    what: 'a commit is accepted from a member that has lost the partition',
    action: () => {
      history.recordAssignment(ann, 1, partitionKeysOf(0));
      const since = ann.owned.get('topic/0')!;
      nowMs = 2 * sessionTimeoutMs;
      history.recordAssignment(bob, 2, partitionKeysOf(0));
      history.checkCommit(ann, 'topic/0', newCommit(), since);
    },
  },
  {
    invariant: 'G5',
    what: 'an active member is unknown to the coordinator',
    action: () => {
      nowMs = sessionTimeoutMs - 1;
      history.checkUnknownMember(ann);
    },
  },
  {
    invariant: 'G6',
    what: 'the previous incarnation of a static member gets a successful response',
    action: () => {
      const former = startMember('eve', 'static');
      history.recordJoin(former, undefined);
      history.recordJoin(startMember('eve restarted', 'static'), undefined);
      history.recordResponse(former, nowMs, clock.tick(), undefined);
    },
  },
  {
    invariant: 'G10',
    what: 'a commit is rejected with STALE_MEMBER_EPOCH, although the member never lost the partition',
    action: () => history.checkStaleCommit(ann, ['topic/0'], partitionKeysOf(0, 1)),
  },
  {
    invariant: 'G4',
    what: 'the committed offset is beyond the end of the log',
    action: () => history.checkFinalCommit('group', 'topic/0', 4n, 3n),
  },
  {
    invariant: 'G9',
    what: 'the committed offset is beyond the last polled record',
    action: () => {
      history.recordPoll('group', 'topic/0', [0n]);
      history.checkFinalCommit('group', 'topic/0', 2n, 3n);
    },
  },
])('it is a violation if $what ($invariant)', ({ invariant, action }) => {
  expect(action).toThrow(`${invariant}:`);
});
