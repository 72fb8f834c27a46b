import { getOrInsert, IdMap, type Steps } from '#util';
import { eachPartition } from '../../modern/assignment.ts';
import { type Assignor, compareByInstanceAndMemberId } from './assignor.ts';
import { type MemberLoad, SubscriberPools } from './subscriber-pools.ts';

/**
 * Maximum number of balancing rounds. Each round moves partitions to members that have fewer partitions. One or two rounds are usually
 * enough. More are needed if subscriptions overlap in a chain, such as {a, b}, {b, c}, {c, d}.
 */
const maxBalancingRounds = 20;

/**
 * Uniform assignor: gives all members about the same number of partitions, as far as their subscriptions allow. Moves as few partitions as
 * possible.
 */
export const uniformAssignor: Assignor = {
  name: 'uniform',
  *assign(members, partitionsOf) {
    const loads: MemberLoad[] = [...members].sort(compareByInstanceAndMemberId).map((member) => ({ member, partitions: [] }));
    const unassigned = yield* keepCurrentPartitions(loads, partitionsOf);
    const pools = new SubscriberPools(loads);
    for (const [topicId, partition] of unassigned) {
      const to = pools.leastLoaded(topicId);
      if (to !== undefined) pools.change(to, () => to.partitions.push([topicId, partition]));
      yield;
    }
    for (let round = 0; round < maxBalancingRounds && (yield* balanceLoads(loads, pools)); round++);
    const assigned = new IdMap<string, Map<string, Set<number>>>();
    for (const { member, partitions } of loads) {
      const assignment = new Map<string, Set<number>>();
      for (const [topicId, partition] of partitions) {
        getOrInsert(assignment, topicId, () => new Set()).add(partition);
        yield;
      }
      assigned.set(member.memberId, assignment);
    }
    return assigned;
  },
};

/**
 * Assigns to each member the partitions that it already owns, if it still subscribes to their topic.
 * @returns the partitions without an owner, sorted by topic
 */
function* keepCurrentPartitions(loads: readonly MemberLoad[], partitionsOf: (topicId: string) => number): Steps<[string, number][]> {
  const topicIds = new Set<string>();
  for (const subscription of new Set(loads.map(({ member }) => member.topicIds))) for (const topicId of subscription) topicIds.add(topicId);
  const taken = new Map(Array.from(topicIds, (topicId) => [topicId, new Set<number>()]));
  for (const { member, partitions } of loads) {
    for (const [topicId, partition] of eachPartition(member.previousAssignment)) {
      yield;
      const canKeep = member.topicIds.has(topicId) && partition < partitionsOf(topicId) && !taken.get(topicId)!.has(partition);
      if (!canKeep) continue;
      taken.get(topicId)!.add(partition);
      partitions.push([topicId, partition]);
    }
  }
  const unassigned: [string, number][] = [];
  for (const topicId of [...topicIds].sort()) {
    const owned = taken.get(topicId)!;
    const count = partitionsOf(topicId);
    for (let partition = 0; partition < count; partition++) if (!owned.has(partition)) unassigned.push([topicId, partition]);
  }
  return unassigned;
}

/**
 * Moves partitions to members that have at least two partitions fewer than the current owner. Every move makes the assignment more balanced.
 * @returns whether a partition was moved
 */
function* balanceLoads(loads: readonly MemberLoad[], pools: SubscriberPools): Steps<boolean> {
  let hasMoved = false;
  for (const from of [...loads].sort((a, b) => b.partitions.length - a.partitions.length)) {
    for (let index = from.partitions.length - 1; index >= 0; index--) {
      yield;
      const moved = from.partitions[index]!;
      const to = pools.leastLoaded(moved[0]);
      if (to === undefined || to.partitions.length + 1 >= from.partitions.length) continue;
      pools.change(from, () => from.partitions.splice(index, 1));
      pools.change(to, () => to.partitions.push(moved));
      hasMoved = true;
    }
  }
  return hasMoved;
}
