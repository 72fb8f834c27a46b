import { channel } from 'node:diagnostics_channel';
import { ControllerService, MetadataLoader } from '#metadata';
import { awaitLater } from '#platform';
import { loadCrc32c } from '#protocol';
import { awaitTopics } from '#protocol/extensions/await-topics.ts';
import type { Raft } from '#raft';
import type { LocalPartitions, ReplicaManager } from '#replication';
import { EventLog } from './activity/event-log.ts';
import { GroupHistories } from './activity/group-histories.ts';
import type { HistorySampler } from './activity/history.ts';
import { type Activity, createActivity } from './activity/index.ts';
import type { BrokerOptions, HttpListener } from './broker-options.ts';
import { type BrokerParts, closeBrokerParts, openBrokerParts } from './broker-parts.ts';
import type { BackupService } from './bucket/backup-service.ts';
import { createBackup } from './bucket/index.ts';
import { sendTieredStart } from './bucket/tiering.ts';
import { createFeatures, type Features } from './features.ts';
import { GoalService } from './goals/goal-runner.ts';
import { ClusterHealth } from './health/cluster-health.ts';
import { LocalHealth } from './health/local-health.ts';
import { createHttpBackend } from './http-backend.ts';
import { ClientAddresses } from './listeners/client-addresses.ts';
import { findListenersOnlyForBrokers } from './listeners/listeners.ts';
import { createLogins } from './logins/index.ts';
import type { AdvertisedCluster } from './membership/advertised-controller.ts';
import { joinQuorum } from './membership/auto-join-quorum.ts';
import type { BrokerStatus } from './membership/broker-status.ts';
import { Membership } from './membership/membership.ts';
import { SafeToStop } from './membership/safe-to-stop.ts';
import { createReplicaManager } from './replicas/create-replica-manager.ts';
import { createCopySources } from './replicas/damaged-ranges.ts';
import { MetadataChangeCounter } from './replicas/metadata-change-counter.ts';
import { clearBackoffOfRegisteredBrokers, createReplicationPeers } from './replicas/replication-peers.ts';
import { CatchUpGate } from './requests/catch-up-gate.ts';
import { ControllerChannel } from './requests/controller-channel.ts';
import { allocateProducerIdBlock, forwardToController } from './requests/controller-requests.ts';
import { Dispatcher } from './requests/dispatcher.ts';
import { LocalCluster } from './requests/local-cluster.ts';
import { rolesOf } from './roles.ts';
import type { SchemaService } from './schemas/schema-service.ts';
import { readCleanerSettings, readConnectionLimits } from './settings.ts';
import { explainShadowedSettings } from './shadowed-settings.ts';
import { createTelemetry, type Telemetry } from './telemetry.ts';
import { NewTopics } from './topics/new-topics.ts';

/**
 * Maximum time that a stopping controller waits for its pending requests. Some requests never complete if the other brokers are stopping
 * too.
 */
const controllerShutdownTimeoutMs = 1000;
/** Delay until a starting broker loads native code for checksums, which takes up to 20 ms. An earlier large batch loads it immediately. */
const checksumLoadDelayMs = 1000;

export interface StartOptions extends BrokerOptions {
  /** Called after the broker has opened its data directory, before it contacts other brokers. */
  readonly onOpened?: (broker: Broker) => void;
}

/**
 * A Kafka broker. Creates and connects the log directory, the metadata quorum, the replicas and the listeners. If the broker is a voter of
 * the quorum, it can become the active controller.
 */
export class Broker {
  /** Sends requests with the rights of this broker. */
  readonly cluster: LocalCluster;
  readonly telemetry: Telemetry;
  readonly schemas: SchemaService;
  readonly backup: BackupService;
  /** Readiness and health of this broker and its cluster, with the reasons for problems. */
  readonly status: BrokerStatus;
  readonly health: LocalHealth;
  /** Public for tests. */
  readonly raft: Raft;
  /** Public for tests. */
  readonly replicaManager: ReplicaManager;
  /** Public for tests. */
  readonly partitions: LocalPartitions;
  readonly #options: BrokerOptions;
  readonly #parts: BrokerParts;
  readonly #loader: MetadataLoader;
  readonly #controller: ControllerService;
  readonly #history: HistorySampler;
  readonly #goals: GoalService;
  readonly #membership: Membership;
  readonly #catchUpGate: CatchUpGate;
  readonly #initGate: CatchUpGate | undefined;
  readonly #features: Features;
  readonly #dispatcher: Dispatcher;
  readonly #http: HttpListener | undefined;
  #stopping: Promise<void> | undefined;

  /**
   * Opens the data directory and the listeners, and contacts the other brokers. Resolves when the port accepts connections. Use {@link
   * whenReady} to wait until the broker can serve requests.
   * @throws if the directory is in use or belongs to another broker or cluster, or if the port is in use
   */
  static async start(options: StartOptions): Promise<Broker> {
    let broker: Broker | undefined;
    // Requests that arrive while the broker is starting wait for this promise.
    const opened = Promise.withResolvers<Broker>();
    awaitLater(opened.promise);
    let parts: BrokerParts | undefined;
    try {
      parts = await openBrokerParts(options, {
        onRequest: (frame, connection, hold) =>
          broker === undefined
            ? opened.promise.then((ready) => ready.#dispatcher.dispatch(frame, connection, hold))
            : broker.#dispatcher.dispatch(frame, connection, hold),
        onHttp: (socket) => {
          opened.promise.then(
            (ready) => (ready.#http === undefined ? socket.destroy() : ready.#http.handle(socket)),
            () => socket.destroy(),
          );
        },
        onClusterId: () => {
          if (broker !== undefined) broker.#membership.lifecycle.retryNow();
        },
      });
      broker = new Broker(options, parts);
      options.onOpened?.(broker);
      broker.#start();
      opened.resolve(broker);
      return broker;
    } catch (error) {
      opened.reject(error);
      if (parts !== undefined) await closeBrokerParts(parts);
      throw error;
    }
  }

  /** Creates the parts from the bottom up. A part that calls a later one gets a function. */
  private constructor(options: BrokerOptions, parts: BrokerParts) {
    const { platform, config, onFatal: onFatalError } = options;
    const { clock, random } = platform;
    const { nodeId } = config;
    const roles = rolesOf(config.properties);
    const { log, audit, configs, settings, memory, quotas, problems, logDirectory, client, servers, raft } = parts;
    this.#options = options;
    this.#parts = parts;
    this.raft = raft;

    // Metadata
    const metadataLog = log.child({ part: 'metadata' });
    const { snapshotEveryBytes, snapshotEveryMs } = settings;
    const loader = new MetadataLoader({ clock, log: metadataLog, snapshotEveryBytes, snapshotEveryMs });
    this.#loader = loader;
    const image = () => loader.image;
    const controller = new ControllerService({
      nodeId,
      clock,
      random: random.fork('controller'),
      log: metadataLog,
      configs,
      loader,
      metadataLog: raft,
      settings: {
        nameRules: logDirectory.nameRules,
        isVoter: (id) => raft.voters.some((voter) => voter.id === id),
        ...(options.addressNow && { addressNow: options.addressNow }),
      },
      // The peers of a node that is only a controller are other controllers. They say nothing about the number of brokers.
      expectedBrokers: roles.isBroker ? config.peers.length + 1 : 0,
      canReach: (brokerId) => this.#membership.deadBrokerDetector.canReach(brokerId),
    });
    this.#controller = controller;
    const goals = new GoalService({ nodeId, clock, log: metadataLog, raft, controller, cluster: () => this.cluster });
    this.#goals = goals;
    const isController = () => controller.isActive;
    const isOnlyForBrokers = findListenersOnlyForBrokers(config, configs, image);
    const findController = ({ leaderId: id, address } = raft.leader) => address && { id, address };
    const channel = new ControllerChannel({ client, clock, finder: { controller: findController } });
    // A retired broker never joins. It still leads its clients to the other brokers, also the command that cancels its retirement.
    const servesAsRetired = () => this.#membership.hasCaughtUpAsRetired;
    const catchUpGate = new CatchUpGate(clock, { isBypassed: servesAsRetired, log });
    this.#catchUpGate = catchUpGate;

    // Replicas and membership
    const replicaManager = createReplicaManager(configs, settings, {
      nodeId,
      directoryId: parts.identity.directoryId,
      logDirectory,
      clock,
      logger: log.child({ part: 'replication' }),
      peers: createReplicationPeers({
        client,
        channel,
        fetchMaxWaitMs: settings.fetcher.maxWaitMs,
        socketTimeoutMs: settings.replicaSocketTimeoutMs,
        image,
      }),
      copies: createCopySources(
        nodeId,
        () => this.cluster,
        () => backup.bucket,
      ),
      tiering: {
        get storage() {
          return backup.tieredStorage;
        },
        raiseStart: (request, timeoutMs) => sendTieredStart(channel, { ...request, brokerId: nodeId }, timeoutMs),
      },
      explainReadOnly: options.bucket && ((partition, step) => backup.explainReadOnly(partition, step)),
      brokerEpoch: () => this.#membership.brokerEpoch,
      hasBrokerSession: () => this.#membership.lifecycle.hasBrokerSession,
      isCurrentIncarnation: (applied) => this.#membership.isRegisteredIn(applied),
      onFatalError,
    });
    this.replicaManager = replicaManager;
    this.partitions = replicaManager.partitions;
    const membership = new Membership({
      platform,
      config,
      parts,
      channel,
      controller,
      replicaManager,
      image,
      isStartReported: options.isStartReported,
      ...(onFatalError && { onFatal: onFatalError }),
    });
    this.#membership = membership;
    const status = membership.status;
    this.status = status;
    this.#initGate = options.awaitsInit ? new CatchUpGate(clock, { isBypassed: servesAsRetired, log, awaited: 'init file' }) : undefined;
    status.awaitsInit = this.#initGate !== undefined;
    const addresses = new ClientAddresses({
      nodeId,
      image,
      advertisesLocalAddress: config.advertisesLocalAddress ?? config.advertisedHost === undefined,
      listenerNames: new Map(servers.map(({ port, listener }) => [port, listener.name])),
    });
    const cluster: AdvertisedCluster = {
      nodeId,
      image,
      clusterId: () => raft.clusterId,
      controllerId: () => raft.leader.leaderId,
      addressOf: (brokerId, local) => addresses.of(brokerId, local),
    };

    const { authorizer, brokerAuthenticator, clientLogins } = createLogins(options, parts, {
      loader,
      catchUpGate,
      initGate: this.#initGate,
      status,
    });

    // Requests
    const events = new EventLog({ nodeId, clock, isController });
    const groupHistories = new GroupHistories(clock);
    const newTopics = new NewTopics({
      clock,
      confirm: (topicNames, timeoutMs) => {
        const request = { brokerId: nodeId, topicNames, timeoutMs };
        if (controller.isActive) return this.cluster.send('anyone', awaitTopics, request);
        return channel.send(awaitTopics, request, { channel: awaitTopics.name, refusal: ({ errorCode }) => errorCode });
      },
    });
    const shared = { clock, log, audit, configs, memory, quotas, logDirectory, raft, controller, authorizer, clientLogins };
    const backup: BackupService = createBackup(options, parts, {
      image,
      controller,
      replicaManager,
      membership,
      cluster: () => this.cluster,
      readBacklog: (brokerId) => activity.readReport(brokerId, 'backup', {}),
    });
    this.backup = backup;
    status.backup = backup;

    this.health = new LocalHealth({ ...parts, nodeId, clock, replicaManager, status, image });
    const health: ClusterHealth = new ClusterHealth({
      local: this.health,
      raft,
      status,
      clock,
      cluster: () => this.cluster,
      readReport: (brokerId, name, query) => activity.readReport(brokerId, name, query),
      hasGroups: () => features.groups.runtime.readLoadedCores((coordinator) => coordinator.snapshot()).flat().length > 0,
    });

    // These parts get each metadata image before the features.
    loader.onImage((applied) => quotas.apply(applied));
    loader.onImage((applied, delta) => replicaManager.apply(applied, delta));
    loader.onImage((applied) => {
      for (const server of servers) server.updateLimits(readConnectionLimits(configs, applied, server.listener.name));
    });
    const changes = new MetadataChangeCounter({ nodeId, isController });
    // Count ISR changes and elections only after this broker has registered. Before that, it replays old changes from the metadata log.
    loader.onImage((applied, delta) => {
      if (membership.isRegisteredIn(applied)) changes.note(delta, applied);
    });
    loader.onImage(() => status.catchUp.update());
    loader.onImage(() => backup.update());
    loader.onImage((_, delta) => events.addMetadataChange(delta));
    loader.onImage((_, delta) => clearBackoffOfRegisteredBrokers(client, delta));

    // Features
    const features = createFeatures({
      ...shared,
      ...cluster,
      random,
      roles,
      settings,
      loader,
      goals,
      backup,
      replicaManager,
      deadBrokerDetector: membership.deadBrokerDetector,
      startup: membership.startup,
      newTopics,
      brokerAuthenticator,
      certificates: options.certificates,
      activity: { report: (name, query) => activity.reports.report(name, query) },
      groupHistories,
      health,
      hasBrokerSession: () => status.hasBrokerSession,
      firstOffsetOf: options.firstOffsetOf,
      allocateProducerIds: () => allocateProducerIdBlock(channel, { brokerId: nodeId, brokerEpoch: membership.brokerEpoch }),
      dispatcher: () => this.#dispatcher,
      client: () => this.cluster,
      onRebalance: (groupId, generation, members) => {
        events.addRebalance(groupId, generation, members);
        groupHistories.addRebalance(groupId, generation, members);
      },
      onFatalError,
    });
    this.#features = features;
    this.schemas = features.schemas;
    this.#dispatcher = new Dispatcher({
      ...shared,
      handlers: features.handlers,
      clientProblems: problems,
      inputLimits: settings.memory.largestRequest,
      image,
      isController,
      isFormed: () => raft.isFormed,
      isOnlyForBrokers,
      catchUpGate,
      initGate: this.#initGate,
      forward: (frame, apiName, caller) => forwardToController(channel, frame, apiName, caller),
      onFatalError,
      intercept: options.intercept,
    });

    // Metrics and HTTP
    const telemetry = createTelemetry({
      services: { ...shared, nodeId, backup, partitions: this.partitions, groups: features.groups, clientMetrics: features.clientMetrics },
      image,
      requestTimes: this.#dispatcher.times,
      changes,
      servers,
      state: () => status.state,
      health,
    });
    this.telemetry = telemetry;
    this.cluster = new LocalCluster({
      ...cluster,
      dispatcher: this.#dispatcher,
      client,
      channel,
      isController,
      decompression: parts.memory.decompression,
    });
    const activity: Activity = createActivity(options, parts, {
      cluster: this.cluster,
      telemetry,
      events,
      groupHistories,
      shareSessions: features.share.sessions,
      fetchPositions: features.fetchPositions,
    });
    this.#history = activity.sampler;
    const safeToStop = new SafeToStop({ nodeId, cluster: this.cluster, raft, configs, maxSilenceMs: settings.raft.fetchTimeoutMs! });
    this.#http = options.http?.(
      createHttpBackend({
        cluster: this.cluster,
        advertised: cluster,
        authorizer,
        status,
        safeToStop,
        localHealth: this.health,
        schemas: features.schemas,
        telemetry,
        readReport: activity.readReport,
        isOnlyForBrokers,
      }),
    );

    // These parts get each metadata image last.
    // While this broker catches up with the metadata log, it reads old topics. Do not track these topics as new.
    loader.onImage((_, delta) => {
      if (catchUpGate.isOpen) newTopics.trackNewTopics(delta);
    });
    loader.onImage((_, delta) => {
      if (catchUpGate.isOpen) membership.deadBrokerDetector.brokersChanged(delta);
    });
    loader.setSnapshotWriter(raft);
    raft.addListener(loader);
    raft.addListener(controller);
    raft.addListener({
      handleCommit() {},
      handleSnapshot() {},
      handleLeaderChange: ({ leaderId }) => {
        events.addController(leaderId);
        goals.handleLeaderChange();
        backup.update();
        membership.handleControllerChange(leaderId);
      },
    });
    if (onFatalError !== undefined) logDirectory.onOffline(onFatalError);
  }

  #start(): void {
    const { platform, config } = this.#options;
    const { clock } = platform;
    const { log, configs, settings, logDirectory } = this.#parts;
    clock.after(checksumLoadDelayMs, () => void loadCrc32c());
    this.raft.start();
    this.#membership.start(() => this.health.trouble);
    this.#history.start();
    this.backup.monitor.start();
    logDirectory.startHousekeeping({
      retentionCheckMs: settings.retentionCheckMs,
      cleaner: () => readCleanerSettings(configs, this.#loader.image, settings.memory),
      scrubber: { intervalMs: settings.scrubIntervalMs },
    });
    void this.#membership.whenRunning().then(() => {
      // packaging/load-program.ts then saves the compiled code of this program.
      channel('kafka-lite-cluster.broker-running').publish({ brokers: config.peers.length + 1 });
      if (rolesOf(config.properties).isController && configs.broker(this.#loader.image, 'controller.quorum.auto.join.enable'))
        void joinQuorum(this, { address: this.#parts.endpoints[0]!, clock, log, isStopping: () => this.#stopping !== undefined });
      for (const warning of explainShadowedSettings(this.#loader.image, configs)) log.warn({}, warning);
      this.#catchUpGate.open();
      return rolesOf(config.properties).isBroker ? this.replicaManager.removeDeletedTopics() : undefined;
    });
  }

  get port(): number {
    return this.#parts.servers[0]!.port;
  }

  /** Resolves when the broker has joined its cluster and caught up with the metadata log. An init file may still keep it from being ready. */
  whenRunning(): Promise<void> {
    return this.#membership.whenRunning();
  }

  /** Ends the wait of {@link BrokerOptions.awaitsInit}. */
  admitClients(): void {
    this.status.awaitsInit = false;
    this.#initGate?.open();
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.status.whenReady(this.#options.platform.clock, timeoutMs);
  }

  /**
   * Runs retention, log cleaning, offset expiry and transaction timeouts now, instead of at their next scheduled time. Test clusters call
   * this method after they have advanced their clock.
   */
  async runMaintenance(): Promise<void> {
    const { configs, settings, logDirectory } = this.#parts;
    await logDirectory.applyRetention();
    if (configs.broker(this.#loader.image, 'log.cleaner.enable'))
      await logDirectory.clean(readCleanerSettings(configs, this.#loader.image, settings.memory));
    this.#features.expireNow();
  }

  /** Aborts the open transactions that this broker coordinates, without fencing their producers. */
  abortOpenTransactions(): Promise<void> {
    return this.#features.transactions.abortOpenTransactions();
  }

  /** Writes recovery points and high watermarks to disk, so that a copy of the data directory contains the latest ones. */
  checkpoint(): Promise<void> {
    return this.#parts.logDirectory.checkpoint();
  }

  /** Controlled shutdown: moves partition leadership to other brokers, completes pending requests and closes the logs cleanly. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { log, audit, servers, client, logDirectory } = this.#parts;
    log.info({}, 'broker is shutting down');
    this.#history.close();
    await this.backup.close();
    await this.#membership.leave();
    this.#goals.close();
    await this.#controller.retire(controllerShutdownTimeoutMs);
    // Hand over the metadata log first, so that the cluster has a controller while clients of this broker complete their requests.
    await this.raft.shutdown();
    await this.#http?.close();
    await Promise.all(servers.map((server) => server.close({ graceMs: 1000 })));
    audit.flush();
    this.#controller.close();
    this.#goals.close();
    this.#features.close();
    await this.replicaManager.close();
    this.backup.tieredStorage.close();
    client.close();
    await logDirectory.close({ brokerEpoch: this.#membership.brokerEpoch });
    log.info({}, 'stopped');
  }
}
