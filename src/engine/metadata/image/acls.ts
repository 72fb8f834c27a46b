import {
  type AclOperation,
  type AclPatternType,
  type AclPermission,
  type AclResourceType,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  namesOfCodes,
} from '#protocol';
import type { AccessControlEntryRecord } from '#protocol/stored/metadata-log.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { getOrInsert, IdMap, idKey } from '#util';
import { PersistentMap } from './persistent-map.ts';

/** An ACL, which allows or denies a principal an operation on resources. */
export interface AccessControlEntry {
  readonly id: string;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly patternType: AclPatternType;
  /** Type and name, such as `User:alice`. `User:*` stands for every user. */
  readonly principal: string;
  /** A textual IP address, a network such as 10.0.0.0/8, or `*` for every host. */
  readonly host: string;
  readonly operation: AclOperation | 'all';
  readonly permission: AclPermission;
}

export interface AclImage {
  readonly size: number;
  /** ACLs that apply to a resource: literal ACLs with its name or `*`, and prefixed ACLs. Does not scan all ACLs. */
  matching(resourceType: AclResourceType, resourceName: string): readonly AccessControlEntry[];
  /** Id of the ACL with this {@link aclContentKey}; undefined if there is none. */
  idOf(contentKey: string): string | undefined;
  /** ACLs of one resource pattern. */
  ofPattern(resourceType: AclResourceType, patternType: AclPatternType, resourceName: string): readonly AccessControlEntry[];
  /** ACLs of a resource type, sorted by resource name. */
  ofType(resourceType: AclResourceType): readonly AccessControlEntry[];
  /** Sorted by id. */
  all(): readonly AccessControlEntry[];
}

/** Converts Kafka's codes in an ACL to names. Each function returns undefined for an unknown code. */
export const aclNameOf = {
  resourceType: namesOfCodes(aclResourceTypeCodes),
  patternType: namesOfCodes(aclPatternTypeCodes),
  operation: namesOfCodes(aclOperationCodes),
  permission: namesOfCodes(aclPermissionCodes),
};

/**
 * Converts the numeric codes in an ACL to names. Returns undefined if the ACL has an unknown code, because a newer version of Kafka wrote
 * it.
 */
export function decodeAcl(acl: ReturnType<typeof encodeAcl>): Omit<AccessControlEntry, 'id'> | undefined {
  const { resourceName, principal, host } = acl;
  const resourceType = aclNameOf.resourceType(acl.resourceType);
  const patternType = aclNameOf.patternType(acl.patternType);
  const operation = aclNameOf.operation(acl.operation);
  const permission = aclNameOf.permission(acl.permissionType);
  if (resourceType === undefined || patternType === undefined || operation === undefined || permission === undefined) return undefined;
  return { resourceType, resourceName, patternType, principal, host, operation, permission };
}

/** Converts a metadata record to an ACL, like {@link decodeAcl}. */
export function aclOfRecord(record: AccessControlEntryRecord): AccessControlEntry | undefined {
  const acl = decodeAcl(record);
  return acl && { id: record.id, ...acl };
}

/** The fields of an ACL with Kafka's codes, as in a metadata record and a DeleteAcls response. */
export function encodeAcl(acl: AccessControlEntry): Omit<AccessControlEntryRecord, 'id'> {
  return {
    resourceType: aclResourceTypeCodes[acl.resourceType],
    resourceName: acl.resourceName,
    patternType: aclPatternTypeCodes[acl.patternType],
    principal: acl.principal,
    host: acl.host,
    operation: aclOperationCodes[acl.operation],
    permissionType: aclPermissionCodes[acl.permission],
  };
}

export function aclRecord(acl: AccessControlEntry): MetadataRecord {
  return { name: 'AccessControlEntryRecord', value: { id: acl.id, ...encodeAcl(acl) } };
}

type AclsByName = PersistentMap<string, readonly AccessControlEntry[]>;

/** The ACLs of one resource type and pattern type. */
interface PatternIndex {
  readonly byName: AclsByName;
  /** For each name length, the number of resource names with this length. A search for prefixed ACLs tries only these lengths. */
  readonly lengths: ReadonlyMap<number, number>;
}

const emptyIndex: PatternIndex = { byName: PersistentMap.empty(), lengths: new Map() };
const noAcls: readonly AccessControlEntry[] = [];

/** Returns a key that identifies an ACL by its content, so that no ACL is created twice. The key holds no second copy of a long name. */
export function aclContentKey({
  resourceType,
  patternType,
  resourceName,
  principal,
  host,
  operation,
  permission,
}: Omit<AccessControlEntry, 'id'>): string {
  return idKey(JSON.stringify([resourceName, principal, host, resourceType, patternType, operation, permission]));
}

export class Acls implements AclImage {
  static readonly empty = new Acls(PersistentMap.empty(), PersistentMap.empty(), new Map());
  readonly #byId: PersistentMap<string, AccessControlEntry>;
  /** Id of each ACL by its {@link aclContentKey}. */
  readonly #ids: PersistentMap<string, string>;
  readonly #indexes: ReadonlyMap<string, PatternIndex>;

  private constructor(
    byId: PersistentMap<string, AccessControlEntry>,
    ids: PersistentMap<string, string>,
    indexes: ReadonlyMap<string, PatternIndex>,
  ) {
    this.#byId = byId;
    this.#ids = ids;
    this.#indexes = indexes;
  }

  get size(): number {
    return this.#byId.size;
  }

  idOf(contentKey: string): string | undefined {
    return this.#ids.get(contentKey);
  }

  matching(resourceType: AclResourceType, resourceName: string): readonly AccessControlEntry[] {
    if (this.size === 0) return noAcls;
    const found = [...this.ofPattern(resourceType, 'literal', resourceName)];
    const prefixed = this.#indexes.get(indexKey(resourceType, 'prefixed'));
    for (const length of prefixed?.lengths.keys() ?? []) {
      if (length <= resourceName.length) found.push(...(prefixed!.byName.get(resourceName.slice(0, length)) ?? noAcls));
    }
    if (resourceName !== '*') found.push(...this.ofPattern(resourceType, 'literal', '*'));
    return found;
  }

  ofPattern(resourceType: AclResourceType, patternType: AclPatternType, resourceName: string): readonly AccessControlEntry[] {
    return this.#indexes.get(indexKey(resourceType, patternType))?.byName.get(resourceName) ?? noAcls;
  }

  ofType(resourceType: AclResourceType): readonly AccessControlEntry[] {
    return (['literal', 'prefixed'] as const).flatMap(
      (patternType) => this.#indexes.get(indexKey(resourceType, patternType))?.byName.values().flat() ?? [],
    );
  }

  all(): readonly AccessControlEntry[] {
    return this.#byId.values();
  }

  /**
   * Adds and deletes ACLs. All changes are applied together, because a request can change thousands of ACLs.
   * @param changes the new ACL for each id; undefined deletes the ACL
   */
  with(changes: ReadonlyMap<string, AccessControlEntry | undefined>): Acls {
    const removed = [...changes.keys()].flatMap((id) => this.#byId.get(id) ?? []);
    const added = [...changes.values()].filter((acl) => acl !== undefined);
    const changedIds = [
      ...removed.map((acl) => [aclContentKey(acl), undefined] as const),
      ...added.map((acl) => [aclContentKey(acl), acl.id] as const),
    ];
    const indexes = new Map(this.#indexes);
    const removedByIndex = Map.groupBy(removed, indexKeyOf);
    const addedByIndex = Map.groupBy(added, indexKeyOf);
    for (const key of new Set([...removedByIndex.keys(), ...addedByIndex.keys()]))
      indexes.set(key, changeIndex(indexes.get(key) ?? emptyIndex, removedByIndex.get(key) ?? [], addedByIndex.get(key) ?? []));
    return new Acls(this.#byId.with(changes), this.#ids.with(changedIds), indexes);
  }
}

function indexKey(resourceType: AclResourceType, patternType: AclPatternType): string {
  return `${resourceType} ${patternType}`;
}

function indexKeyOf({ resourceType, patternType }: AccessControlEntry): string {
  return indexKey(resourceType, patternType);
}

function changeIndex(
  { byName, lengths: oldLengths }: PatternIndex,
  removed: readonly AccessControlEntry[],
  added: readonly AccessControlEntry[],
): PatternIndex {
  const removedIds = new Set(removed.map(({ id }) => id));
  const changed = new IdMap<string, AccessControlEntry[]>();
  for (const { resourceName } of removed) {
    if (!changed.has(resourceName))
      changed.set(
        resourceName,
        byName.get(resourceName)!.filter(({ id }) => !removedIds.has(id)),
      );
  }
  for (const acl of added) {
    getOrInsert(changed, acl.resourceName, () => [...(byName.get(acl.resourceName) ?? noAcls)]).push(acl);
  }
  const lengths = new Map(oldLengths);
  for (const [name, acls] of changed) {
    const count = (lengths.get(name.length) ?? 0) + Number(acls.length > 0) - Number(byName.has(name));
    if (count === 0) lengths.delete(name.length);
    else lengths.set(name.length, count);
  }
  return { byName: byName.with(Array.from(changed, ([name, acls]) => [name, acls.length === 0 ? undefined : acls])), lengths };
}
