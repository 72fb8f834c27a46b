import { isSystemTopic } from '#admin';
import { alterSettings, type Cluster, findOffsetsOrThrow, readMetadata, readTopicSettings } from '#client';
import { findExceededRetention } from '#text';

/** Turns off the retention of each topic of a snapshot that has a partition whose records have all expired. */
export async function keepExpiredRecords(cluster: Cluster): Promise<void> {
  const topics = [...(await readMetadata(cluster, null)).topics.values()].filter(({ name }) => !isSystemTopic(name));
  for (const { name, partitions } of topics) {
    const settings = (await readTopicSettings(cluster, [name], ['cleanup.policy', 'retention.ms'])).get(name)!;
    const nowMs = cluster.clock.now();
    if (findExceededRetention(settings, 0, nowMs) === undefined) continue;
    const places = partitions.map(({ partition }) => ({ topic: name, partition }));
    const findSince = (ms: number) => findOffsetsOrThrow(cluster, places, BigInt(Math.floor(ms)));
    const [all, retained] = await Promise.all([findSince(0), findSince(nowMs - Number(settings.get('retention.ms')))]);
    if (all.every(({ offset }, index) => offset < 0n || retained[index]!.offset >= 0n)) continue;
    await alterSettings(cluster, { kind: 'topic', name }, { 'retention.ms': '-1' });
  }
}
