import type { Clock } from '#platform';
import type { MetadataResponse } from '#protocol/apis/metadata.ts';
import { type ClusterMetadata, type KnownBroker, type KnownTopic, toKnownTopic } from './metadata.ts';

/** After this time, a name must be looked up again, because its topic may have been deleted and recreated. */
const maxNameAgeMs = 5_000;
/** After this time, a lower leader epoch is accepted. The cluster may have been recovered from older metadata. */
const maxEpochAgeMs = 30_000;

interface CachedTopic {
  readonly topic: KnownTopic;
  /** Monotonic time of the latest response with this topic. */
  readonly readAt: number;
  /** Monotonic time of the latest response that had no outdated leader epoch for this topic. */
  readonly acceptedAt: number;
}

/** Topics and brokers of a cluster, as in its latest Metadata responses. */
export class MetadataCache implements ClusterMetadata {
  clusterId: string | undefined;
  controllerId = -1;
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #byName = new Map<string, CachedTopic>();
  readonly #byId = new Map<string, KnownTopic>();
  /** Cached list of all topics, sorted by name. Reset to undefined whenever the topics change. */
  #sorted: readonly KnownTopic[] | undefined;
  #brokers: ReadonlyMap<number, KnownBroker> = new Map();

  readonly topics: ClusterMetadata['topics'] = {
    byName: (name) => {
      const found = this.#byName.get(name);
      return found !== undefined && this.#clock.monotonic() - found.readAt < maxNameAgeMs ? found.topic : undefined;
    },
    byId: (id) => this.#byId.get(id),
    all: () => (this.#sorted ??= [...this.#byId.values()].sort((a, b) => (a.name < b.name ? -1 : 1))),
  };
  readonly brokers: ClusterMetadata['brokers'] = { get: (id) => this.#brokers.get(id), all: () => [...this.#brokers.values()] };

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** @param isComplete whether the response contains all topics of the cluster */
  apply({ brokers, clusterId, controllerId, topics }: MetadataResponse, isComplete: boolean): void {
    // Keep the known brokers if the response lists none. Such a response comes from a broker that has not caught up with the metadata log.
    if (brokers.length > 0) {
      const sorted = brokers.toSorted((a, b) => a.nodeId - b.nodeId);
      this.#brokers = new Map(sorted.map(({ nodeId: id, host, port }) => [id, { id, fenced: false, endpoints: [{ host, port }] }]));
    }
    this.clusterId = clusterId ?? this.clusterId;
    this.controllerId = controllerId;
    for (const row of topics) {
      if (row.name === null) continue;
      if (row.errorCode !== 'NONE' && row.errorCode !== 'LEADER_NOT_AVAILABLE') this.#remove(row.name);
      // Ignore a topic without partitions. It means that the broker does not know yet whether the topic exists.
      else if (row.partitions.length > 0) this.#update(toKnownTopic(row));
    }
    if (!isComplete) return;
    const names = new Set(topics.map(({ name }) => name));
    for (const name of this.#byName.keys()) if (!names.has(name)) this.#remove(name);
  }

  /** Stores a topic. Some brokers learn of elections late, so the leader with the higher epoch is kept. */
  #update(latest: KnownTopic): void {
    const now = this.#clock.monotonic();
    const known = this.#byName.get(latest.name);
    const previous = known?.topic.id === latest.id && now - known.acceptedAt < maxEpochAgeMs ? known.topic.partitions : [];
    let acceptedAt = now;
    const partitions = latest.partitions.map((partition, index) => {
      const before = previous[index];
      if (before === undefined || before.leaderEpoch <= partition.leaderEpoch) return partition;
      acceptedAt = known!.acceptedAt;
      return before;
    });
    const topic = { name: latest.name, id: latest.id, partitions };
    this.#remove(topic.name);
    this.#byId.set(topic.id, topic);
    this.#byName.set(topic.name, { topic, readAt: now, acceptedAt });
  }

  #remove(name: string): void {
    const known = this.#byName.get(name);
    if (known !== undefined) this.#byId.delete(known.topic.id);
    this.#byName.delete(name);
    this.#sorted = undefined;
  }
}
