import { describeGroup, listReachableGroups, nameOf, readMetadata } from '#client';
import { KafkaError } from '#protocol';
import { shortText } from '#util';
import { checkMethods } from '../arguments/check-methods.ts';
import type { DirectCluster } from '../brokers/direct-cluster.ts';
import { type ClientActivity, maxDoubtMs } from '../faults/client-activity.ts';
import { explainLag, findObstacle, isIdle } from '../operations/groups/group-progress.ts';
import { type RecordsOptions, readRecords } from '../operations/records/read-records.ts';
import {
  type GroupWaitOptions,
  type LagWaitOptions,
  type LeaderWaitOptions,
  retryUntil,
  type WaitOptions,
} from '../operations/waits/wait-until.ts';
import type { ReadRecord } from '../record.ts';
import { waitMethods } from './definitions.ts';

/** Waits for conditions in tests. If a wait times out, the error describes the last state. */
export class WaitFor {
  static {
    checkMethods(WaitFor.prototype, waitMethods, (waitFor) => waitFor.#cluster);
  }

  readonly #cluster: DirectCluster;
  readonly #clients: ClientActivity;

  /** @internal */
  constructor(cluster: DirectCluster, clients: ClientActivity) {
    this.#clients = clients;
    this.#cluster = cluster;
  }

  /** Same as {@link KafkaCluster.records}. */
  records(topic: string, options: RecordsOptions = {}): Promise<ReadRecord[]> {
    return readRecords(this.#cluster, topic, options, this.#cluster.run);
  }

  /**
   * Waits until a group is 'stable' or 'empty' (it has no members). 'stable' means that the members are fetching from all partitions that
   * they have not paused. So the group receives the next record, even if it starts at the latest offset. A group that does not exist is
   * neither stable nor empty.
   * @returns the members of the group
   */
  group(
    groupId: string,
    state: 'stable' | 'empty',
    options: GroupWaitOptions = {},
  ): Promise<readonly { readonly clientId: string; readonly memberId: string }[]> {
    const { members: memberCount } = options;
    const what = `group ${groupId} ${state}${memberCount === undefined ? '' : ` with ${memberCount} members`}`;
    const { clock } = this.#cluster;
    let doubtedSince: number | undefined;
    return this.#untilGroup(what, options, async () => {
      const since = doubtedSince ?? clock.monotonic();
      doubtedSince = undefined;
      const group = await describeGroup(this.#cluster, groupId).catch(this.#addOtherGroups);
      const matches = group.state.toLowerCase() === state && (memberCount === undefined || group.members.length === memberCount);
      if (!matches)
        return `state ${group.state}, members: ${joinOrNone(group.members.map(({ clientId, partitions }) => `${clientId} with ${joinOrNone((partitions ?? []).map(nameOf))}`))}`;
      if (options.mayBeIdle && isIdle(this.#cluster, group)) return { found: group.members };
      const obstacle = state === 'stable' ? await findObstacle(this.#cluster, this.#clients, group) : undefined;
      if (obstacle?.isCertain) return obstacle.reason;
      doubtedSince = since;
      return obstacle === undefined || clock.monotonic() - since >= maxDoubtMs ? { found: group.members } : obstacle.reason;
    });
  }

  /**
   * Waits until the group's lag is at most `lag` in each partition of its topics. A lag of 0 means that the group has committed all records
   * of these topics.
   */
  lag(groupId: string, lag: number, options: LagWaitOptions = {}): Promise<void> {
    return this.#untilGroup(`lag ${lag} of group ${groupId}`, options, async () => {
      return (await explainLag(this.#cluster, groupId, BigInt(lag), options.topic).catch(this.#addOtherGroups)) ?? { found: undefined };
    });
  }

  /** Waits until a partition has a leader and every running broker knows the leader. @returns the leader's id */
  leader(topic: string, options: LeaderWaitOptions = {}): Promise<number> {
    const { partition = 0, broker, not } = options;
    for (const [name, id] of Object.entries({ broker, not })) this.#cluster.checkBrokerId(name, id);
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

  /**
   * Lists the existing groups in a GROUP_ID_NOT_FOUND error. The list helps because frameworks such as NestJS change the application's
   * group id.
   */
  readonly #addOtherGroups = async (error: unknown): Promise<never> => {
    if (!(error instanceof KafkaError) || error.errorName !== 'GROUP_ID_NOT_FOUND') throw error;
    const others = (await listReachableGroups(this.#cluster)).map(({ groupId }) => groupId);
    throw others.length === 0 ? error : new KafkaError(error.errorName, `${error.message}, only ${shortText(others.join(', '))}`);
  };

  /** Asks only while a broker is reachable, because the retries of a request would outlast a short timeout. */
  #untilGroup<T>(what: string, options: WaitOptions, check: () => Promise<{ readonly found: T } | string>): Promise<T> {
    return this.#until(what, options, () => {
      this.#cluster.anyReachableBroker();
      return check();
    });
  }

  #until<T>(what: string, options: WaitOptions, check: () => Promise<{ readonly found: T } | string>): Promise<T> {
    return retryUntil(this.#cluster.clock, what, check, options, this.#cluster.run);
  }
}

function joinOrNone(items: readonly string[]): string {
  return items.length === 0 ? 'none' : items.join(', ');
}
