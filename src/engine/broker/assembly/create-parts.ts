/** Creates the parts of a broker in groups. The constructor of `Broker` calls these functions in the order of this file. */

import { ControllerService, emptyImage, MetadataLoader } from '#metadata';
import { resolveBrokerMemory } from '#platform';
import { awaitTopics } from '#protocol/extensions/await-topics.ts';
import type { ReplicaManager } from '#replication';
import { type Authorizer, type BrokerAuthenticator, type ClientLogins, SuperUsers } from '#security';
import { createAuthorizer } from '../apis/logins/create-authorizer.ts';
import { createClientLogins } from '../apis/logins/create-client-logins.ts';
import { NewTopics } from '../apis/topics/new-topics.ts';
import { type Roles, rolesOf } from '../config/roles.ts';
import { BrokerActivity } from '../monitoring/activity/activity.ts';
import { BrokerHistory } from '../monitoring/activity/broker-history.ts';
import { readBrokerCounters } from '../monitoring/activity/broker-metrics.ts';
import { EventLog } from '../monitoring/activity/event-log.ts';
import { GroupHistories } from '../monitoring/activity/group-histories.ts';
import { HistorySampler } from '../monitoring/activity/history.ts';
import { ClusterHealth } from '../monitoring/health/cluster-health.ts';
import { LocalHealth } from '../monitoring/health/local-health.ts';
import { createReportReader, type ReportReader } from '../monitoring/report-request.ts';
import { createTelemetry, type Telemetry } from '../monitoring/telemetry.ts';
import { CatchUpGate } from '../requests/catch-up-gate.ts';
import { ControllerChannel } from '../requests/controller-channel.ts';
import { allocateProducerIdBlock, forwardToController } from '../requests/controller-requests.ts';
import { Dispatcher } from '../requests/dispatcher.ts';
import type { CommonDependencies } from '../requests/handler.ts';
import { LocalCluster } from '../requests/local-cluster.ts';
import type { StageDependencies } from '../requests/stages.ts';
import { BackupService } from '../services/bucket/backup-service.ts';
import { readStoredLease } from '../services/bucket/stored-ownership.ts';
import { sendTieredStart } from '../services/bucket/tiering.ts';
import { GoalService } from '../services/goals/goal-runner.ts';
import { ClientAddresses } from '../services/listeners/client-addresses.ts';
import { findListenersOnlyForBrokers } from '../services/listeners/listeners.ts';
import type { AdvertisedCluster } from '../services/membership/advertised-controller.ts';
import { createBrokerAuthenticator } from '../services/membership/broker-authentication.ts';
import { Membership } from '../services/membership/membership.ts';
import { createReplicaManager } from '../services/replicas/create-replica-manager.ts';
import { createCopySources } from '../services/replicas/damaged-ranges.ts';
import { MetadataChangeCounter } from '../services/replicas/metadata-change-counter.ts';
import { createReplicationPeers } from '../services/replicas/replication-peers.ts';
import type { BrokerOptions } from './broker-options.ts';
import { createFeatures, type Features } from './features.ts';
import { bindHandlers } from './handlers.ts';
import type { OpenedParts } from './open-parts.ts';

/** The parts that are created after their users. An earlier part may keep a getter, but must not call it during its construction. */
export interface LaterParts {
  readonly membership: () => Membership;
  readonly backup: () => BackupService;
  readonly cluster: () => LocalCluster;
  readonly monitoring: () => MonitoringParts;
}

/** The metadata image, the controller, and the channel to the active controller. */
export interface MetadataParts {
  readonly common: CommonDependencies;
  readonly roles: Roles;
  readonly loader: MetadataLoader;
  readonly controller: ControllerService;
  readonly goals: GoalService;
  readonly channel: ControllerChannel;
}

/** The replicas of this broker, and its membership in the cluster. */
export interface ReplicaParts {
  readonly replicaManager: ReplicaManager;
  readonly membership: Membership;
}

/** The parts that admit clients: the gates that delay requests during the start, the advertised addresses, logins and ACLs. */
export interface AccessParts extends Pick<StageDependencies, 'catchUpGate' | 'initGate' | 'isOnlyForBrokers'> {
  readonly isOnlyForBrokers: (listenerName: string) => boolean;
  readonly advertised: AdvertisedCluster;
  readonly authorizer: Authorizer;
  readonly brokerAuthenticator: BrokerAuthenticator;
  readonly clientLogins: ClientLogins;
}

/** The state behind the handlers, the dispatcher of requests, and the client with which this broker sends its own requests. */
export interface ApiParts {
  readonly newTopics: NewTopics;
  readonly groupHistories: GroupHistories;
  readonly features: Features;
  readonly dispatcher: Dispatcher;
  readonly cluster: LocalCluster;
}

/** Health, metrics, and the reports for the web console. */
export interface MonitoringParts {
  readonly localHealth: LocalHealth;
  readonly telemetry: Telemetry;
  readonly events: EventLog;
  readonly activity: BrokerActivity;
  readonly readReport: ReportReader;
  readonly sampler: HistorySampler;
}

export interface BrokerParts {
  readonly opened: OpenedParts;
  readonly metadata: MetadataParts;
  readonly replicas: ReplicaParts;
  readonly access: AccessParts;
  readonly backup: BackupService;
  readonly apis: ApiParts;
  readonly monitoring: MonitoringParts;
}

export function createMetadata({ platform, config, addressNow }: BrokerOptions, opened: OpenedParts, later: LaterParts): MetadataParts {
  const { clock, random } = platform;
  const { nodeId } = config;
  const { log, configs, settings, logDirectory, client, raft } = opened;
  const roles = rolesOf(config.properties);
  const metadataLogger = log.child({ part: 'metadata' });
  const { snapshotEveryBytes, snapshotEveryMs } = settings;
  const loader = new MetadataLoader({ clock, log: metadataLogger, snapshotEveryBytes, snapshotEveryMs });
  const image = () => loader.image;
  const controller = new ControllerService({
    nodeId,
    clock,
    random: random.fork('controller'),
    log: metadataLogger,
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
    hasQuorum: () => raft.silentVoters.length * 2 < raft.voters.length,
  });
  const goals = new GoalService({ nodeId, clock, log: metadataLogger, raft, controller, cluster: later.cluster });
  const findController = ({ leaderId: id, address } = raft.leader) => address && { id, address };
  const channel = new ControllerChannel({ client, clock, finder: { controller: findController } });
  return { common: { nodeId, clock, log, configs, image }, roles, loader, controller, goals, channel };
}

export function createReplicas(options: BrokerOptions, opened: OpenedParts, metadata: MetadataParts, later: LaterParts): ReplicaParts {
  const { platform, config, isStartReported, onFatal } = options;
  const { settings, logDirectory, client } = opened;
  const { controller, channel } = metadata;
  const { nodeId, clock, log, configs, image } = metadata.common;
  const replicaManager = createReplicaManager(configs, settings, {
    nodeId,
    directoryId: opened.identity.directoryId,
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
  const dependencies = { controller, replicaManager, image };
  return { replicaManager, membership: new Membership({ platform, config, parts: opened, isStartReported, onFatal, ...dependencies }) };
}

/** @throws KafkaError INVALID_CONFIG */
export function createAccess(
  options: BrokerOptions,
  opened: OpenedParts,
  { common }: MetadataParts,
  { membership }: ReplicaParts,
): AccessParts {
  const { platform, config, certificates } = options;
  const { audit, servers, raft, problems, credentials } = opened;
  const { nodeId, clock, log, configs, image } = common;
  const { status } = membership;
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
  const superUsers = new SuperUsers(configs.broker(emptyImage, 'super.users'), image, options.unconfirmedAdmin);
  const authorizer = createAuthorizer(configs, audit, image, superUsers);
  const brokerAuthenticator = createBrokerAuthenticator(
    { platform, config, certificates, audit, image, authorizer, superUsers, catchUpGate, hasController: () => status.hasController },
    opened,
  );
  const clientLogins = createClientLogins(
    platform,
    { configs, servers, log: log.child({ part: 'security' }) },
    { audit, problems, brokers: brokerAuthenticator, brokerLogins: credentials.logins, catchUpGate, initGate, image },
  );
  return { catchUpGate, initGate, isOnlyForBrokers, advertised, authorizer, brokerAuthenticator, clientLogins };
}

/** Creates the service for backup and tiering. The service also exists on a broker without a bucket. */
export function createBackup(
  { platform, config, bucket, onFatal }: BrokerOptions,
  { settings, memory, logDirectory, servers, raft }: OpenedParts,
  { common, controller }: MetadataParts,
  { replicaManager, membership }: ReplicaParts,
  later: LaterParts,
): BackupService {
  const backup = new BackupService({
    ...common,
    random: platform.random.fork('bucket'),
    log: common.log.child({ part: 'bucket' }),
    memory,
    logDirectory,
    raft,
    controller,
    replicaManager,
    bucket,
    storedLease: bucket && readStoredLease(platform.disk, config.directory),
    isSecure: common.configs.hasAuthorizer || servers.some(({ listener }) => listener.protocol !== 'PLAINTEXT'),
    tieredCacheBytes: settings.memory.tieredCacheBytes,
    isRegistered: () => membership.isRegisteredIn(common.image()),
    whenRunning: () => membership.whenRunning(),
    cluster: later.cluster,
    readBacklog: (brokerId) => later.monitoring().readReport(brokerId, 'backup', {}),
    onFatalError: onFatal,
  });
  membership.status.backup = backup;
  return backup;
}

export function createApis(
  { platform: { random }, certificates, firstOffsetOf, intercept, onFatal }: BrokerOptions,
  { opened, metadata, replicas, access, backup }: Omit<BrokerParts, 'apis' | 'monitoring'>,
  later: LaterParts,
): ApiParts {
  const { settings, memory, quotas, audit, problems, logDirectory, client, raft } = opened;
  const { common, roles, controller, goals, channel } = metadata;
  const { nodeId, clock } = common;
  const { replicaManager, membership } = replicas;
  const { advertised, authorizer } = access;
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
    common,
    opened,
    random,
    replicaManager,
    authorizer,
    newTopics,
    firstOffsetOf,
    hasBrokerSession: () => membership.status.hasBrokerSession,
    allocateProducerIds: () => allocateProducerIdBlock(channel, { brokerId: nodeId, brokerEpoch: membership.brokerEpoch }),
    cluster: later.cluster,
    onRebalance: (groupId, generation, members) => {
      later.monitoring().events.addRebalance(groupId, generation, members);
      groupHistories.addRebalance(groupId, generation, members);
    },
    onFatalError: onFatal,
  });
  const handlers = bindHandlers(() => dispatcher, {
    ...common,
    ...advertised,
    ...features,
    random,
    certificates,
    quotas,
    audit,
    logDirectory,
    raft,
    roles,
    controller,
    goals,
    backup,
    groupHistories,
    startup: membership.startup,
    deadBrokerDetector: membership.deadBrokerDetector,
    brokerAuthenticator: access.brokerAuthenticator,
    clientLogins: access.clientLogins,
    activity: { report: (name, query) => later.monitoring().activity.report(name, query) },
    health: { read: (waitMs) => later.monitoring().telemetry.health.read(waitMs) },
  });
  const isController = () => controller.isActive;
  const dispatcher: Dispatcher = new Dispatcher({
    ...common,
    ...access,
    audit,
    quotas,
    handlers,
    clientProblems: problems,
    inputLimits: settings.memory.largestRequest,
    isFormed: () => raft.isFormed,
    isController,
    forward: (frame, apiName, caller) => forwardToController(channel, frame, apiName, caller),
    onFatalError: onFatal,
    intercept,
  });
  const cluster = new LocalCluster({ ...advertised, dispatcher, client, channel, isController, decompression: memory.decompression });
  return { newTopics, groupHistories, features, dispatcher, cluster };
}

export function createMonitoring(
  { platform }: BrokerOptions,
  { opened, metadata: { common, controller }, replicas, access: { clientLogins }, backup, apis }: Omit<BrokerParts, 'monitoring'>,
): MonitoringParts {
  const { nodeId, clock, log, configs } = common;
  const { memory, quotas, audit, problems, logDirectory, servers, client, raft } = opened;
  const { groupHistories, features, dispatcher, cluster } = apis;
  const { partitions, groups, clientMetrics, fetchPositions } = features;
  const { status } = replicas.membership;
  const isController = () => controller.isActive;
  const { replicaManager } = replicas;
  const localHealth = new LocalHealth({ ...common, servers, raft, logDirectory, replicaManager, status, clientProblems: problems });
  const readReport = createReportReader(cluster, client, raft, { report: (name, query) => activity.report(name, query) });
  const hasGroups = () => groups.runtime.readLoadedCores((coordinator) => coordinator.snapshot()).flat().length > 0;
  const telemetry = createTelemetry({
    services: { ...common, logDirectory, raft, controller, partitions, groups, backup, memory, quotas, audit, clientLogins, clientMetrics },
    requestTimes: dispatcher.times,
    changes: new MetadataChangeCounter({ nodeId, isController }),
    servers,
    status,
    health: new ClusterHealth({ local: localHealth, raft, status, clock, cluster: () => cluster, readReport, hasGroups }),
  });
  const events = new EventLog({ nodeId, clock, isController });
  const memoryLimitBytes = resolveBrokerMemory(configs.broker(emptyImage, 'memory.max.bytes'), platform.memoryBytes);
  const history = new BrokerHistory(clock, () => readBrokerCounters(telemetry));
  const sources = { telemetry, servers, problems, events, history, fetchPositions, shareSessions: features.share.sessions };
  const activity: BrokerActivity = new BrokerActivity({ ...sources, clock, memoryLimitBytes });
  const sampler = new HistorySampler({ telemetry, cluster, log, broker: history, groups: groupHistories, readReport });
  return { localHealth, telemetry, events, activity, readReport, sampler };
}
