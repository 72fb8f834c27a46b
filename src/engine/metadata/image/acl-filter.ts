import { aclResourceTypeCodes, KafkaError } from '#protocol';
import { type AccessControlEntry, type AclImage, aclNameOf } from './acls.ts';

/** The filter in a DescribeAcls or DeleteAcls request. null and code 1 (ANY) match everything. */
export interface AclFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

const any = 1;
/** Pattern type that matches all ACLs that apply to a resource name: literal, prefixed and `*`. */
const match = 2;

/** Finds the ACLs that match a filter. As in Kafka, a filter with an unknown code matches nothing. */
export function findAcls(acls: AclImage, filter: AclFilter): readonly AccessControlEntry[] {
  const { principalFilter, hostFilter } = filter;
  const operation = aclNameOf.operation(filter.operation);
  const permission = aclNameOf.permission(filter.permissionType);
  if ((operation === undefined && filter.operation !== any) || (permission === undefined && filter.permissionType !== any)) return [];
  return findByResource(acls, filter).filter(
    (acl) =>
      (principalFilter === null || acl.principal === principalFilter) &&
      (hostFilter === null || acl.host === hostFilter) &&
      (operation === undefined || acl.operation === operation) &&
      (permission === undefined || acl.permission === permission),
  );
}

/** @throws KafkaError INVALID_REQUEST if a filter has an unknown code. Without this error, DeleteAcls would silently delete nothing. */
export function checkAclFilter({ resourceTypeFilter, patternTypeFilter, operation, permissionType }: AclFilter): void {
  const check = (what: string, code: number, known: boolean) => {
    if (!known) throw new KafkaError('INVALID_REQUEST', `the filter contains the unknown ${what} ${code}`);
  };
  check('resource type', resourceTypeFilter, resourceTypeFilter === any || aclNameOf.resourceType(resourceTypeFilter) !== undefined);
  check(
    'pattern type',
    patternTypeFilter,
    [any, match].includes(patternTypeFilter) || aclNameOf.patternType(patternTypeFilter) !== undefined,
  );
  check('operation', operation, operation === any || aclNameOf.operation(operation) !== undefined);
  check('permission', permissionType, permissionType === any || aclNameOf.permission(permissionType) !== undefined);
}

function findByResource(acls: AclImage, filter: AclFilter): readonly AccessControlEntry[] {
  const { resourceTypeFilter, patternTypeFilter, resourceNameFilter: name } = filter;
  const resourceType = aclNameOf.resourceType(resourceTypeFilter);
  const patternType = aclNameOf.patternType(patternTypeFilter);
  if (resourceType === undefined && resourceTypeFilter !== any) return [];
  if (patternType === undefined && patternTypeFilter !== any && patternTypeFilter !== match) return [];
  const types = resourceType === undefined ? (Object.keys(aclResourceTypeCodes) as (keyof typeof aclResourceTypeCodes)[]) : [resourceType];
  if (name === null) {
    const all = types.flatMap((type) => acls.ofType(type));
    return patternType === undefined ? all : all.filter((acl) => acl.patternType === patternType);
  }
  if (patternTypeFilter === match) return types.flatMap((type) => acls.matching(type, name));
  const patternTypes = patternType === undefined ? (['literal', 'prefixed'] as const) : [patternType];
  return types.flatMap((type) => patternTypes.flatMap((pattern) => acls.ofPattern(type, pattern, name)));
}
