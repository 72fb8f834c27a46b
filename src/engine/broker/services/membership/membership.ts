import { type ControllerService, type MetadataImage, readConfig, supportedFeatures } from '#metadata';
import type { Platform } from '#platform';
import type { ReplicaManager } from '#replication';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { rolesOf } from '../../config/roles.ts';
import { ControllerChannel } from '../../requests/controller-channel.ts';
import { securityProtocolCode } from '../listeners/listener-protocol.ts';
import { interBrokerAddress } from '../replicas/replication-peers.ts';
import { BrokerStatus } from './broker-status.ts';
import { CatchUp } from './catch-up.ts';
import { ControllerSearch } from './controller-search.ts';
import { DeadBrokerDetector } from './dead-broker-detector.ts';
import { DiskReport } from './disk-report.ts';
import { BrokerLifecycle } from './lifecycle.ts';
import type { MembershipParts } from './membership-parts.ts';
import { ReadinessLogger } from './readiness-logger.ts';
import { StallDetector } from './stall-detector.ts';
import { Startup } from './startup/startup.ts';

const shutdownTimeoutMs = 3000;
/**
 * Timeout for handing over partition leadership. This timeout plus the timeout of the controlled shutdown stays below 10 s, after which
 * Docker kills a container.
 */
const handoverTimeoutMs = 5000;
const catchUpPollMs = 20;

export interface MembershipOptions {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly onFatal?: ((error: unknown) => void) | undefined;
  readonly isStartReported?: (() => boolean) | undefined;
  readonly parts: MembershipParts;
  readonly controller: ControllerService;
  readonly replicaManager: ReplicaManager;
  readonly image: () => MetadataImage;
}

/** The membership of this broker in its cluster: registration, heartbeats, fencing and readiness. */
export class Membership {
  readonly lifecycle: BrokerLifecycle;
  readonly deadBrokerDetector: DeadBrokerDetector;
  readonly startup: Startup;
  readonly status: BrokerStatus;
  readonly #options: MembershipOptions;
  readonly #disk: DiskReport;
  readonly #stallDetector: StallDetector;
  #readinessLogger: ReadinessLogger | undefined;
  readonly #isBroker: boolean;
  readonly #caughtUp = Promise.withResolvers<void>();
  #hasCaughtUp = false;
  #isStopping = false;

  constructor(options: MembershipOptions) {
    this.#options = options;
    const { platform, config, parts, controller, replicaManager, image } = options;
    const { log, configs, settings, logDirectory, raft } = parts;
    const { clock } = platform;
    const { nodeId } = config;
    this.#isBroker = rolesOf(config.properties).isBroker;
    this.#disk = new DiskReport({
      nodeId,
      directoryId: parts.identity.directoryId,
      monitor: logDirectory.monitor,
      image,
    });
    logDirectory.monitor.onChange(() => {
      // Resign as controller if the disk is full, because the controller then cannot append the metadata records that elect partition
      // leaders. A hung disk needs no resignation, because the other voters can still commit these records.
      if (logDirectory.monitor.state === 'full') this.#resignController();
      this.lifecycle.sendHeartbeatNow();
    });
    const isDiskStuck = () => logDirectory.monitor.rejectsAllWrites || logDirectory.monitor.state === 'slow';
    const channel = new ControllerChannel({ client: parts.client, clock, finder: new ControllerSearch({ nodeId, raft, isDiskStuck }) });
    this.lifecycle = new BrokerLifecycle({
      nodeId,
      incarnationId: parts.incarnationId,
      directoryId: parts.identity.directoryId,
      clusterId: () => raft.clusterId,
      endpoints: parts.endpoints.map((endpoint) => ({
        ...endpoint,
        securityProtocol: securityProtocolCode(endpoint.name, config.properties),
      })),
      rack: readConfig('broker', config.properties, 'broker.rack') ?? null,
      isRetired: () => this.status.isRetired,
      mayVote: rolesOf(config.properties).isController,
      features: supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
        name,
        minSupportedVersion: minVersion,
        maxSupportedVersion: maxVersion,
      })),
      previousBrokerEpoch: logDirectory.lastCleanShutdown?.brokerEpoch ?? -1n,
      storedBrokerEpoch: logDirectory.lastBrokerEpoch,
      laterIncarnationIds: logDirectory.laterIncarnationIds,
      lostPartitions: [...logDirectory.lostPartitions],
      logPositions: () => replicaManager.describeLogsForRecovery(),
      damageChanges: () => replicaManager.describeDamageChanges(),
      unreachableLeaders: () => replicaManager.unreachableLeaders,
      heartbeatIntervalMs: settings.heartbeatIntervalMs,
      sessionTimeoutMs: settings.sessionTimeoutMs,
      channel,
      clock,
      log,
      appliedOffset: () => replicaManager.appliedOffset,
      disk: this.#disk,
      onFenced: () => {
        replicaManager.resign();
        this.#resignController();
      },
      onRegistered: (brokerEpoch) => logDirectory.saveBrokerEpoch(brokerEpoch),
      onRegister: () => this.#stallDetector.forgetStall(),
    });
    this.#stallDetector = new StallDetector({
      clock,
      minStallMs: settings.sessionTimeoutMs / 2,
      recoveryMs: Math.max(settings.sessionTimeoutMs, 2 * settings.raft.fetchTimeoutMs!),
    });
    this.deadBrokerDetector = new DeadBrokerDetector({
      nodeId,
      network: platform.network,
      client: parts.client,
      clock,
      log,
      image,
      addressOf: (brokerId) => interBrokerAddress(brokerId, image()),
      controller,
    });
    this.startup = new Startup({
      platform,
      parts,
      peers: config.peers,
      image,
      isRegistered: () => (this.#isBroker ? this.lifecycle.brokerEpoch >= 0n : this.#hasCaughtUp),
      hasController: () => this.status.hasController,
      onConflict: (error) => {
        this.#isStopping = true;
        options.onFatal?.(error);
      },
    });
    this.status = new BrokerStatus({
      explainWait: () => this.startup.explainWait(),
      nodeId,
      brokerCount: config.peers.length + (rolesOf(config.properties).isController ? 1 : 0),
      raft,
      configs,
      logDirectory,
      disk: this.#disk,
      lifecycle: this.lifecycle,
      stallDetector: this.#stallDetector,
      catchUp: new CatchUp({
        nodeId,
        clock,
        raft,
        partitions: replicaManager.partitions,
        image,
        hasJoined: (applied) => (this.#isBroker ? this.isRegisteredIn(applied) && !applied.brokers.get(nodeId)!.fenced : this.#hasCaughtUp),
      }),
      describePeerProblems: () => parts.client.describePeerProblems(),
      image,
      isRunning: () => (this.#isBroker ? this.lifecycle.isRunning : this.#hasCaughtUp),
      isStopping: () => this.#isStopping,
      isReplicating: () => replicaManager.isReplicating,
    });
    replicaManager.onApplied(() => this.lifecycle.sendHeartbeatNow());
  }

  /** Resolves when a broker is unfenced, or when a node that is only a controller has caught up with the metadata log. */
  whenRunning(): Promise<void> {
    return this.#isBroker ? this.lifecycle.whenRunning() : this.#caughtUp.promise;
  }

  /** True if this broker is retired, and has caught up with the metadata log since its start. */
  get hasCaughtUpAsRetired(): boolean {
    if (!this.status.isRetired) return false;
    this.#hasCaughtUp ||= this.#options.parts.raft.hasCaughtUp;
    return this.#hasCaughtUp;
  }

  /**
   * Polls until this node has caught up with the metadata log. Waiting for an event would not work: the log of a new cluster has only
   * control records, which cause no event.
   */
  #pollUntilCaughtUp(): void {
    const { platform, parts } = this.#options;
    this.#hasCaughtUp = parts.raft.hasCaughtUp;
    if (this.#hasCaughtUp) this.#caughtUp.resolve();
    else if (!this.#isStopping) platform.clock.after(catchUpPollMs, () => this.#pollUntilCaughtUp());
  }

  /** Whether an image contains the registration of this run of the broker. */
  isRegisteredIn(image: MetadataImage): boolean {
    const { config, parts } = this.#options;
    return image.brokers.get(config.nodeId)?.incarnationId === parts.incarnationId;
  }

  /**
   * Broker epoch of this incarnation; -1 before this broker has registered. Taken from the metadata log if the registration response was
   * lost.
   */
  get brokerEpoch(): bigint {
    const { brokerEpoch } = this.lifecycle;
    const image = this.#options.image();
    const logged = this.isRegisteredIn(image) ? image.brokers.get(this.#options.config.nodeId)!.epoch : -1n;
    return logged > brokerEpoch ? logged : brokerEpoch;
  }

  /**
   * Registers this broker with the controller. A node that is only a controller never registers, so it gets no partitions.
   * @param trouble describes what is wrong, for the log
   */
  start(trouble: () => string | undefined): void {
    const { log, raft } = this.#options.parts;
    if (this.#isBroker) this.lifecycle.start();
    else this.#pollUntilCaughtUp();
    this.startup.start();
    this.#readinessLogger = new ReadinessLogger({
      clock: this.#options.platform.clock,
      log,
      readiness: () => this.status.readiness(),
      isStartReported: this.#options.isStartReported,
      unreachablePeers: () => raft.unreachablePeers,
      trouble,
    });
  }

  /** Called when the metadata quorum has another leader, or none. */
  handleControllerChange(controllerId: number): void {
    this.lifecycle.retryNow();
    if (controllerId === this.#options.config.nodeId) this.deadBrokerDetector.probeAllBrokers();
  }

  /** Asks the controller to move partition leadership to other brokers, and ends the heartbeats. */
  async leave(): Promise<void> {
    this.#isStopping = true;
    this.#readinessLogger?.stop();
    this.#stallDetector.stop();
    this.startup.stop();
    await this.#options.replicaManager.handOverAll(handoverTimeoutMs);
    if (this.#options.parts.raft.leader.leaderId !== -1) await this.lifecycle.requestControlledShutdown(shutdownTimeoutMs);
    this.lifecycle.stop();
  }

  /** Resigns as the active controller if this broker's disk accepts no writes and another broker can take over. */
  #resignController(): void {
    const { config, parts } = this.#options;
    const { leaderId, leaderEpoch } = parts.raft.leader;
    if (this.#disk.wantsFence && leaderId === config.nodeId) parts.raft.resign(leaderEpoch);
  }
}
