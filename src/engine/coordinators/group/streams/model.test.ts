import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { createTopics, TestCoordinator } from '../testing.ts';
import { createSubtopology, listTasks, TestStreamThread } from './testing.ts';

const topology = {
  epoch: 0,
  subtopologies: [createSubtopology('0', { sources: ['orders'] }), createSubtopology('1', { sources: ['orders'], changelogs: ['store'] })],
};

/**
 * Simulates the threads of three processes, which join, leave, hang and lose responses, while the coordinator fails over, partitions are
 * added and the number of standby replicas changes. After every step, checks that no task is active twice (G1), that no process has a task
 * twice, and that a coordinator loaded from the log has the same state (G8). At the end, checks that all tasks are assigned (G2, G5).
 */
function simulateStreamsGroup(seed: number): { moves: number; epochs: number; fenced: number } {
  const random = new SeededRandom(seed);
  const pick = <T>(of: readonly T[]): T => of[random.below(of.length)]!;
  let partitions = 2;
  let groups = new TestCoordinator({ topics: createTopics({ orders: partitions, store: partitions }) });
  const threads: (TestStreamThread & { isAlive?: boolean })[] = [];
  const counts = { moves: 0, epochs: 0, fenced: 0 };
  const living = () => threads.filter(({ isAlive }) => isAlive);
  const describe = () => groups.get((core) => core.streams.describe('app'));

  const heartbeat = (thread: TestStreamThread, losesResponse: boolean) => {
    thread.groups = groups;
    const result = losesResponse ? thread.loseResponse() : thread.heartbeat();
    if (typeof result !== 'string') return;
    expect(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'GROUP_ID_NOT_FOUND'], `seed ${seed}`).toContain(result);
    counts.fenced++;
    thread.reset();
  };

  const check = () => {
    if (groups.get((core) => core.listGroups()).length === 0) return;
    const members = new Set(describe().members.map(({ memberId }) => memberId));
    const active = new Set<string>();
    const inProcess = new Set<string>();
    // A removed member still runs its tasks until its next heartbeat fails, but it cannot commit.
    for (const { memberId, running, processId } of living().filter((thread) => members.has(thread.memberId))) {
      const [tasks, standby] = [listTasks(running.activeTasks), listTasks(running.standbyTasks)];
      for (const task of tasks) {
        if (active.has(task)) expect.fail(`seed ${seed}: G1: ${task} of ${memberId} is active twice`);
        active.add(task);
      }
      for (const task of [...tasks, ...standby].map((each) => `${processId} ${each}`)) {
        if (inProcess.has(task)) expect.fail(`seed ${seed}: ${memberId} shares the state directory ${task}`);
        inProcess.add(task);
      }
    }
  };

  for (let iteration = 0; iteration < 250; iteration++) {
    const alive = living();
    const action = random.below(100);
    if (action < 6 && alive.length < 5) {
      const thread = new TestStreamThread(groups, `m${threads.length}`, { processId: `p${random.below(3)}`, topology });
      threads.push(Object.assign(thread, { isAlive: true }));
    } else if (action < 8 && alive.length > 0) pick(alive).isAlive = false;
    else if (action < 10 && alive.length > 0) {
      const leaver = pick(alive);
      leaver.isAlive = false;
      leaver.groups = groups;
      leaver.heartbeat({ memberEpoch: -1 });
    } else if (action < 12) {
      groups = groups.failover();
      counts.moves++;
    } else if (action < 13 && partitions < 6) groups.topics = createTopics({ orders: ++partitions, store: partitions });
    else if (action < 14) groups.streamsConfig = { ...groups.streamsConfig, standbyReplicas: random.below(3) };
    else if (action < 25) groups.advance(random.below(random.below(5) === 0 ? 60_000 : 9000));
    else if (alive.length > 0) heartbeat(pick(alive), random.below(8) === 0);
    check();
    if (iteration % 20 === 0 && groups.get((core) => core.listGroups()).length > 0) {
      const before = describe();
      expect(
        groups.failover().get((core) => core.streams.describe('app')),
        `seed ${seed}: G8`,
      ).toEqual(before);
    }
  }

  const alive = living();
  if (alive.length === 0) return counts;
  for (let round = 0; round < 40; round++) {
    for (const thread of alive) heartbeat(thread, false);
    check();
    groups.advance(4000);
  }
  const { groupState, groupEpoch } = describe();
  counts.epochs = groupEpoch;
  expect(groupState, `seed ${seed}: G5`).toBe('Stable');
  const all = ['0', '1'].flatMap((id) => Array.from({ length: partitions }, (_, partition) => `${id}_${partition}`));
  expect(alive.flatMap(({ active }) => active).sort(), `seed ${seed}: G2`).toEqual(all);
  return counts;
}

test('no task is active twice when threads join, leave and hang at random and the coordinator fails over (G1, G2, G5, G8)', {
  timeout: 60_000,
}, () => {
  const total = { moves: 0, epochs: 0, fenced: 0 };
  for (let seed = 1; seed <= 20; seed++) {
    const counts = simulateStreamsGroup(seed);
    total.moves += counts.moves;
    total.epochs += counts.epochs;
    total.fenced += counts.fenced;
  }

  // Checks that the simulation had enough failovers, epochs and fenced members to be a useful test.
  expect(total.moves).toBeGreaterThan(150);
  expect(total.epochs).toBeGreaterThan(200);
  expect(total.fenced).toBeGreaterThan(30);
});
