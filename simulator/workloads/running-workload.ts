import type { SimulatedClient } from '../clients/simulated-client.ts';
import type { Plan } from '../plan/plan.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';

/** The clients of a run, and the checks of what they wrote and read. */
export interface RunningWorkload {
  /** The number of acknowledged writes. */
  readonly acknowledgedCount: number;
  /** The number of records that consumers have read. */
  readonly readCount: number;
  /** How often each notable event has happened. The sums over all seeds show what the seeds have really tested. */
  readonly counts?: Readonly<Record<string, number>>;
  /** The highest value of each measurement in this run. */
  readonly maxima?: Readonly<Record<string, number>>;
  /** Starts the clients. Returns one promise per client, which resolves when the client has stopped. */
  start(): readonly Promise<void>[];
  /** Called when all faults have ended. The clients are still running. */
  faultsEnded(): void;
  /** Waits until the clients work normally again after the faults. */
  waitUntilStable(): Promise<void>;
  /** Waits until the controller has reached the operator's goals. Called after the clients have stopped. */
  reachGoals?(): Promise<void>;
  /**
   * Checks what the clients wrote and read. Called after the clients have stopped and all replicas have converged, and again after a
   * restart of all brokers.
   */
  verifyResults(): Promise<void>;
  /** Whether a topic may have been compacted under an earlier cleanup.policy. */
  wasCompacted?(topicId: string): boolean;
  /** Undefined if the workload cannot continue after a restore of the whole cluster. */
  readonly restorable?: RestorableClients;
}

/** The clients of a workload whose cluster can be restored from a backup. */
export interface RestorableClients {
  /** Whether a backup would contain all topics. */
  hasCreatedTopics(): boolean;
  /** Called at the backup. Returns a function that forgets what the restore loses. */
  backUp(): () => void;
  /** Stops all clients, waits for their requests, calls `whileStopped`, and starts new clients. */
  restart(whileStopped: () => void): void;
}

export interface ClientOptions {
  /** Whether the client keeps running for the final checks. */
  readonly staysToTheEnd?: boolean;
  readonly usesPrivateApis?: boolean;
}

/** Methods and objects of a simulation run that its workload uses. */
export interface WorkloadContext {
  readonly plan: Plan;
  readonly cluster: SimulatedCluster;
  readonly timeline: Timeline;
  /** Creates a client on its own simulated host. */
  client(name: string, options?: ClientOptions): SimulatedClient;
  /**
   * Runs the simulation until the promise settles.
   * @param timeoutMs default: one minute
   * @throws Violation of `invariant` after a timeout
   */
  waitForPromise<T>(work: Promise<T>, invariant: string, otherwise: string | (() => string), timeoutMs?: number): Promise<T>;
  /**
   * Runs the simulation until `holds` returns true.
   * @throws Violation of `invariant` after a timeout
   */
  waitForCondition(invariant: string, otherwise: string | (() => string), holds: () => boolean): Promise<void>;
  runForMs(ms: number): Promise<void>;
  /** Stops the clients earlier than the run would. */
  stopClients(): void;
}
