import { EffectiveConfigs, MetadataLoader } from '#metadata';
import { ignoreError, type Platform } from '#platform';
import { readStoredMetadata } from '#raft';
import { ascending } from '#text';
import { UsageError } from '../cli-error.ts';
import { idsWithData, nameBrokers } from '../data-directories.ts';
import type { ClusterPlan } from './up-options.ts';

/**
 * Checks that every partition still works if --count is smaller than in an earlier run, so that some brokers do not start. @throws
 * UsageError
 */
export async function checkReplicas({ brokers, dataDirectory, properties }: ClusterPlan, platform: Platform): Promise<void> {
  const ids = idsWithData(platform.disk, dataDirectory!);
  const isLeftOut = (id: number) => id > brokers.length && ids.includes(id);
  // Ignore a corrupt log here, because the broker reports it with a better message.
  const logs = await Promise.all(ids.map((id) => readStoredMetadata(platform.disk, `${dataDirectory}/${id}`).catch(ignoreError)));
  const [latest] = logs
    .filter((log) => log !== undefined)
    .sort((a, b) => b.leaderEpoch - a.leaderEpoch || Number(b.endOffset - a.endOffset));
  if (latest === undefined) return;
  const loader = new MetadataLoader(platform);
  loader.handleSnapshot(latest);
  const { image } = loader;
  const configs = new EffectiveConfigs({ nodeId: -1, properties });
  for (const { name, partitions } of image.topics.all()) {
    for (const { partition, replicas, isr, elr } of partitions) {
      const missing = replicas.filter(isLeftOut).sort(ascending);
      const hasEnough = replicas.length - missing.length >= configs.minInsyncReplicas(image, name, partition);
      if (missing.length === 0 || (hasEnough && ![...isr, ...elr].every(isLeftOut))) continue;
      throw new UsageError(
        '--count',
        brokers.length,
        `${name}-${partition} does not work without ${nameBrokers(missing)}, whose data is in ${dataDirectory}`,
        `Use --count=${ids.at(-1)}, or another --data for a new cluster. "cluster retire" shrinks a running cluster`,
      );
    }
  }
}
