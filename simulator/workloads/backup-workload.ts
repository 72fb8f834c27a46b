import { Bucket, RestoreSource } from '#bucket';
import { sleep } from '#platform';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import type { SimulatedObjectServer } from '#simulated';
import { BucketAuditor } from '../checkers/bucket-auditor.ts';
import { CommittedLogs } from '../checkers/committed-logs.ts';
import { type CopyStep, RestorePointChecker } from '../checkers/restore-points.ts';
import { checkRestoredCluster } from '../checkers/restored-cluster.ts';
import type { RunningCheckers } from '../checkers/running-checkers.ts';
import { partitionKeyOf, TransactionHistory } from '../checkers/transaction-history.ts';
import { CoordinatorClient, groupKeyType } from '../clients/coordinator-link.ts';
import { TransactionalCopier } from '../clients/copier.ts';
import { produceKeyedRecords } from '../clients/keyed-producer.ts';
import { fetchCommittedOffsets } from '../clients/offset-reading.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { readTieredPartition } from '../clients/tiered-reader.ts';
import { createTopicWithRetries, deleteTopicWithRetries } from '../clients/topic-requests.ts';
import { TransactionWriter } from '../clients/transaction-writer.ts';
import { TransactionalProducer } from '../clients/transactional-producer.ts';
import { backupTopics } from '../plan/draw-backup-plan.ts';
import type { ClientPlan, TopicPlan } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

const transactionTimeoutMs = 1000;
const cleanupTimeoutMs = 30_000;

/** The backup workload: clients write, copy and delete records, and every restore point in the bucket is checked. */
export class BackupWorkload implements RunningWorkload {
  readonly counts: Record<string, number> = {};
  readCount = 0;
  readonly #context: WorkloadContext;
  readonly #server: SimulatedObjectServer;
  readonly #key: Buffer | undefined;
  readonly #history = new TransactionHistory();
  readonly #committed: CommittedLogs;
  readonly #admin: SimulatedClient;
  readonly #steps: readonly CopyStep[];
  readonly #points: RestorePointChecker;
  readonly #auditor: BucketAuditor;
  readonly #deletedTopicIds = new Set<string>();
  readonly #deletedBefore = new Map<string, bigint>();
  #keyedBatches = 0;
  /** The bucket as it was when the faults ended. */
  #objectsToRestore: Map<string, Buffer> | undefined;
  /** The newest entry when the faults ended. Undefined after its objects were cleaned up. */
  #lastFaultySequence: number | undefined;

  constructor(
    context: WorkloadContext,
    checkers: RunningCheckers,
    { server, key }: { server: SimulatedObjectServer; key: Buffer | undefined },
  ) {
    const { world } = context.cluster;
    const { chain, compacted } = backupTopics;
    const committed = new CommittedLogs(() => world.nowMs);
    this.#committed = committed;
    checkers.observers.push(committed);
    this.#context = context;
    this.#server = server;
    this.#key = key;
    this.#admin = context.client('admin');
    this.#steps = chain
      .slice(1)
      .map((to, index) => ({ group: `copiers of ${chain[index]}`, from: chain[index]!, to }))
      .filter(({ from, to }) => this.#findTopics(from, to).length === 2);
    const count = (what: string) => this.#count(what);
    this.#points = new RestorePointChecker({
      committed,
      history: this.#history,
      steps: this.#steps,
      wallStartMs: this.#admin.clock.now() - world.nowMs,
      isCompacted: (topic) => topic === compacted || topic.startsWith('__'),
      mayBeDeleted: (topicId) => this.#deletedTopicIds.has(topicId),
      count,
    });
    this.#auditor = new BucketAuditor({
      cluster: context.cluster,
      server,
      key,
      platform: world.node('auditor').platform,
      points: this.#points,
      deletedBefore: (partitionKey) => this.#deletedBefore.get(partitionKey) ?? 0n,
      note: (what) => context.timeline.note(what),
      count,
    });
  }

  get acknowledgedCount(): number {
    return this.#history.acknowledgedCount + this.#keyedBatches;
  }

  start(): readonly Promise<void>[] {
    const { topics, clients, acts } = this.#context.plan.workload;
    const created = Promise.all(topics.map((topic) => createTopicWithRetries(this.#admin, topic)));
    const loops = [
      ...clients.map((plan) => () => this.#runClient(plan)),
      ...(acts.includes('delete-records') ? this.#steps.slice(0, 1) : []).map((step) => () => this.#deleteCopiedRecords(step)),
      ...(acts.includes('create-again') ? this.#findTopics(backupTopics.temporary) : []).map((topic) => () => this.#recreate(topic)),
    ];
    return loops.map((loop) => created.then(loop));
  }

  faultsEnded(): void {
    this.#lastFaultySequence = this.#auditor.catalog?.sequence ?? 0;
    const hasPoint = this.#points.sequences.length > 0;
    if (this.#context.plan.workload.endsWithRestore && hasPoint) this.#objectsToRestore = new Map(this.#server.store.objects);
    this.#stopClientsSoon();
  }

  waitUntilStable(): Promise<void> {
    return this.#waitForNewPoint();
  }

  async verifyResults(): Promise<void> {
    await this.#waitForNewPoint();
    await this.#context.waitForPromise(this.#auditor.checkRetainedPoints(), 'B6', 'the restore points cannot be read');
    const read = async () => {
      while (!(await this.#readTieredTopic(this.#admin))) await this.#admin.pauseRandomly();
    };
    await this.#context.waitForPromise(read(), 'L2', 'the tiered topic cannot be read');
    await this.#restoreCluster();
    const sequence = this.#lastFaultySequence;
    this.#lastFaultySequence = undefined;
    for (let waitedMs = 0; sequence !== undefined; waitedMs += 250) {
      const name = this.#auditor.findUnneededObject(sequence);
      if (name === undefined) return;
      if (waitedMs > cleanupTimeoutMs) throw new Violation('B9', `nothing needs ${name}, but it stays in the bucket`);
      await this.#context.runForMs(250);
    }
  }

  wasCompacted(): boolean {
    return true;
  }

  async #restoreCluster(): Promise<void> {
    const objects = this.#objectsToRestore;
    if (objects === undefined) return;
    this.#objectsToRestore = undefined;
    const { chain, ledger, tiered } = backupTopics;
    const checked = checkRestoredCluster(this.#context.cluster.world, { objects, key: this.#key }, [...chain, ledger, tiered]);
    await this.#context.waitForPromise(checked, 'B1', 'the restored cluster does not serve its records');
    this.#count('clusters restored and started');
  }

  /** After the faults, clients would only make the run longer, unless the faults have left them no time to write. */
  #stopClientsSoon(): void {
    this.#context.cluster.world.after(300, () => (this.acknowledgedCount < 50 ? this.#stopClientsSoon() : this.#context.stopClients()));
  }

  #waitForNewPoint(): Promise<void> {
    const nowMs = this.#admin.clock.now();
    const describe = () => this.#context.cluster.running.flatMap(({ broker }) => broker.backup.status?.problem ?? []).join('; ');
    return this.#context.waitForCondition(
      'B9',
      () => `there is no new restore point: ${describe()}`,
      () => (this.#auditor.catalog?.head?.latestPoint.timeMs ?? 0) > nowMs,
    );
  }

  async #runClient({ kind, name }: ClientPlan): Promise<void> {
    const { chain, ledger, compacted, expiring, tiered, temporary } = backupTopics;
    const history = this.#history;
    const client = this.#context.client(name);
    const version = kind.endsWith('v1') ? 1 : 2;
    const producerOf = (transactionalId: string) =>
      new TransactionalProducer({ client, history, transactionalId, version, timeoutMs: transactionTimeoutMs });
    const copy = ({ group, from, to }: CopyStep) => {
      const { partitions } = this.#findTopics(from)[0]!;
      const own = Array.from({ length: partitions }, (_, index) => index);
      return new TransactionalCopier({
        client,
        history,
        producer: producerOf(`copier-of-${from}`),
        topics: { from, to, partitions },
        group,
        own,
      }).run();
    };
    switch (kind) {
      case 'transactional-v1':
      case 'transactional-v2':
        return new TransactionWriter(client, producerOf(name), transactionTimeoutMs * 1.5).run(this.#findTopics(chain[0], ledger));
      case 'copier-v1':
      case 'copier-v2':
        return void (await Promise.all(this.#steps.map(copy)));
      case 'keyed-producer': {
        const topics = this.#findTopics(compacted, expiring, tiered, temporary).map((topic) => topic.name);
        return produceKeyedRecords(client, topics, () => this.#keyedBatches++);
      }
      case 'log-start-reader':
        while (!client.isStopped) {
          await this.#readTieredTopic(client);
          await sleep(client.clock, client.random.below(1000));
        }
        return;
      case 'restorer':
        return this.#restoreSlowly(client);
      default:
        throw new Error(`the backup workload has no client of kind ${kind}`);
    }
  }

  /** @returns whether the client has read the whole topic */
  async #readTieredTopic(client: SimulatedClient): Promise<boolean> {
    const [topic] = this.#findTopics(backupTopics.tiered);
    if (topic === undefined) return true;
    const { cluster } = this.#context;
    return readTieredPartition(client, topic, this.#committed, (host, { baseOffset, records }) => {
      this.readCount += records.length;
      const localStart = cluster.broker(host)?.partitions.replica(topic.name, 0)?.log.logStartOffset ?? 0n;
      if (baseOffset < localStart) this.#count('batches that consumers read from the bucket');
    });
  }

  /** Reads restore points while the cluster merges and deletes objects. A point often expires meanwhile, and only the lease keeps it. */
  async #restoreSlowly(client: SimulatedClient): Promise<void> {
    const { name, clock, random, platform } = client;
    // A lost response would leave a lease that lasts longer than the run.
    this.#server.reliableHosts.add(name);
    const bucket = new Bucket({ store: this.#server.connect(name), key: this.#key }, platform);
    while (!client.isStopped) {
      await sleep(clock, 300 + random.below(1000));
      if (this.#points.sequences.length === 0) continue;
      const source = await RestoreSource.open(bucket, { takesLease: true });
      const { oldest, latest } = source.range!;
      await sleep(clock, random.below(1000));
      const point = await source.findPoint({ sequence: client.chooseOne([oldest, oldest, latest]).sequence }).catch((error: Error) => {
        throw new Violation('B6', `a restore with a lease fails: ${error.message}`);
      });
      await this.#points.check(point);
      const hasExpired = point.sequence < this.#auditor.catalog!.head!.oldestSequence;
      this.#count(hasExpired ? 'slow restores of a point that expired meanwhile' : 'slow restores of a retained point');
      await source.close();
    }
  }

  /** Deletes the input that is copied, as Kafka Streams does in its repartition topics. */
  async #deleteCopiedRecords({ group, from: topic }: CopyStep): Promise<void> {
    const client = this.#admin;
    const link = new CoordinatorClient(client, groupKeyType, group);
    while (!client.isStopped) {
      await sleep(client.clock, client.random.below(1000));
      const found = await client.findTopic(topic);
      const partition = client.random.below(found?.partitions.length ?? 1);
      const leader = found?.partitions[partition]?.leader;
      if (found === undefined || leader === undefined) continue;
      const offsets = await fetchCommittedOffsets(link, this.#history.offsets, {
        group,
        topic,
        topicId: found.topicId,
        partitions: [partition],
      });
      const offset: bigint = offsets instanceof Map ? offsets.get(partition) : -1n;
      if (offset <= 0n) continue;
      this.#deletedBefore.set(partitionKeyOf(found.topicId, partition), offset);
      await client.send(leader, deleteRecords, {
        topics: [{ name: topic, partitions: [{ partitionIndex: partition, offset }] }],
        timeoutMs: 1000,
      });
    }
  }

  async #recreate(topic: TopicPlan): Promise<void> {
    const client = this.#admin;
    while (!client.isStopped) {
      await sleep(client.clock, 500 + client.random.below(2000));
      const found = await client.findTopic(topic.name);
      if (found === undefined || client.isStopped) continue;
      this.#deletedTopicIds.add(found.topicId);
      await deleteTopicWithRetries(client, topic.name, found.topicId);
      await createTopicWithRetries(client, topic);
      this.#count('topics deleted and created again');
    }
  }

  #findTopics(...names: string[]): TopicPlan[] {
    return this.#context.plan.workload.topics.filter(({ name }) => names.includes(name));
  }

  #count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }
}
