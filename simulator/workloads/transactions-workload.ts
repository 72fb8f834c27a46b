import { checkExactlyOnceCopies } from '../checkers/exactly-once-copies.ts';
import { GroupHistory } from '../checkers/group-history.ts';
import { isCoordinator, watchCoordinator } from '../checkers/is-coordinator.ts';
import { findOpenTransaction } from '../checkers/open-transactions.ts';
import type { OffsetAndValue } from '../checkers/record-history.ts';
import { TransactionHistory } from '../checkers/transaction-history.ts';
import { ClassicMember } from '../clients/classic-member.ts';
import { IsolationLevelReader } from '../clients/committed-reader.ts';
import { ConsumerMember } from '../clients/consumer-member.ts';
import { CoordinatorClient, groupKeyType } from '../clients/coordinator-link.ts';
import { TransactionalCopier } from '../clients/copier.ts';
import { ConsumerGroupCopier } from '../clients/group-copier.ts';
import { type GroupMember, sessionTimeoutMs } from '../clients/group-member.ts';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { fetchCommittedOffsets } from '../clients/offset-reading.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import { TransactionAdmin } from '../clients/transaction-admin.ts';
import { TransactionVerifier } from '../clients/transaction-verifier.ts';
import { fenceOtherProducer, offsetsGroupOf, TransactionWriter } from '../clients/transaction-writer.ts';
import { TransactionalProducer } from '../clients/transactional-producer.ts';
import { copiesTopic } from '../plan/draw-coordinator-plan.ts';
import type { ClientPlan } from '../plan/plan.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

const transactionTimeoutMs = 1500;
/**
 * The transaction timeout of copiers that are consumer group members. It is longer than the session timeout, so that the group can remove a
 * copier while the copier's transaction is still open (KIP-447).
 */
const groupCopierTransactionTimeoutMs = sessionTimeoutMs * 3;
const copiersGroup = 'copiers';

/**
 * The transactions workload: producers write and copy records in transactions and fence each other, and consumers read with both isolation
 * levels.
 */
export class TransactionsWorkload implements RunningWorkload {
  readonly #context: WorkloadContext;
  readonly #history = new TransactionHistory();
  readonly #groups: GroupHistory;
  readonly #verifier: SimulatedClient;

  constructor(context: WorkloadContext) {
    this.#context = context;
    this.#groups = new GroupHistory({
      clock: this.#history.clock,
      nowMs: () => context.cluster.world.nowMs,
      note: (what) => context.timeline.note(what),
      isCoordinator: (group, host) => isCoordinator(context.cluster, group, host),
      watchCoordinator: (group) => watchCoordinator(context.cluster, group),
    });
    this.#verifier = context.client('verifier', { staysToTheEnd: true });
  }

  get acknowledgedCount(): number {
    return this.#history.acknowledgedCount;
  }

  get readCount(): number {
    return this.#history.readCount;
  }

  start(): readonly Promise<void>[] {
    const created = this.#createTopics();
    const { clients } = this.#context.plan.workload;
    return [created, ...clients.map((plan) => created.then(() => this.#runClient(plan, this.#context.client(plan.name))))];
  }

  faultsEnded(): void {}

  waitUntilStable(): Promise<void> {
    return Promise.resolve();
  }

  get #copiers(): readonly ClientPlan[] {
    return this.#context.plan.workload.clients.filter(({ kind }) => kind === 'copier-v1' || kind === 'copier-v2');
  }

  async verifyResults(): Promise<void> {
    await this.#context.waitForCondition(
      'T7',
      () => `a transaction does not end: ${findOpenTransaction(this.#context.cluster)}`,
      () => findOpenTransaction(this.#context.cluster) === undefined,
    );
    const visible = new Map<string, OffsetAndValue[]>();
    for (const { name, partitions } of this.#context.plan.workload.topics)
      for (let partition = 0; partition < partitions; partition++)
        visible.set(`${name}-${partition}`, await this.#verifyPartition(name, partition));
    this.#history.checkFinal(new Set([...visible.values()].flat().map(({ value }) => value)));
    await this.#verifyOffsets(visible);
  }

  /** Checks the offsets that transactions have committed, and that every record below them was copied exactly once. */
  async #verifyOffsets(visible: ReadonlyMap<string, readonly OffsetAndValue[]>): Promise<void> {
    const { clients, topics } = this.#context.plan.workload;
    const input = topics[0]!;
    for (const { kind, name } of clients)
      if (kind === 'transactional-v1' || kind === 'transactional-v2') await this.#fetchCommittedOffset(offsetsGroupOf(name), input.name, 0);
    if (this.#copiers.length === 0) return;
    for (let partition = 0; partition < input.partitions; partition++) {
      const committed = await this.#fetchCommittedOffset(copiersGroup, input.name, partition);
      const copies = visible.get(`${copiesTopic}-${partition}`)!.map(({ value }) => value);
      checkExactlyOnceCopies(`${copiesTopic}-${partition}`, partition, visible.get(`${input.name}-${partition}`)!, copies, committed);
    }
  }

  #fetchCommittedOffset(group: string, topic: string, partition: number): Promise<bigint> {
    const topicId = this.#context.cluster.latestImage!.topics.byName(topic)!.id;
    const link = new CoordinatorClient(this.#verifier, groupKeyType, group);
    let last: unknown;
    const attempt = async (): Promise<bigint> => {
      for (;;) {
        last = await fetchCommittedOffsets(link, this.#history.offsets, { group, topic, topicId, partitions: [partition] });
        if (last instanceof Map) return last.get(partition) as bigint;
        await this.#verifier.pauseRandomly();
      }
    };
    return this.#context.waitForPromise(attempt(), 'T7', () => `the offset of ${group} in ${topic}-${partition} cannot be read: ${last}`);
  }

  async #createTopics(): Promise<void> {
    for (const topic of this.#context.plan.workload.topics) await createTopicWithRetries(this.#verifier, topic);
  }

  #runClient(plan: ClientPlan, client: SimulatedClient): Promise<void> {
    const { kind, name, of } = plan;
    // The topic with the copies must contain nothing else, so other producers do not write to it.
    const topics = this.#context.plan.workload.topics.filter((topic) => topic.name !== copiesTopic);
    const names = this.#context.plan.workload.topics.map((topic) => topic.name);
    const producerOf = (transactionalId: string, version: 1 | 2, openForMs = transactionTimeoutMs) =>
      new TransactionalProducer({ client, history: this.#history, transactionalId, version, timeoutMs: openForMs });
    switch (kind) {
      case 'transactional-v1':
      case 'transactional-v2':
        return new TransactionWriter(client, producerOf(name, kind === 'transactional-v1' ? 1 : 2), transactionTimeoutMs * 2).run(topics);
      case 'usurper':
        return fenceOtherProducer(client, producerOf(of ?? name, 2), topics);
      case 'committed-reader':
        return new IsolationLevelReader(client, this.#history, 'read_committed').run(names);
      case 'uncommitted-reader':
        return new IsolationLevelReader(client, this.#history, 'read_uncommitted').run(names);
      case 'copier-v1':
      case 'copier-v2': {
        if (plan.protocol !== undefined)
          return this.#createGroupCopier(
            plan.protocol,
            client,
            producerOf(name, kind === 'copier-v1' ? 1 : 2, groupCopierTransactionTimeoutMs),
          ).run();
        const copiers = this.#copiers.map((copier) => copier.name);
        const { partitions } = topics[0]!;
        const own = Array.from({ length: partitions }, (_, index) => index).filter((index) => copiers[index % copiers.length] === name);
        const producer = producerOf(name, kind === 'copier-v1' ? 1 : 2);
        const copied = { from: topics[0]!.name, to: copiesTopic, partitions };
        return new TransactionalCopier({ client, history: this.#history, producer, topics: copied, group: copiersGroup, own }).run();
      }
      case 'transaction-admin':
        return new TransactionAdmin(client).run(
          names,
          this.#context.plan.workload.clients.map((other) => other.name),
        );
      case 'idempotent':
        return new IdempotentProducer(client, this.#history.nonTransactionalWrites, false).run(() => topics.map((topic) => topic.name));
      default:
        return Promise.resolve();
    }
  }

  #createGroupCopier(
    protocol: NonNullable<ClientPlan['protocol']>,
    client: SimulatedClient,
    producer: TransactionalProducer,
  ): ConsumerGroupCopier {
    const input = this.#context.plan.workload.topics[0]!;
    const topicId = this.#context.cluster.latestImage!.topics.byName(input.name)!.id;
    const options = {
      client,
      history: this.#groups,
      offsets: this.#history.offsets,
      group: copiersGroup,
      instanceId: null,
      isMixed: false,
      topics: [{ name: input.name, topicId, partitions: input.partitions }],
      isolation: 'read_committed',
    } as const;
    const newMember = (incarnation: string): GroupMember =>
      protocol === 'consumer'
        ? new ConsumerMember({ ...options, name: incarnation })
        : new ClassicMember({ ...options, name: incarnation, protocol });
    return new ConsumerGroupCopier({ client, history: this.#history, producer, to: copiesTopic, group: copiersGroup, newMember });
  }

  #verifyPartition(topic: string, partition: number): Promise<OffsetAndValue[]> {
    const { id } = this.#context.cluster.latestImage!.topics.byName(topic)!;
    const verifier = new TransactionVerifier(this.#verifier, this.#history);
    const read = verifier.verifyPartition(topic, id, partition);
    return this.#context.waitForPromise(read, 'L2', () => `${topic}-${partition} cannot be read: ${verifier.lastReadFailure}`);
  }
}
