import { fetchPartitionExtensions, fetchRequestExtensions, fetchRequestPartitionExtensions } from '../extensions/tagged-fields.ts';
import {
  array,
  defineApi,
  errorCode,
  int8,
  int32,
  int64,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  records,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

/**
 * Fetch: reads record batches from partitions. Sent by consumers and followers, and by controllers and brokers to replicate the metadata
 * log.
 */
export const fetch = defineApi({
  key: 1,
  name: 'Fetch',
  versions: '4-18',
  flexible: '12+',
  listeners: ['broker', 'controller'],
  request: {
    clusterId: string('identifier', { versions: '12+', nullable: '12+', tag: 0, default: null, ignorable: true }),
    /** Broker id of a follower, or -1 for a consumer. Version 15 replaces this field with replicaState. */
    replicaId: int32({ versions: '0-14', default: -1 }),
    replicaState: struct({ replicaId: int32({ default: -1 }), replicaEpoch: int64({ default: -1n }) }, { versions: '15+', tag: 1 }),
    maxWaitMs: int32(),
    minBytes: int32(),
    /** Maximum size of the response in bytes. The first record batch is returned even if it is larger (KIP-74). */
    maxBytes: int32({ default: 0x7fffffff, ignorable: true }),
    /** Isolation level: 0 read_uncommitted, 1 read_committed. */
    isolationLevel: int8({ default: 0, ignorable: true }),
    /** Id of the fetch session; 0 if the client has no session yet. */
    sessionId: int32({ versions: '7+', default: 0, ignorable: true }),
    /**
     * Epoch of the fetch session: 0 creates a session with a full fetch, and each incremental fetch increases the epoch by 1. -1 fetches
     * without a session (KIP-227).
     */
    sessionEpoch: int32({ versions: '7+', default: -1, ignorable: true }),
    topics: array({
      topic: string('topicName', { versions: '0-12', ignorable: true }),
      topicId: uuid({ versions: '13+', ignorable: true }),
      partitions: array({
        partition: int32(),
        /** The leader epoch that the client knows. The broker rejects an outdated epoch; -1 skips the check. */
        currentLeaderEpoch: int32({ versions: '9+', default: -1, ignorable: true }),
        fetchOffset: int64(),
        /**
         * Leader epoch of the record before fetchOffset. From this epoch, the leader detects whether the follower's log diverges from its
         * own log. -1 skips the check.
         */
        lastFetchedEpoch: int32({ versions: '12+', default: -1 }),
        /** Log start offset of the follower; -1 for a consumer. */
        logStartOffset: int64({ versions: '5+', default: -1n, ignorable: true }),
        partitionMaxBytes: int32(),
        replicaDirectoryId: uuid({ versions: '17+', tag: 0, ignorable: true }),
        /**
         * The follower's high watermark. If the leader's high watermark is higher, the leader responds without waiting for new records
         * (KIP-1166). The maximum int64 value disables this check.
         */
        highWatermark: int64({ versions: '18+', tag: 1, default: 9223372036854775807n, ignorable: true }),
        ...fetchRequestPartitionExtensions,
      }),
    }),
    /** Partitions to remove from the fetch session. */
    forgottenTopicsData: array(
      {
        topic: string('topicName', { versions: '7-12', ignorable: true }),
        topicId: uuid({ versions: '13+', ignorable: true }),
        partitions: array(int32()),
      },
      { versions: '7+' },
    ),
    rackId: string('identifier', { versions: '11+', default: '', ignorable: true }),
    ...fetchRequestExtensions,
  },
  response: {
    throttleTimeMs: int32({ ignorable: true }),
    errorCode: errorCode({ versions: '7+', ignorable: true }),
    sessionId: int32({ versions: '7+', default: 0 }),
    responses: array({
      topic: string({ versions: '0-12', ignorable: true }),
      topicId: uuid({ versions: '13+', ignorable: true }),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        highWatermark: int64(),
        /** The last stable offset (LSO); -1 if unknown. */
        lastStableOffset: int64({ default: -1n, ignorable: true }),
        logStartOffset: int64({ versions: '5+', default: -1n, ignorable: true }),
        /**
         * Set if the follower's log diverges from the leader's log. The follower must then truncate its log. Contains the latest leader
         * epoch that both logs may share, and that epoch's end offset on the leader.
         */
        divergingEpoch: struct({ epoch: int32({ default: -1 }), endOffset: int64({ default: -1n }) }, { versions: '12+', tag: 0 }),
        currentLeader: struct({ leaderId: int32({ default: -1 }), leaderEpoch: int32({ default: -1 }) }, { versions: '12+', tag: 1 }),
        /** For the metadata log: the snapshot that a follower must load, because the log no longer contains fetchOffset. */
        snapshotId: struct({ endOffset: int64({ default: -1n }), epoch: int32({ default: -1 }) }, { versions: '12+', tag: 2 }),
        /** The aborted transactions whose records a read_committed consumer must skip; otherwise null. */
        abortedTransactions: array({ producerId: int64(), firstOffset: int64() }, { nullable: '4+', ignorable: true }),
        /** Broker id of the replica from which the consumer should fetch instead, or -1 (KIP-392). */
        preferredReadReplica: int32({ versions: '11+', default: -1 }),
        records: records({ nullable: '0+' }),
        ...fetchPartitionExtensions,
      }),
    }),
    /** Host and port of each leader in currentLeader, so that the client can connect to it without a Metadata request (KIP-951). */
    nodeEndpoints: array(
      {
        nodeId: int32(),
        host: string(),
        port: int32(),
        rack: string({ nullable: '16+', default: null }),
      },
      { versions: '16+', tag: 0 },
    ),
  },
});

export type FetchRequest = RequestOf<typeof fetch>;
export type FetchRequestInput = RequestInput<typeof fetch>;
export type FetchResponse = ResponseOf<typeof fetch>;
export type FetchResponseInput = ResponseInput<typeof fetch>;
