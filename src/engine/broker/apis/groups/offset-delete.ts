import type { ErrorName } from '#protocol';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

/** OffsetDelete: deletes committed offsets of a consumer group. */
export const handleOffsetDelete = handler(
  offsetDelete,
  { versions: '0', access: 'per resource', cannotPause: true },
  async ({ groupId, topics: requested }, { caller }, dependencies: GroupDependencies) => {
    const wanted = requested.map(({ name, partitions }) => {
      const mayRead = caller.may('read', { topic: name });
      const known = mayRead ? dependencies.image().topics.byName(name)?.partitions : undefined;
      const error: ErrorName = mayRead ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'TOPIC_AUTHORIZATION_FAILED';
      const errorOf = (partition: number) => (known?.[partition] === undefined ? error : undefined);
      return { name, partitions: partitions.map(({ partitionIndex }) => partitionIndex), errorOf };
    });
    const existing = wanted.map(({ name, partitions, errorOf }) => ({
      name,
      partitions: partitions.filter((partition) => errorOf(partition) === undefined),
    }));
    const deleted = await dependencies.groups.run('delete', groupId, caller, (groups, scope) =>
      groups.offsets.delete(groupId, existing, scope),
    );
    const errors = deleted.flat().values();
    const topics = wanted.map(({ name, partitions, errorOf }) => ({
      name,
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        errorCode: errorOf(partitionIndex) ?? errors.next().value!,
      })),
    }));
    return { errorCode: 'NONE' as const, throttleTimeMs: 0, topics };
  },
);
