import { toConfigResource } from '#metadata';
import type { Resource } from '#protocol';

/**
 * Maps a config resource to the ACL resource on which a client needs DESCRIBE_CONFIGS or ALTER_CONFIGS. Broker configs map to the cluster
 * resource.
 */
export function configAccessResource({
  resourceType,
  resourceName,
}: {
  readonly resourceType: number;
  readonly resourceName: string;
}): Resource {
  const type = toConfigResource(resourceType);
  if (type === 'topic') return { topic: resourceName };
  return type === 'group' ? { group: resourceName } : 'cluster';
}
