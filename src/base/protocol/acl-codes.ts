import type { AclOperation } from './access.ts';

/** The type of resource that an ACL protects. */
export type AclResourceType = 'topic' | 'group' | 'cluster' | 'transactionalId' | 'delegationToken' | 'user';

/**
 * How an ACL matches resource names. `literal` matches exactly the given name, or all resources if the name is `*`. `prefixed` matches all
 * names that start with the given name.
 */
export type AclPatternType = 'literal' | 'prefixed';
export type AclPermission = 'allow' | 'deny';

/** Kafka's codes of ResourceType. 0 means unknown, and 1 any type. */
export const aclResourceTypeCodes: Readonly<Record<AclResourceType, number>> = {
  topic: 2,
  group: 3,
  cluster: 4,
  transactionalId: 5,
  delegationToken: 6,
  user: 7,
};

/** Kafka's codes of PatternType. 0 means unknown, 1 any pattern, and 2 (MATCH) all patterns that apply to a resource name. */
export const aclPatternTypeCodes: Readonly<Record<AclPatternType, number>> = { literal: 3, prefixed: 4 };

/** Kafka's codes of AclPermissionType. 0 means unknown, and 1 any permission. */
export const aclPermissionCodes: Readonly<Record<AclPermission, number>> = { deny: 2, allow: 3 };

/** Kafka's codes of AclOperation. 0 means unknown, and 1 any operation. */
export const aclOperationCodes: Readonly<Record<AclOperation | 'all', number>> = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  'cluster-action': 9,
  'describe-configs': 10,
  'alter-configs': 11,
  'idempotent-write': 12,
  'create-tokens': 13,
  'describe-tokens': 14,
  'two-phase-commit': 15,
};

/** Returns a function that finds the name for a code. The function returns undefined for an unknown code. */
export function namesOfCodes<Name extends string>(codes: Readonly<Record<Name, number>>): (code: number) => Name | undefined {
  const names = new Map(Object.entries<number>(codes).map(([name, code]) => [code, name as Name]));
  return (code) => names.get(code);
}
