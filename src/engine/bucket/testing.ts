/** Test utilities: a real uploader and a bucket in memory, for a cluster that is only a list of batches for each partition. */
import { applyRecords, emptyImage, type MetadataImage } from '#metadata';
import { createUuid, removeTopicRecord, topicRecords } from '#metadata/testing.ts';
import { type Clock, silentLogger } from '#platform';
import { batchesIn, buildEndTransactionMarker, buildRecordBatch, RecordBatch, type RecordBatchInput } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { SimulatedObjectServer, SimulatedWorld } from '#simulated';
import { Bucket } from './bucket.ts';
import { type BucketLimits, defaultBucketLimits } from './limits.ts';
import { numberedName } from './names.ts';
import { type PointChoice, type RestorePoint, RestoreSource } from './restore-source.ts';
import type { BackupSource, Cut, FetchedRecords, FetchPosition, MetadataBatch, Ownership, RemoteEnd, UploadedRange } from './source.ts';
import { Uploader, type UploaderSettings } from './uploader.ts';

interface TestPartition {
  batches: RecordBatch[];
  startOffset: bigint;
  endOffset: bigint;
  leaderEpoch: number;
  /** Undefined unless the partition is compacted. */
  purgedOffset?: bigint;
  /** The end of the records that only the bucket has. */
  remote?: RemoteEnd;
}

/** The cluster of an uploader. */
export class TestCluster implements BackupSource {
  clusterId: string;
  controllerEpoch = 1;
  /** The last announcement of the uploader. */
  uploaded: readonly UploadedRange[] = [];
  /** Why cuts are no restore points. */
  problems: string[] = [];
  metadataLog: MetadataBatch[] = [];
  /** Whether all brokers are stopping. */
  isStopping = false;
  stored: Ownership | undefined;
  onFetch: ((positions: readonly FetchPosition[]) => void) | undefined;
  readonly #clock: Clock;
  #image = emptyImage;
  #partitions = new Map<string, TestPartition[]>();

  constructor(clock: Clock, clusterId = 'original') {
    this.#clock = clock;
    this.clusterId = clusterId;
    this.createTopic('orders');
  }

  /** A cluster that starts from a copy of the data directories. */
  copy(): TestCluster {
    const copy = new TestCluster(this.#clock, this.clusterId);
    copy.controllerEpoch = this.controllerEpoch;
    copy.metadataLog = [...this.metadataLog];
    copy.stored = this.stored;
    copy.#image = this.#image;
    copy.#partitions = new Map(
      Array.from(this.#partitions, ([id, all]) => [id, all.map((each) => ({ ...each, batches: [...each.batches] }))]),
    );
    return copy;
  }

  /** Elects a controller, which changes the metadata. */
  restart(): void {
    this.controllerEpoch++;
    this.changeMetadata([]);
  }

  changeMetadata(records: readonly MetadataRecord[]): void {
    const position = { offset: this.#image.offset + 1n, leaderEpoch: this.controllerEpoch, timestamp: this.#clock.now() };
    this.#image = applyRecords(records, position, this.#image);
    this.metadataLog.push({ baseOffset: position.offset, leaderEpoch: position.leaderEpoch, appendTimestamp: position.timestamp });
  }

  createTopic(name: string, count = 1): void {
    const topicId = createUuid(100 + this.#partitions.size);
    const partitions = Array.from({ length: count }, () => ({ batches: [], startOffset: 0n, endOffset: 0n, leaderEpoch: 0 }));
    this.#partitions.set(topicId, partitions);
    this.changeMetadata(topicRecords(name, topicId, Array(count).fill(1)));
  }

  deleteTopic(name: string): void {
    this.changeMetadata([removeTopicRecord(this.#image.topics.byName(name)!.id)]);
  }

  partition(topic = 'orders', index = 0): TestPartition {
    return this.#partitions.get(this.#image.topics.byName(topic)!.id)![index]!;
  }

  /** Appends one batch. A string is the value of its only record. */
  append(batch: string | RecordBatchInput, partition = this.partition()): void {
    const input = typeof batch === 'string' ? { records: [{ value: batch }] } : batch;
    const built = new RecordBatch(buildRecordBatch({ ...input, baseOffset: partition.endOffset, leaderEpoch: partition.leaderEpoch }));
    partition.batches.push(built);
    partition.endOffset = built.lastOffset + 1n;
  }

  /** Appends a transaction marker to `orders`. */
  endTransaction(type: 'COMMIT' | 'ABORT', producer: { producerId: bigint; producerEpoch: number }): void {
    const marker = new RecordBatch(buildEndTransactionMarker({ type, coordinatorEpoch: 0, ...producer, timestamp: 0 }));
    const records = Array.from(marker.records(), ({ key, value }) => ({ key, value }));
    this.append({ records, ...producer, isControl: true, isTransactional: true });
  }

  /** Elects a leader of `orders` whose log ends at an offset. */
  electUncleanly(endOffset: bigint): void {
    const partition = this.partition();
    partition.batches = partition.batches.filter(({ baseOffset }) => baseOffset < endOffset);
    partition.endOffset = endOffset;
    partition.leaderEpoch++;
  }

  /** Deletes the local records of `orders` below an offset. */
  tier(endOffset: bigint): void {
    const partition = this.partition();
    partition.remote = { endOffset, lastEpoch: partition.leaderEpoch };
    partition.batches = partition.batches.filter(({ baseOffset }) => baseOffset >= endOffset);
  }

  image(): MetadataImage {
    return this.#image;
  }

  async findMetadataBatch(offset: bigint): Promise<MetadataBatch | undefined> {
    return this.metadataLog.find(({ baseOffset }) => baseOffset >= offset);
  }

  ownership(): Ownership | undefined {
    return this.stored;
  }

  readonly saveOwnership = async (ownership: Ownership) => {
    this.stored = ownership;
  };

  async announce(uploaded: readonly UploadedRange[]): Promise<void> {
    this.uploaded = uploaded;
  }

  async takeCut(): Promise<Cut> {
    const partitions = this.#image.topics.all().flatMap(({ id: topicId, name: topic }) =>
      this.#partitions.get(topicId)!.map(({ batches, startOffset, endOffset, leaderEpoch, purgedOffset, remote }, partition) => ({
        ...{ topicId, topic, partition, leaderId: 1, startOffset, endOffset },
        lastEpoch: batches.at(-1)?.partitionLeaderEpoch ?? -1,
        compactedBytes: purgedOffset === undefined ? undefined : batches.reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0),
        purge: purgedOffset ? { endOffset: purgedOffset, leaderEpoch } : undefined,
        tiering: remote && { partitionEpoch: 0, remote },
      })),
    );
    return {
      timeMs: this.#clock.now(),
      image: this.#image,
      partitions,
      problems: this.problems,
      isServing: !this.isStopping,
      isFinal: this.isStopping,
    };
  }

  async fetch(_leaderId: number, positions: readonly FetchPosition[], maxBytes: number): Promise<FetchedRecords[]> {
    this.onFetch?.(positions);
    return positions.map(({ topicId, partition, fetchOffset }) => {
      const { batches, startOffset: logStartOffset, endOffset: highWatermark } = this.#partitions.get(topicId)![partition]!;
      let bytes = 0;
      const fitting = batches
        .filter(({ lastOffset }) => lastOffset >= fetchOffset)
        .filter(({ sizeInBytes }, index) => (bytes += sizeInBytes) <= maxBytes || index === 0);
      const errorCode = fetchOffset < logStartOffset || fetchOffset > highWatermark ? 'OFFSET_OUT_OF_RANGE' : 'NONE';
      const records = Buffer.concat(errorCode === 'NONE' ? fitting.map(({ buffer }) => buffer) : []);
      return { topicId, partition, errorCode, records, logStartOffset, highWatermark, divergingEpoch: undefined };
    });
  }
}

/** A cluster with the topic `orders`, and its bucket. An uploader creates a restore point every second. */
export class TestBackup {
  readonly world = new SimulatedWorld({ seed: 1 });
  readonly server = new SimulatedObjectServer(this.world, { meanDelayMs: 0.1 });
  readonly objects = this.server.store.objects;
  readonly host = this.world.node('broker');
  readonly cluster = new TestCluster(this.host.platform.clock);
  readonly settings: { -readonly [Name in keyof UploaderSettings]: UploaderSettings[Name] };
  /** The warnings and errors of all uploaders. */
  readonly logLines: string[] = [];
  /** The bucket of a reader. */
  readonly bucket: Bucket;
  uploader: Uploader;
  readonly #limits: BucketLimits;
  readonly #key: Buffer | undefined;

  constructor({ key, retentionMs = 3_600_000, ...limits }: Partial<BucketLimits> & { key?: Buffer; retentionMs?: number } = {}) {
    this.settings = {
      intervalMs: 1000,
      idleIntervalMs: 10_000,
      retentionMs,
      takeOver: '',
      topicDefaults: [],
      isSecure: false,
      offsetsRetentionMinutes: 0,
    };
    this.#limits = { ...defaultBucketLimits, ...limits };
    this.#key = key;
    this.bucket = new Bucket({ store: this.server.store, key }, this.world.node('reader').platform);
    this.uploader = this.start(this.cluster);
  }

  /** Wall-clock time, without the jumps of {@link host}. */
  get nowMs(): number {
    return this.bucket.clock.now();
  }

  /** Starts another uploader on the same bucket. */
  start(source: TestCluster, settings: Partial<UploaderSettings> = {}): Uploader {
    const { platform } = this.host;
    const addLine = (_: object, message: string) => void this.logLines.push(message);
    const uploader = new Uploader({
      bucket: new Bucket({ store: this.server.connect('broker'), key: this.#key }, platform),
      source,
      log: { ...silentLogger, warn: addLine, error: addLine },
      limits: this.#limits,
      settings: () => ({ ...this.settings, ...settings }),
      retentionNow: () => Math.min(platform.clock.now(), this.nowMs),
      isTiered: ({ topic, partition }) =>
        source.image().topics.byName(topic) !== undefined && source.partition(topic, partition).remote !== undefined,
    });
    void uploader.run();
    return uploader;
  }

  /** Replaces the uploader with that of a new controller. */
  restart(): void {
    this.uploader.close();
    this.cluster.restart();
    this.uploader = this.start(this.cluster);
  }

  async runForMs(forMs: number): Promise<void> {
    await this.world.run({ forMs });
  }

  /** Appends each value to `orders`, uploads it, and waits until just before the next upload. */
  async write(values: Iterable<string>): Promise<void> {
    for (const value of values) {
      this.cluster.append(value);
      await this.world.finish(this.uploader.uploadNow());
      await this.runForMs(900);
    }
  }

  open({ takesLease = false } = {}): Promise<RestoreSource> {
    return this.world.finish(RestoreSource.open(this.bucket, { takesLease }));
  }

  async findPoint(choice?: PointChoice): Promise<RestorePoint> {
    return this.world.finish((await this.open()).findPoint(choice));
  }

  /** The batches of a topic in a restore point. */
  async readBatches(choice?: PointChoice | RestorePoint, topic = 'orders'): Promise<RecordBatch[]> {
    const point = choice !== undefined && 'read' in choice ? choice : await this.findPoint(choice);
    const read = async () => {
      const batches: RecordBatch[] = [];
      for (const partition of point.partitions().filter((each) => each.topic === topic))
        for await (const records of point.read(partition)) batches.push(...batchesIn(records));
      return batches;
    };
    return this.world.finish(read());
  }

  /** The values of a topic in a restore point, joined. */
  async read(choice?: PointChoice | RestorePoint, topic = 'orders'): Promise<string> {
    const batches = await this.readBatches(choice, topic);
    return batches.flatMap((batch) => Array.from(batch.records(), ({ value }) => String(value ?? '-'))).join('');
  }

  /** The names of the objects in a folder, in ascending order. */
  list(folder: string): string[] {
    return [...this.objects.keys()].filter((name) => name.startsWith(`${folder}/`)).sort();
  }

  /** Deletes an object, or flips a bit in every eighth byte. @param object a name, or the sequence number of an entry */
  damage(object: string | number, how: 'missing' | 'damaged'): string {
    const name = typeof object === 'string' ? object : numberedName('entries', object);
    const bytes = this.objects.get(name)!;
    if (how === 'missing') this.objects.delete(name);
    else for (let at = 0; at < bytes.length; at += 8) bytes[at]! ^= 1;
    return name;
  }
}
