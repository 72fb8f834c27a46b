import { type EffectiveConfigs, isRetired, type MetadataImage } from '#metadata';
import { type Clock, formatAddress, sleep } from '#platform';
import { defaultRaftConfig, type Raft } from '#raft';
import type { LogDirectory } from '#storage';
import type { BackupService } from '../bucket/backup-service.ts';
import type { CatchUp } from './catch-up.ts';
import type { DiskReport } from './disk-report.ts';
import { type BrokerLifecycle, explainRetirement } from './lifecycle.ts';
import { adviseOnSilentVoters, explainLostMajority } from './quorum-status.ts';
import type { StallDetector } from './stall-detector.ts';
import { hasRecords } from './startup/rejoin-request.ts';

export interface BrokerStatusOptions {
  readonly nodeId: number;
  /** Number of brokers in the cluster according to --peers, including this broker if it can vote. */
  readonly brokerCount: number;
  readonly raft: Raft;
  readonly configs: EffectiveConfigs;
  readonly logDirectory: LogDirectory;
  readonly disk: DiskReport;
  readonly lifecycle: BrokerLifecycle;
  readonly stallDetector: StallDetector;
  readonly catchUp: CatchUp;
  image(): MetadataImage;
  /** See BrokerClient.describePeerProblems. */
  describePeerProblems(): string | undefined;
  /** See StartupMachine.explainWait. */
  explainWait(): string | undefined;
  /** See Membership.whenRunning. */
  isRunning(): boolean;
  isStopping(): boolean;
  /** See ReplicaManager.isReplicating. */
  isReplicating(): boolean;
}

const { formationGraceMs } = defaultRaftConfig;
const noControllerMessage = 'the cluster has no controller: a majority of its voters must be up';

/** Readiness of this broker, for /readyz, /healthz, logs and metrics. */
export class BrokerStatus {
  /** True until the init file is applied. */
  awaitsInit = false;
  /** Why the init file cannot be applied at the moment. */
  initObstacle: string | undefined;
  /** True while this broker has yet to create the admin of a new secure cluster. */
  awaitsAdmin = false;
  /** True while an older cluster may still ask this broker, which has just started a cluster of its own, to rejoin. */
  awaitsOldCluster = false;
  /** Explains that another cluster expects a member at the address of this broker. Returns undefined without evidence of that. */
  explainOldCluster: () => string | undefined = () => undefined;
  /** The backup service. Set as soon as the broker has created that service. */
  backup: Pick<BackupService, 'monitor' | 'displacement' | 'trouble'> | undefined;
  readonly catchUp: CatchUp;
  readonly #options: BrokerStatusOptions;

  constructor(options: BrokerStatusOptions) {
    this.#options = options;
    this.catchUp = options.catchUp;
  }

  /** Whether this broker can serve requests. If not, `why` contains the reason. */
  readiness(): { ready: boolean; why: string } {
    const { ready, why } = this.#readiness();
    if (ready) return { ready, why };
    if (this.#options.raft.leader.leaderId !== -1) return { ready, why: `${why}${this.#peerProblems()}` };
    return {
      ready,
      why: (this.#options.raft.isFormed ? explainLostMajority(this.#options.raft) : undefined) ?? `${why}${this.#unreachablePeers()}`,
    };
  }

  /**
   * Explains why this broker is isolated, so that clients should use another broker. Returns undefined if it is not isolated. A broker is
   * isolated if it has lost contact with the controller and all other brokers. It is also isolated if another cluster has taken over its
   * bucket. An isolated broker still serves reads, because it may be the last surviving broker.
   */
  explainIsolation(): string | undefined {
    const { lifecycle, raft, nodeId, isReplicating } = this.#options;
    if (this.backup?.displacement !== undefined) return this.backup.displacement;
    if (!lifecycle.isRunning || !lifecycle.hasLostController || raft.leader.leaderId === nodeId || isReplicating()) return undefined;
    return `this broker is cut off from the other brokers, or they are down; ${this.#noControllerReason}`;
  }

  /** Why /readyz and the health check of a container fail; undefined if they pass. */
  findProbeFailure(): { status: 'not-ready' | 'isolated' | 'catching-up'; why: string } | undefined {
    const { ready, why } = this.readiness();
    if (!ready) return { status: 'not-ready', why };
    // Fail the probe until the admin user exists, because clients do not retry a rejected login.
    if (this.awaitsAdmin) return { status: 'not-ready', why: 'the admin does not exist yet' };
    const oldCluster = this.explainOldCluster();
    if (oldCluster !== undefined) return { status: 'not-ready', why: oldCluster };
    const isolation = this.explainIsolation();
    if (isolation !== undefined) return { status: 'isolated', why: isolation };
    // Fail the probe until this broker is back in the ISRs, so that an orchestrator does not replace the next broker too early.
    const lag = this.catchUp.explainUnlessStuck();
    return lag === undefined ? undefined : { status: 'catching-up', why: lag };
  }

  /** Why /readyz/caught-up fails on a broker that can serve requests; undefined if it passes. */
  explainCatchUp(): string | undefined {
    const wait = 'this broker has just started a new cluster, and waits a few seconds for a call from an older one';
    return this.explainOldCluster() ?? (this.awaitsOldCluster ? wait : this.catchUp.explain());
  }

  /** Whether a record was ever written to a partition of this broker. */
  get hasRecords(): boolean {
    return hasRecords(this.#options.logDirectory);
  }

  /**
   * Whether the cluster is about to form: enough new brokers have found each other, and they only wait briefly for peers that have not
   * responded.
   */
  get #isAboutToFound(): boolean {
    const { raft, brokerCount } = this.#options;
    const silent = raft.isFormed ? 0 : raft.silentAddresses.length;
    return silent > 0 && brokerCount - silent >= this.#bootstrapVotersNeeded;
  }

  get #bootstrapVotersNeeded(): number {
    const { brokerCount, configs, image } = this.#options;
    return configs.broker(image(), 'controller.quorum.formation.require.all') ? brokerCount : Math.floor(brokerCount / 2) + 1;
  }

  /**
   * Like {@link whenReady}, for a client request. Extends the timeout if a new cluster is about to form, and is only waiting briefly for
   * late peers.
   */
  async whenReadyForRequest(clock: Clock, timeoutMs: number): Promise<boolean> {
    if (this.isRetired) return false;
    return (await this.whenReady(clock, timeoutMs)) || (this.#isAboutToFound && this.whenReady(clock, formationGraceMs + timeoutMs));
  }

  /** Like {@link whenReady}, but gives up if peers are unreachable and no controller is known, the disk fails, or the broker is retired. */
  whenJoined(clock: Clock, timeoutMs: number): Promise<boolean> {
    const { raft, disk } = this.#options;
    const lacksPeers = () => raft.leader.leaderId === -1 && raft.unreachablePeers.size > 0;
    return this.whenReady(clock, timeoutMs, () => lacksPeers() || disk.wantsFence || this.isRetired);
  }

  /** Waits until this broker can serve requests. Returns false after a timeout, if the broker is stopping, or if `givesUp` returns true. */
  async whenReady(clock: Clock, timeoutMs: number, givesUp = () => false): Promise<boolean> {
    const deadline = clock.monotonic() + timeoutMs;
    while (!this.readiness().ready) {
      const left = deadline - clock.monotonic();
      if (left <= 0 || this.#options.isStopping() || givesUp()) return false;
      await sleep(clock, Math.min(5, left));
    }
    return true;
  }

  /**
   * Finds the active controller. The state 'found' also means that this broker's metadata is current. The state is 'unknown' if this broker
   * is not ready, or if its process has just resumed from a pause. After a pause, the state is 'missing' instead if some voters are
   * unreachable.
   */
  findController(): { state: 'found'; id: number } | { state: 'missing' | 'unknown'; why: string } {
    const { nodeId, raft, stallDetector } = this.#options;
    if (this.hasController && this.#options.isRunning()) return { state: 'found', id: raft.leader.leaderId };
    if (this.hasController || !raft.isFormed || this.#options.isStopping() || this.isRetired)
      return { state: 'unknown', why: `broker ${nodeId} is not ready: ${this.readiness().why}` };
    if (stallDetector.isAwake || raft.unreachablePeers.size > 0) return { state: 'missing', why: this.#noControllerReason };
    return { state: 'unknown', why: `broker ${nodeId} was paused, and has not heard from a controller since` };
  }

  /**
   * Whether the cluster has an active controller, as far as this broker knows. Raft still reports a crashed controller as the leader if too
   * few voters remain to elect a new one. So an unfenced broker also requires an active session with the controller, unless it is the only
   * voter.
   */
  get hasController(): boolean {
    const { raft, lifecycle } = this.#options;
    return raft.leader.leaderId !== -1 && (lifecycle.hasBrokerSession || !lifecycle.isRunning || this.#isOnlyVoter);
  }

  get #isOnlyVoter(): boolean {
    const { raft, nodeId } = this.#options;
    return raft.isVoter && raft.voters.every(({ id }) => id === nodeId);
  }

  /**
   * Whether this broker's session with the controller is still active. False for a while after the event loop was blocked, because the
   * controller may have fenced this broker in the meantime.
   */
  get hasBrokerSession(): boolean {
    return this.#options.stallDetector.isAwake && this.#options.raft.leader.leaderId !== -1 && this.#options.lifecycle.hasBrokerSession;
  }

  get #noControllerReason(): string {
    return explainLostMajority(this.#options.raft) ?? `${this.#explainWait()}${this.#unreachablePeers()}`;
  }

  #explainWait(): string {
    return this.#options.explainWait() ?? (this.#isOnlyVoter ? 'this broker has not become the controller yet' : noControllerMessage);
  }

  #unreachablePeers(): string {
    const silent = [...this.#options.raft.unreachablePeers.keys()];
    return `${silent.length === 0 ? '' : `; no response from ${silent.join(', ')}`}${this.#peerProblems()}${adviseOnSilentVoters(this.#options.raft)}`;
  }

  #peerProblems(): string {
    const problems = this.#options.describePeerProblems();
    return problems === undefined ? '' : `; ${problems}`;
  }

  #readiness(): { ready: boolean; why: string } {
    if (this.#options.isStopping()) return { ready: false, why: 'this broker is shutting down' };
    if (this.isRetired) return { ready: false, why: explainRetirement(this.#options.nodeId) };
    if (!this.#options.raft.isFormed) {
      const why = this.#isAboutToFound
        ? `it waits up to ${formationGraceMs / 1000} s for ${this.#options.raft.silentAddresses.map(formatAddress).join(', ')}, which may have a cluster`
        : `it needs ${this.#bootstrapVotersNeeded} of the ${this.#options.brokerCount} brokers in --peers to be up (if one is gone for good, remove it from --peers)`;
      return { ready: false, why: `the cluster is not formed yet: ${why}` };
    }
    if (this.#options.disk.wantsFence)
      return { ready: false, why: this.#options.logDirectory.monitor.problem ?? 'the disk of this broker does not accept writes' };
    if (this.#options.lifecycle.isRunning && this.awaitsInit)
      return { ready: false, why: `the init file is not applied yet${this.initObstacle === undefined ? '' : `: ${this.initObstacle}`}` };
    // An unfenced broker serves produce and fetch requests even without a controller. Only metadata changes need a controller.
    if (this.#options.isRunning()) return { ready: true, why: 'ready' };
    if (this.#options.raft.leader.leaderId === -1 && this.#options.raft.isRepairing)
      return {
        ready: false,
        why: 'the metadata log of this broker was corrupt, so this broker does not vote. It will copy the log from the controller that the other voters elect',
      };
    if (this.#options.raft.leader.leaderId === -1) return { ready: false, why: this.#explainWait() };
    return { ready: false, why: this.#options.lifecycle.notRunningReason };
  }

  /**
   * Whether this broker has been retired and still uses the same data directory. Such a broker stays outside the cluster, and waits to be
   * stopped.
   */
  get isRetired(): boolean {
    const { image, nodeId, raft } = this.#options;
    return isRetired(image(), nodeId, raft.directoryId);
  }

  /** Broker state for metrics. */
  get state(): 'starting' | 'running' | 'stopping' {
    if (this.#options.isStopping()) return 'stopping';
    return this.#options.isRunning() ? 'running' : 'starting';
  }
}
