/**
 * Tagged fields that only this project adds to Kafka's messages. Apache Kafka and its clients skip unknown tags. See
 * docs/reference/protocol-extensions.md, which also lists the retired tags.
 */
import { array, bool, bytes, type Fields, int8, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** The lowest tag of a private field. Kafka numbers the tags of each struct from 0. */
export const firstPrivateTag = 10_000;

/** Fields of an ApiVersions request. */
export const apiVersionsRequestExtensions = {
  /**
   * Asks the broker to list the private APIs in addition to Kafka's APIs. Only brokers and our own commands set this flag, so that Kafka
   * clients never see an unknown API key.
   */
  includePrivateApis: bool({ versions: '3+', tag: 10_000, default: false }),
};

/** Fields of an ApiVersions response. */
export const apiVersionsResponseExtensions = {
  /**
   * Identifies the broker that a misrouted connection has actually reached. Set only if the error is REBOOTSTRAP_REQUIRED and the request
   * has `includePrivateApis`.
   */
  responder: struct({ nodeId: int32({ default: -1 }), isOtherCluster: bool() }, { versions: '5+', tag: 10_000, ignorable: true }),
};

/** Fields of a BrokerRegistration request. */
export const brokerRegistrationRequestExtensions = {
  /**
   * The broker epoch that was last stored in the data directory; -1 if unknown. Unlike `previousBrokerEpoch`, this field is also set after
   * a crash. The data directory is stale if the broker's last registration has a higher epoch.
   */
  storedBrokerEpoch: int64({ versions: '0+', tag: 10_000, default: -1n }),
  /**
   * Ids of the broker's incarnations that have started since `storedBrokerEpoch` was stored. If the last registration came from such an
   * incarnation, the data directory is not stale. The broker just crashed before it could store the new epoch.
   */
  laterIncarnationIds: array(uuid(), { versions: '0+', tag: 10_001 }),
  /** The broker's replicas that may have lost acknowledged records, according to log recovery. */
  lostPartitions: array({ topic: string('topicName'), partition: int32() }, { versions: '0+', tag: 10_002 }),
};

/** Fields of a BrokerHeartbeat request. */
export const brokerHeartbeatRequestExtensions = {
  /**
   * True if the broker has the controller role. The active controller may then add the broker as a voter, using the first address in the
   * broker's registration.
   */
  mayVote: bool({ versions: '0+', tag: 10_000, default: false }),
  /**
   * Where the broker's logs end. Lists only partitions that have neither a leader nor an eligible replica. The controller elects the
   * replica with the most recent log.
   */
  logPositions: array(
    {
      topicId: uuid(),
      partition: int32(),
      /** The partition's leader epoch when the broker noticed that the partition had no leader. */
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
  /**
   * Typical duration of the broker's recent fsyncs; -1 if unknown. The controller compares these durations across brokers to find slow
   * disks.
   */
  typicalSyncMs: int32({ versions: '0+', tag: 10_002, default: -1 }),
  /**
   * The broker's replicas that have become damaged or were repaired. Lists only the changes that `damagedReplicas` in the metadata does not
   * show yet.
   */
  damageChanges: array({ topicId: uuid(), partition: int32(), isDamaged: bool() }, { versions: '0+', tag: 10_003 }),
  /** Ids of the leaders from which this broker tries to fetch, and whose last fetch has failed. */
  unreachableLeaders: array(int32(), { versions: '0+', tag: 10_004 }),
};

/** Fields of a BrokerHeartbeat response. */
export const brokerHeartbeatResponseExtensions = {
  /** Ids of the brokers that have listed the receiver in `unreachableLeaders`. A leader needs this evidence to step down. */
  cutOffFollowers: array(int32(), { versions: '0+', tag: 10_000 }),
};

/** Fields of a partition in an AlterPartition request. */
export const alterPartitionRequestExtensions = {
  /**
   * If set, the request ends a leadership handover instead of changing the ISR. The value is the next leader: an in-sync replica that has
   * all records of the current leader. -1 cancels the handover.
   */
  successor: int32({ versions: '2+', tag: 10_000, default: -2 }),
  /** True if the leader is stepping down for a replica that has more records. The in-sync followers lack those records too. */
  lacksRecords: bool({ versions: '2+', tag: 10_001, default: false }),
};

/** Fields of a Fetch request. */
export const fetchRequestExtensions = {
  /** True if the backup uploader sends the fetch. The uploader reads like a consumer, but its bytes do not count as sent to consumers. */
  isUpload: bool({ versions: '12+', tag: 10_000, default: false, ignorable: true }),
  /**
   * True if the client reads only to measure lag. Any client can set this flag, so the flag must affect only statistics, never quotas or
   * ACLs.
   */
  isProbe: bool({ versions: '12+', tag: 10_001, default: false, ignorable: true }),
};

/** Fields of a partition in the Fetch request of a follower. */
export const fetchRequestPartitionExtensions = {
  /**
   * Set if the follower's log has diverged from the leader's log. The follower has all of the leader's records below this offset. Before it
   * truncates, the follower sends one more fetch to report the offset.
   */
  commonEndOffset: int64({ versions: '12+', tag: 10_000, default: -1n }),
};

/**
 * Private fields of a partition in a Fetch response. Consumers get only the fields that concern reads from the bucket. The other fields are
 * for followers.
 */
export const fetchPartitionExtensions = {
  /**
   * Set if compaction has removed tombstones above the fetch offset. The follower has missed these tombstones, so it may still have the
   * deleted records (S10).
   */
  purgedTombstones: struct(
    {
      /** All removed tombstones were below this offset. */
      endOffset: int64({ default: -1n }),
      /** Sequence number of the latest compaction that removed tombstones above the fetch offset. The numbers start at 1. */
      sequence: int32({ default: 0 }),
    },
    { versions: '12+', tag: 10_000 },
  ),
  /**
   * The offset of the leader's next record, if the logs diverge at an offset that the leader has compacted away. Set together with
   * `divergingEpoch`. Otherwise -1.
   */
  compactionGapEnd: int64({ versions: '12+', tag: 10_001, default: -1n }),
  /**
   * Whether the leader has only inferred its log start offset from its first segment. If true, the records before that segment may have
   * been removed by mistake.
   */
  isLogStartGuessed: bool({ versions: '12+', tag: 10_004, default: false }),
  /**
   * The start of the leader's local log, at which the follower must restart its own log. Set if the error is
   * OFFSET_MOVED_TO_TIERED_STORAGE.
   */
  localLogStart: struct(
    {
      offset: int64({ default: -1n }),
      /**
       * The leader's producer state at the local log start offset, as the content of its `.snapshot` file. Empty if the leader has no such
       * file.
       */
      producerSnapshot: bytes(),
    },
    { versions: '12+', tag: 10_002, ignorable: true },
  ),
  /** True if the response has no records only because the broker is still downloading them from the bucket. */
  isDownloading: bool({ versions: '12+', tag: 10_003, default: false, ignorable: true }),
  /** True if the error KAFKA_STORAGE_ERROR was caused by the bucket rather than by the disk. */
  hasBucketFailed: bool({ versions: '12+', tag: 10_005, default: false, ignorable: true }),
};

/**
 * Why a damaged offset range is not repaired yet, and what to do. `canGiveUp` says whether an operator may accept the loss of the range. It
 * is false if the broker has found a copy of the records. It is also false while a live source of copies is still unchecked.
 */
const obstacle = () => ({ cause: string(), remedy: string(), canGiveUp: bool() });

/** Fields of a directory in a DescribeLogDirs response. */
export const describeLogDirsResultExtensions = {
  /** The `-stray` directories with bytes that the broker could not use, oldest first. */
  setAside: array({ path: string(), bytes: int64(), timeMs: int64(), reason: string() }, { versions: '2+', tag: 10_000, ignorable: true }),
  /**
   * Damaged offset ranges that are not repaired yet. `endOffset` is exclusive. The outcome of a transaction is unknown if it is open
   * between `undecidedOffset` and the start of the range.
   */
  damagedRanges: array(
    { partition: string(), startOffset: int64(), endOffset: int64(), undecidedOffset: int64(), ...obstacle() },
    { versions: '2+', tag: 10_005, ignorable: true },
  ),
  /** See {@link registerBrokerRecordExtensions}. */
  hasSlowDisk: bool({ versions: '2+', tag: 10_001, default: false, ignorable: true }),
  /** The requested replicas whose start log.retention.total.size has deleted. If the request names no topic, all such replicas. */
  shortened: array(
    { topic: string(), partition: int32(), startOffset: int64(), oldestTimestamp: int64() },
    { versions: '2+', tag: 10_006, ignorable: true },
  ),
};

/** Fields of an acknowledgement batch in a ShareAcknowledge request. */
export const acknowledgementBatchExtensions = {
  /** How long the released records of the batch wait before their next delivery. With -1, the group's configured backoff applies. */
  releaseDelayMs: int32({ versions: '0+', tag: 10_000, default: -1 }),
};

/** Fields of ShareFetch and ShareAcknowledge requests. */
export const shareRequestExtensions = {
  /** The member wants `backoffs.job` for its released records, if the group has not set `share.retry.backoff.ms`. */
  backsOff: bool({ versions: '0+', tag: 10_000, default: false }),
};

/** Fields of a ShareFetch request. */
export const shareFetchRequestExtensions = {
  ...shareRequestExtensions,
  /** The fetch waits until records are available, but locks none. */
  isWatch: bool({ versions: '0+', tag: 10_001, default: false }),
};

/** Fields of a ShareFetch response. */
export const shareFetchResponseExtensions = {
  /** The group's `share.delivery.count.limit`. -1 unless the request has `backsOff`, and the broker knows that field. */
  deliveryCountLimit: int32({ versions: '0+', tag: 10_000, default: -1 }),
  /** The request has `isWatch`, and the broker knows that field. */
  isWatch: bool({ versions: '0+', tag: 10_001, default: false }),
};

const replicaKey = () => ({ id: int32({ default: -1 }), directoryId: uuid() });

/** Fields of a partition in a DescribeQuorum response. */
export const describeQuorumPartitionExtensions = {
  /**
   * Information with which new brokers find each other. Set only until the cluster is formed. `self` is the responding broker, whose
   * address is in `nodes`.
   */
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
  /** Whether the controller has found that this broker's disk is much slower than the disks of the other brokers. */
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
   * The leader epoch of the last unclean election that an operator approved. Followers may truncate committed records of earlier epochs. -1
   * if there was no such election, or if all replicas have caught up since then.
   */
  uncleanLeaderEpoch: int32({ tag: 10_000, default: -1 }),
  /** The log start offset of a tiered partition, whose oldest records may be only in the bucket; -1 if the partition is not tiered. */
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
