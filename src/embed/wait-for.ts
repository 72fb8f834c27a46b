import { describeGroup, describeGroupWithLag, nameOf, readMetadata } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { checkMethods } from './arguments/check-methods.ts';
import { waitMethods } from './arguments/methods.ts';
import type { DirectCluster } from './direct-cluster.ts';
import { type RecordsOptions, readRecords } from './read-records.ts';
import type { ReadRecord } from './record.ts';
import { type GroupWaitOptions, type LagWaitOptions, type LeaderWaitOptions, type WaitOptions, waitUntil } from './wait-until.ts';

/** Waits for conditions in tests. If a wait times out, the error describes the last state. */
export class WaitFor {
  static {
    checkMethods(WaitFor.prototype, waitMethods);
  }

  readonly #cluster: DirectCluster;

  /** @internal */
  constructor(cluster: DirectCluster) {
    this.#cluster = cluster;
  }

  /** Same as {@link KafkaCluster.records}. */
  records(topic: string, options: RecordsOptions = {}): Promise<ReadRecord[]> {
    return readRecords(this.#cluster, topic, options);
  }

  /**
   * Waits until a group is 'stable' (it has members, and their assignment is complete) or 'empty' (it has no members). A group that does
   * not exist is neither stable nor empty.
   * @returns the members of the group
   */
  group(
    groupId: string,
    state: 'stable' | 'empty',
    options: GroupWaitOptions = {},
  ): Promise<readonly { readonly clientId: string; readonly memberId: string }[]> {
    const { members: memberCount } = options;
    const what = `group ${groupId} ${state}${memberCount === undefined ? '' : ` with ${memberCount} members`}`;
    return this.#until(what, options, async () => {
      const group = await describeGroup(this.#cluster, groupId);
      const matches = group.state.toLowerCase() === state && (memberCount === undefined || group.members.length === memberCount);
      if (matches) return { found: group.members };
      return `state ${group.state}, members: ${joinOrNone(group.members.map(({ clientId, partitions }) => `${clientId} with ${joinOrNone((partitions ?? []).map(nameOf))}`))}`;
    });
  }

  /** Waits until the group's lag is at most `lag` in each partition. */
  lag(groupId: string, lag: number, options: LagWaitOptions = {}): Promise<void> {
    return this.#until(`lag ${lag} of group ${groupId}`, options, async () => {
      const { offsets } = await describeGroupWithLag(this.#cluster, groupId);
      const groupOffsets = offsets.filter(({ topic }) => options.topic === undefined || topic === options.topic);
      if (groupOffsets.length === 0) return 'no committed offsets';
      // A partition without records has no lag, even without a committed offset.
      const isBehind = groupOffsets.some(({ currentOffset, logEndOffset, lag: partitionLag }) =>
        currentOffset === null ? logEndOffset !== 0n : partitionLag === null || partitionLag > BigInt(lag),
      );
      if (!isBehind) return { found: undefined };
      return joinOrNone(
        groupOffsets.map(
          (position) => `${nameOf(position)} at ${position.currentOffset ?? 'no offset'} of ${position.logEndOffset ?? 'unknown'}`,
        ),
      );
    });
  }

  /** Waits until a partition has a leader and every running broker knows the leader. @returns the leader's id */
  leader(topic: string, options: LeaderWaitOptions = {}): Promise<number> {
    const { partition = 0, broker, not } = options;
    const condition = broker !== undefined ? `broker ${broker}` : not !== undefined ? `a broker other than ${not}` : 'a leader';
    return this.#until(`${condition} as leader of ${topic}-${partition}`, options, async () => {
      const views = this.#cluster.reachableBrokers.map(({ id, cluster }) => ({
        id,
        leader: cluster?.metadata.topics.byName(topic)?.partitions[partition]?.leader,
      }));
      const [first] = views;
      if (first === undefined) return 'no broker is running';
      const leaders = new Set(views.map(({ leader }) => leader));
      const hasLeader = leaders.size === 1 && first.leader !== undefined && first.leader >= 0 && this.#cluster.isReachable(first.leader);
      if (hasLeader && (broker === undefined || first.leader === broker) && first.leader !== not) return { found: first.leader! };
      const { topics } = await readMetadata(this.#cluster, [topic]);
      if (!topics.has(topic)) return `topic ${topic} does not exist`;
      return joinOrNone(
        views.map(({ id, leader }) => `broker ${id} sees ${leader === undefined || leader < 0 ? 'no leader' : `broker ${leader}`}`),
      );
    });
  }

  #until<T>(what: string, options: WaitOptions, check: () => Promise<{ readonly found: T } | string>): Promise<T> {
    return waitUntil(
      this.#cluster.clock,
      what,
      async () => {
        try {
          return await check();
        } catch (error) {
          // The broker may not be ready yet. Retry until the timeout.
          if (error instanceof KafkaError || error instanceof NetworkError) return error.message;
          throw error;
        }
      },
      options,
    );
  }
}

function joinOrNone(items: readonly string[]): string {
  return items.length === 0 ? 'none' : items.join(', ');
}
