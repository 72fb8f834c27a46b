import type { AccessControlEntry } from '#metadata';
import {
  type AclOperation,
  type AclPatternType,
  type AclResourceType,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  clusterResourceName,
} from '#protocol';
import type { CreateAclsRequestInput } from '#protocol/apis/create-acls.ts';

/** An ACL before the controller has given it an id. */
export type Acl = Omit<AccessControlEntry, 'id'>;
export type AclResource = Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'>;
export type AclRule = Pick<Acl, 'operation' | 'permission'>;

/** The operations that each type of resource supports, as in Kafka. */
export const aclOperationsByType: Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>> = {
  topic: ['read', 'write', 'create', 'delete', 'alter', 'describe', 'describe-configs', 'alter-configs'],
  group: ['read', 'describe', 'delete', 'describe-configs', 'alter-configs'],
  cluster: ['create', 'alter', 'describe', 'cluster-action', 'describe-configs', 'alter-configs', 'idempotent-write'],
  transactionalId: ['write', 'describe', 'two-phase-commit'],
};
export const aclOperations: readonly AclOperation[] = [...new Set(Object.values(aclOperationsByType).flat())];

/** Permissions that producers and consumers need: the required types of resources, and the operations on each type. */
const clientRoles = {
  producer: { requires: ['topic'], operations: { topic: ['write', 'describe', 'create'], transactionalId: ['write', 'describe'] } },
  consumer: { requires: ['topic', 'group'], operations: { topic: ['read', 'describe'], group: ['read'] } },
} as const satisfies Record<
  string,
  { requires: readonly AclResourceType[]; operations: Partial<Record<AclResourceType, readonly AclOperation[]>> }
>;

/** Removes the prefix `::ffff:` of an IPv4-mapped address, because the broker also removes it from the addresses of its clients. */
export function normalizeAclHost(text: string): string {
  return text.replace(/^::ffff:(?=\d+\.)/i, '');
}

export type ClientRole = keyof typeof clientRoles;

/** Returns a resource type that a producer or consumer needs, but that is missing in `resources`. */
export function findMissingResource(role: ClientRole, resources: readonly AclResource[]): 'topic' | 'group' | undefined {
  return clientRoles[role].requires.find((type) => resources.every(({ resourceType }) => resourceType !== type));
}

/** Returns the rules that a producer or consumer needs to use these resources. */
export function rulesOfRole(role: ClientRole, resources: readonly AclResource[]): (AclResource & AclRule)[] {
  const operations: Partial<Record<AclResourceType, readonly AclOperation[]>> = clientRoles[role].operations;
  return resources.flatMap((resource) =>
    (operations[resource.resourceType] ?? []).map((operation) => ({ ...resource, operation, permission: 'allow' as const })),
  );
}

/** Finds an operation by name, including the spelling of Kafka's tools, such as DescribeConfigs. */
export function findAclOperation(text: string): AclOperation | 'all' | undefined {
  const normalize = (name: string) => name.toLowerCase().replace(/[^a-z]/g, '');
  return (['all', ...aclOperations] as const).find((name) => normalize(name) === normalize(text));
}

/** Parses the name of a resource, or a prefix that ends with `*`. The name `*` alone is Kafka's pattern for all names. */
export function parseAclPattern(text: string): { resourceName: string; patternType: AclPatternType } {
  const isPrefix = text.length > 1 && text.endsWith('*');
  return { resourceName: isPrefix ? text.slice(0, -1) : text, patternType: isPrefix ? 'prefixed' : 'literal' };
}

/** Returns the principal of a user, as in `User:alice`. */
export function toUserPrincipal(user: string): string {
  return user.startsWith('User:') ? user : `User:${user}`;
}

/** Creates an element of `creations` in a CreateAcls request. */
export function toAclCreation(acl: Acl): CreateAclsRequestInput['creations'][number] {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = acl;
  return {
    resourceType: aclResourceTypeCodes[resourceType],
    resourceName,
    resourcePatternType: aclPatternTypeCodes[patternType],
    principal,
    host,
    operation: aclOperationCodes[operation],
    permissionType: aclPermissionCodes[permission],
  };
}

/** Returns the same text for equal ACLs. */
export function aclKey({ resourceType, resourceName, patternType, principal, host, operation, permission }: Acl): string {
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permission]);
}

/** The names of resources, as in flags and init files. A name may be a pattern: see {@link parseAclPattern}. */
export interface AclResourceNames {
  readonly topic?: readonly string[] | undefined;
  readonly group?: readonly string[] | undefined;
  readonly transactionalId?: readonly string[] | undefined;
  readonly cluster?: boolean | undefined;
}

/** Returns the resources with these names: first topics, then groups, transactional ids and the cluster. */
export function parseAclResources({ topic, group, transactionalId, cluster }: AclResourceNames): AclResource[] {
  const named = (resourceType: AclResource['resourceType'], names: readonly string[] = []) =>
    names.map((name) => ({ resourceType, ...parseAclPattern(name) }));
  return [
    ...named('topic', topic),
    ...named('group', group),
    ...named('transactionalId', transactionalId),
    ...(cluster ? [{ resourceType: 'cluster' as const, resourceName: clusterResourceName, patternType: 'literal' as const }] : []),
  ];
}
