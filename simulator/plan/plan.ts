import type { BucketLimits } from '#bucket';
import type { DiskPersonalityName } from '#simulated';
import type { Step } from '../careless/steps.ts';
import type { Fault } from '../faults/fault.ts';
import type { RedeployStep } from '../redeploy/steps.ts';

/**
 * Describes a whole simulation run: brokers, configuration, clients and faults. A plan is generated from a seed, and can be saved and
 * edited. Other details, such as network delays, are chosen during the run by a random generator with the same seed. Therefore, two runs of
 * the same plan are identical.
 */
export interface Plan {
  readonly seed: number;
  /** The personality of all disks. Default: linux */
  readonly disk?: DiskPersonalityName;
  readonly topology: Topology;
  readonly configuration: Configuration;
  readonly workload: Workload;
  /** The duration of the phase with faults, in milliseconds of virtual time. */
  readonly faultMs: number;
  /** Sorted by time. */
  readonly faults: readonly Fault[];
  /** True if power failures may lose acknowledged records. This is the case with flush.mode=os if several brokers lose power. */
  readonly mayLose: boolean;
}

export interface Topology {
  readonly brokers: readonly BrokerPlan[];
}

export interface BrokerPlan {
  readonly rack: string | null;
  /** The virtual time at which the broker first starts. Null for a spare host, on which the operator may add a broker. */
  readonly startMs: number | null;
  /** The properties of this broker, in addition to those of the {@link Configuration}. */
  readonly properties?: Readonly<Record<string, string>>;
}

export interface Configuration {
  /** The properties of every broker, with Kafka's names. */
  readonly properties: Readonly<Record<string, string>>;
  /** The average duration of an fsync in milliseconds. */
  readonly syncMs: number;
  /** The average duration of a read from the disk in milliseconds. Default: 0.1 */
  readonly readMs?: number;
  /** The memory of each host. Brokers derive the size of their caches from it. Default: 1 GiB */
  readonly memoryBytes?: number;
  /** Gives every host a slow disk and little CPU. */
  readonly smallServer?: SmallServer;
  /** Gives the brokers a bucket. */
  readonly bucket?: {
    readonly limits: BucketLimits;
    readonly meanDelayMs: number;
    readonly isEncrypted: boolean;
    readonly ignoresChecksums?: boolean;
  };
}

/** A hiccup of real servers: for some time, no fsync of some disks ends. */
export interface DiskPause {
  readonly disks: 1 | 2 | 'all';
  /** Index of the first of these hosts. */
  readonly first: number;
  readonly forMs: number;
}

/** The limits of a healthy, but cheap host. */
export interface SmallServer {
  /** The average time for which an fsync occupies one of four threads. */
  readonly syncMs: number;
  /** The process stands still for up to this long, several times per second. */
  readonly maxPauseMs: number;
}

/**
 * The kinds of workload, which determine what the clients do. `records`: clients write and read records, and an administrator changes
 * topics. `transactions`: clients use transactions. `groups`: clients are members of consumer groups. `queues`: clients are members of
 * share groups. `storage`: like `records`, but with retention, compaction, cold caches, and an operator who changes the brokers' files.
 * `operations`: like `records`, but with an operator who adds, retires and balances brokers. `schemas`: clients use the schema registry.
 * `backup`: clients write, copy and delete records, while the cluster uploads them to a bucket. `careless`: clients write, while an
 * operator grows, restores and damages the cluster without looking. `redeploy`: that operator with a bucket.
 * `small-servers`: an operator does ordinary work on many partitions and slow hosts, whose disks sometimes pause.
 * `size-limit`: clients write more than log.retention.total.size allows, and an administrator changes that limit.
 */
export const workloadKinds = [
  'records',
  'transactions',
  'groups',
  'queues',
  'storage',
  'operations',
  'schemas',
  'backup',
  'careless',
  'redeploy',
  'small-servers',
  'size-limit',
] as const;
export type WorkloadKind = (typeof workloadKinds)[number];

export interface Workload {
  readonly kind: WorkloadKind;
  readonly topics: readonly TopicPlan[];
  readonly clients: readonly ClientPlan[];
  /** Administrative actions during the run, in addition to the creation of the topics. */
  readonly acts: readonly AdminAction[];
  /** The steps of the operator in the operations workload, sorted by time. */
  readonly operations?: readonly Operation[];
  /** The steps of the operator in the careless workload, sorted by time. */
  readonly steps?: readonly Step[];
  /** The steps of the operator in the redeploy workload. */
  readonly redeploys?: readonly RedeployStep[];
  /** The steps of the operator in the small-servers workload. Each starts when the previous one has ended. */
  readonly chores?: readonly Chore[];
  /** Whether the backup workload also starts a new cluster from the bucket. */
  readonly endsWithRestore?: boolean;
}

/**
 * A step of the operator. It starts at `atMs`, or when the previous step has a response. The operator chooses the brokers and topics during
 * the run, and skips a step that is impossible by then.
 */
export type Operation = {
  readonly atMs: number;
} /** Starts brokers with empty disks. With `reusesId`, the operator prefers the ids of retired brokers. */ & (
  | { readonly kind: 'add'; readonly count: number; readonly reusesId: boolean }
  | {
      readonly kind: 'retire';
      /** At least one broker stays. */
      readonly count: number;
      readonly includesController: boolean;
      /** Whether the first broker is killed before the request. It starts again only if the cluster cannot continue without it. */
      readonly isDead: boolean;
      /** Whether the operator agrees to lower replication factors, if the controller asks. */
      readonly consents: boolean;
      readonly throttledRate: number;
    }
  | { readonly kind: 'balance'; readonly throttledRate: number }
  /** Without `topic`, the operator chooses one. */
  | { readonly kind: 'set-replicas'; readonly topic?: string; readonly replicationFactor: number; readonly throttledRate: number }
  /** Cancels the latest goal. */
  | { readonly kind: 'cancel' }
  | { readonly kind: 'set-voters'; readonly voters: number }
  | { readonly kind: 'set-auto-balance'; readonly isEnabled: boolean }
  /** Starts a retired broker again with its old disk. */
  | { readonly kind: 'start-retired' }
  /** Asks for a group coordinator, so that the cluster creates __consumer_offsets. */
  | { readonly kind: 'create-internal-topic' }
);

/** Ordinary work of an operator. A step is skipped if its topic does not exist. */
export type Chore =
  /** Not the operator's work: it starts in the background, and overlaps the next steps. */
  | ({ readonly kind: 'pause-disks'; readonly afterMs: number } & DiskPause)
  | { readonly kind: 'create-topic'; readonly topic: TopicPlan }
  | { readonly kind: 'add-partitions'; readonly topic: string; readonly total: number }
  | { readonly kind: 'set-replicas'; readonly topic: string; readonly replicationFactor: number }
  /** Starts a broker on a spare host, and then balances. */
  | { readonly kind: 'add-broker' }
  | { readonly kind: 'balance' }
  | { readonly kind: 'elect-preferred'; readonly topic: string }
  | { readonly kind: 'rolling-restart' }
  /** Starts a consumer that reads all partitions from their start, during the next steps. */
  | { readonly kind: 'replay'; readonly topic: string };

export interface TopicPlan {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

export const clientKinds = ['idempotent', 'acks-all', 'acks-1', 'acks-0', 'follower', 'looker', 'http-producer', 'http-reader'] as const;
/** Clients that use this project's own producers in `src/base/client`, as the embedded cluster and the CLI do. */
export const projectClientKinds = ['embedded-producer', 'cli-producer'] as const;
export type RecordsClientKind = (typeof clientKinds)[number] | (typeof projectClientKinds)[number];

/**
 * The clients of the transactions workload. The suffixes v1 and v2 are transaction versions; with version 2, each transaction has its own
 * producer epoch (KIP-890).
 */
export const transactionClientKinds = [
  'transactional-v1',
  'transactional-v2',
  'usurper',
  'copier-v1',
  'copier-v2',
  'committed-reader',
  'uncommitted-reader',
  'transaction-admin',
  'idempotent',
] as const;
export type TransactionClientKind = (typeof transactionClientKinds)[number];

export const groupClientKinds = ['eager-member', 'cooperative-member', 'consumer-member', 'group-admin', 'idempotent'] as const;
export type GroupClientKind = (typeof groupClientKinds)[number];

export const queueClientKinds = ['share-member', 'idempotent'] as const;
export type QueueClientKind = (typeof queueClientKinds)[number];

/** The clients that only the storage workload has. */
export type StorageClientKind = 'idempotent-bulk' | 'log-start-reader';

/** The clients that only the backup workload has. */
export type BackupClientKind = 'keyed-producer' | 'restorer';

export type ClientKind =
  RecordsClientKind | BackupClientKind | StorageClientKind | TransactionClientKind | GroupClientKind | QueueClientKind;

export interface ClientPlan {
  readonly name: string;
  readonly kind: ClientKind;
  /** The name of another client in the plan. Both clients use the same transactional id, so that they fence each other. */
  readonly of?: string;
  /** The consumer group of a group member. `isStatic` makes it a static member (KIP-345). */
  readonly group?: string;
  readonly isStatic?: boolean;
  /** The group protocol of a copier that is a consumer group member. Without it, the copier reads fixed partitions. */
  readonly protocol?: 'range' | 'cooperative-sticky' | 'consumer';
}

/** The actions of the records workload. Its producers do not all write keys, so its topics cannot be compacted. */
export const adminActions = [
  'delete-topic',
  'create-anew',
  'create-again',
  'delete-records',
  'add-partitions',
  'alter-min-isr',
  'alter-retention',
  'reassign',
  'elect-preferred',
  'elect-unclean',
] as const;
export type AdminAction = (typeof adminActions)[number] | 'alter-cleanup-policy' | 'alter-total-size';

/** The host names of a plan's brokers, in order. */
export function brokerNames(plan: Pick<Plan, 'topology'>): string[] {
  return plan.topology.brokers.map((_, index) => `broker-${index + 1}`);
}
