import { hash } from 'node:crypto';
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '#metadata';
import type { Clock } from '#platform';
import { zeroUuid } from '#protocol';
import type { MetadataResponse } from '#protocol/apis/metadata.ts';

/** After this time, a topic is looked up again, because it may have been deleted and recreated. */
const maxTopicAgeMs = 5_000;

type TopicRow = MetadataResponse['topics'][number];
type BrokerRow = MetadataResponse['brokers'][number];

/** Topics and brokers of a remote cluster, as in its latest Metadata responses. */
export class RemoteMetadata {
  clusterId: string | undefined;
  controllerId = -1;
  readonly image: Pick<MetadataImage, 'topics' | 'brokers'>;
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #byName = new Map<string, { topic: TopicImage; readAt: number }>();
  readonly #byId = new Map<string, TopicImage>();
  /** Cached list of all topics, sorted by name. Each change clears the cache. */
  #sorted: readonly TopicImage[] | undefined;
  #brokers: ReadonlyMap<number, BrokerImage> = new Map();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
    const byName = (name: string) => this.#findByName(name);
    const all = () => (this.#sorted ??= [...this.#byId.values()].sort((a, b) => (a.name < b.name ? -1 : 1)));
    const countTopics = () => this.#byId.size;
    this.image = {
      topics: {
        get size() {
          return countTopics();
        },
        byName,
        byId: (id) => this.#byId.get(id),
        all,
      },
      brokers: { get: (id) => this.#brokers.get(id), all: () => [...this.#brokers.values()] },
    };
  }

  /** @param isComplete whether the response contains all topics of the cluster */
  apply({ brokers, clusterId, controllerId, topics }: MetadataResponse, isComplete: boolean): void {
    // A broker that has just started may not know any other broker yet.
    if (brokers.length > 0) this.#brokers = new Map(brokers.map((row) => [row.nodeId, toBroker(row)] as const).sort(([a], [b]) => a - b));
    this.clusterId = clusterId ?? this.clusterId;
    this.controllerId = controllerId;
    if (topics.length === 0 && !isComplete) return;
    this.#sorted = undefined;
    const readAt = this.#clock.monotonic();
    const names = new Set<string>();
    for (const row of topics) {
      if (row.name === null) continue;
      names.add(row.name);
      const known = this.#byName.get(row.name)?.topic;
      const isUsable = row.errorCode === 'NONE' || row.errorCode === 'LEADER_NOT_AVAILABLE';
      const topic = isUsable && row.partitions.length > 0 ? toTopic(row.name, row, known) : undefined;
      if (known !== undefined && known.id !== topic?.id) this.#byId.delete(known.id);
      if (topic === undefined) {
        this.#byName.delete(row.name);
        continue;
      }
      this.#byId.set(topic.id, topic);
      this.#byName.set(row.name, { topic, readAt });
    }
    if (!isComplete) return;
    for (const [name, { topic }] of this.#byName) {
      if (names.has(name)) continue;
      this.#byName.delete(name);
      this.#byId.delete(topic.id);
    }
  }

  #findByName(name: string): TopicImage | undefined {
    const found = this.#byName.get(name);
    return found !== undefined && this.#clock.monotonic() - found.readAt < maxTopicAgeMs ? found.topic : undefined;
  }
}

/**
 * Derives topic ids from the names, if the cluster has none, such as Apache Kafka before version 2.8. Everything here identifies topics by
 * id, so it would confuse topics with the same id.
 */
export function addTopicIds(response: MetadataResponse): MetadataResponse {
  const lacksId = ({ topicId, name, partitions }: TopicRow) => topicId === zeroUuid && name !== null && partitions.length > 0;
  if (!response.topics.some(lacksId)) return response;
  const idOf = (name: string) => hash('sha256', name, 'buffer').toString('base64url', 0, 16);
  return { ...response, topics: response.topics.map((row) => (lacksId(row) ? { ...row, topicId: idOf(row.name!) } : row)) };
}

function toTopic(name: string, { topicId, partitions }: TopicRow, known: TopicImage | undefined): TopicImage {
  const previous = known?.id === topicId ? known.partitions : [];
  const images: PartitionImage[] = [];
  for (const { partitionIndex, leaderId, leaderEpoch, replicaNodes, isrNodes } of partitions) {
    const before = previous[partitionIndex];
    // Some brokers learn of elections late, so the leader with the higher epoch is kept.
    images[partitionIndex] =
      before !== undefined && before.leaderEpoch > leaderEpoch
        ? before
        : createPartition(partitionIndex, { leader: leaderId, leaderEpoch, replicas: replicaNodes, isr: isrNodes });
  }
  // Brokers may omit partitions that they do not know yet.
  return { name, id: topicId, partitions: Array.from(images, (image, index) => image ?? createPartition(index, {})) };
}

function createPartition(partition: number, known: Partial<PartitionImage>): PartitionImage {
  return {
    partition,
    replicas: [],
    directories: [],
    isr: [],
    elr: [],
    lastKnownElr: [],
    addingReplicas: [],
    removingReplicas: [],
    leader: -1,
    leaderEpoch: -1,
    partitionEpoch: -1,
    leaderRecoveryState: 0,
    uncleanLeaderEpoch: -1,
    ...known,
  };
}

function toBroker({ nodeId, host, port, rack }: BrokerRow): BrokerImage {
  return {
    id: nodeId,
    epoch: -1n,
    incarnationId: '',
    endpoints: [{ name: '', host, port, securityProtocol: 0 }],
    features: [],
    rack,
    fenced: false,
    inControlledShutdown: false,
    isMigratingZkBroker: false,
    directories: [],
    cordonedDirectories: null,
  };
}
