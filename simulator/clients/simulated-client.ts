import { type Cluster, RemoteCluster } from '#client';
import { type Address, type Clock, NetworkError, type Platform, type Random, sleep } from '#platform';
import { type Api, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import type { SimulatedWorld } from '#simulated';
import { BrokerClient } from '#transport';

const requestTimeoutMs = 4000;

export interface PartitionMetadata {
  /** The leader's address. Undefined while there is no leader. */
  readonly leader: Address | undefined;
  readonly leaderEpoch: number;
  /** The addresses of the live replicas. */
  readonly replicas: readonly Address[];
}

export interface TopicMetadata {
  readonly topicId: string;
  readonly partitions: readonly PartitionMetadata[];
}

/** A client on its own simulated host. It sends requests to brokers and finds partition leaders. */
export class SimulatedClient {
  readonly name: string;
  readonly platform: Platform;
  readonly clock: Clock;
  readonly random: Random;
  readonly #client: BrokerClient;
  readonly #bootstrap: readonly Address[];
  readonly #leaderEpochs = new Map<string, number>();
  #stopped = false;

  constructor(world: SimulatedWorld, name: string, bootstrap: readonly Address[], { usesPrivateApis = false } = {}) {
    this.platform = world.node(name).platform;
    const { clock, random, network, log } = this.platform;
    this.name = name;
    this.clock = clock;
    this.random = random.fork('workload');
    this.#client = new BrokerClient({ network, clock, log, random: random.fork('client'), clientId: name, usesPrivateApis });
    this.#bootstrap = bootstrap;
  }

  /** True when the workload has ended. Clients check this between requests and then stop. */
  get isStopped(): boolean {
    return this.#stopped;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Creates the cluster object that the clients in `src/base/client` need. */
  remoteCluster(retryTimeoutMs: number): Cluster {
    return new RemoteCluster({ client: this.#client, clock: this.clock, bootstrap: this.#bootstrap, retryTimeoutMs });
  }

  chooseBroker(): Address {
    return this.chooseOne(this.#bootstrap);
  }

  chooseOne<T>(list: readonly T[]): T {
    return list[this.random.below(list.length)]!;
  }

  /**
   * Sends one request, without retries. Returns undefined if there is no response. In this case, the broker may still have processed the
   * request.
   */
  async send<A extends Api>(
    to: Address,
    api: A,
    request: RequestInput<A>,
    options: { channel?: string; timeoutMs?: number; maxVersion?: number } = {},
  ): Promise<ResponseOf<A> | undefined> {
    try {
      return await this.#client.send(to, api, request, { timeoutMs: requestTimeoutMs, ...options });
    } catch (error) {
      // All simulated brokers support the same API versions, so UNSUPPORTED_VERSION means that the client has a bug.
      const isMistake = error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION';
      if (error instanceof NetworkError || (error instanceof KafkaError && !isMistake)) return undefined;
      throw error;
    }
  }

  /**
   * Asks one broker for the partitions and leaders of a topic. Returns undefined if that broker does not know the topic or does not
   * respond.
   */
  async findTopic(topic: string, broker = this.chooseBroker()): Promise<TopicMetadata | undefined> {
    const response = await this.send(broker, metadata, { topics: [{ name: topic }], allowAutoTopicCreation: false });
    const found = response?.topics[0];
    if (response === undefined || found === undefined || found.errorCode !== 'NONE') return undefined;
    const addresses = new Map(response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]));
    const partitions: PartitionMetadata[] = [];
    for (const { partitionIndex, leaderId, leaderEpoch, replicaNodes } of found.partitions) {
      const replicas = replicaNodes.flatMap((id) => addresses.get(id) ?? []);
      // Like Kafka's clients, ignore a leader if this client already knows a newer leader epoch.
      const leader = this.#isNewestEpoch(found.topicId, partitionIndex, leaderEpoch) ? addresses.get(leaderId) : undefined;
      partitions[partitionIndex] = { leader, leaderEpoch, replicas };
    }
    return { topicId: found.topicId, partitions };
  }

  #isNewestEpoch(topicId: string, partition: number, leaderEpoch: number): boolean {
    const key = `${topicId}/${partition}`;
    if (leaderEpoch < (this.#leaderEpochs.get(key) ?? -1)) return false;
    this.#leaderEpochs.set(key, leaderEpoch);
    return true;
  }

  pauseRandomly(): Promise<void> {
    return sleep(this.clock, 20 + this.random.below(200));
  }
}
