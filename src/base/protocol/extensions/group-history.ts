import { array, bool, defineApi, errorCode, float64, int32, int64, type ResponseOf, string, struct } from '../schema/index.ts';

/**
 * DescribeGroupHistory: returns the lag, rebalances and throttling that the coordinator has observed for the given groups in the last hour.
 * The client needs the DESCRIBE permission on each group.
 */
export const describeGroupHistory = defineApi({
  key: 10_010,
  name: 'DescribeGroupHistory',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    /**
     * The groups to describe. Null selects all groups with unconsumed records or repeated rebalances. Other brokers copy the histories of
     * these groups, to be ready for a coordinator failover.
     */
    groupIds: array(string('groupId'), { unique: true, nullable: '0+' }),
    /** How many of the newest samples to return. */
    maxSamples: int32(),
  },
  response: {
    errorCode: errorCode(),
    /**
     * The history of each group. A group is omitted if it has no history, or if the client lacks DESCRIBE on the group or on any of its
     * topics.
     */
    groups: array({
      groupId: string(),
      /** Samples of the group's lag, oldest first. There is no sample for a time at which the lag was unknown. */
      samples: array({ ageMs: int32(), lag: float64() }),
      /** Age of the last sample. The times in `partitions` are relative to that sample. */
      sampleAgeMs: float64(),
      /** Examples of members that a rebalance was waiting for at the time of the last sample. The longest wait comes first. */
      awaitedMembers: array({ memberId: string(), clientId: string(), host: string(), waitedMs: float64(), timeoutMs: float64() }),
      /**
       * Examples of the differing subscriptions in the group; empty if all members have the same subscription. `clientId` is one client
       * with that subscription. `topics` starts with the topics that differ between the subscriptions.
       */
      subscriptions: array({ clientId: string(), members: int32(), topics: array(string()), topicCount: int32() }),
      /** Whether the group has recently consumed records while it had no members. Flink, Spark and HTTP clients consume in this way. */
      readsWithoutMembers: bool(),
      /**
       * Time since each rebalance, oldest first. Rebalances within seconds of each other count as one rebalance. The departure of the last
       * member does not count as a rebalance.
       */
      rebalanceAgesMs: array(int32()),
      /** Members that were throttled within the last quota window. */
      throttles: array({ clientId: string(), brokerId: int32(), quota: string(), limit: float64() }),
      /**
       * The partitions that had a committed offset, an assigned member or a subscribed member when the last sample was taken. An unknown
       * offset is -1.
       */
      partitions: array({
        topic: string(),
        partition: int32(),
        /** The committed offset. If the group has none, this is the offset at which the assigned member started to fetch. */
        offset: int64(),
        isCommitted: bool(),
        endOffset: int64(),
        /** The partition's end offset at each of the recent samples, oldest first. These offsets show when the unread records arrived. */
        ends: array({ offset: int64(), ageMs: float64() }),
        /** How long `offset` has been unchanged, counted from the first sample with this offset. */
        unchangedMs: float64(),
        /** How long the partition has been unassigned in a stable group, although a member subscribes to its topic. Otherwise -1. */
        unassignedMs: float64(),
        /** From the group's `offset` up to `emptyUpTo`, the partition contains only transaction markers and aborted records. */
        emptyUpTo: int64(),
        /** Whether a readable record has been found at the offset `emptyUpTo`. */
        hasSeenRecord: bool(),
        /** Whether a member of the group subscribes to the topic. Also true if the group has no members. */
        isSubscribed: bool(),
        /**
         * The last member that owned the partition. `isPresent` is true if the member still owns it, or was removed from the group while
         * holding fetched records.
         */
        owner: struct({ memberId: string(), clientId: string(), host: string(), isPresent: bool() }, { nullable: '0+' }),
        /** How long readable records have been waiting at `offset` to be consumed; -1 if no record is waiting. */
        waitingMs: float64(),
        /** The part of `waitingMs` during which `owner.isPresent` was true. */
        ownedMs: float64(),
        /** Number of times that the partition's consumer was replaced while records were waiting at `offset`. */
        restarts: int32(),
        lastRestartAgeMs: float64(),
        /**
         * The last fetch by the member in `owner`. Null if that fetch is unknown, or if the group is making progress. `leaderEpoch` is the
         * epoch of the partition leader that has reported the fetch.
         */
        fetch: struct(
          { offset: int64(), hadRecords: bool(), ageMs: float64(), leaderEpoch: int32({ tag: 0, default: -1 }) },
          { nullable: '0+' },
        ),
        /**
         * If `fetch` is unknown because several connections match `owner` and disagree, the epoch of the partition leader that has reported
         * them. Otherwise -1.
         */
        ambiguousLeaderEpoch: int32({ tag: 0, default: -1 }),
        /**
         * The recent offset commits, oldest first. `consumed` is how far the commit advanced the offset, and `busyMs` is how long consuming
         * these records took. `lag` is the lag that remained after the commit.
         */
        commits: array({ consumed: float64(), busyMs: float64(), lag: float64() }),
        /** The produce rate in offsets per second at each of the recent samples, oldest first. */
        inputs: array(float64()),
        /** The lag at each of the last samples, oldest first. NaN if it was unknown. */
        lags: array(float64()),
      }),
    }),
  },
});

export type GroupHistory = ResponseOf<typeof describeGroupHistory>['groups'][number];
/** The recorded history of one group in one partition, as DescribeGroupHistory returns it. */
export type PartitionFacts = GroupHistory['partitions'][number];

/** Time between two samples of a history. */
export const sampleIntervalMs = 10_000;
/** A consumer that has not fetched for this long is assumed to be busy with something other than fetching. */
export const awayAfterMs = 15_000;
/** Longest commit interval that is still normal: Kafka Connect commits once per minute. */
export const slowestUsualCommitMs = 70_000;
