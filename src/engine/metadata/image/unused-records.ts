import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { PersistentMap } from './persistent-map.ts';

type UnusedRecords = PersistentMap<string, MetadataRecord>;

/** Creates the key of a stored record. Sorting by this key gives the order in which Apache Kafka writes these records to a snapshot. */
function snapshotOrderKey(kind: string, ...parts: readonly unknown[]): string {
  return `${kind}:${JSON.stringify(parts)}`;
}

/** Whether a controller of Apache Kafka is registered with this id. Controllers of this project do not register. */
export function hasControllerRegistration(kept: UnusedRecords, controllerId: number): boolean {
  return kept.get(snapshotOrderKey('1 controller', controllerId)) !== undefined;
}

/**
 * Stores a record that this version does not use, until a later record replaces or removes it. Snapshots contain the stored records, so
 * that metadata from Apache Kafka or another version is not lost. ACLs, quotas and SCRAM credentials are stored here only if they contain
 * values that this version does not know.
 * @returns undefined if this version uses the record
 */
export function storeUnusedRecord(kept: UnusedRecords, record: MetadataRecord): UnusedRecords | undefined {
  switch (record.name) {
    case 'RegisterControllerRecord':
      return kept.set(snapshotOrderKey('1 controller', record.value.controllerId), record);
    case 'UnregisterControllerRecord':
      return kept.delete(snapshotOrderKey('1 controller', record.value.controllerId));
    case 'ClientQuotaRecord': {
      const entity = record.value.entity.map((part) => [part.entityType, part.entityName]).sort();
      const key = snapshotOrderKey('2 quota', entity, record.value.key);
      return record.value.remove ? kept.delete(key) : kept.set(key, record);
    }
    case 'AccessControlEntryRecord':
      return kept.set(snapshotOrderKey('3 acl', record.value.id), record);
    case 'RemoveAccessControlEntryRecord':
      return kept.delete(snapshotOrderKey('3 acl', record.value.id));
    case 'UserScramCredentialRecord':
      return kept.set(snapshotOrderKey('4 scram', record.value.name, record.value.mechanism), record);
    case 'RemoveUserScramCredentialRecord':
      return kept.delete(snapshotOrderKey('4 scram', record.value.name, record.value.mechanism));
    case 'DelegationTokenRecord':
      return kept.set(snapshotOrderKey('5 token', record.value.tokenId), record);
    case 'RemoveDelegationTokenRecord':
      return kept.delete(snapshotOrderKey('5 token', record.value.tokenId));
    case 'ConfigRecord': {
      const key = snapshotOrderKey('7 config', record.value.resourceType, record.value.resourceName, record.value.name);
      return record.value.value === null ? kept.delete(key) : kept.set(key, record);
    }
    case 'ZkMigrationStateRecord':
      return kept.set(snapshotOrderKey('6 migration'), record);
    default:
      return undefined;
  }
}
