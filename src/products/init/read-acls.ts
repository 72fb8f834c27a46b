import {
  type Acl,
  type AclResource,
  type AclRule,
  aclOperationsByType,
  explainUselessAcl,
  findAclOperation,
  findMissingResource,
  normalizeAclHost,
  parseAclResources,
  rulesOfRole,
  toUserPrincipal,
} from '#security';
import { findSimilarNames } from '#text';
import type { AclOptions } from './description.ts';
import { suggestName } from './schema.ts';
import type { Place } from './source.ts';

/** The user of clients that do not log in. */
const anonymousUser = 'ANONYMOUS';

export interface KnownUsers {
  readonly names: readonly string[];
  /**
   * Collects warnings about user names that look misspelled. Undefined if `names` lists all users of the cluster, in which case an unknown
   * user name is an error.
   */
  readonly notes: string[] | undefined;
}

/** Returns the ACLs that one element of `acls` stands for. */
export function readAcl(acl: AclOptions, place: Place, users: KnownUsers): Acl[] {
  const names = listOf(acl.user);
  if (names.length === 0) place.at('user').report(undefined, 'is missing', "Use '*' for everyone");
  const resources = readResources(acl);
  if (resources.length === 0) place.report(acl, 'has no resource', 'Add topic, group, transactionalId or cluster: true');
  const allowed: (AclResource & AclRule)[] = [];
  const roles = (['producer', 'consumer'] as const).filter((role) => acl[role]);
  for (const role of resources.length === 0 ? [] : roles) {
    const missing = findMissingResource(role, resources);
    if (missing !== undefined) place.at(role).report(true, `a ${role} also needs a ${missing}`, `Add ${missing}`);
    else allowed.push(...rulesOfRole(role, resources));
  }
  if (roles.length + listOf(acl.allow).length + listOf(acl.deny).length === 0)
    place.report(acl, 'does not say what the user may do', 'Add producer: true, consumer: true, allow or deny');
  const rules = [...readRules(acl, 'allow', place), ...readRules(acl, 'deny', place)];
  for (const resource of resources) for (const rule of rules) allowed.push({ ...resource, ...rule });
  const host = normalizeAclHost(acl.host ?? '*');
  const acls = names.flatMap((name) => allowed.map((rule) => ({ ...rule, principal: toUserPrincipal(name), host })));
  const mistakes = acls.flatMap((each) => explainUselessAcl(each, 'Put the list in brackets, as in [a, b]') ?? []);
  for (const { part, value, problem, fix } of new Map(mistakes.map((each) => [each.part + each.value, each])).values())
    place.at(part).report(value, problem, fix);
  if (mistakes.every(({ part }) => part !== 'user')) for (const name of names) checkUser(name, place.at('user'), users);
  return acls;
}

/** Reports misspelled user names. A name with a prefix, such as `User:carol`, is not checked. */
function checkUser(name: string, place: Place, { names, notes }: KnownUsers): void {
  if (name === '*' || name === anonymousUser || name.startsWith('User:') || names.includes(name)) return;
  const [similar] = findSimilarNames(name, names);
  const otherwise = `Add it to security.users, or write 'User:${name}' if its login does not need a password of this cluster`;
  if (notes === undefined) place.report(name, 'no such user', similar === undefined ? otherwise : `Did you mean ${similar}?`);
  else if (similar !== undefined) notes.push(place.describe(name, 'not one of users', `Did you mean ${similar}?`));
}

function readResources({ topic, group, transactionalId, cluster }: AclOptions): AclResource[] {
  return parseAclResources({ topic: listOf(topic), group: listOf(group), transactionalId: listOf(transactionalId), cluster });
}

function readRules(acl: AclOptions, permission: 'allow' | 'deny', place: Place): AclRule[] {
  return listOf(acl[permission]).flatMap((name) => {
    const operation = findAclOperation(name);
    if (operation !== undefined) return [{ operation, permission }];
    place.at(permission).report(name, 'no such operation', suggestName(name, ['all', ...aclOperationsByType.topic!]));
    return [];
  });
}

function listOf<T>(values: T | readonly T[] | undefined): readonly T[] {
  if (values === undefined) return [];
  return Array.isArray(values) ? values : [values as T];
}
