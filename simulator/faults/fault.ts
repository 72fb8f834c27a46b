import type { CrashMode, DiskOperation } from '#simulated';

/** The target of a fault: a host name, or `controller`, or `leader` for the broker that leads most partitions at that time. */
export type FaultTarget = string;

/** A fault with its start time, target and duration. The same faults can be injected again in another run. */
export type Fault = { readonly atMs: number } & (
  | { readonly kind: 'kill'; readonly broker: FaultTarget; readonly downMs: number }
  | { readonly kind: 'power-cut'; readonly broker: FaultTarget; readonly mode: CrashMode; readonly downMs: number }
  /** All brokers lose power at once. Each broker restarts after its own delay. */
  | { readonly kind: 'all-power'; readonly mode: CrashMode; readonly downMs: readonly number[] }
  | { readonly kind: 'clean-stop'; readonly broker: FaultTarget; readonly downMs: number }
  | { readonly kind: 'rolling-restart'; readonly gapMs: number; readonly downMs: number }
  /** The broker crashes repeatedly during its recovery. */
  | { readonly kind: 'crash-loop'; readonly broker: FaultTarget; readonly mode: CrashMode; readonly times: number; readonly upMs: number }
  | { readonly kind: 'pause'; readonly broker: FaultTarget; readonly forMs: number }
  | { readonly kind: 'cut'; readonly from: FaultTarget; readonly to: FaultTarget; readonly oneWay: boolean; readonly forMs: number }
  | { readonly kind: 'isolate'; readonly broker: FaultTarget; readonly forMs: number }
  /** The broker is repeatedly disconnected from the network and connected again. */
  | { readonly kind: 'flap'; readonly broker: FaultTarget; readonly times: number; readonly everyMs: number }
  /** The brokers are split into two groups. Only the bridge broker is connected to both groups. */
  | { readonly kind: 'halves'; readonly left: readonly string[]; readonly bridge: string | null; readonly forMs: number }
  | { readonly kind: 'bad-links'; readonly extraMs: number; readonly loss: number; readonly forMs: number }
  | { readonly kind: 'resets'; readonly probability: number; readonly forMs: number }
  /** Two brokers are killed, and restart with each other's IP address. For `staleMs` after that, DNS gives brokers the old addresses. */
  | {
      readonly kind: 'swap-addresses';
      readonly one: FaultTarget;
      readonly other: FaultTarget;
      readonly downMs: number;
      readonly staleMs: number;
    }
  /** No broker can resolve the name of this broker. */
  | { readonly kind: 'missing-name'; readonly broker: FaultTarget; readonly forMs: number }
  | { readonly kind: 'slow-dns'; readonly lookupMs: number; readonly forMs: number }
  /** Earlier requests are sent again over new connections. */
  | { readonly kind: 'replay'; readonly count: number; readonly laterMs: number }
  | { readonly kind: 'clock-jump'; readonly broker: FaultTarget; readonly byMs: number }
  | { readonly kind: 'clock-drift'; readonly broker: FaultTarget; readonly rate: number; readonly forMs: number }
  | { readonly kind: 'slow-disk'; readonly broker: FaultTarget; readonly factor: number; readonly forMs: number }
  /** Every fsync and read on the disk takes ten seconds. */
  | { readonly kind: 'disk-stall'; readonly broker: FaultTarget; readonly forMs: number }
  | { readonly kind: 'full-disk'; readonly broker: FaultTarget; readonly freeBytes: number; readonly forMs: number }
  /** One disk operation fails, and the broker process exits. Then either only the process restarts, or also its machine. */
  | {
      readonly kind: 'io-error';
      readonly broker: FaultTarget;
      readonly operation: DiskOperation;
      readonly restarts: 'process' | 'machine';
      readonly downMs: number;
    }
  /** One read fails, and the data at that position is lost. */
  | { readonly kind: 'read-error'; readonly broker: string }
  /**
   * One bit in the records of a partition flips. `where` selects the bit: 0 is the start of the broker's flushed records, and 1 is their
   * end.
   */
  | { readonly kind: 'bit-flip'; readonly broker: string; readonly where: number }
  | { readonly kind: 'replace-disk'; readonly broker: string; readonly downMs: number }
  /** A controller voter is removed and later added again. */
  | { readonly kind: 'voter-change'; readonly broker: string; readonly forMs: number }
  /**
   * A follower is disconnected from its leader just when the leader asks the controller to add the follower to the ISR. If `isAnswered` is
   * false, the leader does not receive the controller's response either.
   */
  | { readonly kind: 'joiner-cut-off'; readonly isAnswered: boolean; readonly armedMs: number; readonly forMs: number }
  /**
   * A broker that has forwarded a produce request is disconnected from the leader, after the leader has appended the records and before it
   * responds.
   */
  | { readonly kind: 'produce-unanswered'; readonly afterMs: number; readonly armedMs: number; readonly forMs: number }
  /**
   * The leader crashes while the next leader has fewer records than the third replica. The next leader appends other records and crashes
   * too.
   */
  | { readonly kind: 'two-failovers'; readonly downMs: readonly [number, number] }
  /** Each time a broker restarts, the leaders receive its fetch requests from before the restart again. */
  | { readonly kind: 'former-fetches'; readonly laterMs: number }
  /** The last bit of a fully flushed log flips, and all brokers lose power at the same time. */
  | {
      readonly kind: 'rotten-end';
      readonly broker: string;
      readonly where: number;
      readonly mode: CrashMode;
      readonly downMs: readonly number[];
    }
  /** The next fsyncs of either the log files or the journal take `syncMs`, while the others are fast. After `afterMs`, the broker loses power. */
  | {
      readonly kind: 'power-cut-during-fsync';
      readonly broker: FaultTarget;
      readonly of: 'logs' | 'journal';
      readonly syncMs: number;
      readonly afterMs: number;
      readonly mode: CrashMode;
      readonly downMs: number;
    }
  /** One broker, or all of them, cannot reach the bucket. */
  | { readonly kind: 'bucket-outage'; readonly from: FaultTarget | null; readonly forMs: number }
  /** Requests to the bucket or their responses are lost. Some requests take effect up to `maxLateMs` after their timeout. */
  | { readonly kind: 'flaky-bucket'; readonly probability: number; readonly maxLateMs: number; readonly forMs: number }
  /** The page cache of all hosts is evicted again and again. */
  | { readonly kind: 'cold-page-cache'; readonly everyMs: number; readonly forMs: number }
  /**
   * The brokers are stopped. A share of their hint files is deleted, or replaced with the version from `olderByMs` earlier. If `only` is
   * set, other files stay unchanged.
   */
  | ({
      readonly kind: 'lose-hints';
      readonly share: number;
      readonly only: 'checkpoints' | null;
      readonly olderByMs: number | null;
    } & Downtime)
  /** The brokers are stopped, and their directories are changed to what Apache Kafka leaves after kill -9. */
  | ({ readonly kind: 'kafka-crash' } & Omit<Downtime, 'how'>)
  /**
   * The broker is stopped for a backup. At least `afterMs` later, it starts from this backup. With `restartsOthers`, the other brokers are
   * killed at that moment too.
   */
  | {
      readonly kind: 'restore-broker';
      readonly broker: string;
      readonly how: Downtime['how'];
      readonly afterMs: number;
      readonly restartsOthers: boolean;
      readonly downMs: number;
    }
  /** All brokers are stopped for a backup. `afterMs` later, all of them start from this backup, and all clients restart. */
  | ({ readonly kind: 'restore-cluster'; readonly afterMs: number } & Omit<Downtime, 'brokers'>)
);

/** How an operator stops brokers to work on their files. */
export interface Downtime {
  readonly brokers: readonly string[];
  readonly how: 'clean-stop' | 'kill';
  readonly downMs: number;
}

export type FaultKind = Fault['kind'];
export type FaultOf<K extends FaultKind> = Extract<Fault, { kind: K }>;

/** Whether a log start offset may move back. The leader epochs on disk can be older than a deleted checkpoint, too. */
export function hasOlderHints(faults: readonly Fault[]): boolean {
  return faults.some((fault) => fault.kind === 'lose-hints');
}

/** Faults after which the controller may mark a disk as slow. */
export const slowingFaultKinds: readonly FaultKind[] = ['slow-disk', 'disk-stall', 'power-cut-during-fsync'];

/** Faults after which a broker may report a log as corrupt. */
export const corruptingFaultKinds: readonly FaultKind[] = ['bit-flip', 'read-error', 'rotten-end'];

/**
 * Faults that permanently corrupt or delete records of a replica. They affect only one broker per run, and only if other brokers have the
 * same records.
 */
export const damagingFaultKinds: readonly FaultKind[] = [...corruptingFaultKinds, 'replace-disk', 'restore-broker'];

/** Faults of addresses and DNS. */
export const nameFaultKinds = ['swap-addresses', 'missing-name', 'slow-dns'] as const satisfies readonly FaultKind[];
export type NameFaultKind = (typeof nameFaultKinds)[number];

/** The faults that only the backup workload has. */
export type BucketFaultKind = 'bucket-outage' | 'flaky-bucket';

/** The faults that only the storage workload has. */
export type OperatorFaultKind = 'cold-page-cache' | 'lose-hints' | 'kafka-crash' | 'restore-broker' | 'restore-cluster';

/**
 * Faults that start when a specific situation occurs. Faults that start at random times would hit such a situation only once in thousands
 * of runs.
 */
export const triggeredFaultKinds = [
  'joiner-cut-off',
  'produce-unanswered',
  'two-failovers',
  'former-fetches',
  'rotten-end',
] as const satisfies readonly FaultKind[];
export type TriggeredFaultKind = (typeof triggeredFaultKinds)[number];
