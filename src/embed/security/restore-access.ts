import { type MetadataImage, quotaEntityParts, scramMechanismCodes, toScramMechanism } from '#metadata';
import { type ErrorName, KafkaError } from '#protocol';
import { alterClientQuotas } from '#protocol/apis/alter-client-quotas.ts';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { deleteAcls } from '#protocol/apis/delete-acls.ts';
import { type Acl, toAclCreation } from '#security';
import type { DirectCluster } from '../direct-cluster.ts';
import { waitUntil } from '../wait-until.ts';
import type { ClusterSecurity, ScramUpsertion } from './cluster-security.ts';

/**
 * Sets the users and ACLs of the `security` option, and removes all others. Removes all client quotas. Without an authorizer, the brokers
 * reject changes to ACLs, and there are none.
 * @throws KafkaError
 */
export async function restoreAccess(cluster: DirectCluster, security: ClusterSecurity | undefined): Promise<void> {
  await removeClientQuotas(cluster);
  await replaceCredentials(cluster, security?.credentials ?? []);
  if (security?.acls !== undefined) await replaceAcls(cluster, security.acls);
}

/** Replaces all ACLs. Resolves when all brokers use the new ones. @throws KafkaError */
export async function replaceAcls(cluster: DirectCluster, acls: readonly Acl[]): Promise<void> {
  const wanted = new Map(acls.map((acl) => [aclKey(acl), acl]));
  const existing = new Map(
    imageOf(cluster)
      .acls.all()
      .map((acl) => [aclKey(acl), acl]),
  );
  const missing = [...wanted].flatMap(([key, acl]) => (existing.has(key) ? [] : [toAclCreation(acl)]));
  const extra = [...existing].flatMap(([key, acl]) => (wanted.has(key) ? [] : [toAclCreation(acl)]));
  if (missing.length > 0) {
    const { results } = await cluster.send('controller', createAcls, { creations: missing });
    for (const result of results) throwIfFailed('creating an ACL', result);
  }
  if (extra.length > 0) {
    const filters = extra.map(({ resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType }) => ({
      resourceTypeFilter: resourceType,
      resourceNameFilter: resourceName,
      patternTypeFilter: resourcePatternType,
      principalFilter: principal,
      hostFilter: host,
      operation,
      permissionType,
    }));
    const { filterResults } = await cluster.send('controller', deleteAcls, { filters });
    for (const result of filterResults) throwIfFailed('deleting an ACL', result);
  }
  if (missing.length + extra.length > 0)
    await untilOnAllBrokers(cluster, 'the new ACLs', ({ acls }) => {
      const keys = new Set(acls.all().map(aclKey));
      return keys.size === wanted.size && [...wanted.keys()].every((key) => keys.has(key));
    });
}

function aclKey({ resourceType, resourceName, patternType, principal, host, operation, permission }: Acl): string {
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permission]);
}

async function replaceCredentials(cluster: DirectCluster, credentials: readonly ScramUpsertion[]): Promise<void> {
  const hasCredential = ({ scramCredentials }: MetadataImage, { name, mechanism, salt }: ScramUpsertion) =>
    scramCredentials.get(name, toScramMechanism(mechanism)!)?.salt.equals(salt) === true;
  const image = imageOf(cluster);
  const users = new Set(credentials.map(({ name }) => name));
  const missing = credentials.filter((credential) => !hasCredential(image, credential));
  const extra = image.scramCredentials.users().flatMap((name) => {
    if (users.has(name)) return [];
    return [...image.scramCredentials.of(name)!.keys()].map((mechanism) => ({ name, mechanism: scramMechanismCodes[mechanism] }));
  });
  if (missing.length + extra.length === 0) return;
  // A request may contain each user only once, so each mechanism needs its own request.
  for (const code of Object.values(scramMechanismCodes)) {
    const ofMechanism = ({ mechanism }: { mechanism: number }) => mechanism === code;
    const request = { deletions: extra.filter(ofMechanism), upsertions: missing.filter(ofMechanism) };
    const { results } = await cluster.send('controller', alterUserScramCredentials, request);
    for (const result of results) throwIfFailed(`setting the password of ${result.user}`, result);
  }
  await untilOnAllBrokers(
    cluster,
    'the new users',
    (current) =>
      current.scramCredentials.users().length === users.size && credentials.every((credential) => hasCredential(current, credential)),
  );
}

async function removeClientQuotas(cluster: DirectCluster): Promise<void> {
  const entries = imageOf(cluster)
    .clientQuotas.all()
    .map(({ entity, values }) => ({
      entity: quotaEntityParts(entity),
      ops: [...values.keys()].map((key) => ({ key, value: 0, remove: true })),
    }));
  if (entries.length === 0) return;
  const response = await cluster.send('controller', alterClientQuotas, { entries, validateOnly: false });
  for (const result of response.entries) throwIfFailed('removing a client quota', result);
  await untilOnAllBrokers(cluster, 'no client quotas', ({ clientQuotas }) => clientQuotas.size === 0);
}

function imageOf(cluster: DirectCluster): MetadataImage {
  return cluster.anyReachableBroker().cluster!.metadata;
}

async function untilOnAllBrokers(cluster: DirectCluster, what: string, isApplied: (image: MetadataImage) => boolean): Promise<void> {
  await waitUntil(cluster.clock, `${what} on all brokers`, () => {
    const late = cluster.reachableBrokers.find(({ cluster }) => !isApplied(cluster!.metadata));
    return late === undefined ? { found: true } : `broker ${late.id} has not applied them`;
  });
}

function throwIfFailed(action: string, { errorCode, errorMessage }: { errorCode: ErrorName; errorMessage: string | null }): void {
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `${action}: ${errorMessage ?? errorCode}`);
}
