import { isSystemTopic } from '#admin';
import { alterSettings, type Cluster, findOffsetsOrThrow, readMetadata, readTopicSettings } from '#client';
import { findExceededRetention } from '#text';
import { OptionError } from './option-error.ts';
import type { ClusterOptions } from './options.ts';

export const expiryAdvice = 'To keep the records, add keepExpired: true. To let retention delete them, add allowExpired: true';

/** Applies the user's choice for the partitions of a snapshot whose records have all expired. @throws OptionError if there is no choice */
export async function checkSnapshotExpiry(cluster: Cluster, { fromSnapshot, keepExpired, allowExpired }: ClusterOptions): Promise<void> {
  if (allowExpired && !keepExpired) return;
  const topics = [...(await readMetadata(cluster, null)).topics.values()].filter(({ name }) => !isSystemTopic(name));
  const expired: string[] = [];
  for (const { name, partitions } of topics) {
    const settings = (await readTopicSettings(cluster, [name], ['cleanup.policy', 'retention.ms'])).get(name)!;
    const nowMs = cluster.clock.now();
    const limit = findExceededRetention(settings, 0, nowMs);
    if (limit === undefined) continue;
    const places = partitions.map(({ partition }) => ({ topic: name, partition }));
    const findSince = (ms: number) => findOffsetsOrThrow(cluster, places, BigInt(Math.floor(ms)));
    const [all, retained] = await Promise.all([findSince(0), findSince(nowMs - Number(settings.get('retention.ms')))]);
    if (all.every(({ offset }, index) => offset < 0n || retained[index]!.offset >= 0n)) continue;
    if (keepExpired) await alterSettings(cluster, { kind: 'topic', name }, { 'retention.ms': '-1' });
    else expired.push(`${name} has ${limit}`);
  }
  if (expired.length > 0)
    throw new OptionError(
      'fromSnapshot',
      fromSnapshot,
      `retention would delete its old records at once: ${expired.join(', ')}`,
      expiryAdvice,
    );
}
