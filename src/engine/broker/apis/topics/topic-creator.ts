import type { TopicToCreate } from '#coordinators';
import { waitUpTo } from '#platform';
import { asKafkaError, type ErrorName, type RequestInput, type ResponseOf } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { AuditLog } from '#security';
import { BoundedMap } from '#util';
import { auditedClient } from '../../requests/audited-changes.ts';
import type { Caller } from '../../requests/caller.ts';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { ClientQuotas } from '../../requests/quotas/client-quotas.ts';
import type { Coordinators } from '../coordination/coordinators.ts';
import { type InternalTopic, ownMinIsr } from '../coordination/internal-topics.ts';
import type { NewTopics } from './new-topics.ts';

type WantedTopic = RequestInput<typeof createTopics>['topics'][number];

/** Maximum time that a request waits for topic creations. It must be below the shortest client timeout, which is 5 s in kcat. */
const maxTopicWaitMs = 3_000;
const creationTimeoutMs = 5_000;

export interface TopicCreatorOptions extends CommonDependencies {
  readonly audit: AuditLog;
  readonly quotas: ClientQuotas;
  readonly coordinators: Coordinators;
  readonly newTopics: NewTopics;
  /** Whether this broker's session with the controller is still active. If not, new topics may exist that this broker does not know. */
  readonly hasBrokerSession: () => boolean;
  readonly sendToController: (request: RequestInput<typeof createTopics>) => Promise<ResponseOf<typeof createTopics>>;
}

/**
 * Creates the topics that clients need without sending CreateTopics: auto-created topics, the topics of coordinators and those of streams
 * groups. The controller does not know the client, because this broker sends the request. So the client's ACLs and quota are checked here.
 */
export class TopicCreator {
  readonly #options: TopicCreatorOptions;
  /** Pending CreateTopics requests, by topic name. A promise resolves when the controller has responded, even if the creation failed. */
  readonly #pending = new Map<string, Promise<unknown>>();
  /** Topic names whose last creation the controller has rejected, for example because the controller's file system is case-insensitive. */
  readonly #rejectedNames = new BoundedMap<string, true>(1000);

  constructor(options: TopicCreatorOptions) {
    this.#options = options;
  }

  get isAutoCreationEnabled(): boolean {
    const { configs, image } = this.#options;
    return configs.broker(image(), 'auto.create.topics.enable');
  }

  /**
   * Waits until clients can produce to these topics, at most {@link maxTopicWaitMs}. Creates missing topics, and waits until every live
   * broker has opened the partitions of new topics.
   * @param mayCreate whether to create missing topics. If false, only waits for topics that other requests are creating.
   * @returns undefined if all topics are ready
   */
  waitUntilUsable(names: readonly string[], mayCreate: boolean, caller: Caller): Promise<void> | undefined {
    const { clock, image, newTopics } = this.#options;
    const missing = names.filter((name) => image().topics.byName(name) === undefined);
    const waits = [
      newTopics.waitUntilOnAllBrokers(names),
      ...missing.map((name) => this.#pending.get(name)),
      mayCreate && missing.length > 0 && this.isAutoCreationEnabled ? this.#autoCreate(missing, caller) : undefined,
    ].filter((wait) => wait !== undefined);
    return waits.length === 0 ? undefined : waitUpTo(clock, maxTopicWaitMs, Promise.all(waits), caller.connection?.signal);
  }

  /** Waits until every live broker has opened the partitions of the internal topic for a coordinator type. Creates the topic on first use. */
  waitForCoordinatorTopic(keyType: number, { connection }: Caller): Promise<void> | undefined {
    const { clock, coordinators, image, newTopics } = this.#options;
    const topic = coordinators.topicOf(keyType);
    if (topic === undefined) return undefined;
    const isMissing = image().topics.byName(topic.name) === undefined;
    const wait = isMissing ? this.#createInternalTopic(topic) : newTopics.waitUntilOnAllBrokers([topic.name]);
    return wait && waitUpTo(clock, maxTopicWaitMs, wait, connection?.signal);
  }

  /**
   * Returns the error for a topic that this broker does not know. If the topic may exist, the error is LEADER_NOT_AVAILABLE, which all
   * clients retry. Some clients do not retry UNKNOWN_TOPIC_OR_PARTITION.
   * @param wasToBeCreated whether the request has tried to create the topic
   */
  missingTopicError(name: string, wasToBeCreated: boolean): ErrorName {
    if (wasToBeCreated && this.#rejectedNames.has(name) && !this.#pending.has(name)) return 'INVALID_TOPIC_EXCEPTION';
    return this.#options.hasBrokerSession() && !this.#pending.has(name) ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'LEADER_NOT_AVAILABLE';
  }

  /**
   * Creates the repartition topics and changelog topics of a Kafka Streams application, if the caller may create topics.
   * @returns why some topics could not be created; undefined if all topics exist
   */
  async createStreamsTopics(topics: readonly TopicToCreate[], caller: Caller): Promise<string | undefined> {
    const { quotas, image } = this.#options;
    const denied = topics.filter(({ name }) => !mayCreateTopic(name, caller));
    if (denied.length > 0) return `the client needs CREATE on ${denied.length} topics, such as ${denied[0]!.name}`;
    const [problem] = await this.#createOnce(topics, caller, {
      warning: 'could not create the internal topics of a streams group; will retry on the next heartbeat',
      charge: (partitions) => quotas.mutations(true, caller)?.charge(partitions),
    });
    return problem ?? (topics.every(({ name }) => image().topics.byName(name) !== undefined) ? undefined : 'the topics are being created');
  }

  #autoCreate(names: readonly string[], caller: Caller): Promise<unknown> {
    const { configs, coordinators, image, quotas } = this.#options;
    const allowed = names.filter((name) => mayCreateTopic(name, caller));
    const internal = allowed.flatMap((name) => coordinators.internalTopic(name) ?? []);
    const quota = quotas.mutations(true, caller);
    const partitions = configs.broker(image(), 'num.partitions');
    // As in Kafka, send this broker's value if it is configured. Otherwise send -1, so that the controller uses its own value.
    const ownValue = (name: 'num.partitions' | 'default.replication.factor') =>
      configs.brokerConfigFallbacks(image(), name)[0]?.source === 'default' ? -1 : configs.broker(image(), name);
    const size = { numPartitions: ownValue('num.partitions'), replicationFactor: ownValue('default.replication.factor') };
    const others = allowed
      .filter((name) => coordinators.internalTopic(name) === undefined)
      .filter((name) => quota === undefined || this.#pending.has(name) || quota.tryCharge(partitions))
      .map((name) => ({ name, ...size, assignments: [], configs: [] }));
    return Promise.all([
      ...internal.map((topic) => this.#createInternalTopic(topic)),
      this.#createOnce(others, caller, { warning: 'could not auto-create topics' }),
    ]);
  }

  #createInternalTopic(topic: InternalTopic): Promise<unknown> {
    const read = this.#options.configs.ofBroker(this.#options.image());
    const minIsr = topic.minIsr && ownMinIsr(read(topic.minIsr));
    const configs = {
      ...topic.configs,
      'segment.bytes': String(read(topic.segmentBytes)),
      ...(minIsr !== undefined && { 'min.insync.replicas': String(minIsr) }),
    };
    const wanted = {
      name: topic.name,
      numPartitions: read(topic.partitions),
      replicationFactor: read(topic.replicationFactor),
      assignments: [],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    };
    return this.#createOnce([wanted], undefined, {
      warning: `could not create internal topic ${topic.name}; will retry on the next request`,
    });
  }

  /**
   * Creates topics, except those whose creation is already pending. Resolves when the creation of each topic has succeeded or failed. Logs
   * failures instead of throwing, because the next request for a topic retries its creation.
   * @param caller the client to name in this broker's audit log. The controller's audit log names only this broker
   * @returns the problems of the creations that this call has started
   */
  async #createOnce(topics: readonly WantedTopic[], caller: Caller | undefined, options: CreationOptions): Promise<readonly string[]> {
    const wanted = topics.filter(({ name }) => !this.#pending.has(name));
    for (const { name } of wanted) this.#rejectedNames.delete(name);
    const creation = this.#create(wanted, caller, options).finally(() => {
      for (const { name } of wanted) this.#pending.delete(name);
    });
    for (const { name } of wanted) this.#pending.set(name, creation);
    await Promise.all(new Set(topics.map(({ name }) => this.#pending.get(name))));
    return creation;
  }

  async #create(topics: readonly WantedTopic[], caller: Caller | undefined, { warning, charge }: CreationOptions): Promise<string[]> {
    if (topics.length === 0) return [];
    const { audit, log, sendToController } = this.#options;
    const problems: string[] = [];
    try {
      charge?.(topics.reduce((sum, { numPartitions }) => sum + numPartitions, 0));
      const response = await sendToController({ topics, timeoutMs: creationTimeoutMs });
      const created: string[] = [];
      for (const { name, errorCode, errorMessage } of response.topics) {
        if (errorCode === 'INVALID_TOPIC_EXCEPTION') this.#rejectedNames.set(name, true);
        if (errorCode === 'NONE') created.push(`auto-create topic ${name}`);
        else if (errorCode !== 'TOPIC_ALREADY_EXISTS') problems.push(`${name}: ${errorMessage ?? errorCode}`);
      }
      if (caller !== undefined) audit.change(auditedClient(caller), createTopics.name, created);
    } catch (error) {
      problems.push(asKafkaError(error).message);
    }
    if (problems.length > 0) log.warn({ topics: topics.map(({ name }) => name), problems }, warning);
    return problems;
  }
}

interface CreationOptions {
  /** The log message for a failure. */
  readonly warning: string;
  /** Charges the new partitions to the client's quota. @throws KafkaError THROTTLING_QUOTA_EXCEEDED */
  readonly charge?: (partitions: number) => void;
}

/** Whether the caller may create a topic: it needs CREATE on the cluster or on the topic. */
export function mayCreateTopic(topic: string, caller: Caller): boolean {
  return caller.mayAsFilter('create', 'cluster') || caller.may('create', { topic });
}
