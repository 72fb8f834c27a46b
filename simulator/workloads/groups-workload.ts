import { GroupHistory } from '../checkers/group-history.ts';
import { HistoryClock } from '../checkers/history-clock.ts';
import { isCoordinator, watchCoordinator } from '../checkers/is-coordinator.ts';
import { OffsetHistory } from '../checkers/offset-history.ts';
import { RecordHistory } from '../checkers/record-history.ts';
import { partitionKeyOf } from '../checkers/transaction-history.ts';
import { CoordinatorClient, groupKeyType } from '../clients/coordinator-link.ts';
import { GroupAdmin } from '../clients/group-admin.ts';
import type { GroupTopic } from '../clients/group-member.ts';
import { GroupMemberLoop, type MemberProtocol } from '../clients/group-member-loop.ts';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { fetchCommittedOffsets } from '../clients/offset-reading.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import type { ClientPlan } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

const protocolsByClientKind = new Map<string, MemberProtocol>([
  ['eager-member', 'range'],
  ['cooperative-member', 'cooperative-sticky'],
  ['consumer-member', 'consumer'],
]);

/** Maximum time between two responses to a member of a stable group, in milliseconds. */
const maxResponseGapMs = 1000;

/** The groups workload: consumers with all group protocols read and commit, while members join, leave, crash and restart. */
export class GroupsWorkload implements RunningWorkload {
  readonly #context: WorkloadContext;
  readonly #clock = new HistoryClock();
  readonly #history: GroupHistory;
  readonly #offsets: OffsetHistory;
  readonly #records = new RecordHistory();
  readonly #verifier: SimulatedClient;
  readonly #memberLoops: { readonly group: string; readonly seat: GroupMemberLoop }[] = [];
  #topics: readonly GroupTopic[] = [];
  #membersStay = false;

  constructor(context: WorkloadContext) {
    this.#context = context;
    const mayExpire = 'offsets.retention.minutes' in context.plan.configuration.properties;
    this.#offsets = new OffsetHistory(this.#clock, { mayExpire });
    this.#history = new GroupHistory({
      clock: this.#clock,
      nowMs: () => context.cluster.world.nowMs,
      note: (what) => context.timeline.note(what),
      isCoordinator: (group, host) => isCoordinator(context.cluster, group, host),
      watchCoordinator: (group) => watchCoordinator(context.cluster, group),
      mayExpire,
    });
    this.#verifier = context.client('verifier', { staysToTheEnd: true });
  }

  get acknowledgedCount(): number {
    return this.#offsets.acknowledgedCount;
  }

  get readCount(): number {
    return this.#history.polledCount;
  }

  start(): readonly Promise<void>[] {
    const created = this.#createTopics();
    const { clients } = this.#context.plan.workload;
    return [created, ...clients.map((plan) => created.then(() => this.#runClient(plan, this.#context.client(plan.name))))];
  }

  faultsEnded(): void {
    this.#membersStay = true;
  }

  /** Waits until the groups are stable and their members own all partitions (G2). From then on, the groups must not rebalance (G5). */
  async waitUntilStable(): Promise<void> {
    await this.#context.waitForCondition(
      'G2',
      () => `groups are not stable: ${this.#findInstability()}`,
      () => this.#findInstability() === undefined,
    );
    // The sessions of crashed members have already expired, so nothing may cause a rebalance now.
    await this.#context.runForMs(1000);
    const instability = this.#findInstability();
    if (instability !== undefined) throw new Violation('G5', `a stable group rebalances again: ${instability}`);
  }

  async verifyResults(): Promise<void> {
    for (const group of this.#groups) {
      const link = new CoordinatorClient(this.#verifier, groupKeyType, group);
      for (const topic of this.#topics) await this.#verifyOffsets(group, topic, link);
    }
  }

  get #groups(): readonly string[] {
    return [...new Set(this.#context.plan.workload.clients.flatMap(({ group }) => group ?? []))];
  }

  async #createTopics(): Promise<void> {
    for (const plan of this.#context.plan.workload.topics) {
      const topicId = await createTopicWithRetries(this.#verifier, plan);
      this.#topics = [...this.#topics, { name: plan.name, topicId, partitions: plan.partitions }];
    }
  }

  #runClient({ kind, group, isStatic, name }: ClientPlan, client: SimulatedClient): Promise<void> {
    const protocol = protocolsByClientKind.get(kind);
    if (protocol !== undefined) {
      const others = this.#context.plan.workload.clients.filter((other) => other.group === group);
      const isMixed = new Set(others.map((other) => protocolsByClientKind.get(other.kind) === 'consumer')).size > 1;
      const options = {
        client,
        history: this.#history,
        offsets: this.#offsets,
        group: group!,
        instanceId: isStatic ? name : null,
        isMixed,
        topics: this.#topics,
      };
      const seat = new GroupMemberLoop(options, protocol, () => this.#membersStay);
      this.#memberLoops.push({ group: group!, seat });
      return seat.run();
    }
    if (kind === 'group-admin')
      return new GroupAdmin({ client, history: this.#history, offsets: this.#offsets, topics: this.#topics }).run(this.#groups);
    return new IdempotentProducer(client, this.#records, false).run(() => this.#topics.map((topic) => topic.name));
  }

  /** Describes why a group is not stable. Returns undefined if every partition has one owner and no member is rebalancing. */
  #findInstability(): string | undefined {
    const expected = this.#context.plan.workload.clients.filter(({ kind }) => protocolsByClientKind.has(kind)).length;
    if (this.#memberLoops.length < expected) return 'not all members have started';
    for (const [group, all] of Map.groupBy(this.#memberLoops, (one) => one.group)) {
      const owned = new Map<string, string>();
      for (const { seat } of all) {
        const { member } = seat;
        if (member === undefined || !member.isStable) return `${member?.incarnation.name ?? 'a member'} of ${group} is rebalancing`;
        // The coordinator may have removed the member, although the member has not yet received a response that says so.
        if (this.#history.nowMs - member.incarnation.lastResponseMs > maxResponseGapMs)
          return `${member.incarnation.name} of ${group} gets no responses`;
        for (const partitionKey of member.incarnation.owned.keys()) {
          const other = owned.get(partitionKey);
          if (other !== undefined) return `${partitionKey} has two owners in ${group}: ${other} and ${member.incarnation.name}`;
          owned.set(partitionKey, member.incarnation.name);
        }
      }
      const wanted = this.#topics.reduce((sum, { partitions }) => sum + partitions, 0);
      if (owned.size < wanted) return `${group} has owners for ${owned.size} of ${wanted} partitions`;
    }
    return undefined;
  }

  async #verifyOffsets(group: string, { name, topicId, partitions }: GroupTopic, link: CoordinatorClient): Promise<void> {
    const all = Array.from({ length: partitions }, (_, partition) => partition);
    let last: unknown;
    const attempt = async (): Promise<ReadonlyMap<number, bigint>> => {
      for (;;) {
        last = await fetchCommittedOffsets(link, this.#offsets, { group, topic: name, topicId, partitions: all });
        if (last instanceof Map) return last;
        await this.#verifier.pauseRandomly();
      }
    };
    const found = await this.#context.waitForPromise(attempt(), 'G8', () => `the offsets of ${group} in ${name} cannot be read: ${last}`);
    const { cluster } = this.#context;
    for (const [partition, committed] of found) {
      const { leader } = cluster.latestImage!.topics.byName(name)!.partitions[partition]!;
      const copy = cluster.broker(cluster.hostNameOf(leader)!)!.partitions.replica(name, partition)!;
      this.#history.checkFinalCommit(group, partitionKeyOf(topicId, partition), committed, copy.highWatermark);
    }
  }
}
