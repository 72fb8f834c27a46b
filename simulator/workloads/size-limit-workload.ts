import { sleep } from '#platform';
import { buildRecordBatch } from '#protocol';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { SimulatedObjectServer } from '#simulated';
import { AllowedDeletionsChecker } from '../checkers/allowed-deletions.ts';
import { BucketAuditor } from '../checkers/bucket-auditor.ts';
import { CommittedLogs } from '../checkers/committed-logs.ts';
import { RestorePointChecker } from '../checkers/restore-points.ts';
import type { RunningCheckers } from '../checkers/running-checkers.ts';
import { TransactionHistory } from '../checkers/transaction-history.ts';
import { readShortenedLog } from '../clients/shortened-log-reader.ts';
import type { SimulatedClient, TopicMetadata } from '../clients/simulated-client.ts';
import { alterConfig, electPartitionLeaders, reassignPartition } from '../clients/topic-actions.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import { TransactionWriter } from '../clients/transaction-writer.ts';
import { TransactionalProducer } from '../clients/transactional-producer.ts';
import { sizeLimitDiskBytes, sizeLimitTopics, totalSizeConfig, totalSizes } from '../plan/draw-size-limit-plan.ts';
import type { AdminAction, ClientPlan, TopicPlan } from '../plan/plan.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

const transactionTimeoutMs = 1000;
const brokerResourceType = 4;
const configOperations = { set: 0, delete: 1 };

/** The size-limit workload: clients write more than log.retention.total.size allows, while an administrator changes limits and topics. */
export class SizeLimitWorkload implements RunningWorkload {
  readonly counts: Record<string, number> = {};
  readCount = 0;
  readonly #context: WorkloadContext;
  readonly #history = new TransactionHistory();
  readonly #committed: CommittedLogs;
  readonly #deletions: AllowedDeletionsChecker;
  readonly #admin: SimulatedClient;
  #keyedBatches = 0;

  constructor(
    context: WorkloadContext,
    checkers: RunningCheckers,
    bucket: { server: SimulatedObjectServer; key: Buffer | undefined } | undefined,
  ) {
    const { cluster, plan } = context;
    const { world } = cluster;
    for (const name of cluster.names) world.node(name).disk.setCapacity(sizeLimitDiskBytes);
    this.#context = context;
    this.#admin = context.client('admin');
    this.#committed = new CommittedLogs(() => world.nowMs);
    const auditor = bucket && this.#auditBucket(bucket);
    this.#deletions = new AllowedDeletionsChecker({
      brokers: plan.topology.brokers,
      committed: checkers.committed,
      uploadedEnd: auditor && ((log) => auditor.uploadedEndOf(log)),
      count: (what) => this.#count(what),
    });
    // A wrong deletion can break other invariants too, so let its cause be reported first.
    checkers.observers.unshift(this.#deletions);
    checkers.observers.push(this.#committed);
  }

  get acknowledgedCount(): number {
    return this.#history.acknowledgedCount + this.#keyedBatches;
  }

  start(): readonly Promise<void>[] {
    const { topics, clients } = this.#context.plan.workload;
    const created = Promise.all(topics.map((topic) => createTopicWithRetries(this.#admin, topic)));
    return [created.then(() => this.#administer()), ...clients.map((plan) => created.then(() => this.#runClient(plan)))];
  }

  faultsEnded(): void {
    // After the faults, clients would only make the run longer, unless the faults have left them no time to write.
    this.#context.cluster.world.after(300, () => (this.#keyedBatches < 100 ? this.faultsEnded() : this.#context.stopClients()));
  }

  waitUntilStable(): Promise<void> {
    return Promise.resolve();
  }

  async verifyResults(): Promise<void> {
    const { cluster } = this.#context;
    if (this.#deletions.hasDeleted) this.counts['runs in which a limit has deleted records'] = 1;
    for (const log of this.#committed.logs.values()) {
      if (log.topic.startsWith('__')) continue;
      for (const nodeId of cluster.latestImage!.topics.byId(log.topicId)!.partitions[log.partition]!.replicas) {
        const replica = cluster.addresses[nodeId - 1]!;
        const read = async () => {
          while ((await readShortenedLog(this.#admin, replica, log, this.#isCompacted(log.topic))) === undefined)
            await this.#admin.pauseRandomly();
        };
        await this.#context.waitForPromise(read(), 'L2', `${log.topic}-${log.partition} cannot be read on ${replica.host}`);
      }
    }
  }

  wasCompacted(topicId: string): boolean {
    return this.#isCompacted(this.#context.cluster.latestImage!.topics.byId(topicId)!.name);
  }

  #isCompacted(topic: string): boolean {
    const planned = this.#context.plan.workload.topics.find(({ name }) => name === topic);
    return planned === undefined || (planned.configs['cleanup.policy']?.includes('compact') ?? false);
  }

  #auditBucket({ server, key }: { server: SimulatedObjectServer; key: Buffer | undefined }): BucketAuditor {
    const { cluster, timeline } = this.#context;
    const { world } = cluster;
    const count = (what: string) => what.includes('points') && this.#count(what);
    const points = new RestorePointChecker({
      committed: this.#committed,
      history: this.#history,
      steps: [],
      wallStartMs: this.#admin.clock.now() - world.nowMs,
      isCompacted: (topic) => this.#isCompacted(topic),
      mayBeDeleted: () => false,
      count,
    });
    const { platform } = world.node('auditor');
    return new BucketAuditor({
      cluster,
      server,
      key,
      platform,
      points,
      deletedBefore: () => 0n,
      note: (what) => timeline.note(what),
      count,
    });
  }

  async #runClient({ kind, name }: ClientPlan): Promise<void> {
    const { topics } = this.#context.plan.workload;
    const client = this.#context.client(name);
    if (kind === 'keyed-producer') return void (await Promise.all(topics.map((topic) => this.#produce(client, topic))));
    if (kind === 'log-start-reader') return this.#readReplicas(client);
    const version = kind === 'transactional-v1' ? 1 : 2;
    const producer = new TransactionalProducer({
      client,
      history: this.#history,
      transactionalId: name,
      version,
      timeoutMs: transactionTimeoutMs,
    });
    return new TransactionWriter(client, producer, transactionTimeoutMs * 1.5).run(topics.slice(0, 1));
  }

  /** Writes without retries. The timeout is short, so that a leader collects uncommitted segments while a follower is away. */
  async #produce(client: SimulatedClient, { name, partitions }: TopicPlan): Promise<void> {
    const { random, clock } = client;
    const { busy, otherBusy, quiet } = sizeLimitTopics;
    const [bytes, pauseMs] = name === busy ? [5000, 80] : name === otherBusy ? [3000, 200] : [name === quiet ? 1 : 1500, 400];
    let found: TopicMetadata | undefined;
    for (let count = 0; !client.isStopped; count++) {
      await sleep(clock, random.below(pauseMs));
      found ??= await client.findTopic(name);
      const index = random.below(partitions);
      const leader = found?.partitions[index]?.leader;
      if (found === undefined || leader === undefined) {
        found = undefined;
        continue;
      }
      const record = {
        key: Buffer.from(`key-${(count >> 1) + random.below(3)}`),
        value: Buffer.from(`${count}:`.padEnd(random.below(bytes), 'x')),
      };
      const partitionData = [{ index, records: buildRecordBatch({ records: [record], timestamp: clock.now() }) }];
      const request = { transactionalId: null, acks: -1, timeoutMs: 50, topicData: [{ topicId: found.topicId, partitionData }] };
      const response = await client.send(leader, produce, request, { channel: name, timeoutMs: 500 });
      const errorCode = response?.responses[0]?.partitionResponses[0]?.errorCode;
      if (errorCode === 'NONE') this.#keyedBatches++;
      else if (errorCode !== 'REQUEST_TIMED_OUT') found = undefined;
    }
  }

  async #readReplicas(client: SimulatedClient): Promise<void> {
    while (!client.isStopped) {
      await client.pauseRandomly();
      const logs = [...this.#committed.logs.values()].filter(({ topic }) => !this.#isCompacted(topic));
      if (logs.length > 0) this.readCount += (await readShortenedLog(client, client.chooseBroker(), client.chooseOne(logs))) ?? 0;
    }
  }

  /** Runs each kind of action in a loop of its own, so that a request to a dead broker does not delay the others. */
  async #administer(): Promise<void> {
    const repeat = async (action: AdminAction) => {
      const client = this.#context.client(action);
      for (;;) {
        await sleep(client.clock, client.random.below(1200));
        if (client.isStopped) return;
        await this.#act(client, action);
      }
    };
    await Promise.all(this.#context.plan.workload.acts.map(repeat));
  }

  async #act(client: SimulatedClient, action: AdminAction): Promise<void> {
    const { plan, cluster } = this.#context;
    const topic = client.chooseOne([plan.workload.topics[0]!, client.chooseOne(plan.workload.topics)]);
    switch (action) {
      case 'reassign':
        return reassignPartition(client, topic, cluster.names.length);
      case 'elect-preferred':
        return electPartitionLeaders(client, topic.name, 0);
      case 'alter-retention':
        return alterConfig(client, sizeLimitTopics.changing, 'retention.ms', client.chooseOne(['-1', '3600000']));
      // With this policy, only its name protects an internal topic.
      case 'alter-cleanup-policy':
        return alterConfig(client, '__transaction_state', 'cleanup.policy', 'compact,delete');
      default:
        return this.#alterTotalSize(client);
    }
  }

  /** Sets or deletes the limit of one broker, or the default of the cluster. */
  async #alterTotalSize(client: SimulatedClient): Promise<void> {
    const broker = client.chooseBroker();
    const resourceName = client.chooseOne(['', String(this.#context.cluster.nodeIdOf(broker.host))]);
    const value = client.random.below(3) === 0 ? null : client.chooseOne(totalSizes);
    const configs = [{ name: totalSizeConfig, configOperation: value === null ? configOperations.delete : configOperations.set, value }];
    const response = await client.send(broker, incrementalAlterConfigs, {
      resources: [{ resourceType: brokerResourceType, resourceName, configs }],
      validateOnly: false,
    });
    if (response?.responses[0]?.errorCode !== 'NONE') return;
    this.#context.timeline.note(`the limit of ${resourceName === '' ? 'the cluster' : broker.host} is now ${value ?? 'not set'}`);
    this.#count(`changes of the limit of ${resourceName === '' ? 'the cluster' : 'one broker'}`);
  }

  #count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }
}
