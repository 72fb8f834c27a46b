/** The APIs with which an operator gives the controller goals: retire a broker, balance the cluster, change a replication factor. */
import { array, bool, defineApi, int32, int64, string, struct } from '../schema/index.ts';
import { outcome } from './outcome.ts';

/** The responses list at most this many moves. Their totals count all moves. */
export const maxListedMoves = 1000;

/** Why the controller cannot continue with a part of its goals. */
export type ObstacleKind =
  /** A broker is down. It must return, or be retired. */
  | 'broker-down'
  /** A partition has no leader to copy from. The retiring broker may have its last copy. */
  | 'no-leader'
  /** A partition would need fewer replicas than the operator has allowed. */
  | 'too-few-brokers'
  /** A replica must be in sync before another one is removed. */
  | 'out-of-sync'
  /** The disk of the new broker has no room for the replica. */
  | 'disk-full'
  /** The copies make no progress, probably because producers write faster than the throttle allows. */
  | 'throttle'
  /** A change of the voters would leave no running majority. */
  | 'voters';

const move = () => ({
  topic: string(),
  partition: int32(),
  /** The replicas before and after the move. The first one is the preferred leader. */
  from: array(int32()),
  to: array(int32()),
  /** Bytes that the new replicas must copy in all; 0 if the move only removes or reorders replicas. */
  bytes: int64(),
});

const load = () => struct({ replicas: int32(), leaders: int32(), bytes: int64() });

/** The work that is left until all goals are reached. */
const work = () => ({
  /** Number of partitions whose replicas or preferred leader must change. */
  remainingMoves: int32({ default: 0 }),
  remainingBytes: int64({ default: 0n }),
  /** Estimated time to copy the remaining bytes; -1 if it is unknown, for example because the copies do not catch up. */
  remainingMs: int64({ default: -1n }),
  /** Each broker copies at most this many bytes per second. */
  throttledRate: int64({ default: -1n }),
  /** `kind` is an {@link ObstacleKind}. `message` is a sentence or two with the cause and the fix. */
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
    /** If true, the request cancels the goals that it names. A retired broker can then join the cluster again. */
    cancel: bool({ default: false }),
    /** Brokers to retire. Naming a broker that is already retired is not an error. */
    retire: array(int32(), { unique: true }),
    /** Allows a retirement to lower replication factors, if too few brokers stay. */
    allowFewerReplicas: bool({ default: false }),
    balance: bool({ default: false }),
    replicationFactors: array({ topic: string('topicName'), replicationFactor: int32() }, { unique: ['topic'] }),
    /** Bytes per second that each broker may copy until all goals are reached; -1 keeps the current limit. */
    throttledRate: int64({ default: -1n }),
    /** Returns the plan and changes nothing. The plan assumes `allowFewerReplicas`, and reports the result in `fewerReplicas`. */
    validateOnly: bool({ default: false }),
  },
  response: {
    ...outcome(),
    ...work(),
    moves: array(move()),
    /** The topics whose replication factor the retirement lowers. */
    fewerReplicas: array({ topic: string(), from: int32(), to: int32() }),
    /** All registered brokers, now and after the moves. `leaders` counts preferred leaders. */
    brokers: array({ brokerId: int32(), rack: string({ nullable: '0+', default: null }), before: load(), after: load() }),
    votersBefore: array(int32()),
    votersAfter: array(int32()),
    /** Warnings about the cluster after the goals are reached. Each one includes its fix. */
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
    /** True if this controller has cancelled the last balance, instead of completing it. */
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
