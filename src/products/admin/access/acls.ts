import { type Cluster, createRequestError } from '#client';
import { decodeAcl } from '#metadata';
import {
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  type ErrorName,
  type RequestInput,
} from '#protocol';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { type Acl, type AclResource, type AclRule, toUserPrincipal } from '#security';

/**
 * Codes in ACL filters. ANY matches every resource type, pattern type, operation or permission. MATCH selects all patterns that apply to a
 * resource name.
 */
const any = 1;
const matchingPatterns = 2;

export type AclFilter = RequestInput<typeof describeAcls>;

/** Selects the ACLs that match at least one element in each of these lists. A missing or empty list matches all ACLs. */
export interface AclSelection {
  readonly resources?: readonly AclResource[] | undefined;
  readonly rules?: readonly AclRule[] | undefined;
  readonly users?: readonly string[] | undefined;
  readonly hosts?: readonly string[] | undefined;
}

/**
 * Returns the filters for the selected ACLs.
 * @param options.withPatterns whether the topic `orders` also selects patterns that apply to this topic, such as `orders*`
 */
export function toAclFilters(selection: AclSelection, { withPatterns }: { withPatterns: boolean }): AclFilter[] {
  // Let the prefix `orders*` also select a topic with the literal name `orders*`. Other tools can create that ACL, and both look the same.
  const lookalikes = (selection.resources ?? [])
    .filter(({ resourceType, patternType }) => resourceType === 'topic' && patternType === 'prefixed')
    .map((resource) => ({ ...resource, resourceName: `${resource.resourceName}*`, patternType: 'literal' as const }));
  const resources = [...(selection.resources ?? []), ...lookalikes].map(({ resourceType, resourceName, patternType }) => ({
    resourceTypeFilter: aclResourceTypeCodes[resourceType],
    resourceNameFilter: resourceName,
    patternTypeFilter: withPatterns && patternType === 'literal' ? matchingPatterns : aclPatternTypeCodes[patternType],
  }));
  const rules = (selection.rules ?? []).map(({ operation, permission }) => ({
    operation: aclOperationCodes[operation],
    permissionType: aclPermissionCodes[permission],
  }));
  const principals = (selection.users ?? []).map((user) => ({ principalFilter: toUserPrincipal(user) }));
  const hosts = (selection.hosts ?? []).map((hostFilter) => ({ hostFilter }));
  const anyResource = { resourceTypeFilter: any, resourceNameFilter: null, patternTypeFilter: any };
  return orElse(resources, anyResource).flatMap((resource) =>
    orElse(rules, { operation: any, permissionType: any }).flatMap((rule) =>
      orElse(principals, { principalFilter: null }).flatMap((principal) =>
        orElse(hosts, { hostFilter: null }).map((host) => ({ ...resource, ...rule, ...principal, ...host })),
      ),
    ),
  );
}

function orElse<T>(values: readonly T[], otherwise: NoInfer<{ [Key in keyof T]: T[Key] | null }>): T[] {
  return values.length === 0 ? [otherwise as T] : [...values];
}

/** Returns all ACLs that match one of the filters, without duplicates. */
export async function findAcls(cluster: Cluster, filters: readonly AclFilter[]): Promise<Acl[]> {
  const found: Acl[] = [];
  for (const filter of filters) {
    const { errorCode, errorMessage, resources } = await cluster.send('anyone', describeAcls, filter);
    throwIfFailed(errorCode, errorMessage);
    for (const { acls, ...resource } of resources) found.push(...acls.flatMap((acl) => decodeAcl({ ...resource, ...acl }) ?? []));
  }
  return withoutDuplicates(found);
}

export function withoutDuplicates(acls: readonly Acl[]): Acl[] {
  return [...new Map(acls.map((acl) => [JSON.stringify(acl), acl])).values()];
}

export function throwIfFailed(errorCode: ErrorName, errorMessage: string | null): void {
  if (errorCode !== 'NONE') throw createRequestError('ACLs', errorCode, errorMessage);
}
