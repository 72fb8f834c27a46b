import { channel } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { loadCrc32c } from '#protocol';
import type { Raft } from '#raft';
import type { LocalPartitions, ReplicaManager } from '#replication';
import { awaitLater } from '#util';
import type { BrokerOptions } from './assembly/broker-options.ts';
import {
  type BrokerParts,
  createAccess,
  createApis,
  createBackup,
  createMetadata,
  createMonitoring,
  createReplicas,
  type LaterParts,
} from './assembly/create-parts.ts';
import { type BrokerBackend, createHttpBackend } from './assembly/http-backend.ts';
import { listenToMetadataLog } from './assembly/metadata-listeners.ts';
import { closeParts, type OpenedParts, openParts } from './assembly/open-parts.ts';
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
/** How often a stopping broker that waits for the controller checks whether a majority of the voters has stopped. */
const quorumCheckIntervalMs = 50;
/**
 * Delay after the start of a broker before it loads the native checksum code. Loading takes up to 20 ms. If a large batch arrives earlier,
 * the code is loaded at once.
 */
const checksumLoadDelayMs = 1000;

/** Serves the HTTP connections that arrive on the Kafka port. */
interface HttpListener {
  handle(socket: Socket): void;
  close(): Promise<void>;
}

export interface StartOptions extends BrokerOptions {
  /** Creates the HTTP listener. If undefined, the broker closes HTTP connections. */
  readonly http?: (backend: BrokerBackend) => HttpListener;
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
  readonly #http: HttpListener | undefined;
  #stopping: Promise<void> | undefined;
  /** Undefined until the broker has caught up with the metadata log. */
  #cleanupStart: Promise<void> | undefined;

  /**
   * Opens the data directory and the listeners, and contacts the other brokers. Resolves when the port accepts connections. Use {@link
   * whenReady} to wait until the broker can serve requests.
   * @throws if the directory is in use or belongs to another broker or cluster, or if the port is in use
   */
  static async start(options: StartOptions): Promise<Broker> {
    let broker: Broker | undefined;
    // Requests that arrive while the broker is starting wait for this promise.
    const started = Promise.withResolvers<Broker>();
    awaitLater(started.promise);
    let opened: OpenedParts | undefined;
    try {
      opened = await openParts(options, {
        onRequest: (frame, connection, hold) =>
          broker === undefined
            ? started.promise.then((ready) => ready.#parts.apis.dispatcher.dispatch(frame, connection, hold))
            : broker.#parts.apis.dispatcher.dispatch(frame, connection, hold),
        onHttp: (socket) => {
          started.promise.then(
            (ready) => (ready.#http === undefined ? socket.destroy() : ready.#http.handle(socket)),
            () => socket.destroy(),
          );
        },
        onClusterId: () => {
          if (broker !== undefined) broker.#parts.replicas.membership.lifecycle.retryNow();
        },
      });
      broker = new Broker(options, opened);
      options.onOpened?.(broker);
      broker.#start();
      started.resolve(broker);
      return broker;
    } catch (error) {
      started.reject(error);
      if (opened !== undefined) await closeParts(opened);
      throw error;
    }
  }

  private constructor(options: StartOptions, opened: OpenedParts) {
    const later: LaterParts = {
      membership: () => replicas.membership,
      backup: () => backup,
      cluster: () => apis.cluster,
      monitoring: () => monitoring,
    };
    const metadata = createMetadata(options, opened, later);
    const replicas = createReplicas(options, opened, metadata, later);
    const access = createAccess(options, opened, metadata, replicas);
    const backup = createBackup(options, opened, metadata, replicas, later);
    const apis = createApis(options, { opened, metadata, replicas, access, backup }, later);
    const monitoring = createMonitoring(options, { opened, metadata, replicas, access, backup, apis });
    this.#options = options;
    this.#parts = { opened, metadata, replicas, access, backup, apis, monitoring };
    this.#http = options.http?.(createHttpBackend(this.#parts));
    listenToMetadataLog(this.#parts);
    if (options.onFatal !== undefined) opened.logDirectory.onOffline(options.onFatal);

    this.cluster = apis.cluster;
    this.telemetry = monitoring.telemetry;
    this.schemas = apis.features.schemas;
    this.backup = backup;
    this.status = replicas.membership.status;
    this.health = monitoring.localHealth;
    this.raft = opened.raft;
    this.replicaManager = replicas.replicaManager;
    this.partitions = replicas.replicaManager.partitions;
  }

  #start(): void {
    const { opened, metadata, replicas, access, monitoring } = this.#parts;
    const { settings, logDirectory } = opened;
    const { clock, log, configs, image } = metadata.common;
    const { membership } = replicas;
    clock.after(checksumLoadDelayMs, () => void loadCrc32c());
    this.raft.start();
    membership.start(() => this.health.trouble);
    monitoring.sampler.start();
    this.backup.monitor.start();
    logDirectory.startHousekeeping({ scrubber: { intervalMs: settings.scrubIntervalMs } });
    void membership.whenRunning().then(() => {
      // This event tells packaging/load-program.ts to save the compiled code of this program.
      channel('kafka-lite-cluster.broker-running').publish({ brokers: this.#options.config.peers.length + 1 });
      if (metadata.roles.isController && configs.broker(image(), 'controller.quorum.auto.join.enable'))
        void joinQuorum(this, { address: opened.endpoints[0]!, clock, log, isStopping: () => this.#stopping !== undefined });
      for (const warning of explainShadowedSettings(image(), configs)) log.warn({}, warning);
      access.catchUpGate.open();
      this.#cleanupStart = this.#startCleanup();
      return this.#cleanupStart;
    });
  }

  /** Starts retention and compaction. Until a broker has caught up with the metadata log, its logs have default or outdated configs. */
  async #startCleanup(): Promise<void> {
    const { configs, settings, logDirectory } = this.#parts.opened;
    const { roles, common } = this.#parts.metadata;
    // This runs after all earlier changes to the logs, including those of their configs.
    if (roles.isBroker) await this.replicaManager.removeDeletedTopics();
    const cleaner = () => readCleanerSettings(configs, common.image(), settings.memory);
    logDirectory.startCleanup({ retentionCheckMs: settings.retentionCheckMs, cleaner });
  }

  get port(): number {
    return this.#parts.opened.servers[0]!.port;
  }

  /**
   * Resolves when the broker has joined its cluster and caught up with the metadata log. The broker may still not be ready, if it has yet
   * to apply an init file.
   */
  whenRunning(): Promise<void> {
    return this.#parts.replicas.membership.whenRunning();
  }

  /** Lets in the clients that were waiting because of {@link BrokerOptions.awaitsInit}. */
  admitClients(): void {
    this.status.awaitsInit = false;
    this.#parts.access.initGate?.open();
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.status.whenReady(this.#options.platform.clock, timeoutMs);
  }

  /**
   * Runs retention, log cleaning, offset expiry and transaction timeouts now, instead of at their next scheduled time. Test clusters call
   * this method after they have advanced their clock.
   */
  async runMaintenance(): Promise<void> {
    if (this.#cleanupStart === undefined) return;
    await this.#cleanupStart;
    const { configs, settings, logDirectory } = this.#parts.opened;
    const { image } = this.#parts.metadata.common;
    await logDirectory.applyRetention();
    if (configs.broker(image(), 'log.cleaner.enable')) await logDirectory.clean(readCleanerSettings(configs, image(), settings.memory));
    this.#parts.apis.features.expireNow();
  }

  /** Aborts the open transactions that this broker coordinates, without fencing their producers. */
  abortOpenTransactions(): Promise<void> {
    return this.#parts.apis.features.transactions.abortOpenTransactions();
  }

  /** Writes recovery points and high watermarks to disk, so that a copy of the data directory contains the latest ones. */
  checkpoint(): Promise<void> {
    return this.#parts.opened.logDirectory.checkpoint();
  }

  /** Controlled shutdown: moves partition leadership to other brokers, completes pending requests and closes the logs cleanly. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { log, audit, servers, client, logDirectory } = this.#parts.opened;
    const { controller, goals } = this.#parts.metadata;
    const { membership } = this.#parts.replicas;
    log.info({}, 'broker is shutting down');
    this.#parts.monitoring.sampler.close();
    await this.backup.close();
    // If the whole cluster stops, the last brokers must not wait for a controller that cannot commit, or has gone.
    const quorumCheck = this.#options.platform.clock.every(quorumCheckIntervalMs, async () => {
      if (!(await membership.deadBrokerDetector.hasQuorumStopped(this.raft.voters))) return;
      membership.lifecycle.stop();
      this.raft.resign(this.raft.leader.leaderEpoch);
    });
    await membership.leave();
    goals.close();
    await controller.retire(controllerShutdownTimeoutMs);
    quorumCheck.cancel();
    // Hand over the leadership of the metadata log first, so that the cluster has a controller while clients of this broker complete their
    // requests.
    await this.raft.shutdown();
    await this.#http?.close();
    await Promise.all(servers.map((server) => server.close({ graceMs: 1000 })));
    audit.flush();
    controller.close();
    goals.close();
    this.#parts.apis.features.close();
    await this.replicaManager.close();
    this.backup.tieredStorage.close();
    client.close();
    await logDirectory.close({ brokerEpoch: membership.brokerEpoch });
    log.info({}, 'stopped');
  }
}
