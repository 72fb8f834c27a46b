import type { ReportedLog } from '#metadata';
import { backoffMs, backoffs, type Clock, type Logger, LogLimiter, NetworkError, type Timer, waitUpTo } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { type BrokerHeartbeatRequest, brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { type BrokerRegistrationRequest, brokerRegistration } from '#protocol/apis/broker-registration.ts';
import { commandLine } from '#util';
import type { Endpoint } from '../../config/broker-config.ts';
import type { ControllerChannel } from '../../requests/controller-channel.ts';
import type { DiskReport } from './disk-report.ts';

/** Heartbeat interval while this broker waits for the controller to let it start or stop. */
const fastHeartbeatMs = 50;
/** Fraction of the session timeout after which this broker assumes that its session has expired. Less than 1, to allow for clock drift. */
const safeSessionFraction = 0.9;

export interface LifecycleOptions {
  readonly nodeId: number;
  readonly incarnationId: string;
  readonly directoryId: string;
  readonly clusterId: () => string | undefined;
  /** Advertised listeners of this broker. */
  readonly endpoints: readonly (Endpoint & { readonly securityProtocol: number })[];
  readonly rack: string | null;
  /** Whether this broker has the role controller. */
  readonly mayVote: boolean;
  /** Whether the metadata on this broker says that it is retired. */
  readonly isRetired: () => boolean;
  readonly features: readonly { name: string; minSupportedVersion: number; maxSupportedVersion: number }[];
  /** Broker epoch of the previous incarnation if it shut down cleanly; -1 after a crash (KIP-966). */
  readonly previousBrokerEpoch: bigint;
  /** The last broker epoch stored in the data directory, even if the broker crashed afterwards; -1 if it is unknown. */
  readonly storedBrokerEpoch: bigint;
  /** Ids of the incarnations that have started since `storedBrokerEpoch` was stored. */
  readonly laterIncarnationIds: readonly string[];
  /** The replicas that may have lost acknowledged records. */
  readonly lostPartitions: BrokerRegistrationRequest['lostPartitions'];
  /** Returns the log positions of this broker's replicas, for the partitions that need an unclean recovery. */
  readonly logPositions: () => readonly ReportedLog[];
  readonly damageChanges: () => BrokerHeartbeatRequest['damageChanges'];
  /** Returns the ids of the leaders from which this broker cannot fetch. */
  readonly unreachableLeaders: () => number[];
  readonly heartbeatIntervalMs: number;
  /** The broker config broker.session.timeout.ms. */
  readonly sessionTimeoutMs: number;
  readonly channel: ControllerChannel;
  readonly clock: Clock;
  readonly log: Logger;
  /** Offset of the last metadata record that this broker has applied. */
  readonly appliedOffset: () => bigint;
  readonly disk: Pick<DiskReport, 'cordonedLogDirs' | 'wantsFence' | 'measureSyncMs'>;
  /**
   * Called when a heartbeat response says that the controller has fenced this broker. This broker must stop leading partitions immediately,
   * even before it reads the new leaders from the metadata log.
   */
  readonly onFenced: () => void;
  /** Called before this broker sends a registration. */
  readonly onRegister: () => void;
  /** Called when the controller has accepted a registration. */
  readonly onRegistered: (brokerEpoch: bigint) => void;
}

/** The readiness message of a retired broker, with the operator's options. */
export function explainRetirement(nodeId: number): string {
  return `broker ${nodeId} is retired: stop it and delete its data directory (keep security/ca-key.pem and -stray directories if it has any), or let it join again with \`${commandLine`cluster retire ${nodeId} --cancel --bootstrap-server=HOST:PORT`}\``;
}

type LifecycleState = 'starting' | 'registered' | 'running' | 'stopping' | 'stopped';

/**
 * Registers the broker with the controller and sends heartbeats (KIP-631). The controller unfences a broker that has caught up with the
 * metadata log, and fences a broker that sends no heartbeats.
 */
export class BrokerLifecycle {
  readonly #options: LifecycleOptions;
  #state: LifecycleState = 'starting';
  #brokerEpoch = -1n;
  #timer: Timer | undefined;
  /** Monotonic time after which this broker assumes that its session with the controller has expired. */
  #sessionEndMs = Number.NEGATIVE_INFINITY;
  /** Whether the controller delays unfencing this broker until other brokers have started. */
  #waitsForOthers = false;
  #cutOffFollowers: readonly number[] = [];
  /** Whether the disk already accepted no writes at the last heartbeat that the controller has answered. */
  #hasReportedDisk = false;
  #inFlight = false;
  #reportAgain = false;
  #failures = 0;
  /** The last registration error from the controller. */
  #rejection: ErrorName | undefined;
  readonly #rejectionLog: LogLimiter;
  #onRunning: (() => void)[] = [];
  readonly #mayStop = Promise.withResolvers<void>();

  constructor(options: LifecycleOptions) {
    this.#options = options;
    this.#rejectionLog = new LogLimiter(options.clock, { intervalMs: 60_000 });
  }

  /** Broker epoch of this incarnation; -1 before its registration. */
  get brokerEpoch(): bigint {
    return this.#brokerEpoch;
  }

  /** Whether the broker is registered, caught up and unfenced. */
  get isRunning(): boolean {
    return this.#state === 'running';
  }

  /**
   * Whether this broker's session with the controller is still active. During an active session, the controller does not fence this broker,
   * so no other broker takes over its partitions. Each successful heartbeat renews the session. To allow for clock drift, this broker
   * treats the session as expired slightly earlier than the controller does.
   */
  get hasBrokerSession(): boolean {
    return this.isRunning && this.#options.clock.monotonic() < this.#sessionEndMs;
  }

  /** Ids of the brokers that have told the controller that they cannot fetch from this broker. Empty without a broker session. */
  get cutOffFollowers(): readonly number[] {
    return this.hasBrokerSession ? this.#cutOffFollowers : [];
  }

  /** Whether this broker's session expired at least one session timeout ago. A normal controller election would have finished by then. */
  get hasLostController(): boolean {
    return this.#options.clock.monotonic() >= this.#sessionEndMs + this.#options.sessionTimeoutMs;
  }

  /** The reason why the broker is not registered or still fenced. */
  get notRunningReason(): string {
    return this.#rejection === undefined ? 'this broker has not caught up with the cluster yet' : this.#rejectionReason(this.#rejection);
  }

  start(): void {
    this.#next(0);
  }

  /** Resolves when the broker is registered, caught up and unfenced. */
  whenRunning(): Promise<void> {
    if (this.isRunning) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onRunning.push(resolve);
    });
  }

  /**
   * Sends a heartbeat without waiting for the next interval. Called after this broker has applied metadata, because requests such as
   * CreateTopics wait for all brokers to apply the change. Also called when the disk is full or hangs.
   */
  sendHeartbeatNow(): void {
    if (this.#state === 'starting' || this.#state === 'stopped') return;
    this.#reportAgain = true;
    if (!this.#inFlight) this.#next(0);
  }

  /** Retries a failed request immediately instead of after its backoff. Called when the controller has changed. */
  retryNow(): void {
    if (this.#failures > 0 && !this.#inFlight) this.#next(0);
  }

  /** Requests a controlled shutdown. Resolves when the controller allows it, or after `timeoutMs`. */
  async requestControlledShutdown(timeoutMs: number): Promise<void> {
    const registered = this.#state === 'registered' || this.#state === 'running';
    this.#state = registered ? 'stopping' : 'stopped';
    if (registered) {
      if (!this.#inFlight) this.#next(0);
      await waitUpTo(this.#options.clock, timeoutMs, this.#mayStop.promise);
    }
    this.stop();
  }

  /** Stops sending heartbeats, and ends the wait for a controlled shutdown. */
  stop(): void {
    this.#state = 'stopped';
    this.#mayStop.resolve();
    this.#timer?.cancel();
  }

  #next(delayMs: number): void {
    this.#timer?.cancel();
    if (this.#state === 'stopped') return;
    this.#timer = this.#options.clock.after(delayMs, () => void this.#step());
  }

  async #step(): Promise<void> {
    if (this.#inFlight || this.#state === 'stopped') return;
    this.#inFlight = true;
    this.#reportAgain = false;
    const before = this.#state;
    const startedAt = this.#options.clock.monotonic();
    try {
      if (before === 'starting') await this.#register();
      else await this.#sendHeartbeat();
      this.#failures = 0;
    } catch (error) {
      // Before the cluster is formed, this broker sends no requests to a controller, so do not increase the backoff.
      this.#failures = this.#options.clusterId() === undefined ? 1 : this.#failures + 1;
      // If all brokers stop at the same time, there may be no controller to allow the shutdown. After two failed requests, stop anyway.
      if (this.#state === 'stopping' && this.#failures > 1) this.#mayStop.resolve();
      if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
      this.#options.log.debug({ error: error.message }, 'registration or heartbeat failed; will retry');
    } finally {
      this.#inFlight = false;
    }
    // Count the delay from the start of the request. A controller that cannot commit responds late, and would find this broker silent.
    const elapsedMs = this.#options.clock.monotonic() - startedAt;
    this.#next(this.#reportAgain ? 0 : Math.max(0, this.#nextDelayMs(before) - elapsedMs));
  }

  /**
   * Delay until the next registration or heartbeat. It depends on whether the last request succeeded, and on the broker state before and
   * after the request.
   */
  #nextDelayMs(before: LifecycleState): number {
    const { heartbeatIntervalMs } = this.#options;
    if (this.#state === 'stopping') return before === 'stopping' ? fastHeartbeatMs : 0;
    if (this.#failures > 0) return backoffMs({ ...backoffs.connection, maxMs: heartbeatIntervalMs }, this.#failures - 1);
    if (before === 'starting') return 0;
    return this.#state === 'starting' || this.#waitsForOthers ? fastHeartbeatMs : heartbeatIntervalMs;
  }

  async #register(): Promise<void> {
    const { nodeId, endpoints, incarnationId, directoryId, rack, features, previousBrokerEpoch, storedBrokerEpoch } = this.#options;
    const clusterId = this.#options.clusterId();
    if (clusterId === undefined) throw new KafkaError('NOT_CONTROLLER', 'the cluster is not formed yet');
    // Do not retry while this broker is retired, because each rejection adds a line to the audit log. Retry once the metadata log shows
    // that the retirement was cancelled.
    if (this.#rejection === 'POLICY_VIOLATION' && this.#options.isRetired()) throw new KafkaError(this.#rejection);
    this.#options.onRegister();
    const response = await this.#options.channel.send(
      brokerRegistration,
      {
        brokerId: nodeId,
        clusterId,
        incarnationId,
        listeners: [...endpoints],
        features: [...features],
        rack,
        isMigratingZkBroker: false,
        logDirs: [directoryId],
        previousBrokerEpoch,
        storedBrokerEpoch,
        laterIncarnationIds: this.#options.laterIncarnationIds,
        lostPartitions: this.#options.lostPartitions,
      },
      { timeoutMs: 2000, refusal: (result) => result.errorCode },
    );
    if (response.errorCode !== 'NONE') {
      this.#logRejection(response.errorCode);
      throw new KafkaError(response.errorCode);
    }
    this.#rejection = undefined;
    this.#brokerEpoch = response.brokerEpoch;
    this.#options.onRegistered(response.brokerEpoch);
    if (this.#state === 'starting') this.#state = 'registered';
    this.#options.log.info({ brokerEpoch: String(response.brokerEpoch) }, 'registered with the controller');
  }

  #logRejection(error: ErrorName): void {
    this.#rejection = error;
    if (this.#rejectionLog.admit(error))
      this.#options.log.warn({ error }, `${this.#rejectionReason(error)}${error === 'POLICY_VIOLATION' ? '' : '; will retry'}`);
  }

  #rejectionReason(error: ErrorName): string {
    if (error === 'DUPLICATE_BROKER_REGISTRATION')
      return `another broker with the id ${this.#options.nodeId} is running, or its session has not timed out yet: each broker needs a unique id`;
    if (error === 'POLICY_VIOLATION') return explainRetirement(this.#options.nodeId);
    if (error === 'UNSUPPORTED_VERSION')
      return 'this version does not support the feature levels of the cluster: start this broker with the version that the other brokers run';
    return `the controller rejected the registration of this broker (${error})`;
  }

  async #sendHeartbeat(): Promise<void> {
    const sentAt = this.#options.clock.monotonic();
    const { disk } = this.#options;
    const { wantsFence, cordonedLogDirs } = disk;
    // Report the disk first, and ask to be fenced only after the response. If a shared disk pauses, that response comes when it is over.
    const wantFence = wantsFence && (this.#hasReportedDisk || !this.isRunning);
    const response = await this.#options.channel.send(
      brokerHeartbeat,
      {
        brokerId: this.#options.nodeId,
        brokerEpoch: this.#brokerEpoch,
        currentMetadataOffset: this.#options.appliedOffset(),
        wantFence,
        wantShutDown: this.#state === 'stopping',
        cordonedLogDirs,
        typicalSyncMs: disk.measureSyncMs(),
        mayVote: this.#options.mayVote,
        logPositions: this.#options.logPositions(),
        damageChanges: this.#options.damageChanges(),
        unreachableLeaders: this.#options.unreachableLeaders(),
      },
      { timeoutMs: this.#state === 'stopping' ? 1000 : 2000, channel: 'heartbeat', refusal: (result) => result.errorCode },
    );
    if (response.errorCode === 'STALE_BROKER_EPOCH' || response.errorCode === 'BROKER_ID_NOT_REGISTERED') {
      if (this.#state === 'stopping') return this.#mayStop.resolve();
      this.#options.log[response.errorCode === 'STALE_BROKER_EPOCH' ? 'warn' : 'info'](
        { error: response.errorCode },
        'the controller rejected a heartbeat because this registration is outdated, registering again',
      );
      this.#state = 'starting';
      return;
    }
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
    this.#cutOffFollowers = response.cutOffFollowers;
    this.#hasReportedDisk = wantsFence;
    if (wantsFence && !wantFence) this.#reportAgain = true;
    this.#waitsForOthers = response.isFenced && response.isCaughtUp && !wantsFence;
    if (!response.isFenced) this.#sessionEndMs = sentAt + this.#options.sessionTimeoutMs * safeSessionFraction;
    if (response.shouldShutDown) this.#mayStop.resolve();
    if (this.#state === 'stopping') return;
    if (response.isFenced && (this.#state === 'running' || wantsFence)) {
      this.#state = 'registered';
      this.#options.onFenced();
    }
    if (!response.isFenced && this.#state === 'registered') {
      this.#state = 'running';
      this.#options.log.info({ brokerEpoch: String(this.#brokerEpoch) }, 'broker is unfenced and serves requests');
      for (const callback of this.#onRunning.splice(0)) callback();
    }
  }
}
