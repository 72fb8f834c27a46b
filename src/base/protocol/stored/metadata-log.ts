import {
  brokerRegistrationChangeRecordExtensions,
  partitionChangeRecordExtensions,
  partitionRecordExtensions,
  registerBrokerRecordExtensions,
} from '../extensions/tagged-fields.ts';
import {
  array,
  bool,
  bytes,
  type DecodedOf,
  defineMessage,
  float64,
  int8,
  int16,
  int32,
  int64,
  string,
  uint16,
  uuid,
} from '../schema/index.ts';

/** Registers a broker with its broker epoch, endpoints, supported features and log directories. */
export const registerBrokerRecord = defineMessage({
  name: 'RegisterBrokerRecord',
  apiKey: 0,
  versions: '0-4',
  flexible: '0+',
  fields: {
    brokerId: int32(),
    isMigratingZkBroker: bool({ versions: '2+', default: false }),
    incarnationId: uuid(),
    brokerEpoch: int64(),
    endPoints: array({ name: string(), host: string(), port: uint16(), securityProtocol: int16() }),
    features: array({ name: string(), minSupportedVersion: int16(), maxSupportedVersion: int16() }),
    rack: string({ nullable: '0+' }),
    fenced: bool({ default: true }),
    inControlledShutdown: bool({ versions: '1+', default: false }),
    logDirs: array(uuid(), { versions: '3+', tag: 0 }),
    cordonedLogDirs: array(uuid(), { versions: '4+', nullable: '4+', tag: 1, default: null }),
    ...registerBrokerRecordExtensions,
  },
});

/** Removes the registration of a broker. */
export const unregisterBrokerRecord = defineMessage({
  name: 'UnregisterBrokerRecord',
  apiKey: 1,
  versions: '0',
  flexible: '0+',
  fields: { brokerId: int32(), brokerEpoch: int64() },
});

/** Creates a topic. PartitionRecord creates each of its partitions. */
export const topicRecord = defineMessage({
  name: 'TopicRecord',
  apiKey: 2,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), topicId: uuid() },
});

/** Creates a partition with its replicas, ISR and leader. */
export const partitionRecord = defineMessage({
  name: 'PartitionRecord',
  apiKey: 3,
  versions: '0-2',
  flexible: '0+',
  fields: {
    partitionId: int32({ default: -1 }),
    topicId: uuid(),
    replicas: array(int32()),
    isr: array(int32()),
    removingReplicas: array(int32()),
    addingReplicas: array(int32()),
    /** Broker id of the leader; -1 if the partition has none. */
    leader: int32({ default: -1 }),
    /** 0 recovered; 1 recovering, after an unclean leader election. */
    leaderRecoveryState: int8({ tag: 0, default: 0 }),
    leaderEpoch: int32({ default: -1 }),
    partitionEpoch: int32({ default: -1 }),
    /** Id of the log directory that stores each replica, in the order of `replicas`. */
    directories: array(uuid(), { versions: '1+' }),
    /** Replicas outside the ISR that contain all committed records, so they can become leader without data loss (KIP-966). */
    eligibleLeaderReplicas: array(int32(), { versions: '2+', nullable: '2+', tag: 1, default: null }),
    /**
     * The broker that was the last leader before both the ISR and the ELR became empty. This broker may be elected when it returns
     * (KIP-966).
     */
    lastKnownElr: array(int32(), { versions: '2+', nullable: '2+', tag: 2, default: null }),
    ...partitionRecordExtensions,
  },
});

export type PartitionRecord = DecodedOf<typeof partitionRecord>;

/** Sets or removes a config of a topic, broker or other resource. */
export const configRecord = defineMessage({
  name: 'ConfigRecord',
  apiKey: 4,
  versions: '0',
  flexible: '0+',
  fields: {
    resourceType: int8(),
    resourceName: string(),
    name: string(),
    /** The new value; null removes the config, so that the default applies. */
    value: string({ nullable: '0+' }),
  },
});

/** Changes the leader, ISR or replicas of a partition. Fields with their default value change nothing. */
export const partitionChangeRecord = defineMessage({
  name: 'PartitionChangeRecord',
  apiKey: 5,
  versions: '0-2',
  flexible: '0+',
  fields: {
    partitionId: int32({ default: -1 }),
    topicId: uuid(),
    isr: array(int32(), { nullable: '0+', tag: 0, default: null }),
    /** Broker id of the new leader, -1 for no leader, or -2 if unchanged. */
    leader: int32({ tag: 1, default: -2 }),
    replicas: array(int32(), { nullable: '0+', tag: 2, default: null }),
    removingReplicas: array(int32(), { nullable: '0+', tag: 3, default: null }),
    addingReplicas: array(int32(), { nullable: '0+', tag: 4, default: null }),
    /** New leader recovery state; -1 if unchanged. */
    leaderRecoveryState: int8({ tag: 5, default: -1 }),
    directories: array(uuid(), { versions: '1+', nullable: '1+', tag: 8, default: null }),
    eligibleLeaderReplicas: array(int32(), { versions: '2+', nullable: '2+', tag: 6, default: null }),
    lastKnownElr: array(int32(), { versions: '2+', nullable: '2+', tag: 7, default: null }),
    ...partitionChangeRecordExtensions,
  },
});

export type PartitionChangeRecord = DecodedOf<typeof partitionChangeRecord>;

/** Fences a broker. Only old versions of Kafka write this record. Newer versions write BrokerRegistrationChangeRecord. */
export const fenceBrokerRecord = defineMessage({
  name: 'FenceBrokerRecord',
  apiKey: 7,
  versions: '0',
  flexible: '0+',
  fields: { id: int32(), epoch: int64() },
});

/** Unfences a broker. Only old versions of Kafka write this record. Newer versions write BrokerRegistrationChangeRecord. */
export const unfenceBrokerRecord = defineMessage({
  name: 'UnfenceBrokerRecord',
  apiKey: 8,
  versions: '0',
  flexible: '0+',
  fields: { id: int32(), epoch: int64() },
});

/** Deletes a topic and all its partitions. */
export const removeTopicRecord = defineMessage({
  name: 'RemoveTopicRecord',
  apiKey: 9,
  versions: '0',
  flexible: '0+',
  fields: { topicId: uuid() },
});

/** Creates a delegation token, or changes its expiry time. */
export const delegationTokenRecord = defineMessage({
  name: 'DelegationTokenRecord',
  apiKey: 10,
  versions: '0',
  flexible: '0+',
  fields: {
    owner: string(),
    requester: string(),
    renewers: array(string()),
    issueTimestamp: int64(),
    maxTimestamp: int64(),
    expirationTimestamp: int64(),
    tokenId: string(),
  },
});

/** Creates or changes a SCRAM credential of a user. */
export const userScramCredentialRecord = defineMessage({
  name: 'UserScramCredentialRecord',
  apiKey: 11,
  versions: '0',
  flexible: '0+',
  fields: {
    name: string(),
    mechanism: int8(),
    salt: bytes(),
    storedKey: bytes(),
    serverKey: bytes(),
    iterations: int32(),
  },
});

export type UserScramCredentialRecord = DecodedOf<typeof userScramCredentialRecord>;

/** Sets the finalized level of a cluster feature such as metadata.version. Level 0 disables the feature. */
export const featureLevelRecord = defineMessage({
  name: 'FeatureLevelRecord',
  apiKey: 12,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), featureLevel: int16() },
});

/** Sets or removes a quota of a user, client id or IP address. */
export const clientQuotaRecord = defineMessage({
  name: 'ClientQuotaRecord',
  apiKey: 14,
  versions: '0',
  flexible: '0+',
  fields: {
    entity: array({ entityType: string(), entityName: string({ nullable: '0+' }) }),
    key: string(),
    value: float64(),
    remove: bool(),
  },
});

/** Allocates a block of producer ids to a broker, so that the controller never assigns these ids again. */
export const producerIdsRecord = defineMessage({
  name: 'ProducerIdsRecord',
  apiKey: 15,
  versions: '0',
  flexible: '0+',
  fields: {
    brokerId: int32(),
    brokerEpoch: int64({ default: -1n }),
    /** First producer id of the next block that the controller will allocate. */
    nextProducerId: int64(),
  },
});

/** Changes the registration of a broker: whether it is fenced or shutting down, and its log directories. */
export const brokerRegistrationChangeRecord = defineMessage({
  name: 'BrokerRegistrationChangeRecord',
  apiKey: 17,
  versions: '0-3',
  flexible: '0+',
  fields: {
    brokerId: int32(),
    brokerEpoch: int64(),
    /** 1 fences the broker, -1 unfences it, 0 changes nothing. */
    fenced: int8({ tag: 0 }),
    /** 1 if the broker has started a controlled shutdown, 0 changes nothing. */
    inControlledShutdown: int8({ versions: '1+', tag: 1 }),
    /** New list of log directories; empty if unchanged. */
    logDirs: array(uuid(), { versions: '2+', tag: 2 }),
    cordonedLogDirs: array(uuid(), { versions: '3+', nullable: '3+', tag: 3, default: null }),
    ...brokerRegistrationChangeRecordExtensions,
  },
});

/** Creates an ACL. */
export const accessControlEntryRecord = defineMessage({
  name: 'AccessControlEntryRecord',
  apiKey: 18,
  versions: '0',
  flexible: '0+',
  fields: {
    id: uuid(),
    resourceType: int8(),
    resourceName: string(),
    patternType: int8(),
    principal: string(),
    host: string(),
    operation: int8(),
    permissionType: int8(),
  },
});

export type AccessControlEntryRecord = DecodedOf<typeof accessControlEntryRecord>;

/** Deletes an ACL. */
export const removeAccessControlEntryRecord = defineMessage({
  name: 'RemoveAccessControlEntryRecord',
  apiKey: 19,
  versions: '0',
  flexible: '0+',
  fields: { id: uuid() },
});

/** A record without effect. The controller appends it regularly to the metadata log, so that followers can see that they are up to date. */
export const noOpRecord = defineMessage({
  name: 'NoOpRecord',
  apiKey: 20,
  versions: '0',
  flexible: '0+',
  fields: {},
});

/** State of a migration from ZooKeeper to KRaft. This record is defined only so that old metadata logs can be read. */
export const zkMigrationStateRecord = defineMessage({
  name: 'ZkMigrationStateRecord',
  apiKey: 21,
  versions: '0',
  flexible: '0+',
  fields: { zkMigrationState: int8() },
});

/** Deletes a SCRAM credential of a user. */
export const removeUserScramCredentialRecord = defineMessage({
  name: 'RemoveUserScramCredentialRecord',
  apiKey: 22,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), mechanism: int8() },
});

/** Starts a transaction of the metadata log. The records up to EndTransactionRecord are applied atomically (KIP-868). */
export const beginTransactionRecord = defineMessage({
  name: 'BeginTransactionRecord',
  apiKey: 23,
  versions: '0',
  flexible: '0+',
  fields: { name: string({ nullable: '0+', tag: 0, default: null }) },
});

/** Ends a transaction of the metadata log: its records since BeginTransactionRecord are applied (KIP-868). */
export const endTransactionRecord = defineMessage({
  name: 'EndTransactionRecord',
  apiKey: 24,
  versions: '0',
  flexible: '0+',
  fields: {},
});

/** Aborts a transaction of the metadata log: its records since BeginTransactionRecord are ignored (KIP-868). */
export const abortTransactionRecord = defineMessage({
  name: 'AbortTransactionRecord',
  apiKey: 25,
  versions: '0',
  flexible: '0+',
  fields: { reason: string({ nullable: '0+', tag: 0, default: null }) },
});

/** Deletes a delegation token. */
export const removeDelegationTokenRecord = defineMessage({
  name: 'RemoveDelegationTokenRecord',
  apiKey: 26,
  versions: '0',
  flexible: '0+',
  fields: { tokenId: string() },
});

/** Registers a controller with its endpoints and supported features. */
export const registerControllerRecord = defineMessage({
  name: 'RegisterControllerRecord',
  apiKey: 27,
  versions: '0',
  flexible: '0+',
  fields: {
    controllerId: int32(),
    incarnationId: uuid(),
    zkMigrationReady: bool(),
    endPoints: array({ name: string(), host: string(), port: uint16(), securityProtocol: int16() }),
    features: array({ name: string(), minSupportedVersion: int16(), maxSupportedVersion: int16() }),
  },
});

/** Clears the eligible leader replicas (ELR) of a topic, or of all topics if no name is given (KIP-966). */
export const clearElrRecord = defineMessage({
  name: 'ClearElrRecord',
  apiKey: 28,
  versions: '0',
  flexible: '0+',
  fields: { topicName: string() },
});

/** Removes the registration of a controller. */
export const unregisterControllerRecord = defineMessage({
  name: 'UnregisterControllerRecord',
  apiKey: 29,
  versions: '0',
  flexible: '0+',
  fields: { controllerId: int32() },
});

/** All types of metadata log records by name, in the order of their keys. */
export const metadataRecords = {
  RegisterBrokerRecord: registerBrokerRecord,
  UnregisterBrokerRecord: unregisterBrokerRecord,
  TopicRecord: topicRecord,
  PartitionRecord: partitionRecord,
  ConfigRecord: configRecord,
  PartitionChangeRecord: partitionChangeRecord,
  FenceBrokerRecord: fenceBrokerRecord,
  UnfenceBrokerRecord: unfenceBrokerRecord,
  RemoveTopicRecord: removeTopicRecord,
  DelegationTokenRecord: delegationTokenRecord,
  UserScramCredentialRecord: userScramCredentialRecord,
  FeatureLevelRecord: featureLevelRecord,
  ClientQuotaRecord: clientQuotaRecord,
  ProducerIdsRecord: producerIdsRecord,
  BrokerRegistrationChangeRecord: brokerRegistrationChangeRecord,
  AccessControlEntryRecord: accessControlEntryRecord,
  RemoveAccessControlEntryRecord: removeAccessControlEntryRecord,
  NoOpRecord: noOpRecord,
  ZkMigrationStateRecord: zkMigrationStateRecord,
  RemoveUserScramCredentialRecord: removeUserScramCredentialRecord,
  BeginTransactionRecord: beginTransactionRecord,
  EndTransactionRecord: endTransactionRecord,
  AbortTransactionRecord: abortTransactionRecord,
  RemoveDelegationTokenRecord: removeDelegationTokenRecord,
  RegisterControllerRecord: registerControllerRecord,
  ClearElrRecord: clearElrRecord,
  UnregisterControllerRecord: unregisterControllerRecord,
};
