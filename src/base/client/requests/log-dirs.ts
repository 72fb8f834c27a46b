import { NetworkError } from '#platform';
import { errorSentence, KafkaError } from '#protocol';
import { type DescribeLogDirsResponse, describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import { chunksOf } from '#text';
import { getOrInsert } from '#util';
import { type Cluster, maxConcurrentBrokers } from '../cluster.ts';
import { readMetadata } from '../read-metadata.ts';

export type LogDirectory = DescribeLogDirsResponse['results'][number];

/** A topic and its number of partitions. */
export interface TopicSize {
  readonly name: string;
  readonly partitions: number;
  /**
   * The leader of each partition, or -1 if it has none. If given, only the leader is asked for the size of a partition, which is faster
   * when there are thousands of topics.
   */
  readonly leaders?: readonly number[];
}

const topicsPerRequest = 500;

/**
 * Requests the log directories of a broker, with the sizes of the replicas of some topics (default: all).
 * @throws KafkaError CLUSTER_AUTHORIZATION_FAILED; NetworkError
 */
export async function describeLogDirectories(
  cluster: Cluster,
  broker: number,
  topics?: readonly TopicSize[],
  timeoutMs?: number,
): Promise<readonly LogDirectory[]> {
  const requested = topics?.map((topic) => ({ topic: topic.name, partitions: partitionsToRequest(topic, broker) }));
  const { errorCode, results } = await cluster.send(
    broker,
    describeLogDirs,
    { topics: requested ?? null },
    timeoutMs === undefined ? {} : { timeoutMs },
  );
  if (errorCode === 'NONE') return results;
  throw new KafkaError(errorCode, `broker ${broker} cannot describe its log directories: ${errorSentence(errorCode)}`);
}

function partitionsToRequest({ partitions, leaders }: TopicSize, broker: number): number[] {
  const all = Array.from({ length: partitions }, (_, index) => index);
  return leaders === undefined ? all : all.filter((index) => leaders[index] === broker || leaders[index]! < 0);
}

/** A replica whose oldest records log.retention.total.size has deleted. Apache Kafka reports none. */
export type Shortening = LogDirectory['shortened'][number] & { readonly broker: number };

interface PartitionSize {
  bytes: bigint;
  /** Any replica can be shortened, because each broker applies its own limit. */
  readonly shortenings: Shortening[];
}

/** Size of each partition, by topic and partition. */
export type PartitionSizes = ReadonlyMap<string, ReadonlyMap<number, Readonly<PartitionSize>>>;

/**
 * Requests the sizes of topics from all brokers. The size of a partition is that of its largest replica. Brokers that do not respond are
 * omitted. Returns undefined if the client may not describe the cluster.
 */
export async function readPartitionSizes(cluster: Cluster, topics: readonly TopicSize[]): Promise<PartitionSizes | undefined> {
  const { brokers } = await readMetadata(cluster, []);
  const sizes = new Map<string, Map<number, PartitionSize>>(topics.map(({ name }) => [name, new Map()]));
  const failures = await visitLogDirectories(cluster, { brokers: [...brokers.keys()], topics }, (broker, directory) =>
    addSizes(sizes, broker, directory),
  );
  const isDenied = [...failures.values()].some(
    (error) => error instanceof KafkaError && error.errorName === 'CLUSTER_AUTHORIZATION_FAILED',
  );
  return isDenied ? undefined : sizes;
}

/**
 * Requests the sizes of topics from several brokers, in small requests. Calls `visit` for each directory in each response.
 * @returns the error of each broker that has failed
 */
export async function visitLogDirectories(
  cluster: Cluster,
  { brokers, topics, timeoutMs }: { brokers: readonly number[]; topics: readonly TopicSize[]; timeoutMs?: number },
  visit: (broker: number, directory: LogDirectory) => void,
): Promise<ReadonlyMap<number, KafkaError | NetworkError>> {
  const failures = new Map<number, KafkaError | NetworkError>();
  await cluster.clock.scheduler.map(
    brokers,
    async (broker) => {
      const wanted = topics.filter((topic) => partitionsToRequest(topic, broker).length > 0);
      try {
        // Split the topics over several requests, because one response for thousands of topics would block the event loop.
        for (const batch of chunksOf(wanted, topicsPerRequest)) {
          for (const directory of await describeLogDirectories(cluster, broker, batch, timeoutMs)) visit(broker, directory);
          await cluster.clock.scheduler.pause();
        }
      } catch (error) {
        if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
        failures.set(broker, error);
      }
    },
    { parallel: maxConcurrentBrokers },
  );
  return failures;
}

function addSizes(sizes: ReadonlyMap<string, Map<number, PartitionSize>>, broker: number, { topics, shortened }: LogDirectory): void {
  for (const { name, partitions } of topics) {
    const known = sizes.get(name);
    if (known === undefined) continue;
    for (const { partitionIndex, partitionSize } of partitions) {
      const size = getOrInsert(known, partitionIndex, () => ({ bytes: partitionSize, shortenings: [] }));
      if (partitionSize > size.bytes) size.bytes = partitionSize;
    }
  }
  for (const replica of shortened)
    sizes
      .get(replica.topic)
      ?.get(replica.partition)
      ?.shortenings.push({ ...replica, broker });
}
