import { Violation } from '../violation.ts';
import type { HistoryClock } from './history-clock.ts';
import type { Commit } from './offset-history.ts';

/** One run of a consumer group member, from its start until it stops, with the state that the member itself knows. */
export interface MemberIncarnation {
  readonly group: string;
  readonly name: string;
  /** Set for static members only. */
  readonly instanceId: string | null;
  /** True if some members of the member's group use the classic protocol and others the consumer protocol. */
  readonly isMixed: boolean;
  readonly sessionTimeoutMs: number;
  /** Virtual time at which the member sent its last successful request. */
  lastResponseMs: number;
  /** The partitions that the member believes it owns, and the logical time of each assignment. */
  readonly owned: Map<string, number>;
  /** Logical time by which another static member with the same instance id had certainly replaced this member, if known. */
  replacedAt: number | undefined;
  /** True after the member has left the group in a clean shutdown. */
  hasLeft: boolean;
}

/**
 * Checks the partition assignments and offset commits of consumer groups (G1, G5, G6, G9, G10). In each generation or epoch, a partition
 * has only one owner. Another member may get the partition only after the owner has revoked it, or after the owner's session has expired. A
 * member must not commit offsets of a partition that it has lost. The coordinator must not remove active members.
 */
export class GroupHistory {
  readonly #clock: HistoryClock;
  readonly #nowMs: () => number;
  readonly #note: (what: string) => void;
  readonly #mayExpire: boolean;
  readonly #isCoordinator: (group: string, host: string) => boolean;
  readonly #watchCoordinator: (group: string) => () => boolean;
  /** The successful responses that may still keep each member's session alive. */
  readonly #responses = new WeakMap<MemberIncarnation, readonly { readonly sentMs: number; readonly isOverruled: () => boolean }[]>();
  /** The assignment of each member, by group and generation. */
  readonly #generations = new Map<string, Map<MemberIncarnation, ReadonlySet<string>>>();
  /**
   * The assignments that group leaders sent, by group and generation. If the coordinator crashes before it has stored an assignment, the
   * group leader may send another assignment for the same generation.
   */
  readonly #leaderAssignments = new Map<string, ReadonlyMap<string, ReadonlySet<string>>[]>();
  /** The number of DeleteGroups requests without a final result, by group. */
  readonly #pendingDeletions = new Map<string, number>();
  readonly #owners = new Map<string, Set<MemberIncarnation>>();
  readonly #lastAssigned = new Map<string, { readonly to: MemberIncarnation; readonly at: number }>();
  readonly #polled = new Map<string, Set<bigint>>();
  readonly #instances = new Map<string, MemberIncarnation>();
  assignedCount = 0;
  polledCount = 0;

  /**
   * @param options.mayExpire true if empty groups may expire
   * @param options.isCoordinator returns true if the host is currently the group's coordinator, according to the newest metadata
   * @param options.watchCoordinator returns a function that tells whether the group's present coordinator was overruled since
   */
  constructor(options: {
    clock: HistoryClock;
    nowMs: () => number;
    note: (what: string) => void;
    mayExpire?: boolean;
    isCoordinator?: (group: string, host: string) => boolean;
    watchCoordinator?: (group: string) => () => boolean;
  }) {
    this.#mayExpire = options.mayExpire ?? false;
    this.#isCoordinator = options.isCoordinator ?? (() => true);
    this.#watchCoordinator = options.watchCoordinator ?? (() => () => false);
    this.#clock = options.clock;
    this.#nowMs = options.nowMs;
    this.#note = options.note;
  }

  get nowMs(): number {
    return this.#nowMs();
  }

  tick(): number {
    return this.#clock.tick();
  }

  addMember(member: Pick<MemberIncarnation, 'group' | 'name' | 'instanceId' | 'isMixed' | 'sessionTimeoutMs'>): MemberIncarnation {
    return {
      ...member,
      lastResponseMs: Number.NEGATIVE_INFINITY,
      owned: new Map(),
      replacedAt: undefined,
      hasLeft: false,
    };
  }

  /**
   * Call this when a member has received a successful response. Responses from a former coordinator are ignored, because it may not know
   * yet that another broker has replaced it.
   * @param sentMs the virtual time at which the request was sent
   * @param sentAt the logical time of the request
   */
  recordResponse(member: MemberIncarnation, sentMs: number, sentAt: number, host: string | undefined): void {
    if (host !== undefined && !this.#isCoordinator(member.group, host)) return;
    if (member.replacedAt !== undefined && member.replacedAt < sentAt)
      throw new Violation(
        'G6',
        `static member ${member.name} (${member.instanceId}) of ${member.group} gets a successful response, although another member has replaced it`,
      );
    if (sentMs > member.lastResponseMs) member.lastResponseMs = sentMs;
    const responses = [...(this.#responses.get(member) ?? []), { sentMs, isOverruled: this.#watchCoordinator(member.group) }];
    this.#responses.set(
      member,
      responses.filter((response) => this.#nowMs() - response.sentMs < member.sessionTimeoutMs),
    );
  }

  /**
   * True if no coordinator may have ended the member's session. The responses of an overruled coordinator do not count: they left no record,
   * and an earlier coordinator may have removed the member before.
   */
  #hasSession(member: MemberIncarnation): boolean {
    const responses = this.#responses.get(member) ?? [];
    return responses.some(({ sentMs, isOverruled }) => this.#nowMs() - sentMs < member.sessionTimeoutMs && !isOverruled());
  }

  /**
   * Call this when a coordinator has accepted a static member. This also fences the previous member with the same instance id. Like {@link
   * recordResponse}, this method ignores responses from a former coordinator.
   */
  recordJoin(member: MemberIncarnation, host: string | undefined): void {
    if (member.instanceId === null || (host !== undefined && !this.#isCoordinator(member.group, host))) return;
    const key = `${member.group}/${member.instanceId}`;
    const before = this.#instances.get(key);
    if (before === member) return;
    if (before !== undefined) {
      before.replacedAt = this.#clock.tick();
      this.recordRevocation(before);
    }
    member.replacedAt = undefined;
    this.#instances.set(key, member);
  }

  /** Stores the assignment that a group leader sends for all members of its generation. */
  recordLeaderAssignment(group: string, generation: number, plan: ReadonlyMap<string, ReadonlySet<string>>): void {
    const key = `${group}/${generation}`;
    this.#leaderAssignments.set(key, [...(this.#leaderAssignments.get(key) ?? []), plan]);
  }

  /**
   * Checks and stores the assignment that a member with the classic protocol has received.
   * @param memberId the member's key in the leader's assignment: its instance id for a static member, otherwise its member id
   */
  recordClassicAssignment(member: MemberIncarnation, generation: number, partitionKeys: ReadonlySet<string>, memberId: string): void {
    if (!this.#mayHaveResetEpochs(member)) this.#checkLeaderAssignment(member, generation, partitionKeys, memberId);
    this.recordAssignment(member, generation, partitionKeys);
  }

  #checkLeaderAssignment(member: MemberIncarnation, generation: number, partitionKeys: ReadonlySet<string>, memberId: string): void {
    const key = `${member.group}/${generation}`;
    const plans = this.#leaderAssignments.get(key) ?? [];
    if (plans.length > 0 && !plans.some((plan) => same(plan.get(memberId) ?? new Set(), partitionKeys)))
      throw new Violation(
        'G1',
        `${member.name} of ${member.group} is assigned ${list(partitionKeys)} in generation ${generation}, but the group leader sent another assignment`,
      );
    const known = this.#generations.get(key)?.get(member);
    if (known !== undefined && !same(known, partitionKeys))
      throw new Violation(
        'G1',
        `${member.name} of ${member.group} is assigned ${list(partitionKeys)} in generation ${generation}, but was assigned ${list(known)} before`,
      );
  }

  /** Call this when a member has received its complete assignment for a generation or epoch. */
  recordAssignment(member: MemberIncarnation, epoch: number, partitionKeys: ReadonlySet<string>): void {
    this.assignedCount++;
    this.#note(`${member.name} of ${member.group} owns ${list(partitionKeys)} in epoch ${epoch}`);
    const key = `${member.group}/${epoch}`;
    let generation = this.#generations.get(key);
    if (generation === undefined) this.#generations.set(key, (generation = new Map()));
    for (const [other, theirs] of this.#mayHaveResetEpochs(member) ? [] : generation) {
      if (other === member || (other.instanceId !== null && other.instanceId === member.instanceId)) continue;
      const shared = [...partitionKeys].find((partitionKey) => theirs.has(partitionKey));
      if (shared !== undefined)
        throw new Violation('G1', `${shared} has two owners in ${member.group}: ${other.name} and ${member.name}, both in epoch ${epoch}`);
    }
    generation.set(member, partitionKeys);
    for (const partitionKey of partitionKeys) if (!member.owned.has(partitionKey)) this.#addOwner(member, partitionKey);
  }

  /** Call this before a DeleteGroups request is sent. After the deletion, a new group with the same name starts at generation 0 again. */
  recordDeletionRequest(group: string): void {
    this.#pendingDeletions.set(group, (this.#pendingDeletions.get(group) ?? 0) + 1);
  }

  /** Call this when the final result of a DeleteGroups request is known. */
  recordDeletionResult(group: string, isDeleted: boolean): void {
    if (isDeleted) this.#note(`${group} is deleted`);
    const others = this.#pendingDeletions.get(group)! - 1;
    if (others > 0) this.#pendingDeletions.set(group, others);
    else this.#pendingDeletions.delete(group);
    if (!isDeleted) return;
    for (const known of [this.#generations, this.#leaderAssignments])
      for (const key of [...known.keys()]) if (key.startsWith(`${group}/`)) known.delete(key);
  }

  /** Call this when a member revokes some or all of its partitions. */
  recordRevocation(member: MemberIncarnation, partitionKeys: readonly string[] = [...member.owned.keys()]): void {
    if (partitionKeys.length > 0) this.#note(`${member.name} of ${member.group} revokes ${list(new Set(partitionKeys))}`);
    for (const partitionKey of partitionKeys) {
      member.owned.delete(partitionKey);
      this.#owners.get(`${member.group}/${partitionKey}`)?.delete(member);
    }
  }

  /** Call this when a member has left the group in a clean shutdown. */
  recordLeave(member: MemberIncarnation): void {
    this.#note(`${member.name} of ${member.group} has left`);
    member.hasLeft = true;
    this.recordRevocation(member);
  }

  /**
   * Returns true if the member has owned the partition since the logical time `since`, and its session has not expired. In this case, the
   * group's committed offset for the partition must not expire (G7).
   */
  isActiveOwner(member: MemberIncarnation, partitionKey: string, since: number): boolean {
    return member.owned.get(partitionKey) === since && this.#hasSession(member);
  }

  /** Checks an UNKNOWN_MEMBER_ID response: only members that left, were replaced or expired may receive it (G5). */
  checkUnknownMember(member: MemberIncarnation): void {
    this.#note(`${member.name} of ${member.group} is unknown to the coordinator`);
    if (member.replacedAt === undefined && !member.hasLeft && this.#hasSession(member))
      throw new Violation(
        'G5',
        `${member.name} is unknown in ${member.group} ${Math.round(this.#nowMs() - member.lastResponseMs)} ms after its last successful request`,
      );
  }

  /**
   * Checks an acknowledged offset commit: the member must have owned the partition when it sent the commit (G1).
   * @param since the logical time at which the partition was assigned to the member
   */
  checkCommit(member: MemberIncarnation, partitionKey: string, commit: Commit, since: number): void {
    const last = this.#lastAssigned.get(`${member.group}/${partitionKey}`);
    if (last !== undefined && last.to !== member && last.at > since && last.at < commit.sentAt)
      throw new Violation(
        'G1',
        `${member.name} has committed ${commit.offset} in ${partitionKey} of ${member.group} after the partition moved to ${last.to.name}`,
      );
  }

  /**
   * Checks an offset commit that failed with STALE_MEMBER_EPOCH. The coordinator may return this error only if the member has lost one of
   * the partitions in the commit (G10).
   * @param rejected the partitions of the commit
   * @param kept the member's partitions in the newer epoch
   */
  checkStaleCommit(member: MemberIncarnation, rejected: readonly string[], kept: ReadonlySet<string>): void {
    if (rejected.length > 0 && rejected.every((partitionKey) => kept.has(partitionKey)))
      throw new Violation(
        'G10',
        `${member.name} cannot commit ${list(new Set(rejected))} of ${member.group}, although it never lost these partitions`,
      );
  }

  recordPoll(group: string, partitionKey: string, offsets: readonly bigint[]): void {
    const key = `${group}/${partitionKey}`;
    let polled = this.#polled.get(key);
    if (polled === undefined) this.#polled.set(key, (polled = new Set()));
    for (const offset of offsets) polled.add(offset);
    this.polledCount += offsets.length;
  }

  /**
   * Checks a group's committed offset at the end of the run. The offset must not be above the log end offset (G4). Members of the group
   * must have received every record below the offset (G9).
   */
  checkFinalCommit(group: string, partitionKey: string, committed: bigint, end: bigint): void {
    if (committed > end) throw new Violation('G4', `${group} has committed ${committed} in ${partitionKey}, but the log ends at ${end}`);
    const polled = this.#polled.get(`${group}/${partitionKey}`);
    for (let offset = 0n; offset < committed; offset++)
      if (!polled?.has(offset))
        throw new Violation(
          'G9',
          `${group} has committed ${committed} in ${partitionKey}, but no member received the record at offset ${offset}`,
        );
  }

  /**
   * True if the group's epochs may have started from 0 again: the group was deleted, expired, or changed its protocol while it was empty.
   */
  #mayHaveResetEpochs({ group, isMixed }: MemberIncarnation): boolean {
    return this.#mayExpire || isMixed || this.#pendingDeletions.has(group);
  }

  #addOwner(member: MemberIncarnation, partitionKey: string): void {
    const key = `${member.group}/${partitionKey}`;
    let owners = this.#owners.get(key);
    if (owners === undefined) this.#owners.set(key, (owners = new Set()));
    const nowMs = this.#nowMs();
    for (const other of owners) {
      const isStatic = other.instanceId !== null && other.instanceId === member.instanceId;
      if (other !== member && !isStatic && this.#hasSession(other))
        throw new Violation(
          'G1',
          `${member.name} is assigned ${partitionKey} in ${member.group}, but ${other.name} owns it and was active ${Math.round(nowMs - other.lastResponseMs)} ms ago`,
        );
    }
    owners.clear();
    owners.add(member);
    const at = this.#clock.tick();
    this.#lastAssigned.set(key, { to: member, at });
    member.owned.set(partitionKey, at);
  }
}

function same(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  return one.size === other.size && [...one].every((partitionKey) => other.has(partitionKey));
}

function list(partitionKeys: ReadonlySet<string>): string {
  return `[${[...partitionKeys].join(' ')}]`;
}
