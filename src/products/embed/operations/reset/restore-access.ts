import { removeAcls, removeCredentials, toAclFilters } from '#admin';
import type { Description } from '#init';
import { quotaEntityParts } from '#metadata';
import { KafkaError } from '#protocol';
import { alterClientQuotas } from '#protocol/apis/alter-client-quotas.ts';
import { type Acl, aclKey, hasOtherPassword } from '#security';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';

/**
 * Removes all client quotas, and all users and ACLs that are not in the description. Also removes users whose password differs from the
 * password in the description.
 * @throws KafkaError
 */
export async function removeOtherAccess(cluster: DirectCluster, { users, acls }: Description): Promise<void> {
  await removeClientQuotas(cluster);
  const { scramCredentials } = cluster.image;
  for (const name of scramCredentials.users()) {
    const password = users.find((user) => user.name === name)?.password;
    if (password !== undefined && !(await hasOtherPassword(scramCredentials, name, password))) continue;
    const credentials = [...scramCredentials.of(name)!.keys()].map((mechanism) => ({ name, mechanism }));
    await removeCredentials(cluster, credentials, 'test library');
  }
  await removeOtherAcls(cluster, acls);
}

/** @throws KafkaError */
export async function removeOtherAcls(cluster: DirectCluster, acls: readonly Acl[]): Promise<void> {
  const wanted = new Set(acls.map(aclKey));
  const others = cluster.image.acls.all().filter((acl) => !wanted.has(aclKey(acl)));
  const filters = others.flatMap((acl) =>
    toAclFilters({ resources: [acl], rules: [acl], hosts: [acl.host] }, { withPatterns: false }).map((filter) => ({
      ...filter,
      principalFilter: acl.principal,
    })),
  );
  if (filters.length === 0) return;
  await removeAcls(cluster, filters, 'test library').catch((error: unknown) => {
    // Ignore SECURITY_DISABLED. It occurs if a snapshot has brought ACLs into a cluster without an authorizer.
    if (!(error instanceof KafkaError && error.errorName === 'SECURITY_DISABLED')) throw error;
  });
}

async function removeClientQuotas(cluster: DirectCluster): Promise<void> {
  const entries = cluster.image.clientQuotas.all().map(({ entity, values }) => ({
    entity: quotaEntityParts(entity),
    ops: [...values.keys()].map((key) => ({ key, value: 0, remove: true })),
  }));
  if (entries.length === 0) return;
  const response = await cluster.send('controller', alterClientQuotas, { entries, validateOnly: false });
  for (const { errorCode, errorMessage } of response.entries)
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `removing a client quota: ${errorMessage ?? errorCode}`);
}
