import { getOrInsert } from '#util';
import type { AssignorMember } from './assignor.ts';

/** Members with the same subscription, grouped by their number of partitions. */
class Pool {
  readonly #byLoad: (Set<MemberLoad> | undefined)[] = [];
  /** Lower bound for the number of partitions of each member. The actual minimum may be higher. */
  #lowest = 0;

  add(member: MemberLoad): void {
    const load = member.partitions.length;
    const members = (this.#byLoad[load] ??= new Set());
    members.add(member);
    if (load < this.#lowest) this.#lowest = load;
  }

  remove(member: MemberLoad): void {
    this.#byLoad[member.partitions.length]!.delete(member);
  }

  /** The member with the fewest partitions. The pool must not be empty. */
  get leastLoaded(): MemberLoad {
    while (!this.#byLoad[this.#lowest]?.size) this.#lowest++;
    return this.#byLoad[this.#lowest]!.values().next().value!;
  }
}

/**
 * Finds the member with the fewest partitions among the subscribers of a topic. The search time depends on the number of different
 * subscriptions, not on the number of members. Subscriptions count as equal only if they are the same `Set` object.
 */
export class SubscriberPools {
  readonly #bySubscription = new Map<ReadonlySet<string>, Pool>();
  readonly #byTopic = new Map<string, Pool[]>();

  constructor(members: readonly MemberLoad[]) {
    for (const member of members) {
      const { topicIds } = member.member;
      let pool = this.#bySubscription.get(topicIds);
      if (pool === undefined) {
        pool = new Pool();
        this.#bySubscription.set(topicIds, pool);
        for (const topicId of topicIds) getOrInsert(this.#byTopic, topicId, () => []).push(pool);
      }
      pool.add(member);
    }
  }

  leastLoaded(topicId: string): MemberLoad | undefined {
    let least: MemberLoad | undefined;
    for (const pool of this.#byTopic.get(topicId) ?? []) {
      const candidate = pool.leastLoaded;
      if (least === undefined || candidate.partitions.length < least.partitions.length) least = candidate;
    }
    return least;
  }

  /** Calls `change`, which adds or removes partitions of the member. Then updates the member's position in its pool. */
  change(member: MemberLoad, change: () => unknown): void {
    const pool = this.#bySubscription.get(member.member.topicIds)!;
    pool.remove(member);
    change();
    pool.add(member);
  }
}

/** A member and its partitions in the new assignment. */
export interface MemberLoad {
  readonly member: AssignorMember;
  readonly partitions: [string, number][];
}
