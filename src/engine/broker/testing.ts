/**
 * Test utilities for request handlers. TestBroker has all handlers and real partitions on a simulated disk, but a fake controller and fake
 * Raft. Tests commit metadata records themselves.
 */

import { StateMemory } from '#coordinators';
import {
  type ControllerService,
  EffectiveConfigs,
  emptyImage,
  encodeRecord,
  initialMetadataVersion,
  type MetadataImage,
  MetadataLoader,
} from '#metadata';
import { topicRecords } from '#metadata/testing.ts';
import { type Address, type Clock, type Logger, type PeerCertificate, type Platform, silentLogger } from '#platform';
import {
  type Api,
  batchesIn,
  buildRecordBatch,
  decodeResponse,
  encodeRequest,
  KafkaError,
  type RecordBatchInput,
  type RequestInput,
  type ResponseOf,
  withDefaults,
} from '#protocol';
import { type WriteTxnMarkersRequestInput, type WriteTxnMarkersResponse, writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Raft } from '#raft';
import type { LocalPartitions, Partition, ReplicaManager, ReplicationPeers, ValidatedBytes } from '#replication';
import { appendTo, assumeValid } from '#replication/testing.ts';
import type { SchemaCodecs } from '#schemas';
import { type Authorizer, SuperUsers } from '#security';
import { SimulatedWorld } from '#simulated';
import { LogDirectory } from '#storage';
import {
  anonymous,
  brokerPrincipal,
  type ClientConnection,
  type ListenerSecurity,
  MemoryBudget,
  type Principal,
  plaintextListener,
  type RequestCounts,
  type ResponseOrPromise,
} from '#transport';
import { CoordinatorPartition } from './apis/coordination/coordinator-partition.ts';
import { offsetsTopic } from './apis/coordination/internal-topics.ts';
import type { GroupService } from './apis/groups/group-service.ts';
import { createAuditLog, createAuthorizer } from './apis/logins/create-authorizer.ts';
import { createClientLogins } from './apis/logins/create-client-logins.ts';
import { NewTopics } from './apis/topics/new-topics.ts';
import type { TransactionCheck } from './apis/transactions/transaction-verifier.ts';
import { createFeatures, type Features } from './assembly/features.ts';
import { bindHandlers } from './assembly/handlers.ts';
import { rolesOf } from './config/roles.ts';
import { readStartupSettings } from './config/settings.ts';
import { GroupHistories } from './monitoring/activity/group-histories.ts';
import type { ReportSource } from './monitoring/report-request.ts';
import { Caller } from './requests/caller.ts';
import { CatchUpGate } from './requests/catch-up-gate.ts';
import { ClientProblems } from './requests/client-problems.ts';
import { Dispatcher, type DispatcherOptions } from './requests/dispatcher.ts';
import type { Handler } from './requests/handler.ts';
import { ClientQuotas } from './requests/quotas/client-quotas.ts';
import { BackupMonitor } from './services/bucket/backup-monitor.ts';
import { CutParticipant } from './services/bucket/cut-participant.ts';
import { createReplicaManager } from './services/replicas/create-replica-manager.ts';

export const nodeId = 1;
export const clusterId = 'the-cluster-the-cluste';
export const ordersId = 'b3JkZXJzLW9yZGVycy1vcg';
export const recreatedOrdersId = 'b3JkZXJzLWFnYWluLW9yZA';
export const billsId = 'YmlsbHMtYmlsbHMtYmlsbA';
export const startTimeMs = Date.UTC(2026, 0, 1);

/** A client connection that tests can close. */
export class FakeClient implements ClientConnection {
  id = 1;
  readonly remote: Address = { host: '10.0.0.7', port: 51000 };
  readonly local: Address = { host: '127.0.0.1', port: 9092 };
  listener = plaintextListener;
  restricted = false;
  login: ClientConnection['login'];
  /** Whether the broker closes the connection after its responses. */
  isEnding = false;
  peerCertificate: PeerCertificate | undefined;
  principal: Principal = anonymous;
  hasLoggedIn = false;
  closed = false;
  sendsFiles = false;
  clientSoftware?: { name: string; version: string };
  requests?: RequestCounts;
  readonly closeCallbacks = new Set<() => void>();
  readonly #closed = new AbortController();
  readonly signal = this.#closed.signal;
  /** The times for which the broker has muted this connection. */
  readonly mutedMs: number[] = [];
  readonly closeReasons: string[] = [];
  blocksOthers = false;

  explainClose(_kind: string, reason: string): void {
    this.closeReasons.push(reason);
  }

  mute(durationMs: number): void {
    this.mutedMs.push(durationMs);
  }

  onClose(callback: () => void): () => void {
    this.closeCallbacks.add(callback);
    return () => this.closeCallbacks.delete(callback);
  }

  closeAfterResponses(): void {
    this.isEnding = true;
  }

  destroy(): void {
    this.disconnect();
  }

  disconnect(): void {
    this.closed = true;
    this.#closed.abort();
    for (const callback of this.closeCallbacks) callback();
    this.closeCallbacks.clear();
  }
}

/** A listener on which clients must log in. */
export const loginListener: ListenerSecurity = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' };

/** A logger that collects warnings and errors. */
function createRecordingLogger(): { log: Logger; lines: string[] } {
  const lines: string[] = [];
  const keep = (_fields: object, message: string): void => {
    lines.push(message);
  };
  const log: Logger = { debug() {}, info() {}, warn: keep, error: keep, child: () => log };
  return { log, lines };
}

export interface TestBrokerOptions {
  /** Whether the broker has caught up with the metadata log. Default: true. */
  readonly isCaughtUp?: boolean;
  readonly properties?: Readonly<Record<string, string>>;
  readonly clusterId?: string | undefined;
  readonly controller?: Partial<Record<keyof ControllerService, unknown>>;
  readonly raft?: Partial<Record<keyof Raft, unknown>>;
  readonly allocate?: () => Promise<{ first: bigint; length: number }>;
  readonly peers?: Partial<ReplicationPeers>;
  /** Limits the state of share groups. */
  readonly memory?: StateMemory;
  /** Size of the tail cache. Older records are read from the log files. */
  readonly tailCacheBytes?: number;
  readonly schemaCodecs?: (clock: Clock) => Promise<SchemaCodecs>;
}

export class TestBroker {
  readonly world = new SimulatedWorld({ seed: 1 });
  readonly platform: Platform;
  readonly lines: string[];
  readonly client = new FakeClient();
  /** Requests that this broker sent to the controller. */
  readonly sent: { api: string; request: unknown }[] = [];
  /** Creates the response of the fake controller to a request of this broker. */
  onSend: (api: Api, request: unknown) => Promise<unknown> = async () => ({ topics: [] });
  /** Client requests that were forwarded to the controller. */
  readonly forwarded: Buffer[] = [];
  onForward: (frame: Buffer) => Promise<Buffer> = () => new Promise(() => {});
  /** Verifies a partition in place of the transaction coordinator. Rejects all partitions, unless a test replaces this function. */
  onTransaction: (check: TransactionCheck) => Promise<void> = async () => {
    throw new KafkaError('COORDINATOR_NOT_AVAILABLE');
  };
  /**
   * Called when this broker's transaction coordinator sends transaction markers to a broker. By default, this broker appends the markers to
   * its own partitions, even if they are meant for another broker.
   */
  onMarkers: (brokerId: number, request: WriteTxnMarkersRequestInput) => Promise<WriteTxnMarkersResponse> = async (_, request) =>
    withDefaults(
      writeTxnMarkers.response,
      await this.dispatcher.dispatchLocal(
        writeTxnMarkers,
        withDefaults(writeTxnMarkers.request, request) as never,
        new Caller({ clientId: null, principal: brokerPrincipal(nodeId) }, this.authorizer),
      ),
    ) as never;
  isFormed = true;
  controllerId = 2;
  hasBrokerSession = true;
  readonly catchUpGate: CatchUpGate;
  /** Topics that may not be open on all brokers yet. Always empty, because TestBroker does not track new topics. */
  readonly newTopics: NewTopics;
  /** Resolves when the fake controller confirms that all brokers have these topics. */
  onConfirm: (names: readonly string[]) => Promise<void> = async () => {};
  readonly loader: MetadataLoader;
  readonly logDirectory: LogDirectory;
  readonly replicaManager: ReplicaManager;
  readonly partitions: LocalPartitions;
  readonly groups: GroupService;
  readonly clock: Clock;
  readonly configs: EffectiveConfigs;
  readonly quotas: ClientQuotas;
  readonly authorizer: Authorizer;
  readonly memory = new MemoryBudget(256 * 1024 * 1024);
  /** Tests can replace the fake with a real controller. */
  controller: Pick<ControllerService, 'isActive' | 'handle'>;
  readonly activity = {} as ReportSource;
  readonly features: Features;
  readonly handlers: readonly Handler[];
  readonly groupHistories: GroupHistories;
  readonly dispatcher: Dispatcher;
  readonly #dispatcherOptions: Omit<DispatcherOptions, 'handlers'>;
  #offset = -1n;
  #correlationId = 0;

  private constructor(options: TestBrokerOptions, world: SimulatedWorld, logDirectory: LogDirectory) {
    this.world = world;
    this.logDirectory = logDirectory;
    const { log, lines } = createRecordingLogger();
    this.lines = lines;
    this.platform = { ...world.node('broker').platform, log };
    const { clock, random } = this.platform;
    this.clock = clock;
    const configs = new EffectiveConfigs({ nodeId, properties: new Map(Object.entries(options.properties ?? {})) });
    this.configs = configs;
    const fetcher = { maxWaitMs: 500, maxBytes: 1 << 20, maxResponseBytes: 10 << 20, backoffMs: 100 };
    const settings = { ...readStartupSettings(configs, undefined), fetcher, replicaLagTimeMaxMs: 10_000 };
    this.loader = new MetadataLoader({ clock, log });
    const image = () => this.image;
    const noResponse = () => new Promise<never>(() => {});
    this.replicaManager = createReplicaManager(configs, settings, {
      nodeId,
      directoryId: ordersId,
      peers: { fetch: noResponse, alterPartition: noResponse, assignReplicasToDirs: noResponse, ...options.peers },
      brokerEpoch: () => 1n,
      hasBrokerSession: () => this.hasBrokerSession,
      cutOffFollowers: () => [],
      isKnownToBeDead: () => false,
      logDirectory,
      clock,
      logger: log,
    });
    this.partitions = this.replicaManager.partitions;
    this.controller = { isActive: true, ...options.controller } as unknown as ControllerService;
    this.quotas = new ClientQuotas({ clock, configs, network: {}, log: silentLogger });
    this.catchUpGate = new CatchUpGate(clock);
    if (options.isCaughtUp ?? true) this.catchUpGate.open();
    this.newTopics = new NewTopics({ clock, confirm: (names) => this.onConfirm(names) });
    const audit = createAuditLog(this.platform, { nodeId, configs, listeners: [loginListener] });
    this.authorizer = createAuthorizer(configs, audit, image, new SuperUsers(configs.broker(emptyImage, 'super.users'), image));
    const problems = new ClientProblems(clock);
    const brokers = {
      selectMechanism: () => false,
      hasSelectedMechanism: () => false,
      authenticate: async () => ({ authBytes: Buffer.alloc(0) }),
      isAddressOf: () => true,
    };
    const clientLogins = createClientLogins(
      this.platform,
      { log: silentLogger, configs, servers: [{ listener: plaintextListener }, { listener: loginListener }] },
      { audit, problems, brokers, brokerLogins: new Map(), catchUpGate: this.catchUpGate, image },
    );
    const shared = { clock, log, audit, clientLogins, authorizer: this.authorizer, quotas: this.quotas };
    let nextBlock = 0n;
    this.groupHistories = new GroupHistories(clock);
    this.loader.onImage((applied, delta) => {
      clientLogins.applyCredentials(applied.scramCredentials);
      this.quotas.apply(applied);
      this.replicaManager.apply(applied, delta);
      this.features.apply(applied, delta);
    });
    const common = { nodeId, clock, log, configs, image };
    this.features = createFeatures({
      common,
      opened: { settings, memory: this.memory, quotas: this.quotas, audit },
      random,
      replicaManager: this.replicaManager,
      authorizer: this.authorizer,
      newTopics: this.newTopics,
      stateMemory: options.memory ?? new StateMemory(),
      hasBrokerSession: () => this.hasBrokerSession,
      allocateProducerIds: options.allocate ?? (async () => ({ first: (nextBlock += 1000n), length: 1000 })),
      schemaCodecs: options.schemaCodecs?.bind(undefined, clock),
      cluster: () => ({
        clock: this.clock,
        retryTimeoutMs: 5_000,
        get metadata() {
          return image();
        },
        hasLiveMetadata: true,
        decompression: this.memory.decompression,
        refresh: async () => {},
        send: (to, api, request) => this.#sendAsBroker(api, request, to === 'anyone' ? nodeId : to),
      }),
      onFatalError: (error) => {
        throw error;
      },
    });
    this.handlers = bindHandlers(() => this.dispatcher, {
      ...common,
      ...shared,
      ...this.features,
      startup: { respond: noResponse },
      random,
      roles: rolesOf(new Map(Object.entries(options.properties ?? {}))),
      clusterId: () => ('clusterId' in options ? options.clusterId : clusterId),
      controllerId: () => this.controllerId,
      addressOf: (id) => this.addressOf(id),
      logDirectory,
      raft: { voters: [], ...options.raft } as unknown as Raft,
      controller: { handle: (...request) => this.controller.handle(...request) },
      goals: {
        get runner(): never {
          throw new KafkaError('NOT_CONTROLLER');
        },
      },
      backup: {
        awaitUpload: async () => ({ errorCode: 'NONE' }),
        monitor: new BackupMonitor({
          clock,
          log,
          configs,
          image,
          cluster: () => ({ send: noResponse }),
          replicaManager: this.replicaManager,
          logDirectory,
          location: undefined,
          uploaderStatus: () => undefined,
          ownProblem: () => undefined,
          readBacklog: async () => ({ hasBucket: false, pendingBytes: 0, diskFullInMs: null }),
        }),
        participant: new CutParticipant({
          nodeId,
          clock,
          log,
          proof: undefined,
          idleIntervalMs: () => 60_000,
          writeState: () => 0,
          replicaManager: this.replicaManager,
          image: () => ({ offset: -1n }),
          controllerEpoch: () => 0,
          retentionNow: () => clock.now(),
        }),
      },
      deadBrokerDetector: { heartbeatReceived() {} },
      brokerAuthenticator: brokers,
      activity: this.activity,
      health: { read: async () => ({ controllerId: null, problems: [] }) },
      groupHistories: this.groupHistories,
    });
    this.features.transactionVerifier.verify = (check) => this.onTransaction(check);
    this.groups = this.features.groups;
    this.#dispatcherOptions = {
      ...shared,
      clientProblems: problems,
      image,
      isController: () => this.controller.isActive,
      isFormed: () => this.isFormed,
      catchUpGate: this.catchUpGate,
      forward: (frame) => {
        this.forwarded.push(Buffer.from(frame));
        return this.onForward(frame);
      },
    };
    this.dispatcher = this.createDispatcher(this.handlers);
  }

  /** This broker coordinates all groups and transactions, and leads all partitions. So it handles all requests except the controller's. */
  async #sendAsBroker<A extends Api>(api: A, request: RequestInput<A>, to: number | 'controller'): Promise<ResponseOf<A>> {
    if (to === 'controller') {
      this.sent.push({ api: api.name, request });
      return (await this.onSend(api, request)) as ResponseOf<A>;
    }
    if (api.key === writeTxnMarkers.key) return (await this.onMarkers(to, request as WriteTxnMarkersRequestInput)) as never;
    const caller = new Caller({ clientId: `broker-${nodeId}`, principal: brokerPrincipal(nodeId) }, this.authorizer);
    const response = await this.dispatcher.dispatchLocal(api, withDefaults(api.request, request) as never, caller);
    return withDefaults(api.response, response) as never;
  }

  /** Starts broker 1 of a cluster with brokers 1, 2 and 3. Broker 3 is fenced. */
  static async start(options: TestBrokerOptions = {}): Promise<TestBroker> {
    const world = new SimulatedWorld({ seed: 1, wallStartMs: startTimeMs });
    const { platform } = world.node('broker');
    const { tailCacheBytes } = options;
    const opening = LogDirectory.open({ platform, path: '/data', ...(tailCacheBytes === undefined ? {} : { tailCacheBytes }) });
    const broker = new TestBroker(options, world, await world.finish(opening));
    broker.commitMetadata(
      registerBrokerRecord(1),
      registerBrokerRecord(2, { rack: 'b' }),
      registerBrokerRecord(3, { fenced: true }),
      ...['metadata.version', 'transaction.version'].map(
        (name, level): MetadataRecord => ({
          name: 'FeatureLevelRecord',
          value: { name, featureLevel: level === 0 ? initialMetadataVersion : 0 },
        }),
      ),
    );
    await broker.waitUntilApplied();
    return broker;
  }

  get image(): MetadataImage {
    return this.loader.image;
  }

  get disk() {
    return this.world.node('broker').disk;
  }

  /** Creates a dispatcher with other handlers and the services of this broker. */
  createDispatcher(handlers: readonly Handler[], more: Partial<DispatcherOptions> = {}): Dispatcher {
    return new Dispatcher({ ...this.#dispatcherOptions, handlers, ...more });
  }

  addressOf(brokerId: number): Address | undefined {
    return this.image.brokers.get(brokerId)?.endpoints[0];
  }

  /** Offset of the last committed metadata record. */
  get offset(): bigint {
    return this.#offset;
  }

  commitMetadata(...records: MetadataRecord[]): void {
    this.commitEncodedMetadata(records.map((record) => encodeRecord(record, initialMetadataVersion)));
  }

  commitEncodedMetadata(values: readonly Buffer[]): void {
    const baseOffset = this.#offset + 1n;
    this.#offset += BigInt(values.length);
    this.loader.handleCommit({
      baseOffset,
      lastOffset: this.#offset,
      leaderEpoch: 1,
      appendTimestamp: 0,
      records: values.map((value, index) => ({ offset: baseOffset + BigInt(index), value })),
    });
  }

  /** Waits until the partitions have applied all committed metadata records. */
  async waitUntilApplied(): Promise<void> {
    await this.world.run({ forMs: 10_000, until: () => this.replicaManager.appliedOffset === this.#offset });
  }

  /**
   * Creates a topic and waits until its partitions are open.
   * @param leaders the broker with the only replica of each partition
   */
  async createTopic(name: string, topicId: string, leaders: readonly number[] = [nodeId]): Promise<void> {
    this.commitMetadata(...topicRecords(name, topicId, leaders));
    await this.waitUntilApplied();
  }

  leader(topic = 'orders', partition = 0): Partition {
    return this.partitions.leader(topic, partition);
  }

  /** Restarts the group coordinator, which loads its state again from __consumer_offsets. */
  restartGroupCoordinator(): void {
    for (const partition of this.partitions.all()) {
      if (partition.topic !== offsetsTopic.name || partition.leaderEpoch === undefined) continue;
      this.groups.runtime.becomeLeader(partition.index, partition.leaderEpoch, new CoordinatorPartition(partition));
    }
  }

  /** Appends record batches to orders-0, and waits until they are committed. */
  async appendCommitted(...batches: readonly Buffer[]): Promise<void> {
    for (const batch of batches) await this.done(appendTo(this.leader(), assumeValid(batch), -1, 60_000).committed!);
  }

  /**
   * Sends a request and returns the encoded response.
   * @param client default: a connection of the broker that the request names as its sender, otherwise {@link client}
   */
  dispatch<A extends Api>(api: A, version: number, request: RequestInput<A>, client?: ClientConnection): ResponseOrPromise {
    const frame = Buffer.concat(encodeRequest(api, version, { correlationId: ++this.#correlationId, clientId: 'test' }, request));
    return this.dispatcher.dispatch(frame.subarray(4), client ?? this.#connectionOfSender(api, version, request));
  }

  /** Broker 2 sends the requests of brokers that have no field for the sender. */
  #connectionOfSender<A extends Api>(api: A, apiVersion: number, request: RequestInput<A>): ClientConnection {
    const caller = new Caller({ clientId: null, principal: brokerPrincipal(2) }, this.authorizer);
    const handler = this.dispatcher.handlers.find((other) => other.api.key === api.key);
    const sender = handler?.sender?.(withDefaults(api.request, request) as never, { apiVersion, caller });
    return sender === undefined ? this.client : Object.assign(new FakeClient(), { principal: brokerPrincipal(sender) });
  }

  /** Sends a request and advances the simulated time until the response arrives. */
  async send<A extends Api>(api: A, version: number, request: RequestInput<A>, client?: ClientConnection): Promise<ResponseOf<A>> {
    const result = await this.done(Promise.resolve(this.dispatch(api, version, request, client)));
    return decodeFrame(api, version, result);
  }

  done<T>(work: T | Promise<T>): Promise<T> {
    return this.world.finish(Promise.resolve(work));
  }

  pass(ms: number): Promise<unknown> {
    return this.world.run({ forMs: ms });
  }
}

export function decodeFrame<A extends Api>(api: A, version: number, result: Awaited<ResponseOrPromise>): ResponseOf<A> {
  if (result === null || result === 'close') throw new Error(`the broker returned no response: ${result}`);
  const bytes = Buffer.concat(result as readonly Uint8Array[]);
  if (bytes.readInt32BE(0) !== bytes.length - 4) throw new Error('the length prefix of the response frame is wrong');
  return decodeResponse(api, version, bytes.subarray(4)).response;
}

/** The handlers of all supported APIs, for tests that need their versions and options. */
export async function listHandlers(): Promise<readonly Handler[]> {
  return (await TestBroker.start()).handlers;
}

export function supportedVersionsOf(handler: Pick<Handler, 'versions'>): number[] {
  const { min, max } = handler.versions;
  return Array.from({ length: max - min + 1 }, (_, i) => min + i);
}

export function registerBrokerRecord(brokerId: number, options: { fenced?: boolean; rack?: string } = {}): MetadataRecord {
  return {
    name: 'RegisterBrokerRecord',
    value: {
      brokerId,
      isMigratingZkBroker: false,
      incarnationId: ordersId,
      brokerEpoch: BigInt(brokerId),
      endPoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 8079 + brokerId, securityProtocol: 0 }],
      features: [],
      rack: options.rack ?? null,
      fenced: options.fenced ?? false,
      inControlledShutdown: false,
      logDirs: [],
      cordonedLogDirs: null,
      hasSlowDisk: false,
    },
  };
}

export function fenceBrokerRecord(id: number): MetadataRecord {
  return { name: 'FenceBrokerRecord', value: { id, epoch: BigInt(id) } };
}

export function buildBatch(texts: readonly string[], options: Partial<RecordBatchInput> = {}): ValidatedBytes {
  return assumeValid(buildRecordBatch({ records: texts.map((value) => ({ value })), timestamp: startTimeMs, ...options }));
}

/** Returns `offset:text` for each record in the batches. */
export function recordTexts(batches: Buffer | null): string[] {
  return [...batchesIn(batches ?? Buffer.alloc(0))].flatMap((batch) =>
    Array.from(batch.records(), (record) => `${record.offset}:${record.value}`),
  );
}
