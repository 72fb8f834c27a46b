import { channel } from 'node:diagnostics_channel';
import { ControllerService, type EffectiveConfigs, emptyImage, MetadataLoader, supportedFeatures } from '#metadata';
import type { Logger, Platform } from '#platform';
import { loadCrc32c } from '#protocol';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { awaitTopics } from '#protocol/extensions/await-topics.ts';
import type { Raft } from '#raft';
import { type LocalPartitions, ReplicaManager } from '#replication';
import type { LogDirectory } from '#storage';
import type { BrokerClient, KafkaServer } from '#transport';
import { BrokerActivity } from './activity/activity.ts';
import { EventLog } from './activity/event-log.ts';
import type { BrokerOptions, HttpListener } from './broker-options.ts';
import { type BrokerParts, closeBrokerParts, openBrokerParts } from './broker-parts.ts';
import { ClientMetrics } from './client-metrics/client-metrics.ts';
import type { BrokerConfig } from './config.ts';
import { createCoordinatorMemory } from './coordination/coordinator-memory.ts';
import { CoordinatorServices } from './coordination/coordinator-services.ts';
import { FetchSessions } from './fetch/fetch-sessions.ts';
import { createHandlers } from './handlers.ts';
import { ClientAddresses } from './listeners/client-addresses.ts';
import { securityProtocolCode } from './listeners/listener-protocol.ts';
import { listenersOf } from './listeners/listeners.ts';
import { createAuthorizer } from './logins/create-authorizer.ts';
import { createClientLogins } from './logins/create-client-logins.ts';
import { joinQuorum } from './membership/auto-join-quorum.ts';
import { createBrokerAuthenticator } from './membership/broker-authentication.ts';
import { BrokerStatus } from './membership/broker-status.ts';
import { DeadBrokerDetector } from './membership/dead-broker-detector.ts';
import { DiskReport } from './membership/disk-report.ts';
import { BrokerLifecycle } from './membership/lifecycle.ts';
import { ReadinessLogger } from './membership/readiness-logger.ts';
import { StallDetector } from './membership/stall-detector.ts';
import { BatchValidator } from './produce/batch-validator.ts';
import { MetadataChangeCounter } from './replicas/metadata-change-counter.ts';
import { staysWritableWithoutReplica } from './replicas/replaceable-replica.ts';
import { clearBackoffOfRegisteredBrokers, createReplicationPeers, interBrokerAddress } from './replicas/replication-peers.ts';
import { ThrottledReplicas } from './replicas/throttled-replicas.ts';
import { CatchUpGate } from './requests/catch-up-gate.ts';
import type { Services } from './requests/context.ts';
import { ControllerChannel } from './requests/controller-channel.ts';
import { allocateProducerIdBlock, forwardToController } from './requests/controller-requests.ts';
import { Dispatcher } from './requests/dispatcher.ts';
import { type BrokerRouter, LocalRouter } from './requests/request-router.ts';
import { readCleanerSettings, readConnectionLimits, type StartupSettings } from './settings.ts';
import { createTelemetry } from './telemetry.ts';
import { NewTopics } from './topics/new-topics.ts';
import { TransactionVerifier } from './transactions/transaction-verifier.ts';

const shutdownTimeoutMs = 3000;
/**
 * Maximum time that a stopping controller waits for its pending requests. Some requests never complete if the other brokers are stopping
 * too.
 */
const controllerShutdownTimeoutMs = 1000;
const verificationTimeoutMs = 10_000;
/** Delay until a starting broker loads native code for checksums, which takes up to 20 ms. An earlier large batch loads it immediately. */
const checksumLoadDelayMs = 1000;

/**
 * A Kafka broker. Creates and connects the log directory, the metadata quorum, the replicas and the listeners. If the broker is a voter of
 * the quorum, it can become the active controller.
 */
export class Broker {
  readonly #platform: Platform;
  readonly #config: BrokerConfig;
  readonly #log: Logger;
  readonly #configs: EffectiveConfigs;
  readonly #audit: BrokerParts['audit'];
  readonly #logDirectory: LogDirectory;
  readonly #client: BrokerClient;
  readonly #servers: readonly KafkaServer[];
  readonly #clientAddresses: ClientAddresses;
  readonly #http: HttpListener | undefined;
  /** Public for tests. */
  readonly raft: Raft;
  readonly #loader: MetadataLoader;
  readonly #controller: ControllerService;
  /** Public for tests. */
  readonly replicaManager: ReplicaManager;
  /** Public for tests. */
  readonly partitions: LocalPartitions;
  readonly #coordination: CoordinatorServices;
  readonly #disk: DiskReport;
  readonly #lifecycle: BrokerLifecycle;
  readonly #stallDetector: StallDetector;
  readonly #deadBrokerDetector: DeadBrokerDetector;
  readonly #incarnationId: string;
  readonly #dispatcher: Dispatcher;
  readonly #changes: MetadataChangeCounter;
  readonly #events: EventLog;
  readonly #activity: BrokerActivity;
  readonly #catchUpGate: CatchUpGate;
  readonly #newTopics: NewTopics;
  readonly router: BrokerRouter;
  /** Readiness and health of this broker and its cluster, with the reasons for problems. */
  readonly status: BrokerStatus;
  #readinessLogger: ReadinessLogger | undefined;
  #stopping: Promise<void> | undefined;

  /**
   * Opens the data directory and the listeners, and contacts the other brokers. Resolves when the port accepts connections. Use {@link
   * whenReady} to wait until the broker can serve requests.
   * @throws if the directory is in use or belongs to another broker or cluster, or if the port is in use
   */
  static async start(options: BrokerOptions): Promise<Broker> {
    let broker: Broker | undefined;
    // Requests that arrive while the broker is starting wait for this promise.
    const opened = Promise.withResolvers<Broker>();
    opened.promise.catch(() => {});
    let parts: BrokerParts | undefined;
    try {
      parts = await openBrokerParts(options, {
        onRequest: (frame, connection) =>
          broker === undefined
            ? opened.promise.then((ready) => ready.#dispatcher.dispatch(frame, connection))
            : broker.#dispatcher.dispatch(frame, connection),
        onHttp: (socket) => {
          opened.promise.then(
            (ready) => (ready.#http === undefined ? socket.destroy() : ready.#http.handle(socket)),
            () => socket.destroy(),
          );
        },
        onClusterId: () => {
          if (broker !== undefined) broker.#lifecycle.retryNow();
        },
      });
      broker = new Broker(options, parts);
      options.onOpened?.(broker);
      broker.#start(parts.settings);
      opened.resolve(broker);
      return broker;
    } catch (error) {
      opened.reject(error);
      if (parts !== undefined) await closeBrokerParts(parts);
      throw error;
    }
  }

  private constructor(options: BrokerOptions, parts: BrokerParts) {
    const { platform, config } = options;
    const { clock, random } = platform;
    const { log, configs, settings, logDirectory, client, raft } = parts;
    const metadataLog = log.child({ part: 'metadata' });
    this.#platform = platform;
    this.#config = config;
    this.#log = log;
    this.#configs = configs;
    this.#audit = parts.audit;
    this.#logDirectory = logDirectory;
    this.#client = client;
    this.#servers = parts.servers;
    this.#clientAddresses = new ClientAddresses({
      nodeId: config.nodeId,
      image: () => this.#loader.image,
      advertisesLocalAddress: config.advertisesLocalAddress ?? config.advertisedHost === undefined,
      listenerNames: new Map(listenersOf(config).map(({ name }, index) => [parts.servers[index]!.port, name])),
    });
    this.raft = raft;
    this.#loader = new MetadataLoader({
      clock,
      log: metadataLog,
      snapshotEveryBytes: settings.snapshotEveryBytes,
      snapshotEveryMs: settings.snapshotEveryMs,
    });
    this.#loader.onImage((image) => parts.quotas.apply(image));
    this.#controller = new ControllerService({
      nodeId: config.nodeId,
      clock,
      random: random.fork('controller'),
      log: metadataLog,
      configs,
      loader: this.#loader,
      metadataLog: raft,
      expectedBrokers: config.peers.length + 1,
      ...(options.addressNow === undefined ? {} : { settings: { addressNow: options.addressNow } }),
    });
    const channel = new ControllerChannel({ client, clock, finder: { controllerAddress: () => raft.leader.address } });
    this.#incarnationId = parts.incarnationId;
    const throttled = { leader: new ThrottledReplicas(configs, 'leader'), follower: new ThrottledReplicas(configs, 'follower') };
    this.replicaManager = new ReplicaManager({
      nodeId: config.nodeId,
      directoryId: parts.identity.directoryId,
      logDirectory,
      clock,
      logger: log.child({ part: 'replication' }),
      peers: createReplicationPeers({ client, channel, fetchMaxWaitMs: settings.fetcher.maxWaitMs, image: () => this.#loader.image }),
      fetcherSettings: settings.fetcher,
      replicaLagTimeMaxMs: settings.replicaLagTimeMaxMs,
      brokerEpoch: () => this.#brokerEpoch,
      throttleOf: (role, image) => throttled[role].settings(image),
      logConfigOf: (topic, image) => configs.logConfig(image, topic),
      minInsyncReplicasOf: (topic, partition, image) => configs.minInsyncReplicas(image, topic, partition),
      allowsUncleanLeaders: (topic, image) => configs.topic(image, topic, 'unclean.leader.election.enable') === 'true',
      onFatalError: options.onFatal,
      isCurrentIncarnation: (image) => image.brokers.get(config.nodeId)?.incarnationId === this.#incarnationId,
    });
    this.partitions = this.replicaManager.partitions;
    this.#events = new EventLog({ nodeId: config.nodeId, clock, isController: () => this.#controller.isActive });
    this.#coordination = new CoordinatorServices({
      clock,
      logger: log.child({ part: 'coordinators' }),
      random: random.fork('groups'),
      configs,
      replicaManager: this.replicaManager,
      memory: createCoordinatorMemory(settings.memory.coordinatorBytes, clock, log),
      image: () => this.#loader.image,
      authorizer: () => this.#dispatcher.authorizer,
      allocateProducerIds: () => allocateProducerIdBlock(channel, { brokerId: config.nodeId, brokerEpoch: this.#brokerEpoch }),
      send: (api, request, to, sendOptions) => this.router.send(api, request, to, sendOptions),
      onRebalance: (groupId, generation, members) => this.#events.addRebalance(groupId, generation, members),
      onFatalError: options.onFatal,
    });
    this.#disk = new DiskReport({
      nodeId: config.nodeId,
      directoryId: parts.identity.directoryId,
      monitor: logDirectory.monitor,
      image: () => this.#loader.image,
    });
    logDirectory.monitor.onChange(() => {
      // If the controller's disk is full, it cannot append the metadata records that elect partition leaders, so it resigns.
      // If the controller's disk hangs, it does not need to resign, because the other voters can still commit these records.
      if (logDirectory.monitor.state === 'full') this.#resignController();
      this.#lifecycle.sendHeartbeatNow();
    });
    this.#lifecycle = new BrokerLifecycle({
      nodeId: config.nodeId,
      incarnationId: this.#incarnationId,
      directoryId: parts.identity.directoryId,
      clusterId: () => raft.clusterId,
      endpoints: parts.endpoints.map((endpoint) => ({
        ...endpoint,
        securityProtocol: securityProtocolCode(endpoint.name, config.properties),
      })),
      rack: config.properties?.get('broker.rack') ?? null,
      features: supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
        name,
        minSupportedVersion: minVersion,
        maxSupportedVersion: maxVersion,
      })),
      previousBrokerEpoch: logDirectory.lastCleanShutdown?.brokerEpoch ?? -1n,
      storedBrokerEpoch: logDirectory.lastBrokerEpoch,
      laterIncarnationIds: logDirectory.laterIncarnationIds,
      heartbeatIntervalMs: settings.heartbeatIntervalMs,
      sessionTimeoutMs: settings.sessionTimeoutMs,
      channel,
      clock,
      log,
      appliedOffset: () => this.replicaManager.appliedOffset,
      disk: this.#disk,
      onFenced: () => this.#handleFencing(),
      onRegistered: (brokerEpoch) => logDirectory.saveBrokerEpoch(brokerEpoch),
      onRegister: () => this.#stallDetector.forgetStall(),
    });
    this.#stallDetector = new StallDetector({
      clock,
      minStallMs: settings.sessionTimeoutMs / 2,
      recoveryMs: Math.max(settings.sessionTimeoutMs, 2 * settings.raft.fetchTimeoutMs!),
    });
    this.#deadBrokerDetector = new DeadBrokerDetector({
      nodeId: config.nodeId,
      network: platform.network,
      clock,
      log,
      image: () => this.#loader.image,
      addressOf: (brokerId) => interBrokerAddress(brokerId, this.#loader.image),
      controller: this.#controller,
    });
    this.status = new BrokerStatus({
      nodeId: config.nodeId,
      brokerCount: config.peers.length + 1,
      raft,
      configs,
      logDirectory,
      disk: this.#disk,
      lifecycle: this.#lifecycle,
      stallDetector: this.#stallDetector,
      image: () => this.#loader.image,
      isStopping: () => this.#stopping !== undefined,
    });
    this.#changes = new MetadataChangeCounter({ nodeId: config.nodeId, isController: () => this.#controller.isActive });
    this.#catchUpGate = new CatchUpGate(clock);
    this.#newTopics = new NewTopics({
      clock,
      confirm: (topicNames, timeoutMs) => {
        const request = { brokerId: config.nodeId, topicNames, timeoutMs };
        if (this.#controller.isActive) return this.router.send(awaitTopics, request);
        return channel.send(awaitTopics, request, { channel: awaitTopics.name, refusal: ({ errorCode }) => errorCode });
      },
    });
    const services = this.#createServices(options, parts);
    this.#dispatcher = new Dispatcher({
      handlers: createHandlers(() => this.#dispatcher),
      services,
      log,
      isFormed: () => raft.isFormed,
      catchUpGate: this.#catchUpGate,
      forward: (frame, apiName, caller) => forwardToController(channel, frame, apiName, caller),
      onFatalError: options.onFatal,
      intercept: options.intercept,
    });
    const telemetry = createTelemetry({
      services,
      requestTimes: this.#dispatcher.times,
      changes: this.#changes,
      servers: listenersOf(config).map(({ name }, index) => ({ name, server: parts.servers[index]! })),
      state: () => this.status.state,
    });
    this.#activity = new BrokerActivity({
      clock,
      telemetry,
      servers: parts.servers,
      memoryLimitBytes: configs.brokerNumber(emptyImage, 'memory.max.bytes') || platform.memoryBytes,
      problems: parts.problems,
      events: this.#events,
    });
    this.router = new LocalRouter({
      nodeId: config.nodeId,
      clusterId: () => raft.clusterId,
      image: () => this.#loader.image,
      dispatcher: this.#dispatcher,
      client,
      channel,
      isController: () => this.#controller.isActive,
      addressOf: services.addressOf,
      readiness: () => this.status.readiness(),
      whenReady: (timeoutMs) => this.whenReady(timeoutMs),
      hasBrokerSession: () => this.status.hasBrokerSession,
      hasController: () => this.status.hasController,
      health: () => this.status.health(),
      minInsyncReplicas: (topic, partition) => configs.minInsyncReplicas(this.#loader.image, topic, partition),
      telemetry,
      activity: this.#activity,
    });
    this.#http = options.http?.(this.router);
    if (options.onFatal !== undefined) logDirectory.onOffline(options.onFatal);
  }

  get port(): number {
    return this.#servers[0]!.port;
  }

  /**
   * Broker epoch of this incarnation; -1 before this broker has registered. Taken from the metadata log if the registration response was
   * lost.
   */
  get #brokerEpoch(): bigint {
    const { brokerEpoch } = this.#lifecycle;
    const own = this.#loader.image.brokers.get(this.#config.nodeId);
    return own?.incarnationId === this.#incarnationId && own.epoch > brokerEpoch ? own.epoch : brokerEpoch;
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.status.whenReady(this.#platform.clock, timeoutMs);
  }

  /**
   * Runs retention, log cleaning, offset expiry and transaction timeouts now, instead of at their next scheduled time. Test clusters call
   * this method after they have advanced their clock.
   */
  async runMaintenance(): Promise<void> {
    await this.#logDirectory.applyRetention();
    if (this.#configs.broker(this.#loader.image, 'log.cleaner.enable') === 'true')
      await this.#logDirectory.clean(readCleanerSettings(this.#configs, this.#loader.image));
    this.#coordination.expireNow();
  }

  /** Aborts the open transactions that this broker coordinates, without fencing their producers. */
  abortOpenTransactions(): Promise<void> {
    return this.#coordination.transactions.abortOpenTransactions();
  }

  /** Writes recovery points and high watermarks to disk, so that a copy of the data directory contains the latest ones. */
  checkpoint(): Promise<void> {
    return this.#logDirectory.checkpoint();
  }

  /** Resigns as the leader of all partitions after the controller has fenced this broker. */
  #handleFencing(): void {
    this.replicaManager.resign();
    this.#resignController();
  }

  /** Resigns as the active controller if this broker's disk accepts no writes and another broker can take over. */
  #resignController(): void {
    const { leaderId, leaderEpoch } = this.raft.leader;
    if (this.#disk.wantsFence && leaderId === this.#config.nodeId) this.raft.resign(leaderEpoch);
  }

  /** Controlled shutdown: moves partition leadership to other brokers, completes pending requests and closes the logs cleanly. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  #start(settings: StartupSettings): void {
    this.#platform.clock.after(checksumLoadDelayMs, () => void loadCrc32c());
    this.#loader.onImage((image, delta) => this.replicaManager.apply(image, delta));
    this.#loader.onImage((image) => {
      const limits = readConnectionLimits(this.#configs, image);
      for (const server of this.#servers) server.updateLimits(limits);
    });
    // Count ISR changes and elections only after this broker has registered. Before that, it replays old changes from the metadata log.
    this.#loader.onImage((image, delta) => {
      if (image.brokers.get(this.#config.nodeId)?.incarnationId === this.#incarnationId) this.#changes.note(delta);
    });
    this.#loader.onImage((_image, delta) => this.#events.addMetadataChange(delta));
    this.#loader.onImage((_image, delta) => clearBackoffOfRegisteredBrokers(this.#client, delta));
    this.#loader.onImage((image, delta) => this.#coordination.apply(image, delta));
    // While this broker catches up with the metadata log, it reads old topics. Do not track these topics as new.
    this.#loader.onImage((_image, delta) => {
      if (this.#catchUpGate.isOpen) this.#newTopics.trackNewTopics(delta);
    });
    this.replicaManager.onApplied(() => this.#lifecycle.sendHeartbeatNow());
    this.#loader.setSnapshotWriter(this.raft);
    this.raft.addListener(this.#loader);
    this.raft.addListener(this.#controller);
    this.raft.addListener({
      handleCommit() {},
      handleSnapshot() {},
      handleLeaderChange: ({ leaderId }) => {
        this.#lifecycle.retryNow();
        this.#events.addController(leaderId);
        if (leaderId === this.#config.nodeId) this.#deadBrokerDetector.probeAllBrokers();
      },
    });
    this.raft.start();
    this.#lifecycle.start();
    const { monitor } = this.#logDirectory;
    this.#readinessLogger = new ReadinessLogger({
      clock: this.#platform.clock,
      log: this.#log,
      readiness: () => this.status.readiness(),
      unreachablePeers: () => this.raft.unreachablePeers,
      // DiskMonitor already logs disk problems. Repeat them here only while the disk rejects new records.
      trouble: () => this.status.clusterHealth(monitor.rejectsRecords ? monitor.problem : undefined).trouble,
    });
    this.#logDirectory.startHousekeeping({
      retentionCheckMs: settings.retentionCheckMs,
      cleaner: () => readCleanerSettings(this.#configs, this.#loader.image),
      segmentCheck: {
        intervalMs: settings.segmentCheckMs,
        isReplaceable: (log) =>
          staysWritableWithoutReplica(log, { nodeId: this.#config.nodeId, image: this.#loader.image, configs: this.#configs }),
      },
    });
    void this.#lifecycle.whenRunning().then(() => {
      // packaging/load-program.ts then saves the compiled code of this program.
      channel('kafka-lite-cluster.broker-running').publish({ brokers: this.#config.peers.length + 1 });
      if (this.#configs.broker(this.#loader.image, 'controller.quorum.auto.join.enable') === 'true')
        void joinQuorum(this, { clock: this.#platform.clock, log: this.#log, isStopping: () => this.#stopping !== undefined });
      this.#catchUpGate.open();
      return this.replicaManager.removeDeletedTopics();
    });
  }

  async #stop(): Promise<void> {
    this.#log.info({}, 'broker is shutting down');
    this.#readinessLogger?.stop();
    this.#stallDetector.stop();
    if (this.raft.leader.leaderId !== -1) await this.#lifecycle.requestControlledShutdown(shutdownTimeoutMs);
    this.#lifecycle.stop();
    await this.#controller.retire(controllerShutdownTimeoutMs);
    // Hand over the metadata log first, so that the cluster has a controller while clients of this broker complete their requests.
    await this.raft.shutdown();
    await this.#http?.close();
    await Promise.all(this.#servers.map((server) => server.close({ graceMs: 1000 })));
    this.#audit.flush();
    this.#controller.close();
    this.#coordination.close();
    await this.replicaManager.close();
    this.#client.close();
    await this.#logDirectory.close({ brokerEpoch: this.#brokerEpoch });
    this.#log.info({}, 'stopped');
  }

  #createServices(options: BrokerOptions, parts: BrokerParts): Services {
    const { configs, settings, memory } = parts;
    const broker = this;
    const { clock, random } = this.#platform;
    const { audit } = parts;
    const image = () => this.#loader.image;
    const brokers = createBrokerAuthenticator({ ...options, audit, image, hasController: () => this.status.hasController }, parts);
    const { coordinators, groups, share, producerIds, transactions } = this.#coordination;
    const fetchSessions = new FetchSessions({
      random: random.fork('fetch-sessions'),
      now: () => clock.monotonic(),
      slots: settings.fetchSessionSlots,
      maxPartitions: settings.memory.sessionPartitions,
    });
    return {
      nodeId: this.#config.nodeId,
      get clusterId() {
        return broker.raft.clusterId;
      },
      get image() {
        return broker.#loader.image;
      },
      configs,
      partitions: this.partitions,
      localLogs: this.replicaManager.logs,
      replicationThrottle: this.replicaManager.throttles.leader,
      logDirectory: this.#logDirectory,
      controller: this.#controller,
      raft: this.raft,
      coordinators,
      groups,
      share,
      producerIds,
      fetchSessions,
      memory,
      quotas: parts.quotas,
      deadBrokerDetector: this.#deadBrokerDetector,
      audit,
      get activity() {
        return broker.#activity;
      },
      clientProblems: parts.problems,
      clientMetrics: new ClientMetrics({ clock, random: random.fork('client-metrics'), image, maxBytes: settings.telemetryMaxBytes }),
      authorizer: createAuthorizer(configs, audit, () => this.#loader.image),
      brokerAuthenticator: brokers,
      certificates: options.certificates,
      clientLogins: createClientLogins(
        this.#platform,
        { ...parts, log: this.#log.child({ part: 'security' }) },
        {
          audit,
          problems: parts.problems,
          brokers,
          brokerLogins: parts.credentials.logins,
          catchUpGate: this.#catchUpGate,
          loader: this.#loader,
        },
      ),
      batchValidator: new BatchValidator(clock, settings.memory.parallelValidations),
      transactionVerifier: new TransactionVerifier({
        clock,
        image: () => this.#loader.image,
        log: this.#log,
        send: (brokerId, request) => this.router.send(addPartitionsToTxn, request, brokerId, { timeoutMs: verificationTimeoutMs }),
      }),
      transactions,
      pendingTopicCreations: new Map(),
      newTopics: this.#newTopics,
      get hasBrokerSession() {
        return broker.status.hasBrokerSession;
      },
      clock,
      random,
      log: this.#log,
      addressOf: (brokerId, local) => this.#clientAddresses.of(brokerId, local),
      // Return the free space that the last disk check found. A new check would block the event loop if the disk hangs.
      freeBytes: () => this.#logDirectory.monitor.status.freeBytes ?? undefined,
      totalBytes: () => this.#logDirectory.monitor.status.totalBytes ?? undefined,
      get controllerId() {
        return broker.#findControllerId();
      },
      sendToController: (api, request) => this.router.send(api, request, 'controller'),
    };
  }

  #findControllerId(): number {
    const { leaderId } = this.raft.leader;
    const leader = this.#loader.image.brokers.get(leaderId);
    return leader === undefined || leader.fenced ? this.#config.nodeId : leaderId;
  }
}
