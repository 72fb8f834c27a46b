/**
 * Tagged fields that only this project adds to Kafka's messages. Apache Kafka and its clients skip unknown tags. See
 * docs/reference/protocol-extensions.md.
 */
import { array, bool, bytes, type Fields, int8, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** The lowest tag of a private field. Kafka numbers the tags of each struct from 0. */
export const firstPrivateTag = 10_000;

/** Fields of an ApiVersions request. */
export const apiVersionsRequestExtensions = {
  /** Asks for the private APIs in addition to Kafka's. Only brokers and our own commands set it, so that no client sees an unknown key. */
  includePrivateApis: bool({ versions: '3+', tag: 10_000, default: false }),
};

/** Fields of an ApiVersions response. */
export const apiVersionsResponseExtensions = {
  /** Set with REBOOTSTRAP_REQUIRED if the request has `includePrivateApis`: the broker that a misrouted connection has reached. */
  responder: struct({ nodeId: int32({ default: -1 }), isOtherCluster: bool() }, { versions: '5+', tag: 10_000, ignorable: true }),
};

/** Fields of a BrokerRegistration request. */
export const brokerRegistrationRequestExtensions = {
  /**
   * The broker epoch that the data directory has stored last; -1 if it is unknown. Unlike `previousBrokerEpoch`, it is also set after a
   * crash. A lower epoch than that of the last registration shows that the directory is stale.
   */
  storedBrokerEpoch: int64({ versions: '0+', tag: 10_000, default: -1n }),
  /** The incarnations since that epoch was stored. If one of them has registered last, the directory is not stale. */
  laterIncarnationIds: array(uuid(), { versions: '0+', tag: 10_001 }),
  /** The replicas in which recovery has found that acknowledged records may be lost. */
  lostPartitions: array({ topic: string('topicName'), partition: int32() }, { versions: '0+', tag: 10_002 }),
};

/** Fields of a BrokerHeartbeat request. */
export const brokerHeartbeatRequestExtensions = {
  /** True if the broker has the role controller. The controller may then make it a voter, at the first address of its registration. */
  mayVote: bool({ versions: '0+', tag: 10_000, default: false }),
  /** The broker's logs of the partitions that have neither a leader nor an eligible replica. The controller elects the best log. */
  logPositions: array(
    {
      topicId: uuid(),
      partition: int32(),
      /** The leader epoch in which the broker has seen the partition without a leader. */
      leaderEpoch: int32(),
      /** The leader epoch of the last record; -1 if the log has none. */
      lastEpoch: int32(),
      logStartOffset: int64(),
      logEndOffset: int64(),
      /** Whether a segment is missing. */
      hasMissingOffsets: bool(),
    },
    { versions: '0+', tag: 10_001 },
  ),
  /** How long an fsync has recently taken; -1 if that is unknown. The controller compares it among the brokers. */
  typicalSyncMs: int32({ versions: '0+', tag: 10_002, default: -1 }),
  /** The broker's replicas for which `damagedReplicas` in its metadata is outdated. */
  damageChanges: array({ topicId: uuid(), partition: int32(), isDamaged: bool() }, { versions: '0+', tag: 10_003 }),
};

/** Fields of a partition in an AlterPartition request. */
export const alterPartitionRequestExtensions = {
  /** Ends a handover instead of changing the ISR: the in-sync replica that has all records of the leader, or -1 to cancel. */
  successor: int32({ versions: '2+', tag: 10_000, default: -2 }),
  /** The leader steps down because it lacks records that the new ISR has. Its in-sync followers lack these records too. */
  lacksRecords: bool({ versions: '2+', tag: 10_001, default: false }),
};

/** Fields of a Fetch request. */
export const fetchRequestExtensions = {
  /** Set by the backup uploader, which reads like a consumer but does not count as a consumer. */
  isUpload: bool({ versions: '12+', tag: 10_000, default: false, ignorable: true }),
  /** The client reads only to measure lag. Any client can set this, so it must affect only statistics, never quotas or ACLs. */
  isProbe: bool({ versions: '12+', tag: 10_001, default: false, ignorable: true }),
};

/** Fields of a partition in the Fetch request of a follower. */
export const fetchRequestPartitionExtensions = {
  /**
   * Set if the follower's log has diverged: the follower has all records of the leader below this offset. The follower fetches again before
   * it truncates.
   */
  commonEndOffset: int64({ versions: '12+', tag: 10_000, default: -1n }),
};

/** Fields of a partition in a Fetch response. Consumers get only the fields that concern the bucket. */
export const fetchPartitionExtensions = {
  /**
   * Set if compaction has removed tombstones above the fetch offset. The follower may still have records that these tombstones deleted
   * (S10).
   */
  purgedTombstones: struct(
    {
      /** All removed tombstones were below this offset. */
      endOffset: int64({ default: -1n }),
      /** Sequence number of the latest removal above the fetch offset, from 1. */
      sequence: int32({ default: 0 }),
    },
    { versions: '12+', tag: 10_000 },
  ),
  /**
   * Set together with `divergingEpoch` if the logs diverge at an offset that compaction has removed on the leader. The value is the offset
   * of the leader's next record. Otherwise -1.
   */
  compactionGapEnd: int64({ versions: '12+', tag: 10_001, default: -1n }),
  /** Whether the leader has only inferred its log start offset from its first segment. Earlier records may have been removed by mistake. */
  isLogStartGuessed: bool({ versions: '12+', tag: 10_004, default: false }),
  /** Set with OFFSET_MOVED_TO_TIERED_STORAGE: where the follower restarts its log. */
  localLogStart: struct(
    {
      offset: int64({ default: -1n }),
      /** The content of the leader's `.snapshot` file for that offset; empty if it has none. */
      producerSnapshot: bytes(),
    },
    { versions: '12+', tag: 10_002, ignorable: true },
  ),
  /** The response has no records only because the broker is still downloading them from the bucket. */
  isDownloading: bool({ versions: '12+', tag: 10_003, default: false, ignorable: true }),
  /** Set with KAFKA_STORAGE_ERROR if the bucket has failed, and not the disk. */
  hasBucketFailed: bool({ versions: '12+', tag: 10_005, default: false, ignorable: true }),
};

/** Why a range is not repaired, and what to do. `canGiveUp` is false if the broker has found a copy, or waits for a live source. */
const obstacle = () => ({ cause: string(), remedy: string(), canGiveUp: bool() });

/** Fields of a directory in a DescribeLogDirs response. */
export const describeLogDirsResultExtensions = {
  /** The `-stray` directories with bytes that the broker could not use, oldest first. */
  setAside: array({ path: string(), bytes: int64(), timeMs: int64(), reason: string() }, { versions: '2+', tag: 10_000, ignorable: true }),
  /**
   * Offset ranges that are not repaired yet. `endOffset` is exclusive. The outcome of transactions between `undecidedOffset` and the range
   * is unknown.
   */
  damagedRanges: array(
    { partition: string(), startOffset: int64(), endOffset: int64(), undecidedOffset: int64(), ...obstacle() },
    { versions: '2+', tag: 10_005, ignorable: true },
  ),
  /** See {@link registerBrokerRecordExtensions}. */
  hasSlowDisk: bool({ versions: '2+', tag: 10_001, default: false, ignorable: true }),
};

/** Fields of an acknowledgement batch in a ShareAcknowledge request. */
export const acknowledgementBatchExtensions = {
  /** How long the released records of the batch wait before their next delivery. -1 for the backoff of the group. */
  releaseDelayMs: int32({ versions: '0+', tag: 10_000, default: -1 }),
};

const replicaKey = () => ({ id: int32({ default: -1 }), directoryId: uuid() });

/** Fields of a partition in a DescribeQuorum response. */
export const describeQuorumPartitionExtensions = {
  /** Set until the cluster is formed, so that new brokers can find each other. The address of `self` is in `nodes`. */
  discovery: struct(
    {
      /** The broker that responds. */
      self: struct(replicaKey()),
      /** The brokers that this broker has found at its `--peers` addresses. */
      foundPeers: array(replicaKey()),
    },
    { versions: '2+', tag: 10_000, ignorable: true },
  ),
};

/** Fields of a RegisterBrokerRecord. */
export const registerBrokerRecordExtensions = {
  /** Whether the controller has found the broker's disk much slower than those of its peers. */
  hasSlowDisk: bool({ tag: 10_000, default: false }),
};

/** Fields of a BrokerRegistrationChangeRecord. */
export const brokerRegistrationChangeRecordExtensions = {
  /** 1 marks the disk as slow, -1 clears the mark, 0 changes nothing. */
  hasSlowDisk: int8({ tag: 10_000 }),
};

/** Fields of a PartitionRecord. */
export const partitionRecordExtensions = {
  /**
   * The leader epoch that began with the last unclean election that an operator has allowed. Followers may truncate committed records of
   * earlier epochs. -1 if there was no such election, or if all replicas have been in sync since.
   */
  uncleanLeaderEpoch: int32({ tag: 10_000, default: -1 }),
  /** The log start offset of a partition whose oldest records may be only in the bucket; -1 if it is not tiered. */
  tieredLogStartOffset: int64({ tag: 10_001, default: -1n }),
  /** The in-sync replica to which the leader should hand the partition over; -1 if there is none. */
  successor: int32({ tag: 10_002, default: -1 }),
  /** The replicas with damaged offsets that are not repaired yet. */
  damagedReplicas: array(int32(), { tag: 10_003 }),
};

/** Fields of a PartitionChangeRecord. */
export const partitionChangeRecordExtensions = {
  /** See {@link partitionRecordExtensions}; -2 if unchanged. */
  uncleanLeaderEpoch: int32({ tag: 10_000, default: -2 }),
  /** See {@link partitionRecordExtensions}; -2 if unchanged. */
  tieredLogStartOffset: int64({ tag: 10_001, default: -2n }),
  /** See {@link partitionRecordExtensions}; -2 if unchanged. */
  successor: int32({ tag: 10_002, default: -2 }),
  /** See {@link partitionRecordExtensions}; null if unchanged. */
  damagedReplicas: array(int32(), { tag: 10_003, nullable: '0+', default: null }),
};

/** Fields of a VotersRecord. @param voter the fields of one voter */
export function votersRecordExtensions<Voter extends Fields>(voter: Voter) {
  return {
    /** Voters that have lost their disk. The leader adds them as voters again when they return with a new directory id. */
    awaitedVoters: array(voter, { versions: '0+', tag: 10_000 }),
  };
}
