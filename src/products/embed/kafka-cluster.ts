import { isSystemTopic } from '#admin';
import type { Exploration, ExploreOptions, ExploreRun } from '#explore';
import { Explorer, type Front } from '#explore';
import type { AclOptions, Description, Schemas, Topics } from '#init';
import type { ClusterClock } from '#platform';
import { KafkaError } from '#protocol';
import type { SchemaRequest } from '#schemas';
import { checkMethods } from './arguments/check-methods.ts';
import { OptionError } from './arguments/option-error.ts';
import type { DataDirectory } from './brokers/data-directory.ts';
import type { TemporaryDirectory } from './brokers/temporary-directory.ts';
import type { Fault, Injection } from './faults/fault.ts';
import type { FaultInjector } from './faults/fault-injector.ts';
import type { RecordedRequest, RequestFilter } from './faults/recorded-requests.ts';
import { BrokerHandle } from './methods/broker-handle.ts';
import { clusterMethods } from './methods/definitions.ts';
import { WaitFor } from './methods/wait-for.ts';
import { moveLeader } from './operations/move-leader.ts';
import { RecordProducer } from './operations/records/produce-records.ts';
import type { RecordsOptions } from './operations/records/read-records.ts';
import { registerSchema, schemaAccessOf } from './operations/records/schemas.ts';
import { reportState } from './operations/report-state.ts';
import { applySetUp, untilSameMetadata } from './operations/reset/apply-set-up.ts';
import { type ResetParts, resetState, restoreBrokers } from './operations/reset/reset.ts';
import { removeOtherAcls } from './operations/reset/restore-access.ts';
import { type SnapshotManifest, writeSnapshot } from './operations/snapshot.ts';
import { hasShapeOf, isEmpty, restoreConfigs } from './operations/topics/emptied-topics.ts';
import { createTopics, deleteTopics, replaceTopics } from './operations/topics/topics.ts';
import { untilAllMarkersWritten } from './operations/waits/ending-transactions.ts';
import { forgetPendingWaits } from './operations/waits/wait-until.ts';
import { extendDescription, readOptions } from './options/read-set-up.ts';
import { type ClientMechanism, type ClientSettings, createClientSettings } from './options/security/client-settings.ts';
import type { ClusterSecurity } from './options/security/cluster-security.ts';
import type { ProducedRecord, ProduceRecord, ReadRecord } from './record.ts';

/** The brokers, clock, faults and data of a cluster, created by {@link startCluster}. */
export interface ClusterParts extends ResetParts {
  readonly clock: ClusterClock;
  readonly faults: FaultInjector;
  readonly description: Description;
  readonly security: ClusterSecurity | undefined;
  readonly data: readonly DataDirectory[];
  readonly isPersistent: boolean;
  /** The option `directory`, if it has the data of `up` or `broker`. A test cluster must not reset that data, or remove its users. */
  readonly borrowedDirectory: string | undefined;
  /** The current and former addresses of a broker. Snapshots store them. */
  addresses(id: number): SnapshotManifest['brokers'][number]['addresses'];
  /** The port on which HTTP offers the operations of the cluster. */
  readonly control: { readonly url: string; close(): Promise<void> };
  /** Keeps the Node process alive until `close` or `unref` is called. */
  readonly processKeepAlive: { ref(): void; unref(): void; close(): void };
  /** The temporary directory to remove when the cluster is closed. */
  readonly temporaryDirectory: TemporaryDirectory | undefined;
}

/**
 * A Kafka-compatible cluster in this process. Create it with {@link startCluster}. Close it with {@link close}, or with `await using` at
 * the end of the scope. Only the members that docs/compatibility.md lists are stable.
 */
export class KafkaCluster implements AsyncDisposable {
  static {
    checkMethods(KafkaCluster.prototype, clusterMethods, (cluster) => cluster.#parts.direct);
  }

  /** Waits for conditions, so that tests do not need to sleep. */
  readonly waitFor: WaitFor;
  readonly #parts: ClusterParts;
  readonly #handles: readonly BrokerHandle[];
  readonly #producer: RecordProducer;
  /**
   * The cluster description from the options and from the last reset. The seed records of new topics are encoded with the schemas in this
   * description.
   */
  #description: Description;
  #closing: Promise<void> | undefined;

  /** @internal */
  constructor(parts: ClusterParts) {
    this.#parts = parts;
    this.#description = parts.description;
    this.waitFor = new WaitFor(parts.direct, parts.clients);
    this.#producer = new RecordProducer(parts.direct, schemaAccessOf(parts.direct));
    const onNetworkChange = () => {
      for (const broker of parts.brokers) broker.updateLinks();
    };
    this.#handles = parts.brokers.map((broker) => new BrokerHandle(broker, parts.direct, onNetworkChange));
  }

  /** Bootstrap servers: the addresses of all brokers, separated by commas. */
  get bootstrap(): string {
    return this.brokers.join(',');
  }

  /** The bootstrap servers as an array, for kafkajs and similar clients. */
  get brokers(): string[] {
    return this.#handles.map(({ address }) => address);
  }

  /** The ports of the brokers, in the order of their ids. */
  get ports(): number[] {
    return this.#parts.brokers.map(({ address }) => address.port);
  }

  /** URL of the HTTP API on the first broker. All brokers serve it. */
  get httpUrl(): string {
    return `${this.#parts.security?.protocol.endsWith('SSL') ? 'https' : 'http'}://${this.brokers[0]}`;
  }

  /** The value for `schema.registry.url`: the URL of the schema registry on the first broker. All brokers serve it. */
  get schemaRegistryUrl(): string {
    return this.httpUrl;
  }

  /**
   * URL of the control port, on which tests in any language call the operations of this cluster. It also responds while all brokers are
   * stopped. See docs/any-language.md.
   */
  get controlUrl(): string {
    return this.#parts.control.url;
  }

  /** The topics that were declared in the cluster's options or in the last call of `reset`. @internal */
  get declaredTopics(): Description['topics'] {
    return this.#description.topics;
  }

  /** The topics that a reset would lose, because they were created or resized after the last one. @internal */
  get addedTopics(): Record<string, { partitions: number; config: Record<string, string> }> {
    const { topics, configs } = this.#parts.direct.image;
    const added = topics
      .all()
      .filter((topic) => !isSystemTopic(topic.name))
      .filter((topic) => !this.#description.topics.some((declared) => declared.name === topic.name && hasShapeOf(topic, declared)));
    return Object.fromEntries(
      added.map(({ name, partitions }) => [name, { partitions: partitions.length, config: Object.fromEntries(configs.of('topic', name)) }]),
    );
  }

  /** Maps the name of each topic to whether the topic has records. A partition without a leader may have some. @internal */
  get topicContents(): Record<string, boolean> {
    const { direct } = this.#parts;
    const topics = direct.image.topics.all().filter(({ name }) => !isSystemTopic(name));
    return Object.fromEntries(topics.map(({ name, partitions }) => [name, partitions.some((_, index) => !isEmpty(direct, name, index))]));
  }

  /** The users of the `security` option. */
  get users(): string[] {
    return this.#parts.security?.users ?? [];
  }

  /**
   * Returns the settings with which a client connects to this cluster: `new Kafka({ ...cluster.clientSettings('alice').kafkajs })`. They
   * contain the addresses of the brokers, the certificate to trust, and the login of the user.
   * @param user one of `security.users`. Omit it if the cluster has no users
   * @throws OptionError
   */
  clientSettings(user?: string, { mechanism = 'SCRAM-SHA-256' }: { readonly mechanism?: ClientMechanism } = {}): ClientSettings {
    const { security } = this.#parts;
    if (security !== undefined) return security.clientSettings(user, mechanism, this);
    if (user !== undefined)
      throw new OptionError('user', user, 'the cluster has no users', 'Add security: { users: { alice: "secret" } } to the options');
    return createClientSettings({ brokers: this.brokers, httpUrl: this.httpUrl, protocol: 'PLAINTEXT', ca: undefined });
  }

  /**
   * Replaces all ACLs, for example to test what happens when a client loses access. Resolves when all brokers use the new ones. {@link
   * reset} restores the ACLs of the `security` option.
   * @throws OptionError, KafkaError
   */
  async setAcls(acls: readonly AclOptions[]): Promise<void> {
    const { direct, security } = this.#parts;
    if (security === undefined) throw new OptionError('acls', acls, 'the cluster has no ACLs', 'Add security: { acls: [] } to the options');
    const wanted = security.readAcls(acls);
    // Add the new ACLs before removing the old ones, so that a client never loses access that both sets grant.
    await applySetUp(direct, { acls: wanted });
    await removeOtherAcls(direct, wanted);
    await untilSameMetadata(direct);
  }

  /** The brokers' wall clock, in milliseconds since 1970: see {@link advanceTime}. */
  now(): number {
    return this.#parts.clock.now();
  }

  /** @throws OptionError for an unknown id */
  broker(id: number): BrokerHandle {
    this.#parts.direct.checkBrokerId('broker', id);
    return this.#handles.find((handle) => handle.id === id)!;
  }

  /** Creates topics. Resolves when clients can use them on all brokers. @throws OptionError, KafkaError */
  async createTopics(topics: Topics): Promise<void> {
    const described = readOptions({ topics }, { subjects: this.#description.schemas.map(({ name }) => name) }).topics;
    const { direct, emptied } = this.#parts;
    // The last reset only emptied the topics that clients were using, and did not delete them. Let the test create these topics anyway, as
    // if they did not exist.
    const leftOver = described.filter(({ name }) => emptied.undeclared.delete(name) && direct.image.topics.byName(name) !== undefined);
    const reused = leftOver.filter((topic) => hasShapeOf(direct.image.topics.byName(topic.name)!, topic));
    const replaced = leftOver.filter((topic) => !reused.includes(topic));
    await Promise.all(reused.map((topic) => restoreConfigs(direct, topic)));
    await replaceTopics(
      direct,
      replaced.map(({ name }) => name),
      replaced,
    );
    await createTopics(
      direct,
      described.filter((topic) => !leftOver.includes(topic)),
    );
    const seeded = described.filter(({ records }) => records.length > 0);
    const schemas = this.#description.schemas.filter((subject) =>
      seeded.some(({ name }) => [`${name}-key`, `${name}-value`].includes(subject.name)),
    );
    if (seeded.length > 0) await applySetUp(direct, { topics: seeded, schemas }, { emptied: new Set(reused.map(({ name }) => name)) });
  }

  /** Deletes topics. Ignores topics that do not exist. @throws KafkaError */
  deleteTopics(...names: (string | readonly string[])[]): Promise<void> {
    return deleteTopics(this.#parts.direct, names.flat());
  }

  /**
   * Writes records, so that a test needs no Kafka producer. Each record is written exactly once, even if the leader changes or a response
   * is lost. When the promise resolves, all records are committed.
   * @returns the partition and offset of each record, in the order of `records`
   * @throws KafkaError REQUEST_TIMED_OUT if some records may or may not have been written; any other error if a partition rejected its
   * records
   */
  async produce(topic: string, records: ProduceRecord | readonly ProduceRecord[]): Promise<ProducedRecord[]> {
    const all = Array.isArray(records) ? records : [records as ProduceRecord];
    if (all.length === 0) return [];
    const placed = await this.#producer.place(topic, all);
    return this.#parts.direct.run?.produce(placed) ?? this.#producer.write(placed);
  }

  /** Registers a schema for the records of a topic, for a test in another process that encodes its own records. @internal */
  registerSchema(topic: string, subject: string, schema: SchemaRequest): Promise<{ id: number; version: number }> {
    return registerSchema(this.#parts.direct, topic, subject, schema);
  }

  /**
   * Reads records, so that a test needs no Kafka consumer. Does not join a group. With `n` or `until` it waits for records, otherwise it
   * returns the existing records.
   * @throws TimeoutError that lists the records found; KafkaError if the topic does not exist, and there is nothing to wait for
   */
  records(topic: string, options: RecordsOptions = {}): Promise<ReadRecord[]> {
    return this.waitFor.records(topic, options);
  }

  /**
   * Finds bugs in a service. Runs a test without faults, and then once for each fault that Apache Kafka may
   * cause. The test's own assertions decide whether a run passes. The cluster is reset between the runs. See docs/explore.md.
   * @returns the faults with which the test has passed
   * @throws ExploreError if a bug is found, or no fault can be judged. The error describes each bug step by step
   */
  async explore(test: (run: ExploreRun) => unknown, options: ExploreOptions = {}): Promise<Exploration> {
    // Add the topics that the test has already created to the description, so that they exist again after each run's reset.
    const description = await extendDescription(this.#description, { topics: this.addedTopics }, this.#handles.length);
    return this.createExplorer(options).explore(
      (run) => test(run),
      () => this.#resetTo(description),
    );
  }

  /** Creates the driver of `explore` for the command, or for a test that runs in another process. @internal */
  createExplorer(options: ExploreOptions, front?: Front): Explorer {
    return new Explorer({ ...this.#parts, producer: this.#producer }, options, front);
  }

  /**
   * Injects a fault: requests fail, are delayed, or get no response. A fault declared with `using` is removed at the end of the scope.
   * @throws OptionError
   */
  inject(fault: Fault): Injection {
    this.#parts.direct.checkBrokerId('broker', fault.broker);
    return this.#parts.faults.inject(fault);
  }

  /** The requests of clients since the start or the last {@link reset}. */
  requests(filter: RequestFilter = {}): RecordedRequest[] {
    this.#parts.direct.checkBrokerId('broker', filter.broker);
    return this.#parts.faults.recordedRequests(filter);
  }

  /** Makes a broker the leader of a partition. Resolves when every broker knows the new leader. @throws KafkaError, TimeoutError */
  moveLeader(topic: string, partition: number, broker: number): Promise<void> {
    const { state } = this.broker(broker);
    if (state !== 'running' && state !== 'starting')
      throw new KafkaError(
        'BROKER_NOT_AVAILABLE',
        `cannot make broker ${broker} the leader of ${topic}-${partition}: the broker is ${state}`,
      );
    return moveLeader(this.#parts.direct, this.waitFor, topic, partition, broker);
  }

  /**
   * Advances the brokers' wall clock and runs all maintenance that is due: retention, compaction, expiration of group offsets and
   * transactional ids, and transaction timeouts. Session timeouts and other waits use monotonic time and are not affected. Resolves when
   * the maintenance is done.
   */
  async advanceTime(ms: number): Promise<void> {
    const { clock, brokers, direct } = this.#parts;
    // Retention and compaction stop at the first transaction without a marker, so wait for the markers of ended transactions.
    await untilAllMarkersWritten(direct);
    // The brokers cannot encode a timestamp with a fraction.
    clock.wallClockOffsetMs += Math.round(ms);
    await Promise.all(brokers.map(({ broker, isReachable }) => (isReachable ? broker?.runMaintenance() : undefined)));
    await untilAllMarkersWritten(direct);
  }

  /**
   * Resets the cluster between two tests. Restarts stopped brokers, removes injected faults and the stored requests of clients, and sets
   * the clock to the host's time. Deletes groups, aborts open transactions and removes dynamic configs and client quotas. Restores the
   * users and ACLs of the options. Only the topics and schemas of the options remain. The topics contain only their seed records, and the
   * schemas keep their ids.
   * Running applications keep working. Their groups and members stay. The topics that they use are emptied, but keep their topic ids and
   * their offsets.
   * @param options.topics additional topics, which exist until the next reset. They replace initial topics with the same names
   * @param options.schemas additional schemas, which exist until the next reset. They replace initial subjects with the same names
   * @param options.keepSchemas true to keep all schemas, for a running application whose serializers have cached their ids
   */
  async reset(options: { readonly topics?: Topics; readonly schemas?: Schemas; readonly keepSchemas?: boolean } = {}): Promise<void> {
    const { keepSchemas, ...additions } = options;
    await this.#resetTo(await extendDescription(this.#parts.description, additions, this.#handles.length), keepSchemas);
  }

  async #resetTo(description: Description, keepSchemas = false): Promise<void> {
    const { brokers, clock, direct, faults, borrowedDirectory } = this.#parts;
    if (borrowedDirectory !== undefined)
      throw new OptionError(
        'directory',
        borrowedDirectory,
        'a reset would delete the data of `up` or `broker`',
        'Use a new directory, or no resets',
      );
    this.#description = description;
    faults.clear();
    forgetPendingWaits(clock);
    const wasAhead = clock.wallClockOffsetMs !== 0;
    clock.wallClockOffsetMs = 0;
    for (const broker of brokers) broker.isolate('none');
    await restoreBrokers(direct, brokers);
    await resetState(this.#parts, description, { keepSchemas });
    // If the clock had been advanced, remove the emptied segments now. Their timestamps are in the future, which would delay the deletion
    // of new records by retention.
    if (wasAhead) await Promise.all(brokers.map(({ broker }) => broker?.runMaintenance()));
  }

  /**
   * Returns a short report that helps to explain a failed test. It lists unfinished waits, the records per topic, the groups with their
   * members and positions, and the errors that clients got since the last reset. `useCluster` adds the report to each test failure.
   */
  report(): Promise<string> {
    return reportState(this.#parts.direct, this.#parts.brokers, this.#parts.clients);
  }

  /**
   * Writes the data of all brokers to a directory, for {@link ClusterOptions.fromSnapshot}. Replaces an existing snapshot.
   * @throws OptionError if the directory contains other files; DiskError
   */
  async snapshot(directory: string): Promise<void> {
    const { brokers, clock, data, addresses } = this.#parts;
    await Promise.all(brokers.map(({ broker }) => broker?.checkpoint()));
    const manifest = { brokers: brokers.map(({ id }) => ({ id, addresses: addresses(id) })), aheadMs: clock.wallClockOffsetMs };
    writeSnapshot(directory, manifest, data);
  }

  /** Allows the process to exit while the cluster is running. Connected clients still keep the process alive. */
  unref(): this {
    this.#parts.processKeepAlive.unref();
    return this;
  }

  /** Keeps the process alive while the cluster is running. This is the default; see {@link unref}. */
  ref(): this {
    this.#parts.processKeepAlive.ref();
    return this;
  }

  /**
   * Stops all brokers. The shutdown is clean if their data is on disk. Afterwards, all other methods fail, including calls that are still
   * waiting.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { processKeepAlive: anchor, brokers, isPersistent, temporaryDirectory } = this.#parts;
    this.#parts.direct.state = 'closed';
    this.#parts.faults.clear();
    anchor.ref();
    try {
      await this.#parts.control.close();
      for (const broker of brokers) broker.heal();
      if (isPersistent) await Promise.allSettled(brokers.map((broker) => broker.stop()));
      await Promise.all(brokers.map((broker) => broker.kill()));
      temporaryDirectory?.remove();
    } finally {
      this.#parts.clock.close();
      anchor.close();
    }
  }
}
