/** The APIs with which an operator gives the controller goals: retire a broker, balance the cluster, change a replication factor. */
import { array, bool, defineApi, int32, int64, string, struct } from '../schema/index.ts';
import { outcome } from './outcome.ts';

/** Maximum number of partition moves that a response lists. The totals in a response still count all moves. */
export const maxListedMoves = 1000;

/** Why the controller cannot continue with a part of its goals. */
export type ObstacleKind =
  /** A broker is down. The operator must bring it back or retire it. */
  | 'broker-down'
  /**
   * A partition has no leader, so a new replica cannot copy its records. The retiring broker may have the partition's only remaining copy.
   */
  | 'no-leader'
  /** Too few brokers would remain for the replicas of a partition, and the operator has not allowed fewer replicas. */
  | 'too-few-brokers'
  /** A replica is out of sync. It must catch up before another replica of the partition can be removed. */
  | 'out-of-sync'
  /** All replicas that stay are damaged. One of them must be repaired before another replica of the partition can be removed. */
  | 'damaged-replica'
  /** The disk of the new broker has no room for the replica. */
  | 'disk-full'
  /** The new replicas are not catching up, probably because producers write faster than the replication throttle allows. */
  | 'throttle'
  /** Changing the voter set would leave the metadata quorum without a majority of running voters. */
  | 'voters';

const move = () => ({
  topic: string(),
  partition: int32(),
  /** The replica lists before and after the move. The first replica in each list is the preferred leader. */
  from: array(int32()),
  to: array(int32()),
  /** Total bytes that the new replicas must copy; 0 if the move only removes or reorders replicas. */
  bytes: int64(),
});

const load = () => struct({ replicas: int32(), leaders: int32(), bytes: int64() });

/** The work that is left until all goals are reached. */
const work = () => ({
  /** Number of partitions whose replicas or preferred leader must change. */
  remainingMoves: int32({ default: 0 }),
  remainingBytes: int64({ default: 0n }),
  /** Estimated time to copy the remaining bytes; -1 if unknown, for example because the new replicas are not catching up. */
  remainingMs: int64({ default: -1n }),
  /** Each broker copies at most this many bytes per second. */
  throttledRate: int64({ default: -1n }),
  /**
   * The reasons why the controller cannot continue with some goals. `kind` is an {@link ObstacleKind}. `message` gives the cause and the
   * fix in a sentence or two.
   */
  obstacles: array({ kind: string(), brokerId: int32({ default: -1 }), message: string() }),
});

/**
 * AlterClusterGoals: stores or cancels goals, and returns the plan for all goals together. The request can be repeated. Errors:
 * BROKER_ID_NOT_REGISTERED, UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST (such as retiring the last broker), and INVALID_REPLICATION_FACTOR
 * if there are too few brokers.
 */
export const alterClusterGoals = defineApi({
  key: 10_008,
  name: 'AlterClusterGoals',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    /**
     * If true, the request cancels the goals that it names. If a retirement is cancelled, the retired broker can join the cluster again.
     */
    cancel: bool({ default: false }),
    /** Brokers to retire. Naming a broker that is already retired is not an error. */
    retire: array(int32(), { unique: true }),
    /** Allows the controller to lower the replication factor of topics, if too few brokers remain after the retirement. */
    allowFewerReplicas: bool({ default: false }),
    balance: bool({ default: false }),
    replicationFactors: array({ topic: string('topicName'), replicationFactor: int32() }, { unique: ['topic'] }),
    /** Bytes per second that each broker may copy until all goals are reached; -1 keeps the current limit. */
    throttledRate: int64({ default: -1n }),
    /**
     * If true, only returns the plan, and changes nothing. The plan assumes that `allowFewerReplicas` is true. The response field
     * `fewerReplicas` lists the topics that would lose replicas.
     */
    validateOnly: bool({ default: false }),
  },
  response: {
    ...outcome(),
    ...work(),
    moves: array(move()),
    /** The topics whose replication factor is lowered because brokers are retired. */
    fewerReplicas: array({ topic: string(), from: int32(), to: int32() }),
    /**
     * The load of each registered broker, now and after the planned moves. `leaders` counts the partitions for which the broker is the
     * preferred leader.
     */
    brokers: array({ brokerId: int32(), rack: string({ nullable: '0+', default: null }), before: load(), after: load() }),
    votersBefore: array(int32()),
    votersAfter: array(int32()),
    /** Warnings about the state that the cluster will be in when the goals are reached. Each warning says how to fix the problem. */
    warnings: array(string()),
  },
});

/** DescribeClusterGoals: returns the goals that are not reached yet, and their progress. The controller removes a goal when it is reached. */
export const describeClusterGoals = defineApi({
  key: 10_009,
  name: 'DescribeClusterGoals',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {},
  response: {
    ...outcome(),
    retiring: array(int32()),
    /** Brokers whose retirement is complete. Their data directories cannot join the cluster again. */
    retired: array(int32()),
    balance: bool({ default: false }),
    /** True if the last goal to balance the cluster was cancelled on this controller, rather than completed. */
    wasBalanceCancelled: bool({ default: false }),
    replicationFactors: array({ topic: string(), replicationFactor: int32() }),
    ...work(),
    /** The work that this controller has completed for the current goals. Starts at 0 again after a controller election. */
    completedMoves: int32({ default: 0 }),
    completedBytes: int64({ default: 0n }),
    /** All running reassignments, including those that Kafka's tools have started. */
    runningMoves: array({ ...move(), copiedBytes: int64() }),
  },
});
