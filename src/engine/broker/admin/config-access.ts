import { toConfigResource } from '#metadata';
import type { Resource } from '#protocol';

/** The resource on which a client needs DESCRIBE_CONFIGS or ALTER_CONFIGS for a config resource. Broker configs belong to the cluster. */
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
