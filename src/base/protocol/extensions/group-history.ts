import { array, bool, defineApi, errorCode, float64, int32, int64, type ResponseOf, string, struct } from '../schema/index.ts';

/** DescribeGroupHistory: returns what the coordinator of some groups has observed in the last hour. It needs DESCRIBE on each group. */
export const describeGroupHistory = defineApi({
  key: 10_010,
  name: 'DescribeGroupHistory',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    /** Null selects all groups that have records waiting. Brokers keep copies of these histories, in case they become the coordinator. */
    groupIds: array(string('groupId'), { unique: true, nullable: '0+' }),
    /** How many of the newest samples to return. */
    maxSamples: int32(),
  },
  response: {
    errorCode: errorCode(),
    /** Omits groups without a history, and groups that the client may not describe with all their topics. */
    groups: array({
      groupId: string(),
      /** Oldest first. Times at which the lag was unknown have no sample. */
      samples: array({ ageMs: int32(), lag: float64() }),
      /** The age of the last sample, to which the times in `partitions` refer. */
      sampleAgeMs: float64(),
      /** Some of the members that a rebalance was waiting for at the last sample, the longest wait first. */
      awaitedMembers: array({ memberId: string(), clientId: string(), host: string(), waitedMs: float64(), timeoutMs: float64() }),
      /**
       * Some of the subscriptions, each with one of its clients. `topics` starts with the topics that distinguish the subscription. Empty
       * if all subscriptions are equal.
       */
      subscriptions: array({ clientId: string(), members: int32(), topics: array(string()), topicCount: int32() }),
      /** Whether the group has recently consumed without members, as Flink, Spark and HTTP clients do. */
      readsWithoutMembers: bool(),
      /**
       * Ages of the rebalances, oldest first. Rebalances within seconds of each other count as one. It does not count as a rebalance when
       * the last member leaves.
       */
      rebalanceAgesMs: array(int32()),
      /** Members that were throttled within the last quota window. */
      throttles: array({ clientId: string(), brokerId: int32(), quota: string(), limit: float64() }),
      /** The partitions that have a committed offset, an owner or a subscriber at the last sample. An unknown offset is -1. */
      partitions: array({
        topic: string(),
        partition: int32(),
        /** The committed offset, or else the offset at which the owner has started to fetch. */
        offset: int64(),
        isCommitted: bool(),
        endOffset: int64(),
        /** The end offset at the last samples, oldest first. They show when the unread records have arrived. */
        ends: array({ offset: int64(), ageMs: float64() }),
        /** Time since the first sample with the current `offset`. */
        unchangedMs: float64(),
        /** How long the group has been stable without assigning the partition to a subscriber; -1 if this does not apply. */
        unassignedMs: float64(),
        /** Before this offset, the group has only transaction markers and aborted records left. */
        emptyUpTo: int64(),
        /** Whether a record was seen at `emptyUpTo`. */
        hasSeenRecord: bool(),
        /** False only if the group has members, and none of them subscribes to the topic. */
        isSubscribed: bool(),
        /**
         * The last member that owned the partition. `isPresent` is true if the member still owns it, or was removed from the group while it
         * held records.
         */
        owner: struct({ memberId: string(), clientId: string(), host: string(), isPresent: bool() }, { nullable: '0+' }),
        /** For how long readable records have waited at `offset`. -1 if none waits. */
        waitingMs: float64(),
        /** The part of `waitingMs` in which `owner` was present. */
        ownedMs: float64(),
        /** Number of times that one consumer has replaced another while records waited at `offset`. */
        restarts: int32(),
        lastRestartAgeMs: float64(),
        /** The last fetch of the owner. Null if it is unknown, or if the group makes progress. */
        fetch: struct({ offset: int64(), hadRecords: bool(), ageMs: float64() }, { nullable: '0+' }),
        /** The last commits, oldest first: how far each has advanced, how long that took, and the lag that was left. */
        commits: array({ consumed: float64(), busyMs: float64(), lag: float64() }),
        /** Offsets that the producers have added per second, for each of the last samples, oldest first. */
        inputs: array(float64()),
        /** The lag at each of the last samples, oldest first. NaN if it was unknown. */
        lags: array(float64()),
      }),
    }),
  },
});

export type GroupHistory = ResponseOf<typeof describeGroupHistory>['groups'][number];
/** What the cluster knows about one group in one partition. */
export type PartitionFacts = GroupHistory['partitions'][number];

/** Time between two samples of a history. */
export const sampleIntervalMs = 10_000;
/** A consumer that has not fetched for this long is busy with something else. */
export const awayAfterMs = 15_000;
/** Longest commit interval that is still normal: Kafka Connect commits once per minute. */
export const slowestUsualCommitMs = 70_000;
