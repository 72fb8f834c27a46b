import type { MetadataImage } from '#metadata';
import { zeroUuid } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import type { AdminAction, TopicPlan, Workload } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { SimulatedClient } from './simulated-client.ts';
import { type AdministeredTopic, topicActions } from './topic-actions.ts';

interface TrackedTopic extends AdministeredTopic {
  readonly plan: TopicPlan;
  created: 'unknown' | 'yes';
  deleted: 'no' | 'unknown' | 'yes';
  topicId: string | undefined;
  /** The number of CreateTopics requests without a response. Such a request may still arrive after a deletion and recreate the topic. */
  createsWithoutResponse: number;
  /** True if a DeleteTopics request got no response. The request may still arrive later, and delete a newer topic with the same name. */
  mayDeleteArriveLate: boolean;
  /** True if the topic was deleted and a new topic with the same name was created. */
  isReplaced: boolean;
}

/**
 * An administrator that creates, changes and deletes topics. At the end of the run, every broker must know the topics that still exist, and
 * no others (M2, M3).
 */
export class TopicAdmin {
  #client: SimulatedClient;
  readonly #history: RecordHistory;
  readonly #topics: TrackedTopic[];
  readonly #actions: readonly AdminAction[];
  readonly #brokers: number;
  readonly #onTopicCreated: (topic: string) => void;

  constructor(options: {
    client: SimulatedClient;
    history: RecordHistory;
    workload: Workload;
    brokers: number;
    /** Called after CreateTopics succeeds. */
    onTopicCreated: (topic: string) => void;
  }) {
    this.#onTopicCreated = options.onTopicCreated;
    this.#client = options.client;
    this.#history = options.history;
    this.#actions = options.workload.acts;
    this.#brokers = options.brokers;
    this.#topics = options.workload.topics.map((plan) => newTopic(plan));
  }

  /** Names of the topics that exist. */
  usableTopics(): string[] {
    return this.#existingTopics().map(({ name }) => name);
  }

  /** Names of the topics that exist and are never deleted. */
  permanentTopics(): string[] {
    return this.#existingTopics()
      .filter((topic) => this.#isPermanent(topic))
      .map(({ name }) => name);
  }

  get hasCreatedTopics(): boolean {
    return this.#topics.every(({ created }) => created === 'yes');
  }

  /** Continues with a new client, which knows nothing about the cluster. Call {@link run} again afterwards. */
  restart(client: SimulatedClient): void {
    this.#client = client;
  }

  async run(): Promise<void> {
    const waiting = this.#topics.filter(({ created }) => created === 'unknown');
    while (!this.#client.isStopped) {
      const next =
        waiting.length > 0 && (this.usableTopics().length === 0 || this.#client.random.below(2) === 0) ? waiting.shift() : undefined;
      if (next !== undefined) await this.#createTopic(next);
      else if (this.#actions.length > 0) await this.#runAction(this.#client.chooseOne(this.#actions));
      for (let i = 0; i < 4; i++) await this.#client.pauseRandomly();
    }
  }

  /** True if the administrator has requested the deletion of a topic with this name. */
  mayBeDeleted(topic: string): boolean {
    return this.#topics.some(({ name, deleted }) => name === topic && deleted !== 'no');
  }

  #existingTopics(): TrackedTopic[] {
    return this.#topics.filter(({ created, deleted }) => created === 'yes' && deleted === 'no');
  }

  #isPermanent(topic: TrackedTopic): boolean {
    return topic === this.#topics[0] || !this.#actions.includes('delete-topic');
  }

  async #runAction(action: AdminAction): Promise<void> {
    if (action === 'delete-topic') return this.#deleteTopic();
    if (action === 'create-again') return this.#createExistingTopic();
    if (action === 'create-anew') return this.#recreateDeletedTopic();
    if (action === 'alter-total-size') throw new Error(`only the size-limit workload has the action ${action}`);
    const living = this.#existingTopics();
    if (living.length === 0) return;
    await topicActions[action](this.#client.chooseOne(living), { client: this.#client, history: this.#history, brokers: this.#brokers });
  }

  async #createTopic(topic: TrackedTopic): Promise<void> {
    while (topic.created === 'unknown' && !this.#client.isStopped) {
      const result = await this.#sendCreateTopics(topic);
      if (result?.errorCode === 'NONE') {
        topic.topicId = result.topicId;
        this.#markCreated(topic, result.topicId);
        this.#onTopicCreated(topic.name);
        return;
      }
      // An earlier request may have created the topic, although its response was lost.
      const found = result?.errorCode === 'TOPIC_ALREADY_EXISTS' ? await this.#client.findTopic(topic.name) : undefined;
      if (found === undefined) await this.#client.pauseRandomly();
      else this.#markCreated(topic, found.topicId);
    }
  }

  #markCreated(topic: TrackedTopic, topicId: string): void {
    const { configs } = topic.plan;
    topic.created = 'yes';
    if ('retention.bytes' in configs) this.#history.allowRetention(topicId);
    if (configs['cleanup.policy']?.includes('compact')) this.#history.allowCompaction(topicId);
  }

  async #createExistingTopic(): Promise<void> {
    const known = this.#existingTopics()[0];
    if (known === undefined) return;
    const result = await this.#sendCreateTopics(known);
    if (result?.errorCode === 'NONE' && known.deleted === 'no') throw new Violation('M2', `${known.name} was created twice`);
  }

  /** Recreates a deleted topic. The new topic must not contain the records of the deleted topic (M3). */
  async #recreateDeletedTopic(): Promise<void> {
    const gone = this.#topics.find(
      ({ deleted, mayDeleteArriveLate: mayBeDeletedLate, isReplaced: replaced }) => deleted === 'yes' && !mayBeDeletedLate && !replaced,
    );
    if (gone === undefined) return;
    gone.isReplaced = true;
    const topic = { ...newTopic(gone.plan), unanswered: gone.createsWithoutResponse };
    this.#topics.push(topic);
    await this.#createTopic(topic);
  }

  async #deleteTopic(): Promise<void> {
    const known = this.#existingTopics().find((topic) => !this.#isPermanent(topic));
    if (known === undefined) return;
    known.deleted = 'unknown';
    while (known.deleted === 'unknown' && !this.#client.isStopped) {
      const response = await this.#client.send(this.#client.chooseBroker(), deleteTopics, {
        topics: [{ name: known.name, topicId: zeroUuid }],
        timeoutMs: 3000,
      });
      known.mayDeleteArriveLate ||= response === undefined;
      const errorCode = response?.responses[0]?.errorCode;
      if (errorCode === 'NONE' || errorCode === 'UNKNOWN_TOPIC_OR_PARTITION') known.deleted = 'yes';
      else await this.#client.pauseRandomly();
    }
  }

  async #sendCreateTopics(topic: TrackedTopic) {
    const { name, partitions, replicationFactor, configs } = topic.plan;
    const response = await this.#client.send(this.#client.chooseBroker(), createTopics, {
      topics: [
        {
          name,
          numPartitions: partitions,
          replicationFactor,
          assignments: [],
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
        },
      ],
      timeoutMs: 3000,
    });
    if (response === undefined) topic.createsWithoutResponse++;
    return response?.topics[0];
  }

  /** Compares a broker's metadata at the end of the run with all confirmed topic changes. */
  checkFinal(broker: string, image: MetadataImage): void {
    for (const {
      name,
      created,
      deleted,
      topicId,
      minPartitions: leastPartitions,
      maxPartitions: mostPartitions,
      createsWithoutResponse: unanswered,
      isReplaced: replaced,
    } of this.#topics) {
      if (replaced) continue;
      const found = image.topics.byName(name);
      if (created === 'yes' && deleted === 'no') {
        if (found === undefined) throw new Violation('M2', `${name} was created, but ${broker} does not know it`);
        if (topicId !== undefined && found.id !== topicId)
          throw new Violation('M2', `${name} was created with topic id ${topicId}, but has ${found.id} on ${broker}`);
        const { length } = found.partitions;
        if (length < leastPartitions || length > mostPartitions)
          throw new Violation('M2', `${name} has ${length} partitions on ${broker}, expected ${leastPartitions} to ${mostPartitions}`);
      }
      const wasRecreated = unanswered > 0 && found?.id !== topicId;
      if (deleted === 'yes' && found !== undefined && !wasRecreated)
        throw new Violation('M3', `${name} was deleted, but ${broker} still knows it`);
    }
  }
}

function newTopic(plan: TopicPlan): TrackedTopic {
  return {
    plan,
    name: plan.name,
    replicationFactor: plan.replicationFactor,
    created: 'unknown',
    deleted: 'no',
    topicId: undefined,
    createsWithoutResponse: 0,
    mayDeleteArriveLate: false,
    isReplaced: false,
    maxPartitions: plan.partitions,
    minPartitions: plan.partitions,
  };
}
