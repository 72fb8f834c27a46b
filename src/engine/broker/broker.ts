import { channel } from 'node:diagnostics_channel';
import { loadCrc32c } from '#protocol';
import type { Raft } from '#raft';
import type { LocalPartitions, ReplicaManager } from '#replication';
import { awaitLater } from '#util';
import type { BrokerOptions } from './assembly/broker-options.ts';
import {
  type AllParts,
  addBackupAndHealth,
  addClientAccess,
  addDispatcher,
  addFeatures,
  addMetadata,
  addMetricsAndHttp,
  addReplicas,
  type LaterParts,
} from './assembly/create-parts.ts';
import { listenToMetadataLog } from './assembly/metadata-listeners.ts';
import { type BrokerParts, closeBrokerParts, openBrokerParts } from './assembly/open-parts.ts';
import { explainShadowedSettings } from './assembly/shadowed-settings.ts';
import { readCleanerSettings } from './config/settings.ts';
import type { LocalHealth } from './monitoring/health/local-health.ts';
import type { Telemetry } from './monitoring/telemetry.ts';
import type { LocalCluster } from './requests/local-cluster.ts';
import type { BackupService } from './services/bucket/backup-service.ts';
import { joinQuorum } from './services/membership/auto-join-quorum.ts';
import type { BrokerStatus } from './services/membership/broker-status.ts';
import type { SchemaService } from './services/schemas/schema-service.ts';

/**
 * Maximum time that a stopping controller waits for its pending requests. Some requests never complete if the other brokers are stopping
 * too.
 */
const controllerShutdownTimeoutMs = 1000;
/**
 * Delay after the start of a broker before it loads the native checksum code. Loading takes up to 20 ms. If a large batch arrives earlier,
 * the code is loaded at once.
 */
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
  readonly #parts: AllParts;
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
            ? opened.promise.then((ready) => ready.#parts.dispatcher.dispatch(frame, connection, hold))
            : broker.#parts.dispatcher.dispatch(frame, connection, hold),
        onHttp: (socket) => {
          opened.promise.then(
            (ready) => (ready.#parts.http === undefined ? socket.destroy() : ready.#parts.http.handle(socket)),
            () => socket.destroy(),
          );
        },
        onClusterId: () => {
          if (broker !== undefined) broker.#parts.membership.lifecycle.retryNow();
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

  /**
   * Creates the parts of the broker in dependency order. If a part depends on a part that is created later, it gets a getter for that part.
   */
  private constructor(options: BrokerOptions, opened: BrokerParts) {
    const later: LaterParts = {
      membership: () => withReplicas.membership,
      backup: () => withBackup.backup,
      features: () => withFeatures.features,
      dispatcher: () => withDispatcher.dispatcher,
      cluster: () => withDispatcher.cluster,
      activity: () => parts.activity,
    };
    const withMetadata = addMetadata(options, opened, later);
    const withReplicas = addReplicas(options, withMetadata, later);
    const withAccess = addClientAccess(options, withReplicas);
    const withBackup = addBackupAndHealth(options, withAccess, later);
    const withFeatures = addFeatures(options, withBackup, later);
    const withDispatcher = addDispatcher(options, withFeatures);
    const parts = addMetricsAndHttp(options, withDispatcher);
    listenToMetadataLog(parts);
    if (options.onFatal !== undefined) parts.logDirectory.onOffline(options.onFatal);

    this.#options = options;
    this.#parts = parts;
    this.cluster = parts.cluster;
    this.telemetry = parts.telemetry;
    this.schemas = parts.features.schemas;
    this.backup = parts.backup;
    this.status = parts.status;
    this.health = parts.localHealth;
    this.raft = parts.raft;
    this.replicaManager = parts.replicaManager;
    this.partitions = parts.replicaManager.partitions;
  }

  #start(): void {
    const { platform, config } = this.#options;
    const { clock } = platform;
    const { log, configs, settings, logDirectory, roles, image, membership, activity, catchUpGate } = this.#parts;
    clock.after(checksumLoadDelayMs, () => void loadCrc32c());
    this.raft.start();
    membership.start(() => this.health.trouble);
    activity.sampler.start();
    this.backup.monitor.start();
    logDirectory.startHousekeeping({
      retentionCheckMs: settings.retentionCheckMs,
      cleaner: () => readCleanerSettings(configs, image(), settings.memory),
      scrubber: { intervalMs: settings.scrubIntervalMs },
    });
    void membership.whenRunning().then(() => {
      // This event tells packaging/load-program.ts to save the compiled code of this program.
      channel('kafka-lite-cluster.broker-running').publish({ brokers: config.peers.length + 1 });
      if (roles.isController && configs.broker(image(), 'controller.quorum.auto.join.enable'))
        void joinQuorum(this, { address: this.#parts.endpoints[0]!, clock, log, isStopping: () => this.#stopping !== undefined });
      for (const warning of explainShadowedSettings(image(), configs)) log.warn({}, warning);
      catchUpGate.open();
      return roles.isBroker ? this.replicaManager.removeDeletedTopics() : undefined;
    });
  }

  get port(): number {
    return this.#parts.servers[0]!.port;
  }

  /**
   * Resolves when the broker has joined its cluster and caught up with the metadata log. The broker may still not be ready, if it has yet
   * to apply an init file.
   */
  whenRunning(): Promise<void> {
    return this.#parts.membership.whenRunning();
  }

  /** Lets in the clients that were waiting because of {@link BrokerOptions.awaitsInit}. */
  admitClients(): void {
    this.status.awaitsInit = false;
    this.#parts.initGate?.open();
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.status.whenReady(this.#options.platform.clock, timeoutMs);
  }

  /**
   * Runs retention, log cleaning, offset expiry and transaction timeouts now, instead of at their next scheduled time. Test clusters call
   * this method after they have advanced their clock.
   */
  async runMaintenance(): Promise<void> {
    const { configs, settings, logDirectory, image, features } = this.#parts;
    await logDirectory.applyRetention();
    if (configs.broker(image(), 'log.cleaner.enable')) await logDirectory.clean(readCleanerSettings(configs, image(), settings.memory));
    features.expireNow();
  }

  /** Aborts the open transactions that this broker coordinates, without fencing their producers. */
  abortOpenTransactions(): Promise<void> {
    return this.#parts.features.transactions.abortOpenTransactions();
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
    const { log, audit, servers, client, logDirectory, controller, goals, membership, features, activity, http } = this.#parts;
    log.info({}, 'broker is shutting down');
    activity.sampler.close();
    await this.backup.close();
    await membership.leave();
    goals.close();
    await controller.retire(controllerShutdownTimeoutMs);
    // Hand over the leadership of the metadata log first, so that the cluster has a controller while clients of this broker complete their
    // requests.
    await this.raft.shutdown();
    await http?.close();
    await Promise.all(servers.map((server) => server.close({ graceMs: 1000 })));
    audit.flush();
    controller.close();
    goals.close();
    features.close();
    await this.replicaManager.close();
    this.backup.tieredStorage.close();
    client.close();
    await logDirectory.close({ brokerEpoch: membership.brokerEpoch });
    log.info({}, 'stopped');
  }
}
