import { loadStoredImage, type MetadataImage } from '#metadata';
import { ignoreError, resultWithin } from '#platform';
import { batchesIn, buildEndTransactionMarker, decodeMessageAt, minOffset } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { transactionLogKey, transactionLogValue } from '#protocol/stored/transactions.ts';
import { awaitLater } from '#util';
import { type Bucket, batchesBelow, returnDamage } from './bucket.ts';
import { type Catalog, extentIndexOf, nextExtents } from './catalog.ts';
import { BucketError, DamagedBackupError } from './errors.ts';
import type { Entry, Extent, LogRange, PointReference } from './format.ts';
import { bytesOf } from './merging.ts';
import { decodeSnapshot, metadataPartition } from './metadata-log.ts';
import { expiringName } from './names.ts';
import { OpenTransactions } from './open-transactions.ts';

/**
 * Duration of the lease that a restore holds. During the lease, the cluster that owns the prefix deletes no objects. If the restore is
 * killed, deletions resume after at most this time.
 */
const leaseMs = 30 * 60_000;
const leaseTimeoutMs = 5000;
/** Limits the memory of one running read of a partition. */
const readBytes = 4 * 1024 * 1024;
const readsAhead = 3;
const prepareCommitStatus = 2;
const maxProducerEpoch = 0x7fff;

/** Selects a restore point. Default: the latest one. */
export interface PointChoice {
  /** The latest point at or before this wall-clock time. */
  readonly atMs?: number | undefined;
  /** Selects the latest restore point at or before the entry with this sequence number. */
  readonly sequence?: number | undefined;
  /** Also accept a cut that lacks the newest records of some partitions, and can therefore be inconsistent. */
  readonly acceptsIncomplete?: boolean | undefined;
}

/** A partition in a restore point. Partitions that have never had records are not listed. */
export interface RestoredPartition extends LogRange {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  /** Approximate number of bytes that {@link RestorePoint.read} returns. */
  readonly bytes: number;
}

/** The last state of a transactional id in a restore point. */
export interface RestoredTransaction {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly timeoutMs: number;
  /** Whether the coordinator had decided to commit the transaction, but had not written all of its markers. */
  readonly isCommitting: boolean;
}

/**
 * A restore point needs records that are missing or damaged. {@link RestoreSource.findPointBefore} finds an earlier point that does not
 * need them.
 */
export class DamagedPointError extends DamagedBackupError {
  readonly sequence: number;
  readonly logId: number;
  /** The records below this offset are intact. */
  readonly offset: bigint;
  /** The topic of the damaged log. Undefined if the log contains the metadata, or is missing from the catalog. */
  readonly topic: string | undefined;

  constructor(message: string, at: { sequence: number; logId: number; offset: bigint; topic?: string | undefined }) {
    super(message);
    this.sequence = at.sequence;
    this.logId = at.logId;
    this.offset = at.offset;
    this.topic = at.topic;
  }
}

/** Finds and reads restore points. Writes only its lease to the bucket. The methods throw ObjectStoreError and BucketError. */
export class RestoreSource {
  readonly bucket: Bucket;
  /** Describes the damaged entries that a search for a point has skipped. */
  readonly skipped: string[] = [];
  #catalog: Catalog;
  #lease: Lease | undefined;

  /**
   * Loads the catalog of a bucket.
   * @param options.takesLease whether to take a lease. A lease stops the bucket's owner from deleting objects until {@link close}. Without
   * one, a read fails if its restore point expires meanwhile. No lease can be taken on a read-only bucket
   * @throws ObjectStoreError, BucketError
   */
  static async open(bucket: Bucket, { takesLease }: { readonly takesLease: boolean }): Promise<RestoreSource> {
    const lease = takesLease && (await bucket.findHead()) > 0 ? await takeLease(bucket) : undefined;
    try {
      return new RestoreSource(bucket, await bucket.loadCatalog(), lease);
    } catch (error) {
      await releaseLease(bucket, lease);
      throw error;
    }
  }

  /** Creates a source from a catalog that the caller has loaded. The source takes no lease. */
  static of(bucket: Bucket, catalog: Catalog): RestoreSource {
    return new RestoreSource(bucket, catalog, undefined);
  }

  private constructor(bucket: Bucket, catalog: Catalog, lease: Lease | undefined) {
    this.bucket = bucket;
    this.#catalog = catalog;
    this.#lease = lease;
  }

  get catalog(): Catalog {
    return this.#catalog;
  }

  /** The oldest and the latest restore point; undefined if there is none. */
  get range(): { readonly oldest: PointReference; readonly latest: PointReference } | undefined {
    const latest = this.#catalog.head?.latestPoint;
    return latest === undefined || latest.sequence === 0 ? undefined : { oldest: this.#catalog.marks[0] ?? latest, latest };
  }

  /** @throws BucketError if there is no such restore point. The message describes the available restore points */
  async findPoint({ atMs = Number.POSITIVE_INFINITY, sequence = Number.POSITIVE_INFINITY, acceptsIncomplete }: PointChoice = {}) {
    const last = Math.min(sequence, this.#catalog.sequence);
    const entry = await this.#search(last, acceptsIncomplete === true, ({ timeMs }) => timeMs <= atMs);
    if (entry !== undefined) return new RestorePoint(entry, this);
    const { range } = this;
    const { location } = this.bucket.store;
    const [damage] = [...this.#catalog.damage, ...this.skipped];
    if (range === undefined) throw new BucketError(`${location} has no restore point${damage === undefined ? '' : `: ${damage}`}`);
    const [from, to] = [range.oldest, range.latest].map(({ timeMs }) => new Date(timeMs).toISOString());
    throw new BucketError(
      `${location} has no such restore point${damage === undefined ? '' : `: ${damage}`}. Its points are from ${from} to ${to}`,
    );
  }

  /** The latest point, even if it is incomplete; undefined if there is none. */
  async findNewestCut(): Promise<RestorePoint | undefined> {
    const entry = await this.#search(this.#catalog.sequence, true, () => true);
    return entry && new RestorePoint(entry, this);
  }

  /** Finds the latest restore point that is older than the damaged point and does not need the damaged records. */
  async findPointBefore({ sequence, logId, offset }: DamagedPointError): Promise<RestorePoint | undefined> {
    const isEarlier = ({ ranges }: Entry) => ranges.every((range) => range.logId !== logId || range.endOffset <= offset);
    const entry = await this.#search(sequence - 1, false, isEarlier);
    return entry && new RestorePoint(entry, this);
  }

  /** Reads extents of a log from `offset` on. Handles extents that a running cluster has merged since the catalog was read. */
  async readFrom(sequence: number, logId: number, offset: bigint, endOffset: bigint): Promise<{ parts: Buffer[]; endOffset: bigint }> {
    await this.renewLease();
    for (;;) {
      const catalog = this.#catalog;
      const log = catalog.log(logId);
      const extents = log === undefined ? [] : nextExtents(log, offset, endOffset, readBytes);
      const results = await this.bucket.readExtents(extents);
      const intact = results.findIndex((result) => result instanceof DamagedBackupError);
      const count = intact < 0 ? results.length : intact;
      if (count > 0) return { parts: results.slice(0, count) as Buffer[], endOffset: extents[count - 1]!.endOffset };
      const current = await this.bucket.loadCatalog();
      const isNewer = current.sequence > catalog.sequence;
      if (isNewer && current.head!.oldestSequence > sequence) throw new BucketError('the restore point has expired. Choose a later one');
      const moved = isNewer ? current.log(logId) : undefined;
      const [extent] = moved === undefined ? [] : nextExtents(moved, offset, endOffset, readBytes);
      if (extent !== undefined && extent.object !== extents[0]?.object) {
        this.#catalog = current;
        continue;
      }
      const reason = (results[0] as DamagedBackupError | undefined)?.message ?? catalog.damage[0] ?? 'the catalog lacks them';
      const name = log === undefined ? 'a partition' : `${log.topic}-${log.partition}`;
      const topic = log?.topicId === metadataPartition.topicId ? undefined : log?.topic;
      const at = { sequence, logId, offset: extents[0]?.baseOffset ?? offset, topic };
      throw new DamagedPointError(`cannot read the records of ${name} from offset ${offset} on: ${reason}`, at);
    }
  }

  /** Reads the catalog again, with the entries that a running cluster has added. */
  async reloadCatalog(): Promise<void> {
    this.#catalog = await this.bucket.loadCatalog();
  }

  async close(): Promise<void> {
    const lease = this.#lease;
    this.#lease = undefined;
    await releaseLease(this.bucket, lease);
  }

  /**
   * Finds the latest restore point that meets a condition, up to the entry `last`. Uses binary search, so the condition must also hold for
   * all points before a matching point.
   */
  async #search(last: number, acceptsIncomplete: boolean, holds: (point: Entry) => boolean): Promise<Entry | undefined> {
    let found: Entry | undefined;
    let low = Math.max(1, this.#catalog.head?.oldestSequence ?? 0);
    for (let high = last, probe = last; low <= high; probe = Math.floor((low + high) / 2)) {
      const point = await this.#readPointAtOrBefore(probe, low, acceptsIncomplete);
      if (point !== undefined && !holds(point)) high = point.sequence - 1;
      else [found, low] = [point ?? found, probe + 1];
    }
    return found;
  }

  async #readPointAtOrBefore(sequence: number, lowest: number, acceptsIncomplete: boolean): Promise<Entry | undefined> {
    for (let next = sequence; next >= lowest;) {
      const entry = await this.bucket.readEntry(next).catch(returnDamage);
      if (entry instanceof DamagedBackupError) {
        if (!this.skipped.includes(entry.message)) this.skipped.push(entry.message);
        next--;
      } else if (entry.hasCut && (acceptsIncomplete || entry.problems.length === 0)) return entry;
      else next = acceptsIncomplete ? next - 1 : entry.latestPoint.sequence;
    }
    return undefined;
  }

  /** Renews the lease if that is due. Call this regularly if you read from the bucket directly, instead of through this class. */
  async renewLease(): Promise<void> {
    const old = this.#lease;
    if (old === undefined || this.bucket.clock.now() < old.renewAtMs) return;
    old.renewAtMs = Number.POSITIVE_INFINITY;
    this.#lease = await takeLease(this.bucket);
    await releaseLease(this.bucket, old);
  }
}

/** The state of a cluster at one instant. Reads throw {@link DamagedPointError}. */
export class RestorePoint {
  readonly sequence: number;
  readonly timeMs: number;
  readonly clusterId: string;
  /** Why the point may be inconsistent. Empty unless {@link PointChoice.acceptsIncomplete} was set. */
  readonly problems: readonly string[];
  /** Whether the cluster shut down cleanly at this restore point. If so, it has acknowledged no later record. */
  readonly isFinal: boolean;
  /** Whether the clients of the cluster needed TLS, a login or ACLs. */
  readonly isSecure: boolean;
  /** The retention and cleanup configs that the brokers had set for all topics. */
  readonly topicDefaults: ReadonlyMap<string, string>;
  /** `offsets.retention.minutes` of the cluster; 0 if it is unknown. */
  readonly offsetsRetentionMinutes: number;
  readonly #ranges: readonly LogRange[];
  readonly #source: RestoreSource;
  #transactions: Promise<RestoredTransaction[]> | undefined;

  constructor(entry: Entry, source: RestoreSource) {
    const { sequence, timeMs, writer, problems, ranges, isReleased, isSecure, topicDefaults, offsetsRetentionMinutes } = entry;
    this.sequence = sequence;
    this.timeMs = timeMs;
    this.clusterId = writer.clusterId;
    this.problems = problems;
    this.isFinal = isReleased;
    this.isSecure = isSecure;
    this.topicDefaults = new Map(topicDefaults.map(({ name, value }) => [name, value]));
    this.offsetsRetentionMinutes = offsetsRetentionMinutes;
    this.#ranges = ranges;
    this.#source = source;
  }

  /** Lists the partitions in this restore point, including those of internal topics. */
  partitions(): RestoredPartition[] {
    return this.#allLogs().filter(({ topicId }) => topicId !== metadataPartition.topicId);
  }

  /** Reads the metadata. Returns the records of its snapshot, and the image that is built from these records. */
  async readMetadata(): Promise<{ readonly records: MetadataRecord[]; readonly image: MetadataImage }> {
    const log = this.#allLogs().find(({ topicId }) => topicId === metadataPartition.topicId)!;
    const records = (await Array.fromAsync(this.readStored(log))).flatMap((batches) => [...decodeSnapshot(batches)]);
    return { records, image: loadStoredImage(records) };
  }

  readTransactions(): Promise<RestoredTransaction[]> {
    return (this.#transactions ??= this.#readTransactions());
  }

  /**
   * Reads the batches of a partition with their offsets and leader epochs, and adds markers that end its open transactions. A transaction
   * is committed if its coordinator had decided to commit it, and is aborted otherwise. The markers get the offsets from `endOffset` on.
   * The first batch can start below `startOffset`. After compaction, offsets can be missing anywhere, even at the end.
   */
  async *read(partition: RestoredPartition): AsyncGenerator<Buffer> {
    const transactions = new OpenTransactions();
    let leaderEpoch = 0;
    for await (const records of this.readStored(partition)) {
      for (const batch of batchesIn(records)) {
        transactions.apply(batch);
        leaderEpoch = batch.partitionLeaderEpoch;
      }
      yield records;
    }
    const open = transactions.list();
    if (open.length === 0) return;
    const committing = new Set(
      (await this.readTransactions()).filter(({ isCommitting }) => isCommitting).map(({ producerId }) => producerId),
    );
    const markers = open.map(({ producerId, producerEpoch }, index) =>
      buildEndTransactionMarker({
        type: committing.has(producerId) ? 'COMMIT' : 'ABORT',
        coordinatorEpoch: 0,
        producerId,
        producerEpoch: Math.min(producerEpoch + 1, maxProducerEpoch),
        timestamp: Math.floor(this.timeMs),
        baseOffset: partition.endOffset + BigInt(index),
        leaderEpoch,
      }),
    );
    yield Buffer.concat(markers);
  }

  /** Reads the batches of a partition unchanged, as the cluster had them. Prefetches with several parallel requests. */
  async *readStored({ logId, startOffset, endOffset }: LogRange): AsyncGenerator<Buffer> {
    const source = this.#source;
    const read = (from: bigint) => awaitLater(source.readFrom(this.sequence, logId, from, endOffset));
    const ahead = new Map<bigint, ReturnType<typeof read>>();
    for (let offset = startOffset; offset < endOffset;) {
      const log = source.catalog.log(logId);
      for (let from: bigint | undefined = offset, count = 0; from !== undefined && from < endOffset && count < readsAhead; count++) {
        if (!ahead.has(from)) ahead.set(from, read(from));
        from = log && nextExtents(log, from, endOffset, readBytes).at(-1)?.endOffset;
      }
      const result = await ahead.get(offset)!;
      const records = batchesBelow(
        dropBatchesBelow(result.parts.length === 1 ? result.parts[0]! : Buffer.concat(result.parts), offset),
        endOffset,
      );
      offset = result.endOffset;
      for (const from of ahead.keys()) if (from < offset) ahead.delete(from);
      if (records.length > 0) yield records;
    }
  }

  /**
   * Lists the newest timestamp and the size of consecutive parts of a partition. The parts are its extents.
   * @param splitsFirst whether to read the first extent, and list its batches instead. Damage is left for {@link read} to report
   */
  async readTimeline(
    partition: RestoredPartition,
    splitsFirst: (first: Extent) => boolean,
  ): Promise<{ readonly maxTimestamp: bigint; readonly bytes: number }[]> {
    const log = this.#source.catalog.log(partition.logId);
    const [first, ...later] =
      log === undefined ? [] : nextExtents(log, partition.startOffset, partition.endOffset, Number.POSITIVE_INFINITY);
    if (first === undefined) return [];
    if (!splitsFirst(first)) return [first, ...later];
    const endOffset = minOffset(first.endOffset, partition.endOffset);
    const parts = await Array.fromAsync(this.readStored({ ...partition, endOffset })).catch(returnDamage);
    if (parts instanceof DamagedBackupError) return [first, ...later];
    const batches = parts.flatMap((records) => [...batchesIn(records)]);
    return [...batches.map(({ maxTimestamp, sizeInBytes: bytes }) => ({ maxTimestamp, bytes })), ...later];
  }

  #allLogs(): RestoredPartition[] {
    const { catalog } = this.#source;
    return this.#ranges.map((range) => {
      const log = catalog.log(range.logId);
      if (log === undefined) {
        const at = { sequence: this.sequence, logId: range.logId, offset: -1n };
        throw new DamagedPointError(`the catalog lacks a partition: ${catalog.damage[0] ?? 'the restore point has expired'}`, at);
      }
      const extents = log.extents.slice(extentIndexOf(log, range.startOffset), extentIndexOf(log, range.endOffset - 1n) + 1);
      return { ...range, topicId: log.topicId, topic: log.topic, partition: log.partition, bytes: bytesOf(extents) };
    });
  }

  async #readTransactions(): Promise<RestoredTransaction[]> {
    const byId = new Map<string, RestoredTransaction>();
    for (const partition of this.partitions().filter(({ topic }) => topic === '__transaction_state'))
      for await (const records of this.readStored(partition))
        for (const batch of batchesIn(records))
          for (const { key, value } of batch.records()) {
            if (key === null || key.readInt16BE(0) !== 0) continue;
            const { transactionalId } = decodeMessageAt(transactionLogKey, 0, key, 2).value;
            if (value === null) {
              byId.delete(transactionalId);
              continue;
            }
            const state = decodeMessageAt(transactionLogValue, value.readInt16BE(0), value, 2).value;
            const isCommitting = state.transactionStatus === prepareCommitStatus;
            byId.set(transactionalId, {
              transactionalId,
              producerId: state.producerId,
              timeoutMs: state.transactionTimeoutMs,
              isCommitting,
            });
          }
    return [...byId.values()];
  }
}

function dropBatchesBelow(records: Buffer, offset: bigint): Buffer {
  return records.subarray(batchesBelow(records, offset).length);
}

interface Lease {
  readonly name: string;
  renewAtMs: number;
}

/** Writes a lease object. @returns undefined if the write fails or times out, because a restore must work with a read-only bucket */
async function takeLease({ store, clock, random }: Bucket): Promise<Lease | undefined> {
  const name = expiringName('leases', clock.now() + leaseMs, random.bytes(8));
  const written = store.put(name, [Buffer.from('A restore is running.\n')]);
  const lease = written.then(() => ({ name, renewAtMs: clock.now() + leaseMs / 3 }), ignoreError);
  return resultWithin(clock, leaseTimeoutMs, lease);
}

async function releaseLease({ store }: Bucket, lease: Lease | undefined): Promise<void> {
  if (lease !== undefined) await store.delete(lease.name).catch(ignoreError);
}
