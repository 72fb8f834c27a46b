/**
 * The steps of the constructor of `Broker`, in order. Each step receives the parts that exist so far, and returns them together with the
 * parts that it creates.
 */

import { ControllerService, MetadataLoader } from '#metadata';
import { awaitTopics } from '#protocol/extensions/await-topics.ts';
import { createLogins } from '../apis/logins/index.ts';
import { NewTopics } from '../apis/topics/new-topics.ts';
import { rolesOf } from '../config/roles.ts';
import { EventLog } from '../monitoring/activity/event-log.ts';
import { GroupHistories } from '../monitoring/activity/group-histories.ts';
import { type Activity, createActivity } from '../monitoring/activity/index.ts';
import { ClusterHealth } from '../monitoring/health/cluster-health.ts';
import { LocalHealth } from '../monitoring/health/local-health.ts';
import { createTelemetry } from '../monitoring/telemetry.ts';
import { CatchUpGate } from '../requests/catch-up-gate.ts';
import { ControllerChannel } from '../requests/controller-channel.ts';
import { allocateProducerIdBlock, forwardToController } from '../requests/controller-requests.ts';
import { Dispatcher } from '../requests/dispatcher.ts';
import { LocalCluster } from '../requests/local-cluster.ts';
import type { BackupService } from '../services/bucket/backup-service.ts';
import { createBackup } from '../services/bucket/index.ts';
import { sendTieredStart } from '../services/bucket/tiering.ts';
import { GoalService } from '../services/goals/goal-runner.ts';
import { ClientAddresses } from '../services/listeners/client-addresses.ts';
import { findListenersOnlyForBrokers } from '../services/listeners/listeners.ts';
import type { AdvertisedCluster } from '../services/membership/advertised-controller.ts';
import { Membership } from '../services/membership/membership.ts';
import { SafeToStop } from '../services/membership/safe-to-stop.ts';
import { createReplicaManager } from '../services/replicas/create-replica-manager.ts';
import { createCopySources } from '../services/replicas/damaged-ranges.ts';
import { MetadataChangeCounter } from '../services/replicas/metadata-change-counter.ts';
import { createReplicationPeers } from '../services/replicas/replication-peers.ts';
import type { BrokerOptions } from './broker-options.ts';
import { createFeatures, type Features } from './features.ts';
import { createHttpBackend } from './http-backend.ts';
import type { BrokerParts } from './open-parts.ts';

/**
 * Getters for broker components that are created in a later construction step. Earlier steps can keep a getter, but must not call it until
 * the component exists.
 */
export interface LaterParts {
  readonly membership: () => Membership;
  readonly backup: () => BackupService;
  readonly features: () => Features;
  readonly dispatcher: () => Dispatcher;
  readonly cluster: () => LocalCluster;
  readonly activity: () => Activity;
}

/** The metadata image, the controller, and the channel to the active controller. */
export function addMetadata({ platform, config, addressNow }: BrokerOptions, parts: BrokerParts, later: LaterParts) {
  const { clock, random } = platform;
  const { nodeId } = config;
  const { log, configs, settings, logDirectory, client, raft } = parts;
  const roles = rolesOf(config.properties);
  const metadataLog = log.child({ part: 'metadata' });
  const { snapshotEveryBytes, snapshotEveryMs } = settings;
  const loader = new MetadataLoader({ clock, log: metadataLog, snapshotEveryBytes, snapshotEveryMs });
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
      ...(addressNow && { addressNow }),
    },
    // A controller-only node cannot infer the number of brokers from its peers, because those peers are other controllers.
    expectedBrokers: roles.isBroker ? config.peers.length + 1 : 0,
    canReach: (brokerId) => later.membership().deadBrokerDetector.canReach(brokerId),
  });
  const goals = new GoalService({ nodeId, clock, log: metadataLog, raft, controller, cluster: later.cluster });
  const isController = () => controller.isActive;
  const findController = ({ leaderId: id, address } = raft.leader) => address && { id, address };
  const channel = new ControllerChannel({ client, clock, finder: { controller: findController } });
  return { ...parts, nodeId, clock, roles, loader, image, controller, goals, isController, channel };
}

/** The replicas of this broker, and its membership in the cluster. */
export function addReplicas(options: BrokerOptions, parts: ReturnType<typeof addMetadata>, later: LaterParts) {
  const { nodeId, clock, log, configs, settings, logDirectory, client, image, controller, channel } = parts;
  const { platform, config, isStartReported, onFatal } = options;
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
    copies: createCopySources(nodeId, later.cluster, () => later.backup().bucket),
    tiering: {
      get storage() {
        return later.backup().tieredStorage;
      },
      raiseStart: (request, timeoutMs) => sendTieredStart(channel, { ...request, brokerId: nodeId }, timeoutMs),
    },
    explainReadOnly: options.bucket && ((partition, step) => later.backup().explainReadOnly(partition, step)),
    brokerEpoch: () => later.membership().brokerEpoch,
    hasBrokerSession: () => later.membership().lifecycle.hasBrokerSession,
    cutOffFollowers: () => later.membership().lifecycle.cutOffFollowers,
    isKnownToBeDead: (brokerId) => later.membership().deadBrokerDetector.isKnownToBeDead(brokerId),
    isCurrentIncarnation: (applied) => later.membership().isRegisteredIn(applied),
    onFatalError: onFatal,
  });
  const membership = new Membership({
    platform,
    config,
    parts,
    channel,
    controller,
    replicaManager,
    image,
    isStartReported,
    ...(onFatal && { onFatal }),
  });
  return { ...parts, replicaManager, membership, status: membership.status };
}

/** Creates the parts that admit clients: the gates that delay requests during the start, the advertised addresses, logins and ACLs. */
export function addClientAccess(options: BrokerOptions, parts: ReturnType<typeof addReplicas>) {
  const { nodeId, clock, log, configs, servers, raft, image, membership, status } = parts;
  const { config } = options;
  // Do not delay requests on a retired broker, although it never joins the cluster. It must still direct clients to the other brokers,
  // including the CLI command that cancels its retirement.
  const isBypassed = () => membership.hasCaughtUpAsRetired;
  const catchUpGate = new CatchUpGate(clock, { isBypassed, log });
  const initGate = options.awaitsInit ? new CatchUpGate(clock, { isBypassed, log, awaited: 'init file' }) : undefined;
  status.awaitsInit = initGate !== undefined;
  const isOnlyForBrokers = findListenersOnlyForBrokers(config, configs, image);
  const addresses = new ClientAddresses({
    nodeId,
    image,
    advertisesLocalAddress: config.advertisesLocalAddress ?? config.advertisedHost === undefined,
    listenerNames: new Map(servers.map(({ port, listener }) => [port, listener.name])),
  });
  const advertised: AdvertisedCluster = {
    nodeId,
    image,
    clusterId: () => raft.clusterId,
    controllerId: () => raft.leader.leaderId,
    addressOf: (brokerId, local) => addresses.of(brokerId, local),
  };
  const logins = createLogins(options, parts, { image, catchUpGate, initGate, status });
  return { ...parts, ...logins, catchUpGate, initGate, isOnlyForBrokers, advertised };
}

/** Creates the backup service and the health checks, which also cover the backup. */
export function addBackupAndHealth(options: BrokerOptions, parts: ReturnType<typeof addClientAccess>, later: LaterParts) {
  const { clock, raft, image, controller, replicaManager, membership, status } = parts;
  const backup = createBackup(options, parts, {
    image,
    controller,
    replicaManager,
    isRegistered: () => membership.isRegisteredIn(image()),
    whenRunning: () => membership.whenRunning(),
    cluster: later.cluster,
    readBacklog: (brokerId) => later.activity().readReport(brokerId, 'backup', {}),
  });
  status.backup = backup;
  const localHealth = new LocalHealth(parts);
  const health = new ClusterHealth({
    local: localHealth,
    raft,
    status,
    clock,
    cluster: later.cluster,
    readReport: (brokerId, name, query) => later.activity().readReport(brokerId, name, query),
    hasGroups: () =>
      later
        .features()
        .groups.runtime.readLoadedCores((coordinator) => coordinator.snapshot())
        .flat().length > 0,
  });
  return { ...parts, backup, localHealth, health };
}

/** Creates the broker's features, such as groups and transactions, and their request handlers. */
export function addFeatures(options: BrokerOptions, parts: ReturnType<typeof addBackupAndHealth>, later: LaterParts) {
  const { nodeId, clock, controller, isController, channel, membership, status } = parts;
  const events = new EventLog({ nodeId, clock, isController });
  const groupHistories = new GroupHistories(clock);
  const newTopics = new NewTopics({
    clock,
    confirm: (topicNames, timeoutMs) => {
      const request = { brokerId: nodeId, topicNames, timeoutMs };
      // Do not wait for a controller that is long gone. Clients can still use the partitions that this broker leads.
      if (membership.lifecycle.hasLostController) return Promise.resolve();
      if (controller.isActive) return later.cluster().send('anyone', awaitTopics, request);
      return channel.send(awaitTopics, request, { channel: awaitTopics.name, refusal: ({ errorCode }) => errorCode });
    },
  });
  const features = createFeatures({
    ...parts,
    ...parts.advertised,
    random: options.platform.random,
    deadBrokerDetector: membership.deadBrokerDetector,
    startup: membership.startup,
    newTopics,
    certificates: options.certificates,
    activity: { report: (name, query) => later.activity().reports.report(name, query) },
    groupHistories,
    hasBrokerSession: () => status.hasBrokerSession,
    firstOffsetOf: options.firstOffsetOf,
    allocateProducerIds: () => allocateProducerIdBlock(channel, { brokerId: nodeId, brokerEpoch: membership.brokerEpoch }),
    dispatcher: later.dispatcher,
    client: later.cluster,
    onRebalance: (groupId, generation, members) => {
      events.addRebalance(groupId, generation, members);
      groupHistories.addRebalance(groupId, generation, members);
    },
    onFatalError: options.onFatal,
  });
  return { ...parts, events, groupHistories, newTopics, features };
}

/** Creates the dispatcher, which passes requests to the handlers, and the client with which this broker sends its own requests. */
export function addDispatcher({ onFatal, intercept }: BrokerOptions, parts: ReturnType<typeof addFeatures>) {
  const { settings, memory, problems, client, raft, isController, channel, advertised, features } = parts;
  const dispatcher = new Dispatcher({
    ...parts,
    handlers: features.handlers,
    clientProblems: problems,
    inputLimits: settings.memory.largestRequest,
    isFormed: () => raft.isFormed,
    forward: (frame, apiName, caller) => forwardToController(channel, frame, apiName, caller),
    onFatalError: onFatal,
    intercept,
  });
  const cluster = new LocalCluster({ ...advertised, dispatcher, client, channel, isController, decompression: memory.decompression });
  return { ...parts, dispatcher, cluster };
}

/** Metrics, the reports for the web console, and the HTTP listener that serves both. */
export function addMetricsAndHttp(options: BrokerOptions, parts: ReturnType<typeof addDispatcher>) {
  const { nodeId, configs, settings, servers, raft, image, isController, replicaManager, status, health, features, cluster } = parts;
  const changes = new MetadataChangeCounter({ nodeId, isController });
  const telemetry = createTelemetry({
    services: { ...parts, partitions: replicaManager.partitions, groups: features.groups, clientMetrics: features.clientMetrics },
    image,
    requestTimes: parts.dispatcher.times,
    changes,
    servers,
    state: () => status.state,
    health,
  });
  const activity = createActivity(options, parts, {
    cluster,
    telemetry,
    events: parts.events,
    groupHistories: parts.groupHistories,
    shareSessions: features.share.sessions,
    fetchPositions: features.fetchPositions,
  });
  const safeToStop = new SafeToStop({ nodeId, cluster, raft, configs, maxSilenceMs: settings.raft.fetchTimeoutMs! });
  const http = options.http?.(
    createHttpBackend({ ...parts, safeToStop, schemas: features.schemas, telemetry, readReport: activity.readReport }),
  );
  return { ...parts, telemetry, activity, http };
}

export type AllParts = ReturnType<typeof addMetricsAndHttp>;
