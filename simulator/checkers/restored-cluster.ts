import { restoreDirectories } from '#broker/restore/index.ts';
import { dataPath, TestCluster } from '#broker/restore/testing.ts';
import { Bucket, RestoreSource } from '#bucket';
import { batchesIn } from '#protocol';
import { MemoryObjectStore, type SimulatedWorld } from '#simulated';
import { Violation } from '../violation.ts';
import { decodeBatch } from './committed-logs.ts';

/** Restores the latest point to a new broker, and starts it. It must serve these topics with the same offsets, and no open transaction. */
export async function checkRestoredCluster(
  world: SimulatedWorld,
  { objects, key }: { readonly objects: ReadonlyMap<string, Buffer>; readonly key: Buffer | undefined },
  topics: readonly string[],
): Promise<void> {
  const store = new MemoryObjectStore();
  for (const [name, bytes] of objects) store.objects.set(name, bytes);
  const cluster = new TestCluster(1, world, store);
  const host = cluster.hosts[0]!;
  const { platform } = host;
  const source = await RestoreSource.open(new Bucket({ store, key }, platform), { takesLease: false });
  const { point } = await restoreDirectories({
    platform,
    source,
    allowExpired: true,
    count: 1,
    targets: [{ id: 1, disk: platform.disk, path: dataPath }],
  });
  await cluster.start({ hasBucket: false });
  for (const partition of point.partitions().filter(({ topic }) => topics.includes(topic))) {
    const batches = [...batchesIn(Buffer.concat(await Array.fromAsync(point.read(partition))))].map(decodeBatch);
    const records = batches.flatMap((batch) => batch.records).filter(({ offset }) => offset >= partition.startOffset);
    const { values, lastStableOffset, highWatermark } = await cluster.read(partition.topic, partition.partition);
    const where = `${partition.topic}-${partition.partition} of the restored cluster`;
    if (lastStableOffset !== highWatermark) throw new Violation('B3', `${where} has an open transaction at offset ${lastStableOffset}`);
    if (values.join() !== records.map(({ offset, value }) => `${offset}:${value ?? null}`).join())
      throw new Violation(
        'B1',
        `${where} has other records than restore point ${point.sequence}: ${values.length}, expected ${records.length}`,
      );
  }
  host.kill();
}
