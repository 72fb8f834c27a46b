import { type Cluster, visitLogDirectories } from '#client';
import { type DiskUse, isActive, type MetadataImage, type TopicImage } from '#metadata';
import { spaceForRecords } from '#storage';

/** Timeout of the request, so that a hung broker does not delay the goals for long. */
const timeoutMs = 3000;

/** Asks the running brokers for the sizes of their replicas of some topics, and for their free space. */
export async function readDiskUse(cluster: Cluster, image: MetadataImage, topics: readonly TopicImage[]): Promise<DiskUse> {
  const sizes = new Map(topics.map(({ name }) => [name, new Map<number, Map<number, number>>()]));
  const freeBytes = new Map<number, number>();
  const brokers = image.brokers.all().filter(isActive);
  const failures = await visitLogDirectories(
    cluster,
    {
      brokers: brokers.map(({ id }) => id),
      topics: topics.map(({ name, partitions }) => ({ name, partitions: partitions.length })),
      timeoutMs,
    },
    (broker, { usableBytes, totalBytes, topics: described }) => {
      freeBytes.set(
        broker,
        usableBytes < 0n ? Number.POSITIVE_INFINITY : spaceForRecords(Number(usableBytes), Math.max(0, Number(totalBytes))),
      );
      for (const { name, partitions } of described) {
        const known = sizes.get(name);
        for (const { partitionIndex, partitionSize } of partitions)
          known?.set(partitionIndex, (known.get(partitionIndex) ?? new Map<number, number>()).set(broker, Number(partitionSize)));
      }
    },
  );
  for (const { id } of brokers) {
    if (failures.has(id)) freeBytes.delete(id);
    else if (!freeBytes.has(id)) freeBytes.set(id, Number.POSITIVE_INFINITY);
  }
  return { sizes, freeBytes };
}
