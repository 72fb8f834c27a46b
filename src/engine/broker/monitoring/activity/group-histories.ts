import { nameOf } from '#client/metadata.ts';
import type { Clock } from '#platform';
import type { ThrottledConsumer } from '#protocol/extensions/broker-report.ts';
import type { GroupHistory, PartitionFacts } from '#protocol/extensions/group-history.ts';
import { BoundedMap, IdMap, idKey } from '#util';
import { type Interval, nextFacts, type PartitionSample } from './partition-facts.ts';
import { Series } from './series.ts';

/** One hour of lag samples for this many groups takes 1.5 MB. */
export const maxGroupsWithHistory = 1_000;
/** Rebalances within this time count as one, because members that start together each cause a rebalance. */
const minRebalanceGapMs = 5_000;
const maxRebalances = 30;
const maxRebalanceAgeMs = 15 * 60_000;
/**
 * A consumer that commits without joining its group counts as active for this long after its last commit. Flink, for example, commits at
 * each checkpoint.
 */
const readerTimeoutMs = 3 * 60_000;
/** Maximum age of a history copied from another coordinator. It must cover an election and the loading of the groups. */
const maxCopyAgeMs = 2 * 60_000;

type Membership = Pick<GroupHistory, 'awaitedMembers' | 'subscriptions'>;

/** The state of a group at the time of a sample. */
export interface GroupSample extends Partial<Membership> {
  readonly groupId: string;
  /** The client id of each member. */
  readonly clientIds: readonly string[];
  readonly partitions: readonly PartitionSample[];
}

interface TrackedGroup {
  readonly lags: Series;
  partitions: readonly PartitionFacts[];
  membership: Membership;
  hadMembers: boolean;
  readWithoutMembersAt: number;
  throttles: GroupHistory['throttles'];
}

interface Rebalances {
  generation: number;
  members: number;
  mostMembers: number;
  times: number[];
  lastRestartAt: number;
  /** Number of rebalances and restarts since the last sample. */
  unsampled: { rebalances: number; restarts: number };
}

/**
 * In-memory history of the last hour for the groups that this broker coordinates. Also holds copies of the latest lag state of groups on
 * other coordinators. With these copies, the lag state survives a coordinator failover.
 */
export class GroupHistories {
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** The time of each sample. Every group gets a value at each of these times, so the newest values of all groups line up. */
  readonly #times = new Series('double');
  #groups = new IdMap<string, TrackedGroup>();
  readonly #rebalances = new BoundedMap<unknown, Rebalances>(maxGroupsWithHistory);
  readonly #copies = new Map<number, { readonly at: number; readonly groups: IdMap<string, GroupHistory> }>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** @param members the number of members after the rebalance */
  addRebalance(groupId: string, generation: number, members: number): void {
    const known = this.#rebalancesOf(groupId);
    if (known.generation === generation) return;
    const now = this.#clock.monotonic();
    if (now - (known.times.at(-1) ?? now) > maxRebalanceAgeMs) known.mostMembers = known.members;
    // Count the rebalance as a consumer restart, unless the group has lost members or has more members than ever before.
    if (members > 0 && members >= known.members && members <= known.mostMembers && now - known.lastRestartAt >= minRebalanceGapMs) {
      known.lastRestartAt = now;
      known.unsampled.restarts++;
    }
    known.unsampled.rebalances++;
    if (members > 0 && (known.times.length === 0 || now - known.times.at(-1)! >= minRebalanceGapMs))
      known.times = [...known.times, now].slice(-maxRebalances);
    Object.assign(known, { generation, members, mostMembers: Math.max(known.mostMembers, members) });
  }

  /**
   * Adds a sample to the history of each group in `samples`, and deletes the histories of all other groups.
   * @param groupsWithWorkers ids of the share groups that have a share session on a broker
   */
  addSamples(samples: readonly GroupSample[], throttled: readonly ThrottledConsumer[], groupsWithWorkers: readonly string[] = []): void {
    const now = this.#clock.monotonic();
    const elapsedMs = now - (this.#times.newest(1)[0] ?? now);
    this.#times.add(now);
    const throttlesByClient = new Map(throttled.map((throttle) => [throttle.clientId, throttle]));
    const withWorkers = new Set(groupsWithWorkers.map(idKey));
    const groups = new IdMap<string, TrackedGroup>();
    for (const sample of samples) {
      const tracked = this.#groups.get(sample.groupId);
      const copy = tracked === undefined ? this.#copyOf(sample.groupId) : undefined;
      const group = tracked ?? this.#start(sample, copy?.history);
      const known = this.#rebalances.get(idKey(sample.groupId));
      addSample(group, sample, now, { elapsedMs: copy?.ageMs ?? elapsedMs, rebalances: 0, restarts: 0, ...known?.unsampled });
      if (known !== undefined) known.unsampled = { rebalances: 0, restarts: 0 };
      if (!group.hadMembers && withWorkers.has(idKey(sample.groupId))) group.readWithoutMembersAt = now;
      group.throttles = [...new Set(sample.clientIds.flatMap((clientId) => throttlesByClient.get(clientId) ?? []))];
      groups.set(sample.groupId, group);
    }
    this.#groups = groups;
  }

  /** Stores copies of the group histories of another broker. They replace the previous copies from that broker. */
  storeCopies(brokerId: number, histories: readonly GroupHistory[]): void {
    const groups = new IdMap<string, GroupHistory>();
    for (const history of histories) groups.set(history.groupId, history);
    const at = this.#clock.monotonic();
    for (const [id, copies] of this.#copies) if (at - copies.at > maxCopyAgeMs) this.#copies.delete(id);
    this.#copies.set(brokerId, { at, groups });
  }

  /**
   * Ids of the groups whose past matters for the lag diagnosis: records are waiting, or the group has lately rebalanced more than once.
   * Other brokers copy the histories of these groups, to continue the diagnosis after a coordinator failover.
   */
  groupsToCopy(): string[] {
    return [...this.#groups]
      .filter(
        ([groupId, { partitions }]) => partitions.some(({ waitingMs }) => waitingMs >= 0) || this.#recentRebalances(groupId).length > 1,
      )
      .map(([groupId]) => groupId);
  }

  partitionsOf(groupId: string): readonly PartitionFacts[] {
    return (this.#groups.get(groupId) ?? this.#copyOf(groupId)?.history)?.partitions ?? [];
  }

  /** The topics whose names appear in the history of a group. */
  topicsOf(groupId: string): Set<string> {
    return new Set(this.partitionsOf(groupId).map(({ topic }) => topic));
  }

  describe(groupId: string, maxSamples: number): GroupHistory | undefined {
    const group = this.#groups.get(groupId);
    if (group === undefined) return this.#copyOf(groupId)?.history;
    const now = this.#clock.monotonic();
    const ageOf = (time: number) => Math.min(Math.round(now - time), 2 ** 31 - 1);
    const lags = group.lags.newest(maxSamples);
    const samples = this.#times.newest(lags.length).map((time, index) => ({ ageMs: ageOf(time), lag: lags[index]! }));
    return {
      groupId,
      samples: samples.filter(({ lag }) => !Number.isNaN(lag)),
      sampleAgeMs: ageOf(this.#times.newest(1)[0]!),
      ...group.membership,
      readsWithoutMembers: now - group.readWithoutMembersAt < readerTimeoutMs,
      rebalanceAgesMs: this.#recentRebalances(groupId).map(ageOf),
      throttles: group.throttles,
      partitions: group.partitions.map((facts) => ({ ...facts, lags: facts.lags.slice(-Math.max(1, maxSamples)) })),
    };
  }

  #recentRebalances(groupId: string): number[] {
    const now = this.#clock.monotonic();
    return (this.#rebalances.get(idKey(groupId))?.times ?? []).filter((time) => now - time < maxRebalanceAgeMs);
  }

  #rebalancesOf(groupId: string): Rebalances {
    const known = this.#rebalances.get(idKey(groupId)) ?? {
      ...{ generation: -1, members: 0, mostMembers: 0, times: [], lastRestartAt: Number.NEGATIVE_INFINITY },
      unsampled: { rebalances: 0, restarts: 0 },
    };
    this.#rebalances.set(idKey(groupId), known);
    return known;
  }

  #copyOf(groupId: string): { readonly history: GroupHistory; readonly ageMs: number } | undefined {
    const [newest] = [...this.#copies.values()].filter(({ groups }) => groups.has(groupId)).sort((a, b) => b.at - a.at);
    const ageMs = Math.round(this.#clock.monotonic() - (newest?.at ?? 0));
    if (newest === undefined || ageMs > maxCopyAgeMs) return undefined;
    const history = newest.groups.get(groupId)!;
    const rebalanceAgesMs = history.rebalanceAgesMs.map((age) => age + ageMs);
    return { history: { ...history, sampleAgeMs: history.sampleAgeMs + ageMs, rebalanceAgesMs }, ageMs };
  }

  #start({ groupId, clientIds }: GroupSample, copy: GroupHistory | undefined): TrackedGroup {
    const now = this.#clock.monotonic();
    if (copy?.rebalanceAgesMs.length) {
      const known = this.#rebalancesOf(groupId);
      const earlier = copy.rebalanceAgesMs.map((ageMs) => now - ageMs).filter((time) => time < (known.times[0] ?? now) - minRebalanceGapMs);
      known.times = [...earlier, ...known.times].slice(-maxRebalances);
    }
    return {
      lags: new Series(),
      partitions: copy?.partitions ?? [],
      membership: { awaitedMembers: [], subscriptions: [] },
      hadMembers: clientIds.length > 0 || copy !== undefined,
      readWithoutMembersAt: copy?.readsWithoutMembers ? now : Number.NEGATIVE_INFINITY,
      throttles: [],
    };
  }
}

function addSample(
  group: TrackedGroup,
  { clientIds, partitions, awaitedMembers = [], subscriptions = [] }: GroupSample,
  now: number,
  interval: Interval,
): void {
  const hasMembers = clientIds.length > 0;
  const before = new Map(group.partitions.map((facts) => [nameOf(facts), facts]));
  group.partitions = partitions.map((sample) => nextFacts(before.get(nameOf(sample.measured)), sample, interval));
  const committed = group.partitions.filter(({ isCommitted }) => isCommitted);
  const hasAdvanced = committed.some((facts) => facts.offset > (before.get(nameOf(facts))?.offset ?? facts.offset));
  // Detect offset commits by a client that is not a group member. Skip the check after a rebalance, because a member may have joined,
  // committed and left since the last sample.
  if (hasAdvanced && !hasMembers && !group.hadMembers && interval.rebalances === 0) group.readWithoutMembersAt = now;
  if (hasMembers) group.readWithoutMembersAt = Number.NEGATIVE_INFINITY;
  group.lags.add(committed.length === 0 ? Number.NaN : committed.reduce((sum, { lags }) => sum + lags.at(-1)!, 0));
  group.membership = { awaitedMembers, subscriptions };
  group.hadMembers = hasMembers;
}
