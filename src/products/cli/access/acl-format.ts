import type { Acl, AclResource } from '#security';
import { resourceTypeNames } from './acl-flags.ts';

/** A group of ACLs that differ only in their operation, formatted as text. */
interface AclGroup {
  readonly user: string;
  readonly resource: string;
  readonly permission: string;
  readonly host: string;
  readonly operations: string[];
}

/** Formats ACLs for people. ACLs that differ only in their operation share a group. */
export function groupAcls(acls: readonly Acl[]): AclGroup[] {
  const groups = new Map<string, AclGroup>();
  for (const { principal, host, operation, permission, ...resource } of acls) {
    const group = { user: principal.replace(/^User:/, ''), resource: formatResource(resource), permission, host };
    const key = JSON.stringify(Object.values(group));
    const existing = groups.get(key);
    if (existing === undefined) groups.set(key, { ...group, operations: [operation] });
    else if (!existing.operations.includes(operation)) existing.operations.push(operation);
  }
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => group);
}

/** Formats a group as in `alice: allow read, write on topic orders`. */
export function formatAclGroup({ user, resource, permission, host, operations }: AclGroup): string {
  return `${user}: ${permission} ${operations.join(', ')} on ${resource}${host === '*' ? '' : ` from ${host}`}`;
}

/** Formats the resource of an ACL, such as `topic orders-*`. */
export function formatResource({ resourceType, resourceName, patternType }: AclResource): string {
  const type = resourceTypeNames[resourceType];
  return resourceType === 'cluster' ? type : `${type} ${resourceName}${patternType === 'prefixed' ? '*' : ''}`;
}
