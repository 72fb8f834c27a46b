import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { createTopics, TestCoordinator, topicIdOf } from '../testing.ts';

/** A simulated consumer group member. After a response revokes partitions, its next heartbeat confirms the revocation. */
interface SimulatedConsumer {
  readonly memberId: string;
  epoch: number;
  /** Partitions that the simulated member currently consumes. */
  owned: Set<number>;
  /** The last assignment that the simulated member received. */
  assigned: Set<number>;
  /** True if the response to the previous heartbeat was lost. The next heartbeat must then contain all fields. */
  sendsAllFields: boolean;
  isAlive: boolean;
}

/**
 * Simulates consumers that join, leave, hang and lose responses, while the coordinator fails over and partitions are added. After every
 * step, checks that no partition has two owners (G1), and that a coordinator loaded from the log has the same state (G8). At the end,
 * checks that all partitions are assigned (G2, G5).
 */
function simulateConsumerGroup(seed: number): { moves: number; epochs: number; fenced: number } {
  const random = new SeededRandom(seed);
  const pick = <T>(of: readonly T[]): T => of[random.below(of.length)]!;
  let groups = new TestCoordinator({ topics: createTopics({ orders: 4 }) });
  let partitions = 4;
  const clients: SimulatedConsumer[] = [];
  const counts = { moves: 0, epochs: 0, fenced: 0 };

  const heartbeat = (client: SimulatedConsumer, losesResponse: boolean) => {
    // The simulated member stops consuming revoked partitions before its heartbeat confirms the revocation.
    if (client.epoch > 0) for (const partition of client.owned) if (!client.assigned.has(partition)) client.owned.delete(partition);
    const topicPartitions = client.owned.size === 0 ? [] : [{ topicId: topicIdOf('orders'), partitions: [...client.owned] }];
    const { response, error } = groups.consumerHeartbeat(client.memberId, client.epoch, {
      topicPartitions,
      ...(client.sendsAllFields ? { rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['orders'] } : {}),
    });
    if (error !== undefined) {
      expect(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'GROUP_ID_NOT_FOUND'], `seed ${seed}`).toContain(error.errorName);
      counts.fenced++;
      client.epoch = 0;
      client.owned = new Set();
      client.assigned = new Set();
      return;
    }
    client.sendsAllFields = losesResponse;
    if (losesResponse) return;
    client.epoch = response!.memberEpoch!;
    if (response!.assignment == null) return;
    client.assigned = new Set(response!.assignment.topicPartitions.flatMap((topic) => topic.partitions));
    for (const partition of client.assigned) client.owned.add(partition);
  };

  const check = () => {
    if (groups.get((core) => core.listGroups()).length === 0) return;
    const members = new Set(groups.get((core) => core.describeConsumerGroup('readers')).members.map(({ memberId }) => memberId));
    const owners = new Map<number, string>();
    for (const client of clients.filter(({ isAlive }) => isAlive)) {
      // A removed member still consumes its partitions until its next heartbeat fails, but its commits are rejected.
      if (!members.has(client.memberId)) continue;
      for (const partition of client.owned) {
        if (owners.has(partition)) expect.fail(`seed ${seed}: G1: ${owners.get(partition)} and ${client.memberId} own ${partition}`);
        owners.set(partition, client.memberId);
      }
    }
  };

  for (let iteration = 0; iteration < 250; iteration++) {
    const alive = clients.filter(({ isAlive }) => isAlive);
    const action = random.below(100);
    if (action < 5 && alive.length < 5)
      clients.push({
        memberId: `m${clients.length}`,
        epoch: 0,
        owned: new Set(),
        assigned: new Set(),
        sendsAllFields: false,
        isAlive: true,
      });
    else if (action < 7 && alive.length > 0) pick(alive).isAlive = false;
    else if (action < 9 && alive.length > 0) {
      const leaver = pick(alive);
      leaver.isAlive = false;
      groups.consumerHeartbeat(leaver.memberId, -1);
    } else if (action < 11) {
      groups = groups.failover();
      counts.moves++;
    } else if (action < 12 && partitions < 9) groups.topics = createTopics({ orders: ++partitions });
    else if (action < 25) groups.advance(random.below(random.below(5) === 0 ? 60_000 : 9000));
    else if (alive.length > 0) heartbeat(pick(alive), random.below(8) === 0);
    check();
    if (iteration % 20 === 0) expect(groups.failover().describeAll(), `seed ${seed}: G8`).toEqual(groups.describeAll());
  }

  const alive = clients.filter(({ isAlive }) => isAlive);
  if (alive.length === 0) return counts;
  for (let round = 0; round < 40; round++) {
    for (const client of alive) heartbeat(client, false);
    check();
    groups.advance(4000);
  }
  const { groupState, groupEpoch } = groups.get((core) => core.describeConsumerGroup('readers'));
  counts.epochs = groupEpoch;
  expect(groupState, `seed ${seed}: G5`).toBe('Stable');
  expect(alive.flatMap(({ owned }) => [...owned]).sort(), `seed ${seed}: G2`).toEqual(Array.from({ length: partitions }, (_, i) => i));
  return counts;
}

test('no partition has two owners when consumers join, leave and hang at random and the coordinator fails over (G1, G2, G5, G8)', {
  timeout: 60_000,
}, () => {
  const total = { moves: 0, epochs: 0, fenced: 0 };
  for (let seed = 1; seed <= 60; seed++) {
    const counts = simulateConsumerGroup(seed);
    total.moves += counts.moves;
    total.epochs += counts.epochs;
    total.fenced += counts.fenced;
  }

  // Checks that the simulation had enough failovers, epochs and fenced members to be a useful test.
  expect(total.moves).toBeGreaterThan(150);
  expect(total.epochs).toBeGreaterThan(300);
  expect(total.fenced).toBeGreaterThan(20);
});
