import type { EffectiveConfigs, MetadataImage } from '#metadata';

/** Whether the partition has enough in-sync replicas for min.insync.replicas without this broker. */
export function staysWritableWithoutReplica(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  { nodeId, image, configs }: { nodeId: number; image: MetadataImage; configs: EffectiveConfigs },
): boolean {
  const state = image.topics.byName(topic)?.partitions[partition];
  if (state === undefined || state.leader === -1) return false;
  return state.isr.filter((id) => id !== nodeId).length >= configs.minInsyncReplicas(image, topic, partition);
}
