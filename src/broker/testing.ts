/**
 * Test utilities for request handlers. TestBroker has all handlers and real partitions on a simulated disk, but a fake controller and fake
 * Raft. Tests commit metadata records themselves.
 */
import { StateMemory } from '#coordinators';
import {
  type ControllerService,
  EffectiveConfigs,
  encodeRecord,
  initialMetadataVersion,
  type MetadataImage,
  MetadataLoader,
} from '#metadata';
import { topicRecords } from '#metadata/testing.ts';
import { type Address, type Logger, type PeerCertificate, type Platform, SimulatedWorld, silentLogger } from '#platform';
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
import { type LocalPartitions, type Partition, ReplicaManager, type ReplicationPeers, type ValidatedBatch } from '#replication';
import { assumeValid } from '#replication/testing.ts';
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
import type { BrokerActivity } from './activity/activity.ts';
import { ClientProblems } from './activity/client-problems.ts';
import { ClientMetrics } from './client-metrics/client-metrics.ts';
import { CoordinatorPartition } from './coordination/coordinator-partition.ts';
import { CoordinatorServices } from './coordination/coordinator-services.ts';
import { offsetsTopic } from './coordination/internal-topics.ts';
import { FetchSessions } from './fetch/fetch-sessions.ts';
import type { GroupService } from './groups/group-service.ts';
import { createHandlers } from './handlers.ts';
import { createAuditLog, createAuthorizer } from './logins/create-authorizer.ts';
import { createClientLogins } from './logins/create-client-logins.ts';
import { DeadBrokerDetector } from './membership/dead-broker-detector.ts';
import { BatchValidator } from './produce/batch-validator.ts';
import { ClientQuotas } from './quotas/client-quotas.ts';
import { ThrottledReplicas } from './replicas/throttled-replicas.ts';
import { Caller } from './requests/caller.ts';
import { CatchUpGate } from './requests/catch-up-gate.ts';
import { createContextFactory, type Services } from './requests/context.ts';
import { Dispatcher, type DispatcherOptions } from './requests/dispatcher.ts';
import type { Handler } from './requests/handler.ts';
import { NewTopics } from './topics/new-topics.ts';
import type { TransactionCheck } from './transactions/transaction-verifier.ts';

export const nodeId = 1;
export const clusterId = 'the-cluster-the-cluste';
export const ordersId = 'b3JkZXJzLW9yZGVycy1vcg';
export const recreatedOrdersId = 'b3JkZXJzLWFnYWluLW9yZA';
export const billsId = 'YmlsbHMtYmlsbHMtYmlsbA';
export const startTimeMs = Date.UTC(2026, 0, 1);

/** A client connection that tests can close. */
export class FakeClient implements ClientConnection {
  readonly id = 1;
  readonly remote: Address = { host: '10.0.0.7', port: 51000 };
  readonly local: Address = { host: '127.0.0.1', port: 9092 };
  listener = plaintextListener;
  restricted = false;
  login: ClientConnection['login'];
  /** Whether the broker closes the connection after its responses. */
  isEnding = false;
  peerCertificate: PeerCertificate | undefined;
  principal: Principal = anonymous;
  trusted = false;
  closed = false;
  sendsFiles = false;
  clientSoftware?: { name: string; version: string };
  requests?: RequestCounts;
  readonly closeCallbacks: (() => void)[] = [];
  /** The times for which the broker has muted this connection. */
  readonly mutedMs: number[] = [];

  mute(durationMs: number): void {
    this.mutedMs.push(durationMs);
  }

  onClose(callback: () => void): void {
    this.closeCallbacks.push(callback);
  }

  closeAfterResponses(): void {
    this.isEnding = true;
  }

  destroy(): void {
    this.disconnect();
  }

  disconnect(): void {
    this.closed = true;
    for (const callback of this.closeCallbacks.splice(0)) callback();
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
        new Caller({ clientId: null, principal: brokerPrincipal(nodeId) }, this.services.authorizer),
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
  readonly services: Services;
  readonly dispatcher: Dispatcher;
  readonly #log: Logger;
  #offset = -1n;
  #correlationId = 0;

  private constructor(options: TestBrokerOptions, world: SimulatedWorld, logDirectory: LogDirectory) {
    this.world = world;
    this.logDirectory = logDirectory;
    const { log, lines } = createRecordingLogger();
    this.#log = log;
    this.lines = lines;
    this.platform = { ...world.node('broker').platform, log };
    const { clock, random } = this.platform;
    const configs = new EffectiveConfigs({ nodeId, properties: new Map(Object.entries(options.properties ?? {})) });
    this.loader = new MetadataLoader({ clock, log });
    const noResponse = () => new Promise<never>(() => {});
    const throttled = { leader: new ThrottledReplicas(configs, 'leader'), follower: new ThrottledReplicas(configs, 'follower') };
    this.replicaManager = new ReplicaManager({
      nodeId,
      directoryId: ordersId,
      peers: { fetch: noResponse, alterPartition: noResponse, assignReplicasToDirs: noResponse, ...options.peers },
      fetcherSettings: { maxWaitMs: 500, maxBytes: 1 << 20, maxResponseBytes: 10 << 20, backoffMs: 100 },
      replicaLagTimeMaxMs: 10_000,
      brokerEpoch: () => 1n,
      throttleOf: (role, image) => throttled[role].settings(image),
      minInsyncReplicasOf: (topic, partition, image) => configs.minInsyncReplicas(image, topic, partition),
      allowsUncleanLeaders: () => false,
      logDirectory,
      clock,
      logger: log,
      logConfigOf: (topic, image) => configs.logConfig(image, topic),
    });
    this.partitions = this.replicaManager.partitions;
    this.loader.onImage((image, delta) => this.replicaManager.apply(image, delta));
    const broker = this;
    const quotas = new ClientQuotas({ clock, configs, network: {}, log: silentLogger });
    this.loader.onImage((image) => quotas.apply(image));
    const { coordinators, groups, share, producerIds, transactions } = this.#createCoordinators(options, configs);
    this.groups = groups;
    this.catchUpGate = new CatchUpGate(clock);
    this.catchUpGate.open();
    this.newTopics = new NewTopics({ clock, confirm: (names) => this.onConfirm(names) });
    const audit = createAuditLog(this.platform, { nodeId, configs, listeners: [loginListener] });
    const problems = new ClientProblems(clock);
    const brokers = {
      selectMechanism: () => false,
      hasSelectedMechanism: () => false,
      authenticate: async () => ({ authBytes: Buffer.alloc(0) }),
      isAddressOf: () => true,
    };
    const servers = [{ listener: plaintextListener }, { listener: loginListener }];
    this.services = {
      nodeId,
      clusterId: 'clusterId' in options ? options.clusterId : clusterId,
      get image() {
        return broker.image;
      },
      configs,
      partitions: this.partitions,
      localLogs: this.replicaManager.logs,
      replicationThrottle: this.replicaManager.throttles.leader,
      logDirectory,
      controller: { isActive: true, ...options.controller } as unknown as ControllerService,
      raft: { ...options.raft } as unknown as Raft,
      coordinators,
      groups: this.groups,
      share,
      producerIds,
      fetchSessions: new FetchSessions({ random, now: () => clock.monotonic() }),
      memory: new MemoryBudget(256 * 1024 * 1024),
      quotas,
      deadBrokerDetector: new DeadBrokerDetector({
        nodeId,
        network: this.platform.network,
        clock,
        log,
        image: () => this.image,
        addressOf: (id) => this.image.brokers.get(id)?.endpoints[0],
        controller: { isActive: false, fenceDeadBroker() {} },
      }),
      audit,
      activity: {} as BrokerActivity,
      clientProblems: problems,
      clientMetrics: new ClientMetrics({ clock, random, image: () => this.image, maxBytes: 1 << 20 }),
      authorizer: createAuthorizer(configs, audit, () => this.image),
      brokerAuthenticator: brokers,
      clientLogins: createClientLogins(
        this.platform,
        { log: silentLogger, configs, servers },
        { audit, problems, brokers, brokerLogins: new Map(), catchUpGate: this.catchUpGate, loader: this.loader },
      ),
      batchValidator: new BatchValidator(clock),
      transactionVerifier: { verify: (check) => this.onTransaction(check) },
      transactions,
      pendingTopicCreations: new Map(),
      newTopics: this.newTopics,
      get hasBrokerSession() {
        return broker.hasBrokerSession;
      },
      clock,
      random,
      log,
      addressOf: (id) => this.image.brokers.get(id)?.endpoints[0],
      get controllerId() {
        return broker.controllerId;
      },
      freeBytes: () => 123_456,
      totalBytes: () => 654_321,
      sendToController: async <A extends Api>(api: A, request: RequestInput<A>) => {
        this.sent.push({ api: api.name, request });
        return (await this.onSend(api, request)) as ResponseOf<A>;
      },
    };
    this.dispatcher = this.createDispatcher(createHandlers(() => this.dispatcher));
  }

  #createCoordinators(options: TestBrokerOptions, configs: EffectiveConfigs): CoordinatorServices {
    const { clock, random, log } = this.platform;
    let nextBlock = 0n;
    const allocateBlock = async () => {
      nextBlock += 1000n;
      return { first: nextBlock, length: 1000 };
    };
    const coordination = new CoordinatorServices({
      clock,
      logger: log,
      random,
      configs,
      replicaManager: this.replicaManager,
      memory: options.memory ?? new StateMemory(),
      image: () => this.image,
      authorizer: () => this.services.authorizer,
      allocateProducerIds: options.allocate ?? allocateBlock,
      // This broker coordinates all groups and transactions, and leads all partitions.
      send: async (api, request, to) => {
        if (api.key === writeTxnMarkers.key) return (await this.onMarkers(to as number, request as WriteTxnMarkersRequestInput)) as never;
        const caller = new Caller({ clientId: `broker-${nodeId}`, principal: brokerPrincipal(nodeId) }, this.services.authorizer);
        const response = await this.dispatcher.dispatchLocal(api, withDefaults(api.request, request) as never, caller);
        return withDefaults(api.response, response) as never;
      },
      onFatalError: (error) => {
        throw error;
      },
    });
    this.loader.onImage((image, delta) => coordination.apply(image, delta));
    return coordination;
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
  createDispatcher(handlers: readonly Handler[], more: Partial<Pick<DispatcherOptions, 'onFatalError' | 'catchUpGate'>> = {}): Dispatcher {
    return new Dispatcher({
      handlers,
      services: this.services,
      log: this.#log,
      isFormed: () => this.isFormed,
      catchUpGate: this.catchUpGate,
      forward: (frame) => {
        this.forwarded.push(Buffer.from(frame));
        return this.onForward(frame);
      },
      ...more,
    });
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
    for (const batch of batches) await this.done(this.leader().append(assumeValid(batch), -1, 60_000).committed!);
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
    const caller = new Caller({ clientId: null, principal: brokerPrincipal(2) }, this.services.authorizer);
    const handler = this.dispatcher.handlers.find((other) => other.api.key === api.key);
    const sender = handler?.sender?.(withDefaults(api.request, request) as never, createContextFactory(this.services)(apiVersion, caller));
    return sender === undefined ? this.client : Object.assign(new FakeClient(), { principal: brokerPrincipal(sender) });
  }

  /** Sends a request and advances the simulated time until the response arrives. */
  async send<A extends Api>(api: A, version: number, request: RequestInput<A>, client?: ClientConnection): Promise<ResponseOf<A>> {
    const result = await this.done(Promise.resolve(this.dispatch(api, version, request, client)));
    return decodeFrame(api, version, result);
  }

  done<T>(promise: Promise<T>): Promise<T> {
    return this.world.finish(promise);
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

export function supportedVersionsOf(handler: Handler): number[] {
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
    },
  };
}

export function fenceBrokerRecord(id: number): MetadataRecord {
  return { name: 'FenceBrokerRecord', value: { id, epoch: BigInt(id) } };
}

export function buildBatch(texts: readonly string[], options: Partial<RecordBatchInput> = {}): ValidatedBatch {
  return assumeValid(buildRecordBatch({ records: texts.map((value) => ({ value })), timestamp: startTimeMs, ...options }));
}

/** Returns `offset:text` for each record in the batches. */
export function recordTexts(batches: Buffer | null): string[] {
  return [...batchesIn(batches ?? Buffer.alloc(0))].flatMap((batch) =>
    Array.from(batch.records(), (record) => `${record.offset}:${record.value}`),
  );
}
