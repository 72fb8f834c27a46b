/** Keeps a change from removing the last admin: a user who can log in and has ALTER on the cluster, and so can add users and ACLs. */
import type { Cluster } from '#client';
import { clusterResourceName, KafkaError } from '#protocol';
import { type Acl, aclKey, brokerDistinguishedName } from '#security';
import { splitList } from '#text';
import { findAcls, toAclFilters } from './acls.ts';
import { authorizerOf, findAuthorizerSettings } from './authorizer-settings.ts';
import { findUsers } from './users.ts';

/**
 * Who makes a change. This login has just worked, which is evidence that the cluster's settings may not give. `user` is undefined if its
 * name is unknown, as with a certificate. The test library needs no login, so it cannot be locked out.
 */
export type Actor = { readonly user?: string | undefined; readonly mechanism?: string | undefined } | 'test library';

/** The password of a user for one SCRAM mechanism. */
export interface Credential {
  readonly name: string;
  readonly mechanism: string;
}

interface AccessChange {
  readonly removedCredentials?: readonly Credential[];
  readonly addedCredentials?: readonly Credential[];
  readonly removedAcls?: readonly Acl[];
  readonly addedAcls?: readonly Acl[];
}

/** Stands for the clients whose address no ACL names (RFC 5737). */
const otherAddress = '192.0.2.1';

/**
 * Refuses a change after which no admin is known to be left. An admin can always remove another one.
 * @throws KafkaError POLICY_VIOLATION
 */
export async function keepLastAdmin(cluster: Cluster, change: AccessChange, actor: Actor): Promise<void> {
  if (actor === 'test library') return;
  const { removedCredentials = [], addedCredentials = [], removedAcls = [], addedAcls = [] } = change;
  const changesRights = [...removedAcls, ...addedAcls].some(isOnCluster);
  const changesLogins = actor.mechanism !== 'OAUTHBEARER' && removedCredentials.some(({ name }) => name === (actor.user ?? name));
  if (!changesRights && !changesLogins) return;
  const settings = await findAuthorizerSettings(cluster);
  const logins = readLogins(settings?.all ?? new Map());
  if (addedCredentials.some(({ mechanism }) => logins.accepts(mechanism))) return;
  // Apache Kafka hides who its super users are. No ACL can lock them out, and the actor may be the only one.
  const hasHiddenSuperUsers = settings !== undefined && settings.superUsers === undefined;
  if (hasHiddenSuperUsers && (!changesLogins || actor.user === undefined)) return;
  const superUsers = hasHiddenSuperUsers ? new Set([`User:${actor.user}`]) : (settings?.superUsers ?? new Set<string>());
  const resources = [{ resourceType: 'cluster', resourceName: clusterResourceName, patternType: 'literal' }] as const;
  const acls = settings?.isEnabled === false ? [] : await findAcls(cluster, toAclFilters({ resources }, { withPatterns: true }));
  const passwords = (await findUsers(cluster, [])).flatMap(({ name, credentials }) => credentials.map((each) => ({ name, ...each })));

  const withPassword = new Set(passwords.map(({ name }) => name));
  const named = [...superUsers, ...[...acls, ...addedAcls].map(({ principal }) => principal), 'User:*'];
  // A name without a password may belong to a removed user. It counts only if there are signs of other logins.
  const withOtherLogin = (actor.user === undefined || logins.hasOthers ? named.map((name) => name.replace(/^User:/, '')) : [])
    .concat(actor.user ?? [])
    .filter((name) => !withPassword.has(name) && !logins.ignored.includes(name));
  const hasAdmin = (credentials: readonly Credential[], rules: readonly Acl[]) => {
    const authorizer = authorizerOf(rules, { superUsers, allowsWithoutAcls: settings?.allowsWithoutAcls ?? false });
    const hosts = [otherAddress, ...rules.flatMap(({ host }) => (host === '*' ? [] : host.split('/')[0]!))];
    const mayAlter = (name: string) => hosts.some((host) => authorizer.may({ type: 'User', name }, host, 'alter', 'cluster'));
    const names = [...withOtherLogin, ...credentials.filter(({ mechanism }) => logins.accepts(mechanism)).map(({ name }) => name)];
    return names.some((name) => settings?.isEnabled === false || mayAlter(name));
  };
  const removedKeys = new Set(removedAcls.map(aclKey));
  const aclsAfter = [...acls.filter((acl) => !removedKeys.has(aclKey(acl))), ...addedAcls.filter(isOnCluster)];
  const passwordsAfter = passwords.filter(
    (one) => !removedCredentials.some((it) => it.name === one.name && it.mechanism === one.mechanism),
  );
  if (hasAdmin(passwordsAfter, aclsAfter) || !hasAdmin(passwords, acls)) return;
  throw new KafkaError(
    'POLICY_VIOLATION',
    'this change would leave no known admin who can log in. First give another user a login and all rights, or let another admin make the change. See docs/operating/security.md',
  );
}

function isOnCluster({ resourceType }: Acl): boolean {
  return resourceType === 'cluster';
}

/** Reads from a broker's settings which logins it accepts. */
function readLogins(all: ReadonlyMap<string, string | null>): { accepts(scram: string): boolean; hasOthers: boolean; ignored: string[] } {
  const mechanisms = [...all].flatMap(([name, value]) => (name.endsWith('sasl.enabled.mechanisms') ? splitList(value ?? '') : []));
  const protocols = splitList(all.get('listener.security.protocol.map') ?? '');
  const listeners = splitList(all.get('listeners') ?? '').map((listener) => listener.split(':')[0]);
  return {
    // PLAIN accepts each SCRAM credential.
    accepts: (scram) => mechanisms.includes(scram) || mechanisms.includes('PLAIN') || !mechanisms.some((name) => name.startsWith('SCRAM')),
    hasOthers: mechanisms.includes('OAUTHBEARER') || listeners.some((name) => name === 'SSL' || protocols.includes(`${name}:SSL`)),
    // A secure cluster admits anonymous clients only while it is changed to TLS.
    ignored: [brokerDistinguishedName, ...(all.get('security.allow.plaintext') === 'true' ? ['ANONYMOUS'] : [])],
  };
}
