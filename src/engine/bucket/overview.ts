/** Describes a backup from its catalog and from listings, without reading records. */
import type { Bucket } from './bucket.ts';
import type { Catalog } from './catalog.ts';
import { BucketError } from './errors.ts';
import type { PointReference } from './format.ts';
import { metadataPartition } from './metadata-log.ts';
import { folders } from './names.ts';
import { takeOverToken } from './ownership.ts';
import type { RestoreSource } from './restore-source.ts';

export interface DeletedTopic {
  readonly topic: string;
  readonly topicId: string;
  readonly bytes: number;
  /** The last restore point with the topic. */
  readonly lastPoint: PointReference;
  /** The restore point is kept at least until this time, unless `bucket.retention.ms` is lowered. */
  readonly keptUntilMs: number;
}

export interface BackupOverview {
  readonly oldestPoint: PointReference | undefined;
  readonly latestPoint: PointReference | undefined;
  /**
   * The cluster that wrote last; undefined for an empty bucket. `takeOver` is the value of `bucket.take.over` that takes over the prefix
   * from this cluster.
   */
  readonly owner: { readonly clusterId: string; readonly writtenAtMs: number; readonly takeOver: string } | undefined;
  /** Size of all packs, entries and catalogs. */
  readonly storedBytes: number;
  /** Why the newest entry is not a restore point. */
  readonly problems: readonly string[];
  /** Describes missing packs, and damaged objects that the catalog needs. */
  readonly damage: readonly string[];
  /** The deleted topics, newest first. Omits topics that never had records. */
  readonly deletedTopics: readonly DeletedTopic[];
}

/** @throws ObjectStoreError, BucketError */
export async function readOverview(source: RestoreSource): Promise<BackupOverview> {
  const { bucket, catalog, range } = source;
  const { head } = catalog;
  const { storedBytes, missing } = await listObjects(bucket, catalog);
  return {
    oldestPoint: range?.oldest,
    latestPoint: range?.latest,
    owner: head && { clusterId: head.writer.clusterId, writtenAtMs: head.writtenAtMs, takeOver: takeOverToken(head) },
    storedBytes,
    problems: head?.problems ?? [],
    damage: [...catalog.damage, ...missing.map((name) => `${bucket.locate(name)} is missing`)],
    deletedTopics: await findDeletedTopics(source),
  };
}

async function listObjects(bucket: Bucket, catalog: Catalog): Promise<{ storedBytes: number; missing: string[] }> {
  const { scheduler } = bucket.clock;
  const unlisted = await scheduler.run(catalog.measurePacks());
  let storedBytes = 0;
  for (const folder of [folders.packs, folders.entries, folders.catalogs]) {
    for await (const { name, bytes } of bucket.store.list(folder)) {
      storedBytes += bytes;
      unlisted.delete(name);
    }
  }
  if (unlisted.size === 0) return { storedBytes, missing: [] };
  // Reload the catalog, because a running cluster may have merged and deleted packs since it was read.
  const needed = await scheduler.run((await bucket.loadCatalog()).measurePacks());
  return { storedBytes, missing: [...unlisted.keys()].filter((name) => needed.has(name)) };
}

async function findDeletedTopics(source: RestoreSource): Promise<DeletedTopic[]> {
  const { catalog, bucket } = source;
  const deleted = [...Map.groupBy(catalog.logs(), ({ topicId }) => topicId)]
    .filter(([topicId, logs]) => topicId !== metadataPartition.topicId && logs.every(({ closedAt }) => closedAt > 0))
    .map(([topicId, logs]) => ({ topicId, closedAt: logs.reduce((last, { closedAt }) => Math.max(last, closedAt), 0) }));
  const describe = async ([closedAt, topics]: [number, typeof deleted]): Promise<DeletedTopic[]> => {
    try {
      const point = await source.findPoint({ sequence: closedAt - 1 });
      const { sequence, timeMs } = point;
      const byTopic = Map.groupBy(point.partitions(), ({ topicId }) => topicId);
      return topics.flatMap(({ topicId }) => {
        const partitions = byTopic.get(topicId);
        if (partitions === undefined) return [];
        const bytes = partitions.reduce((sum, partition) => sum + partition.bytes, 0);
        const keptUntilMs = timeMs + catalog.head!.retentionMs;
        return [{ topic: partitions[0]!.topic, topicId, bytes, lastPoint: { sequence, timeMs }, keptUntilMs }];
      });
    } catch (error) {
      // Return no topics, because no restore point contains them.
      if (error instanceof BucketError) return [];
      throw error;
    }
  };
  const byEntry = [...Map.groupBy(deleted, ({ closedAt }) => closedAt)].sort(([a], [b]) => b - a);
  return (await bucket.clock.scheduler.map(byEntry, describe, { parallel: 8 })).flat();
}
