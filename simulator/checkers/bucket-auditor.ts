import { Bucket, type Catalog, partitionKey, RestoreSource } from '#bucket';
import { folders, numberOf, sequenceOfNumbered } from '#bucket/names.ts';
import { type Clock, type Platform, Scheduler } from '#platform';
import type { SimulatedObjectServer } from '#simulated';
import type { PartitionLog } from '#storage/log/partition-log.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { RestorePointChecker } from './restore-points.ts';

export interface BucketAuditorOptions {
  readonly cluster: SimulatedCluster;
  readonly server: SimulatedObjectServer;
  readonly key: Buffer | undefined;
  readonly platform: Platform;
  readonly points: RestorePointChecker;
  /** The highest offset in a DeleteRecords request for a partition. */
  deletedBefore(partitionKey: string): bigint;
  note(what: string): void;
  count(what: string): void;
}

/**
 * Reads the bucket at the moment that an entry is written, without taking virtual time. It checks the new restore point and the oldest one.
 * A violation fails the run as an unhandled rejection.
 */
export class BucketAuditor {
  /** The catalog after the newest entry. */
  catalog: Catalog | undefined;
  readonly #options: BucketAuditorOptions;
  readonly #bucket: Bucket;
  /** The highest offset that the bucket has ever had of each partition. */
  readonly #uploadedEnds = new Map<string, bigint>();

  constructor(options: BucketAuditorOptions) {
    const { server, key, platform } = options;
    this.#options = options;
    this.#bucket = new Bucket({ store: server.store, key }, { clock: withoutPauses(platform.clock), random: platform.random });
    server.onEvent = (what) => options.count(`bucket: ${what}`);
    server.onWritten = (name, previous) => void this.#handleWrite(name, previous);
  }

  /** The highest offset that the bucket has ever had of a partition. */
  uploadedEndOf(log: { readonly topicId: string; readonly partition: number }): bigint {
    return this.#uploadedEnds.get(partitionKey(log)) ?? 0n;
  }

  /** Reads all restore points that have not expired again. */
  async checkRetainedPoints(): Promise<void> {
    const source = await this.#open();
    for (const sequence of this.#options.points.sequences)
      if (sequence >= source.catalog.head!.oldestSequence) await this.#checkPoint(source, sequence);
  }

  /** Finds an object up to an entry that the bucket should no longer have. */
  findUnneededObject(sequence: number): string | undefined {
    const logs = [...this.catalog!.logs()];
    const expired = (at: number) => at > 0 && at <= sequence;
    const packs = new Set(
      logs.flatMap(({ closedAt, extents }) =>
        extents.filter(({ expiredAt }) => !expired(closedAt) && !expired(expiredAt)).map(({ object }) => object),
      ),
    );
    return this.#options.server.store.objects
      .keys()
      .find((name) =>
        name.startsWith(folders.packs) ? numberOf(name)! <= sequence && !packs.has(name) : sequenceOfNumbered(name)! < sequence,
      );
  }

  async #handleWrite(name: string, previous: Buffer | undefined): Promise<void> {
    const { count, note } = this.#options;
    if (previous !== undefined) throw new Violation('B7', `${name} was overwritten`);
    count(`bucket: written ${name.split('/')[0]}`);
    if (!name.startsWith(folders.entries)) return;
    const sequence = sequenceOfNumbered(name)!;
    if (sequence <= (this.catalog?.sequence ?? 0)) return count('entries that arrived after their number had expired');
    const { writer, hasCut, problems, logs, extents } = await this.#bucket.readEntry(sequence);
    note(
      `entry ${sequence} of controller epoch ${writer.controllerEpoch}: ${hasCut ? problems.join('; ') || 'a restore point' : 'no cut'}`,
    );
    count(hasCut ? (problems.length === 0 ? 'restore points' : 'cuts that are no restore point') : 'entries without a cut');
    if (writer.controllerEpoch > (this.catalog?.head?.writer.controllerEpoch ?? writer.controllerEpoch)) count('changes of the uploader');
    for (const { level } of extents) if (level > 0) count('merged extents');
    for (const { closedAt } of logs) if (closedAt > 0) count('closed logs');
    const source = await this.#open();
    this.catalog = source.catalog;
    this.#checkCompactionHasWaited();
    this.#checkNothingIsSkipped(source.catalog);
    if (hasCut && problems.length === 0) await this.#checkPoint(source, sequence);
    // The oldest point is the first to suffer if too much expires.
    if (source.range !== undefined && sequence % 4 === 0) await this.#checkPoint(source, source.range.oldest.sequence);
  }

  async #open(): Promise<RestoreSource> {
    const source = await RestoreSource.open(this.#bucket, { takesLease: false });
    const [damage] = source.catalog.damage;
    if (damage !== undefined) throw new Violation('B6', damage);
    return source;
  }

  async #checkPoint(source: RestoreSource, sequence: number): Promise<void> {
    const point = await source.findPoint({ sequence }).catch((error: Error) => {
      throw new Violation('B6', `restore point ${sequence}: ${error.message}`);
    });
    if (point.sequence !== sequence) throw new Violation('B6', `restore point ${sequence} is gone: ${source.skipped[0]}`);
    await this.#options.points.check(point);
  }

  /** Checks the rule itself. A point lacks a value only if compaction runs just between its cut and its upload, which is rare. */
  #checkCompactionHasWaited(): void {
    for (const { name, broker } of this.#options.cluster.running)
      for (const { topicId, index, log } of broker.partitions.all()) {
        // Reading the state of an unused log would create it.
        if (log.logEndOffset === 0n) continue;
        const { cleanedOffset = 0n } = (log as PartitionLog).compaction;
        const uploaded = this.uploadedEndOf({ topicId, partition: index });
        if (cleanedOffset > uploaded && cleanedOffset > log.logStartOffset)
          throw new Violation('B4', `${name} has compacted ${log.name} up to offset ${cleanedOffset}, but the bucket ended at ${uploaded}`);
      }
  }

  /** Only a user can delete records before they are uploaded. */
  #checkNothingIsSkipped(catalog: Catalog): void {
    for (const log of catalog.openLogs()) {
      const key = partitionKey(log);
      const uploaded = this.#uploadedEnds.get(key) ?? 0n;
      if (log.startOffset > uploaded && log.startOffset > this.#options.deletedBefore(key))
        throw new Violation(
          'B5',
          `${log.topic}-${log.partition}: offsets ${uploaded} to ${log.startOffset} were deleted before their upload`,
        );
      if (log.endOffset > uploaded) this.#uploadedEnds.set(key, log.endOffset);
    }
  }
}

/** A clock whose scheduler has an endless budget, so that reads from memory end before the next event. */
function withoutPauses(clock: Clock): Clock {
  let reads = 0;
  const scheduler = new Scheduler({ monotonic: () => reads++ * 1e-12, nextTurn: () => new Promise(() => {}) });
  return Object.create(clock, { scheduler: { value: scheduler }, now: { value: () => clock.now() } });
}
