import { configResourceCodes } from '#metadata';
import { batchesIn } from '#protocol';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { HistoryClock } from '../checkers/history-clock.ts';
import { QueueHistory } from '../checkers/queue-history.ts';
import { RecordHistory } from '../checkers/record-history.ts';
import { CoordinatorClient, groupKeyType } from '../clients/coordinator-link.ts';
import type { GroupTopic } from '../clients/group-member.ts';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { queueOf, ShareMember } from '../clients/share-member.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import { deadLetterTopic } from '../plan/draw-coordinator-plan.ts';
import type { ClientPlan } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

/** Retry backoff of the second share group. The first group has none, as in Apache Kafka. */
const groupWithBackoff = 'queue-1';
const backoff = { initialMs: 200, maxMs: 700 };

/** The queues workload: members of share groups lock records, and accept, release, reject, renew or forget them. */
export class QueuesWorkload implements RunningWorkload {
  readonly #context: WorkloadContext;
  readonly #history: QueueHistory;
  readonly #verifier: SimulatedClient;
  readonly #lockMs: number;
  #topics: readonly GroupTopic[] = [];
  #hasDeadLetterTopic = false;
  #incarnations = 0;
  #isReliable = false;

  constructor(context: WorkloadContext) {
    this.#context = context;
    const { properties } = context.plan.configuration;
    this.#lockMs = Number(properties['group.share.record.lock.duration.ms']);
    this.#history = new QueueHistory(new HistoryClock(), Number(properties['group.share.delivery.count.limit']));
    this.#verifier = context.client('verifier', { staysToTheEnd: true });
  }

  get acknowledgedCount(): number {
    return this.#history.completedCount;
  }

  get readCount(): number {
    return this.#history.deliveredCount;
  }

  start(): readonly Promise<void>[] {
    const prepared = this.#prepare();
    const { clients } = this.#context.plan.workload;
    return [prepared, ...clients.map((plan) => prepared.then(() => this.#runClient(plan, this.#context.client(plan.name))))];
  }

  /** From now on, the members accept all records. */
  faultsEnded(): void {
    this.#isReliable = true;
  }

  waitUntilStable(): Promise<void> {
    return Promise.resolve();
  }

  /** Lets one last member accept the remaining records, and checks the final state of all records (Q5, Q6). */
  async verifyResults(): Promise<void> {
    for (const group of this.#groups) {
      let isOver = false;
      const running = this.#member(group, this.#verifier, () => isOver).run();
      let open = 'no offsets';
      const drain = async () => {
        while ((open = await this.#findOpenPartition(group)) !== '') await this.#verifier.pauseRandomly();
      };
      await this.#context.waitForPromise(Promise.race([drain(), running.then(drain)]), 'Q5', () => `${group} does not complete ${open}`);
      isOver = true;
      await this.#context.waitForPromise(running, 'L2', `the last member of ${group} does not stop`);
    }
    const letters = this.#hasDeadLetterTopic ? await this.#readDeadLetters() : undefined;
    for (const group of this.#groups)
      for (const topic of this.#topics)
        for (let partition = 0; partition < topic.partitions; partition++) {
          const queue = queueOf(group, { topic, partition });
          this.#history.checkFinal(queue, this.#endOf(topic, partition));
          if (letters !== undefined) this.#checkDeadLetters(queue, letters);
        }
  }

  get #groups(): readonly string[] {
    return [...new Set(this.#context.plan.workload.clients.flatMap(({ group }) => group ?? []))];
  }

  async #prepare(): Promise<void> {
    for (const plan of this.#context.plan.workload.topics) {
      const topicId = await createTopicWithRetries(this.#verifier, plan);
      if (plan.name === deadLetterTopic) this.#hasDeadLetterTopic = true;
      else this.#topics = [...this.#topics, { name: plan.name, topicId, partitions: plan.partitions }];
    }
    const configs = {
      'share.auto.offset.reset': 'earliest',
      ...(this.#hasDeadLetterTopic && {
        'errors.deadletterqueue.topic.name': deadLetterTopic,
        'errors.deadletterqueue.copy.record.enable': 'true',
      }),
    };
    const backoffConfigs = { 'share.retry.backoff.ms': String(backoff.initialMs), 'share.retry.backoff.max.ms': String(backoff.maxMs) };
    const resources = this.#groups.map((resourceName) => ({
      resourceType: configResourceCodes.group,
      resourceName,
      configs: Object.entries({ ...configs, ...(resourceName === groupWithBackoff && backoffConfigs) }).map(([name, value]) => ({
        name,
        configOperation: 0,
        value,
      })),
    }));
    for (;;) {
      const response = await this.#verifier.send(this.#verifier.chooseBroker(), incrementalAlterConfigs, {
        resources,
        validateOnly: false,
      });
      if (response?.responses.every(({ errorCode }) => errorCode === 'NONE')) break;
      await this.#verifier.pauseRandomly();
    }
    // Wait until all brokers have the setting. Without it, a group starts at the end of the topic.
    const isKnown = () =>
      this.#context.cluster.running.every(({ broker }) =>
        this.#groups.every((group) => broker.cluster.metadata.configs.of('group', group).has('share.auto.offset.reset')),
      );
    while (!isKnown()) await this.#verifier.pauseRandomly();
  }

  async #runClient({ kind, group }: ClientPlan, client: SimulatedClient): Promise<void> {
    if (kind === 'share-member') while (!client.isStopped) await this.#member(group!, client).run();
    else await new IdempotentProducer(client, new RecordHistory(), false).run(() => this.#topics.map(({ name }) => name));
  }

  #member(group: string, client: SimulatedClient, isOver?: () => boolean): ShareMember {
    const { cluster } = this.#context;
    return new ShareMember({
      client,
      history: this.#history,
      group,
      name: `${client.name}.${++this.#incarnations}`,
      topics: this.#topics,
      lockMs: this.#lockMs,
      backoff: group === groupWithBackoff ? backoff : undefined,
      nowMs: () => cluster.world.nowMs,
      isReliable: () => this.#isReliable,
      ...(isOver === undefined ? {} : { isOver }),
      leadershipOf: ({ name }, partition, host) => {
        const { leader, leaderEpoch } = cluster.latestImage?.topics.byName(name)?.partitions[partition] ?? {};
        const known = cluster.broker(host)?.partitions.replica(name, partition)?.leaderEpoch;
        if (leader !== cluster.nodeIdOf(host) || known !== leaderEpoch) return undefined;
        return `${host} ${cluster.members[leader - 1]!.incarnation} ${leaderEpoch}`;
      },
    });
  }

  /** Describes a partition whose records the group has not completed. Returns an empty string if there is none. */
  async #findOpenPartition(group: string): Promise<string> {
    const link = new CoordinatorClient(this.#verifier, groupKeyType, group);
    const topics = this.#topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: Array.from({ length: partitions }, (_, partition) => partition),
    }));
    const response = await link.send(
      describeShareGroupOffsets,
      { groups: [{ groupId: group, topics }] },
      ({ groups }) => groups[0]?.errorCode,
    );
    if (response === undefined || response === 'not-sent' || response.groups[0]?.errorCode !== 'NONE') return 'an unknown partition';
    for (const { topicName, partitions } of response.groups[0].topics)
      for (const { partitionIndex, startOffset } of partitions) {
        const end = this.#endOf(this.#topics.find(({ name }) => name === topicName)!, partitionIndex);
        if (startOffset > end)
          throw new Violation('Q5', `${group} starts at ${startOffset} in ${topicName}-${partitionIndex}, which ends at ${end}`);
        if (startOffset !== end) return `${topicName}-${partitionIndex}: it is at offset ${startOffset} of ${end}`;
      }
    return '';
  }

  #endOf({ name }: GroupTopic, partition: number): bigint {
    const { cluster } = this.#context;
    const { leader } = cluster.latestImage!.topics.byName(name)!.partitions[partition]!;
    return cluster.broker(cluster.hostNameOf(leader)!)!.partitions.replica(name, partition)!.highWatermark;
  }

  /** Checks that the dead-letter topic has all records that failed, and none that was accepted. */
  #checkDeadLetters(queue: string, letters: ReadonlySet<string>): void {
    const { failed, accepted } = this.#history.completedOffsets(queue);
    for (const offset of failed)
      if (!letters.has(`${queue}/${offset}`))
        throw new Violation('Q6', `offset ${offset} of ${queue} has failed, but is not in ${deadLetterTopic}`);
    for (const offset of accepted)
      if (letters.has(`${queue}/${offset}`))
        throw new Violation('Q6', `offset ${offset} of ${queue} was accepted, but is in ${deadLetterTopic}`);
  }

  /** Reads the origins of all dead letters. */
  async #readDeadLetters(): Promise<Set<string>> {
    const letters = new Set<string>();
    const { id: topicId, partitions } = this.#context.cluster.latestImage!.topics.byName(deadLetterTopic)!;
    for (const { partition } of partitions) {
      const end = this.#endOf({ name: deadLetterTopic, topicId, partitions: partitions.length }, partition);
      const read = async () => {
        for (let fetchOffset = 0n; fetchOffset < end;) {
          const leader = (await this.#verifier.findTopic(deadLetterTopic))?.partitions[partition]?.leader;
          const wanted = [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }];
          const response =
            leader &&
            (await this.#verifier.send(leader, fetch, {
              maxWaitMs: 0,
              minBytes: 1,
              maxBytes: 1 << 20,
              topics: [{ topicId, partitions: wanted }],
            }));
          for (const batch of batchesIn(response?.responses[0]?.partitions[0]?.records ?? Buffer.alloc(0))) {
            fetchOffset = batch.lastOffset + 1n;
            for (const { headers, value } of batch.records()) {
              const origin = Object.fromEntries(headers.map((header) => [header.key, header.value?.toString()]));
              if (value === null) throw new Violation('Q6', `a dead letter has no copy of its record: ${JSON.stringify(origin)}`);
              const {
                '__dlq.errors.group': group,
                '__dlq.errors.topic': topic,
                '__dlq.errors.partition': index,
                '__dlq.errors.offset': offset,
              } = origin;
              letters.add(`${group}/${topic}-${index}/${offset}`);
            }
          }
        }
      };
      await this.#context.waitForPromise(read(), 'L2', `${deadLetterTopic}-${partition} cannot be read`);
    }
    return letters;
  }
}
