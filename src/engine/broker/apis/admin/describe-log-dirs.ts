import type { ResponseInput } from '#protocol';
import { type DescribeLogDirsRequest, describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import type { LocalPartitions, Partition } from '#replication';
import { getOrInsert } from '#util';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type TopicResponse = ResponseInput<typeof describeLogDirs>['results'][number]['topics'][number];

/** DescribeLogDirs: returns the data directory, and the sizes of the replicas in it. */
export const handleDescribeLogDirs = handler(
  describeLogDirs,
  {
    versions: '1-5',
    access: 'describe cluster',
    // DescribeLogDirs responses below version 3 have no top-level error code. Clients interpret an empty response as an authorization
    // failure.
    failed: (_, { errorName: errorCode }, apiVersion) => ({
      throttleTimeMs: 0,
      errorCode,
      results: apiVersion >= 3 || errorCode === 'CLUSTER_AUTHORIZATION_FAILED' ? [] : [{ errorCode, logDir: '', topics: [] }],
    }),
  },
  (request, _context, services: AdminDependencies): ResponseInput<typeof describeLogDirs> => {
    const { nodeId, image, logDirectory, partitions, replicaManager } = services;
    // Return the result of the last disk check. A new check would block the event loop if the disk hangs.
    const { totalBytes, freeBytes } = logDirectory.monitor.status;
    const isOffline = logDirectory.state === 'offline';
    const topics = new Map<string, TopicResponse & { partitions: TopicResponse['partitions'][number][] }>();
    const replicas = [...(request.topics === null ? partitions.all() : findReplicas(request.topics, partitions))];
    for (const { log, topic, index } of replicas) {
      const found = getOrInsert(topics, topic, () => ({ name: topic, partitions: [] }));
      found.partitions.push({ partitionIndex: index, partitionSize: BigInt(log.segments.size), offsetLag: 0n, isFutureKey: false });
    }
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      results: [
        {
          errorCode: isOffline ? 'KAFKA_STORAGE_ERROR' : 'NONE',
          logDir: logDirectory.path,
          topics: [...topics.values()],
          totalBytes: BigInt(isOffline ? -1 : (totalBytes ?? -1)),
          usableBytes: BigInt(isOffline ? -1 : (freeBytes ?? -1)),
          damagedRanges: replicaManager.repairs.list(),
          isCordoned: logDirectory.monitor.isCordoned,
          hasSlowDisk: image().brokers.get(nodeId)?.hasSlowDisk ?? false,
          shortened: (request.topics?.length === 0 ? [...partitions.all()] : replicas).flatMap(({ topic, index, log: { shortening } }) =>
            shortening === undefined ? [] : { topic, partition: index, ...shortening },
          ),
          setAside: logDirectory.quarantine.items.map((item) => ({ ...item, bytes: BigInt(item.bytes), timeMs: BigInt(item.timeMs) })),
        },
      ],
    };
  },
);

/** Finds the requested replicas on this broker, each once. */
function findReplicas(topics: NonNullable<DescribeLogDirsRequest['topics']>, replicas: LocalPartitions): ReadonlySet<Partition> {
  const found = topics.flatMap(({ topic, partitions }) => partitions.map((index) => replicas.replica(topic, index)));
  return new Set(found.filter((replica) => replica !== undefined));
}
