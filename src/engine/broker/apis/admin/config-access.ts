import { type ConfigResource, findConfigDefinition, isPrivateConfig, toConfigResource } from '#metadata';
import { KafkaError, type Resource } from '#protocol';
import { configOperationCodes } from '#protocol/apis/incremental-alter-configs.ts';
import type { Caller } from '../../requests/caller.ts';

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

/**
 * Checks that a client changes private state of the cluster only with ALTER on the cluster. Any client may repeat a current value, because
 * users of AlterConfigs send back all configs that they have read.
 * @param current the configs that are set for the resource
 * @returns the changes to apply. They lack the repeated values of a client without ALTER, because `current` may be out of date
 * @throws KafkaError CLUSTER_AUTHORIZATION_FAILED
 */
export function authorizePrivateConfigs<
  Change extends { readonly name: string; readonly value: string | null; readonly configOperation?: number },
>(resource: ConfigResource, changes: Change[], caller: Caller, current?: ReadonlyMap<string, string>): Change[] {
  const isForBrokers = ({ name, configOperation }: Change) =>
    findConfigDefinition(resource, name)?.privateTo === 'broker' && configOperation !== configOperationCodes.delete;
  if (caller.brokerId !== undefined || (caller.mayAsFilter('alter', 'cluster') && !changes.some(isForBrokers))) return changes;
  return changes.filter((change) => {
    const { name, value, configOperation = configOperationCodes.set } = change;
    if (!isPrivateConfig(resource, name)) return true;
    if (configOperation === configOperationCodes.set && value === current?.get(name)) return false;
    if (isForBrokers(change)) throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED', `only brokers can set ${name}`);
    // Ask again without a filter, so that the audit log has the denial.
    if (caller.may('alter', 'cluster')) return true;
    throw new KafkaError(
      'CLUSTER_AUTHORIZATION_FAILED',
      `${name} is private state of the cluster. To change it, the client needs ALTER on the cluster`,
    );
  });
}
