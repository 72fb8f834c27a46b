import type { AccessControlEntry, AclImage } from '#metadata';
import { type IpNetwork, normalizeIpAddress, parseIpNetwork } from '#platform';
import { type AclOperation, type AclResourceType, aclOperationCodes, clusterResourceName, type Resource } from '#protocol';
import { brokerIdOf, type Principal } from '#transport';
import type { Authorizer } from './authorizer.ts';

export interface StandardAuthorizerOptions {
  acls(): Pick<AclImage, 'matching' | 'ofType'>;
  /** Principals with full access, as in `User:admin`. A change must return another set. */
  superUsers(): ReadonlySet<string>;
  /** Whether all clients may access resources that have no ACLs (allow.everyone.if.no.acl.found). */
  readonly allowsWithoutAcls: boolean;
  /** Called for each denied operation, except for checks that only filter a list. */
  onDenial?(denial: Denial): void;
}

export interface Denial {
  readonly principal: Principal;
  readonly host: string;
  readonly operation: AclOperation;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly rule: DecidingRule;
}

/**
 * The reason for a decision: the ACL, or
 * - `super user`: the principal is in super.users, or is a broker of this cluster
 * - `no ACL of the resource`: allow.everyone.if.no.acl.found decides
 * - `no ACL for the client`: the resource has ACLs, but none that match the client and the operation
 */
export type DecidingRule = AccessControlEntry | 'super user' | 'no ACL of the resource' | 'no ACL for the client';

/**
 * Maps each operation to the operations that imply it. For example, an ACL that allows `read` also allows `describe`. An ACL that denies
 * `read` does not deny `describe`.
 */
const implyingOperations: Partial<Record<AclOperation, readonly (AclOperation | 'all')[]>> = {
  describe: ['read', 'write', 'delete', 'alter'],
  'describe-configs': ['alter-configs'],
};

/** Maximum number of resources in the cache. Clients choose the names, so the cache must be limited. */
const maxCachedResources = 100_000;
/**
 * Maximum length of a cached name, the same as for a topic name. Group names can have 32,767 characters, so caching them could use up the
 * memory.
 */
const maxCachedNameLength = 249;

/**
 * Kafka's StandardAuthorizer: decides with the ACLs in the metadata log. A matching DENY wins over every ALLOW, and no pattern is more
 * specific than another. Decisions are cached until the ACLs or the super users change.
 */
export class StandardAuthorizer implements Authorizer {
  readonly #options: StandardAuthorizerOptions;
  #acls: Pick<AclImage, 'matching' | 'ofType'>;
  #superUsers: ReadonlySet<string>;
  #clients = new Map<string, ClientDecisions>();
  #cachedResources = 0;
  /**
   * The client of the previous check. The next check is usually for the same client, because the partitions of a request are checked one
   * after another.
   */
  #last: { readonly principal: Principal; readonly host: string; readonly decisions: ClientDecisions } | undefined;

  constructor(options: StandardAuthorizerOptions) {
    this.#options = options;
    this.#acls = options.acls();
    this.#superUsers = options.superUsers();
  }

  may(
    principal: Principal,
    host: string,
    operation: AclOperation,
    resource: Resource,
    { isFilter = false }: { readonly isFilter?: boolean } = {},
  ): boolean {
    const client = this.#decisionsFor(principal, host);
    if (client.isSuperUser) return true;
    const resourceType = typeOf(resource);
    const resourceName = nameOf(resource);
    const names = client.of(resourceType);
    const known = names.get(resourceName);
    const bit = 1 << aclOperationCodes[operation];
    let isAllowed = ((known ?? 0) & bit) !== 0;
    if (!isAllowed && ((known ?? 0) & (bit << 16)) === 0) {
      isAllowed = this.#allows(this.#findRule(client, operation, resourceType, resourceName));
      if (resourceName.length <= maxCachedNameLength) {
        if (known === undefined) this.#cachedResources++;
        names.set(resourceName, (known ?? 0) | (isAllowed ? bit : bit << 16));
      }
    }
    if (!isAllowed && !isFilter && this.#options.onDenial !== undefined) {
      const rule = this.#findRule(client, operation, resourceType, resourceName);
      this.#options.onDenial({ principal, host, operation, resourceType, resourceName, rule });
    }
    return isAllowed;
  }

  mayOnAny(principal: Principal, host: string, operation: AclOperation, resourceType: AclResourceType): boolean {
    const client = this.#decisionsFor(principal, host);
    const key = `${operation} ${resourceType}`;
    let isAllowed = client.onAny.get(key);
    if (isAllowed === undefined) {
      isAllowed = this.#findAny(client, operation, resourceType);
      client.onAny.set(key, isAllowed);
    }
    return isAllowed;
  }

  needsAcls(principal: Principal): boolean {
    return !this.#decisionsFor(principal, '').isSuperUser;
  }

  /** Decides about an operation and returns the reason. Not cached. */
  explain(
    principal: Principal,
    host: string,
    operation: AclOperation,
    resource: Resource,
  ): { readonly isAllowed: boolean; readonly rule: DecidingRule } {
    const rule = this.#findRule(this.#decisionsFor(principal, host), operation, typeOf(resource), nameOf(resource));
    return { isAllowed: this.#allows(rule), rule };
  }

  #decisionsFor(principal: Principal, host: string): ClientDecisions {
    const acls = this.#options.acls();
    const superUsers = this.#options.superUsers();
    const hasChanged = acls !== this.#acls || superUsers !== this.#superUsers;
    if (hasChanged || this.#cachedResources > maxCachedResources || this.#clients.size > maxCachedResources) {
      this.#acls = acls;
      this.#superUsers = superUsers;
      this.#clients = new Map();
      this.#cachedResources = 0;
      this.#last = undefined;
    }
    if (this.#last?.principal === principal && this.#last.host === host) return this.#last.decisions;
    const name = `${principal.type}:${principal.name}`;
    const key = `${host} ${name}`;
    let decisions = this.#clients.get(key);
    if (decisions === undefined) {
      const isSuperUser = superUsers.has(name) || brokerIdOf(principal) !== undefined;
      decisions = new ClientDecisions(name, normalizeIpAddress(host), isSuperUser);
      this.#clients.set(key, decisions);
    }
    this.#last = { principal, host, decisions };
    return decisions;
  }

  #allows(rule: DecidingRule): boolean {
    if (typeof rule === 'object') return rule.permission === 'allow';
    return rule === 'super user' || (rule === 'no ACL of the resource' && this.#options.allowsWithoutAcls);
  }

  #findRule(client: ClientDecisions, operation: AclOperation, resourceType: AclResourceType, resourceName: string): DecidingRule {
    if (client.isSuperUser) return 'super user';
    let hasAcls = false;
    let allow: AccessControlEntry | undefined;
    for (const acl of this.#acls.matching(resourceType, resourceName)) {
      hasAcls = true;
      if (!client.isMatchedBy(acl)) continue;
      if (acl.permission === 'deny') {
        if (acl.operation === 'all' || acl.operation === operation) return acl;
      } else if (allow === undefined && allowsOperation(acl.operation, operation)) allow = acl;
    }
    return allow ?? (hasAcls ? 'no ACL for the client' : 'no ACL of the resource');
  }

  /**
   * Whether the client may perform the operation on at least one resource of this type. This needs an ALLOW ACL for some resource that no
   * DENY ACL covers. As in Kafka's `authorizeByResourceType`, implied operations do not count.
   */
  #findAny(client: ClientDecisions, operation: AclOperation, resourceType: AclResourceType): boolean {
    // Check an arbitrary resource name first. This covers three cases: super users, an ACL that allows `*`, and
    // allow.everyone.if.no.acl.found.
    if (this.#allows(this.#findRule(client, operation, resourceType, 'hardcode'))) return true;
    const allows: AccessControlEntry[] = [];
    const denied = { literal: new Set<string>(), prefixed: new Set<string>() };
    for (const acl of this.#acls.ofType(resourceType)) {
      if (!client.isMatchedBy(acl) || (acl.operation !== 'all' && acl.operation !== operation)) continue;
      if (acl.permission === 'allow') allows.push(acl);
      else denied[acl.patternType].add(acl.resourceName);
    }
    if (denied.literal.has('*')) return false;
    return allows.some(({ resourceName: name, patternType }) => {
      if (patternType === 'literal' && name === '*') return true;
      if (patternType === 'literal' && denied.literal.has(name)) return false;
      for (let length = 1; length <= name.length; length++) if (denied.prefixed.has(name.slice(0, length))) return false;
      return true;
    });
  }
}

/** Cached decisions about one principal at one IP address. */
class ClientDecisions {
  readonly isSuperUser: boolean;
  readonly #principal: string;
  readonly #host: string;
  /**
   * Cached decisions by resource name, as bit masks. The lower 16 bits are the allowed operations, and the upper 16 bits are the denied
   * operations.
   */
  readonly #topics = new Map<string, number>();
  readonly #others = new Map<AclResourceType, Map<string, number>>();
  readonly onAny = new Map<string, boolean>();

  constructor(principal: string, host: string, isSuperUser: boolean) {
    this.#principal = principal;
    this.#host = host;
    this.isSuperUser = isSuperUser;
  }

  of(resourceType: AclResourceType): Map<string, number> {
    if (resourceType === 'topic') return this.#topics;
    let names = this.#others.get(resourceType);
    if (names === undefined) this.#others.set(resourceType, (names = new Map()));
    return names;
  }

  isMatchedBy(acl: AccessControlEntry): boolean {
    const { principal, host } = acl;
    return (
      (principal === this.#principal || principal === 'User:*') &&
      (host === '*' || host === this.#host || normalizeIpAddress(host) === this.#host || isInNetworkOf(acl, this.#host))
    );
  }
}

/** Cache of parsed IP networks, for ACLs whose host is a network. */
const networks = new WeakMap<AccessControlEntry, IpNetwork | undefined>();

function isInNetworkOf(acl: AccessControlEntry, address: string): boolean {
  if (!acl.host.includes('/')) return false;
  if (!networks.has(acl)) networks.set(acl, parseIpNetwork(acl.host));
  return networks.get(acl)?.includes(address) ?? false;
}

function allowsOperation(allowed: AclOperation | 'all', operation: AclOperation): boolean {
  return allowed === 'all' || allowed === operation || (implyingOperations[operation]?.includes(allowed) ?? false);
}

function typeOf(resource: Resource): AclResourceType {
  if (resource === 'cluster') return 'cluster';
  if ('topic' in resource) return 'topic';
  if ('group' in resource) return 'group';
  if ('transactionalId' in resource) return 'transactionalId';
  return 'user' in resource ? 'user' : 'delegationToken';
}

function nameOf(resource: Resource): string {
  if (resource === 'cluster') return clusterResourceName;
  if ('topic' in resource) return resource.topic;
  if ('group' in resource) return resource.group;
  if ('transactionalId' in resource) return resource.transactionalId;
  return 'user' in resource ? resource.user : resource.delegationToken;
}
