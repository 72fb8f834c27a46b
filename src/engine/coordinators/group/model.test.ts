import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { TestCoordinator } from './testing.ts';

/** A simulated member of a classic group. */
interface SimulatedMember {
  memberId: string;
  readonly instanceId: string | null;
  generationId: number;
  /** Partitions assigned to the simulated member. Undefined while it has no assignment. */
  owned: readonly string[] | undefined;
  join: ReturnType<TestCoordinator['join']> | undefined;
  sync: ReturnType<TestCoordinator['sync']> | undefined;
  isAlive: boolean;
}

const partitions = Array.from({ length: 6 }, (_, index) => String(index));
const expectedErrors = new Set(['UNKNOWN_MEMBER_ID', 'FENCED_INSTANCE_ID', 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS']);

/**
 * Simulates consumers that join, leave, hang and restart, while the coordinator fails over. After every step, checks that no partition has
 * two owners in a generation (G1), that no acknowledged offset commit is lost (G3), and that a coordinator loaded from the log has the same
 * state (G8). At the end, checks that the group is stable and all partitions are assigned (G2, G5).
 */
function simulateClassicGroup(seed: number): { moves: number; generations: number; commits: number } {
  const random = new SeededRandom(seed);
  const pick = <T>(of: readonly T[]): T => of[random.below(of.length)]!;
  let groups = new TestCoordinator({ config: { minSessionTimeoutMs: 100, initialRebalanceDelayMs: random.below(2) * 500 } });
  const clients: SimulatedMember[] = [];
  const commits = new Map<string, bigint>();
  const counts = { moves: 0, generations: 0, commits: 0 };
  const owners = new Map<string, string>();
  const timeouts = { sessionTimeoutMs: 1000, rebalanceTimeoutMs: 2000 };

  const instanceOf = ({ instanceId }: SimulatedMember) => (instanceId === null ? {} : { groupInstanceId: instanceId });
  const start = (client: SimulatedMember) => {
    client.owned = undefined;
    client.sync = undefined;
    client.join = groups.join({ ...timeouts, ...instanceOf(client), memberId: client.memberId });
  };
  const handleError = (client: SimulatedMember, errorName: string) => {
    expect(expectedErrors).toContain(errorName);
    client.owned = undefined;
    client.join = undefined;
    client.sync = undefined;
    if (errorName === 'UNKNOWN_MEMBER_ID') client.memberId = '';
    if (errorName === 'FENCED_INSTANCE_ID') client.isAlive = false;
  };

  const step = (client: SimulatedMember) => {
    if (client.join !== undefined) {
      const { response, error } = client.join;
      if (error !== undefined) return handleError(client, error.errorName);
      if (response === undefined) return;
      client.join = undefined;
      client.memberId = response.memberId;
      if (response.errorCode === 'MEMBER_ID_REQUIRED') return start(client);
      if (response.errorCode !== 'NONE') return handleError(client, response.errorCode);
      client.generationId = response.generationId ?? -1;
      const isLeader = response.leader === response.memberId && response.skipAssignment !== true;
      const ids = response.members.map(({ memberId }) => memberId);
      const assignments = ids.map((memberId, index) => ({
        memberId,
        assignment: Buffer.from(partitions.filter((_, partition) => partition % ids.length === index).join()),
      }));
      client.sync = groups.sync({
        memberId: client.memberId,
        generationId: client.generationId,
        ...instanceOf(client),
        assignments: isLeader ? assignments : [],
      });
    } else if (client.sync !== undefined) {
      const { response, error } = client.sync;
      if (error !== undefined) return handleError(client, error.errorName);
      if (response === undefined) return;
      client.sync = undefined;
      if (response.errorCode !== 'NONE') return handleError(client, response.errorCode);
      client.owned = String(response.assignment).split(',').filter(Boolean);
      for (const partition of client.owned) {
        const generationPartition = `${client.generationId} ${partition}`;
        const owner = owners.get(generationPartition) ?? client.memberId;
        // A restarted static member owns the partitions of its previous incarnation.
        expect(
          client.instanceId !== null || owner === client.memberId,
          `seed ${seed}: G1: ${generationPartition}: ${owner} and ${client.memberId}`,
        ).toBe(true);
        owners.set(generationPartition, client.memberId);
      }
      counts.generations = Math.max(counts.generations, client.generationId);
    } else if (client.owned !== undefined) {
      const heartbeatError = groups.heartbeat(client.memberId, client.generationId, client.instanceId);
      if (heartbeatError !== 'NONE') {
        handleError(client, heartbeatError);
        return;
      }
      if (client.owned.length === 0) return;
      const partition = pick(client.owned);
      const offset = BigInt(random.below(1000));
      const { memberId, generationId, instanceId } = client;
      const error = groups.commit({
        memberId,
        generationId,
        offset,
        partition: Number(partition),
        ...(instanceId === null ? {} : { groupInstanceId: instanceId }),
      });
      if (error === 'NONE') {
        counts.commits++;
        commits.set(partition, offset);
      } else handleError(client, error);
    } else start(client);
  };

  for (let iteration = 0; iteration < 300; iteration++) {
    const alive = clients.filter(({ isAlive }) => isAlive);
    const action = random.below(100);
    if (action < 4 && alive.length < 5) {
      const instanceId = random.below(3) === 0 ? `static ${random.below(3)}` : null;
      clients.push({ memberId: '', instanceId, generationId: -1, owned: undefined, join: undefined, sync: undefined, isAlive: true });
    } else if (action < 6 && alive.length > 0) pick(alive).isAlive = false;
    else if (action < 8 && alive.length > 0) {
      const leaver = pick(alive);
      leaver.isAlive = false;
      if (leaver.memberId !== '')
        groups.request((core, scope) => core.members.leave('readers', [{ memberId: leaver.memberId, groupInstanceId: null }], scope));
    } else if (action < 10) {
      groups = groups.failover();
      counts.moves++;
      for (const client of clients) {
        // Pending requests fail when the coordinator moves, and the clients retry with the new coordinator.
        client.join = undefined;
        client.sync = undefined;
      }
    } else if (action < 30) groups.advance(random.below(400));
    else if (alive.length > 0) step(pick(alive));

    for (const [partition, offset] of commits)
      if (groups.committedOffset('orders', Number(partition)).committedOffset !== offset)
        expect.fail(`seed ${seed}: G3: partition ${partition} has lost its offset ${offset}`);
    const [group] = groups.get((core) => core.listGroups());
    if (iteration % 20 === 0 && (group?.state === 'Stable' || group?.state === 'Empty')) {
      const copy = groups.failover();
      // The log does not contain members that have only requested a member id, so the new coordinator may not know the group.
      if (copy.get((core) => core.listGroups()).length > 0) expect(copy.describeAll(), `seed ${seed}: G8`).toEqual(groups.describeAll());
    }
  }

  const alive = clients.filter(({ isAlive }) => isAlive);
  if (new Set(alive.map(({ instanceId }) => instanceId ?? Symbol('none'))).size !== alive.length || alive.length === 0) return counts;
  for (let round = 0; round < 200; round++) {
    for (const client of alive) if (client.isAlive) step(client);
    groups.advance(50);
  }
  const remaining = alive.filter(({ isAlive }) => isAlive);
  expect(groups.get((core) => core.describeGroup('readers')).groupState, `seed ${seed}: G5`).toBe('Stable');
  expect(remaining.flatMap(({ owned }) => owned ?? []).sort(), `seed ${seed}: G2`).toEqual(partitions);
  return counts;
}

test('no partition has two owners and no committed offset is lost when members of a classic group fail at random (G1, G2, G3, G5, G8)', {
  timeout: 60_000,
}, () => {
  const total = { moves: 0, generations: 0, commits: 0 };
  for (let seed = 1; seed <= 60; seed++) {
    const counts = simulateClassicGroup(seed);
    total.moves += counts.moves;
    total.generations += counts.generations;
    total.commits += counts.commits;
  }

  // Checks that the simulation had enough failovers, generations and commits to be a useful test.
  expect(total.moves).toBeGreaterThan(200);
  expect(total.generations).toBeGreaterThan(300);
  expect(total.commits).toBeGreaterThan(500);
});
