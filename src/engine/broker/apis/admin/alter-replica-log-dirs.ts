import type { ErrorName, ResponseInput } from '#protocol';
import { alterReplicaLogDirs } from '#protocol/apis/alter-replica-log-dirs.ts';
import { getOrInsert } from '#util';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type PartitionResponse = ResponseInput<typeof alterReplicaLogDirs>['results'][number]['partitions'][number];

/**
 * AlterReplicaLogDirs: validates requests to move replicas to another data directory. A broker has only one data directory, so no replica
 * is moved.
 */
export const handleAlterReplicaLogDirs = handler(
  alterReplicaLogDirs,
  {
    versions: '1-2',
    access: 'alter cluster',
    failed: (request, { errorName: errorCode }) => ({
      throttleTimeMs: 0,
      results: request.dirs.flatMap(({ topics }) =>
        topics.map(({ name, partitions }) => ({
          topicName: name,
          partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
        })),
      ),
    }),
  },
  (request, _context, dependencies: AdminDependencies): ResponseInput<typeof alterReplicaLogDirs> => {
    const results = new Map<string, PartitionResponse[]>();
    for (const { path, topics } of request.dirs) {
      for (const { name, partitions } of topics) {
        const responses = getOrInsert(results, name, () => []);
        for (const partitionIndex of partitions)
          responses.push({ partitionIndex, errorCode: validateMove(path, name, partitionIndex, dependencies) });
      }
    }
    return { throttleTimeMs: 0, results: [...results].map(([topicName, partitions]) => ({ topicName, partitions })) };
  },
);

function validateMove(path: string, topic: string, partition: number, { image, logDirectory, partitions }: AdminDependencies): ErrorName {
  if (path !== logDirectory.path) return 'LOG_DIR_NOT_FOUND';
  if (partitions.replica(topic, partition) !== undefined) return 'NONE';
  return image().topics.byName(topic)?.partitions[partition] === undefined ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'REPLICA_NOT_AVAILABLE';
}
