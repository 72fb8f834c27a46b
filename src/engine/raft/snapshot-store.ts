import { type Clock, type Disk, DiskError, type Logger, readLargeFile } from '#platform';
import { batchesIn, buildRecordBatch, KafkaError, type RecordBatch } from '#protocol';
import { finishSteps, InFlight, type Steps } from '#util';
import { buildRaftBatch, encodeControlRecord, readControlBatch, snapshotFooter, snapshotHeader } from './control-records.ts';
import type { SnapshotId, Voter } from './types.ts';

const snapshotFilePattern = /^(\d{20})-(\d{10})\.checkpoint$/;
const partialFilePattern = /^\d{20}-\d{10}\.checkpoint\.part$/;
/** Approximate size of the record batches in a snapshot. */
const batchBytes = 128 * 1024;
/**
 * Number of snapshots to keep. If the latest snapshot is corrupt, the previous snapshot and the log after it still contain all metadata
 * records.
 */
const retainedSnapshots = 2;

/** Decoded content of a snapshot file. */
export interface SnapshotContent {
  readonly id: SnapshotId;
  readonly lastContainedLogTimestamp: number;
  /** The voter set at the end offset; empty if the snapshot has no VotersRecord. */
  readonly voters: readonly Voter[];
  readonly records: readonly Buffer[];
}

/** File name of a snapshot, such as `00000000000000000062-0000000001.checkpoint`. */
function snapshotFileName({ endOffset, epoch }: SnapshotId): string {
  return `${String(endOffset).padStart(20, '0')}-${String(epoch).padStart(10, '0')}.checkpoint`;
}

/**
 * Reads and writes the snapshots in the metadata log's directory, in Kafka's format (KIP-630). A snapshot starts with a control batch that
 * contains the header, kraft.version and the voters. The record batches follow, then a control batch with the footer. Each snapshot is
 * written under a temporary name and renamed when it is complete.
 */
export class SnapshotStore {
  readonly #disk: Disk;
  readonly #clock: Clock | undefined;
  readonly #directory: string;
  readonly #log: Logger;
  /** Downloaded snapshots that are being verified, by final file name. */
  readonly #finishing = new InFlight<SnapshotContent | undefined>();
  #ids: SnapshotId[];

  /**
   * @param clock if set, snapshots are decoded in steps by the scheduler of this clock, so that decoding does not block the event loop of a
   * running broker
   */
  constructor(disk: Disk, directory: string, log: Logger, clock?: Clock) {
    this.#disk = disk;
    this.#clock = clock;
    this.#directory = directory;
    this.#log = log;
    this.#ids = disk
      .list(directory)
      .map((name) => snapshotFilePattern.exec(name))
      .filter((match) => match !== null)
      .map(([, endOffset, epoch]) => ({ endOffset: BigInt(endOffset!), epoch: Number(epoch) }));
  }

  /** Snapshots on disk, sorted by end offset. */
  get ids(): readonly SnapshotId[] {
    return this.#ids;
  }

  get latest(): SnapshotId | undefined {
    return this.#ids.at(-1);
  }

  /**
   * Deletes incomplete snapshots of an earlier run. Call this at startup. An earlier fsync of these files may have failed, and a later
   * fsync could then succeed although some bytes are not on disk.
   */
  deleteIncomplete(): void {
    for (const name of this.#disk.list(this.#directory)) if (name.endsWith('.part')) this.#disk.remove(`${this.#directory}/${name}`);
  }

  /** Number of bytes of this snapshot that have been downloaded so far. */
  downloadedBytes(id: SnapshotId): number {
    return this.#disk.stat(`${this.#path(id)}.part`)?.size ?? 0;
  }

  /** Reads the latest intact snapshot. Renames corrupt snapshots to `*.damaged` and keeps them for inspection. */
  async loadLatest(): Promise<SnapshotContent | undefined> {
    for (;;) {
      const id = this.latest;
      if (id === undefined) return undefined;
      try {
        return await this.read(id);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        await this.#quarantine(id, error.message);
      }
    }
  }

  /** The suffix is `.damaged` instead of `.corrupt`, because existing data directories contain files with this suffix. */
  async #quarantine(id: SnapshotId, why: string): Promise<void> {
    this.#log.error({ snapshot: snapshotFileName(id), error: why }, 'ignoring a corrupt metadata snapshot');
    this.#ids = this.#ids.filter((other) => other !== id);
    this.#disk.rename(this.#path(id), `${this.#path(id)}.damaged`);
    await this.#disk.syncDirectory(this.#directory);
  }

  /** @throws KafkaError CORRUPT_MESSAGE if the snapshot is corrupt or incomplete */
  async read(id: SnapshotId): Promise<SnapshotContent> {
    return this.#decode(id, await readLargeFile(this.#disk, this.#path(id)));
  }

  /**
   * Writes a snapshot, which is durable when the promise resolves. Does nothing if the snapshot exists already.
   * @param records read in steps, so that a large snapshot does not block the event loop
   */
  async create(
    id: SnapshotId,
    {
      lastContainedLogTimestamp,
      voters,
      records,
    }: Pick<SnapshotContent, 'lastContainedLogTimestamp' | 'voters'> & { records: Iterable<Buffer> },
    clock: Clock,
  ): Promise<void> {
    if (this.#find(id) !== undefined) return;
    const path = `${this.#path(id)}.new.part`;
    const file = this.#disk.open(path, 'create');
    try {
      for (const bytes of encodeSnapshot(id, lastContainedLogTimestamp, voters, records)) {
        if (bytes !== undefined) file.write([bytes], file.size);
        await clock.scheduler.pause();
      }
      await file.sync();
    } finally {
      file.close();
    }
    await this.#renameToFinalName(path, id);
  }

  /** Writes a fetched chunk to the temporary file. */
  writeDownloadedChunk(id: SnapshotId, position: number, bytes: Buffer): void {
    const path = `${this.#path(id)}.part`;
    // Skip the chunk if the temporary file is gone. An earlier download of the same snapshot may have completed in the meantime, and
    // renamed or deleted the file. The current download then starts again.
    if (position > 0 && this.#disk.stat(path) === undefined) return;
    const file = this.#disk.open(path, position === 0 ? 'create' : 'write');
    try {
      file.write([bytes], position);
    } finally {
      file.close();
    }
  }

  /**
   * Verifies a downloaded snapshot and renames it to its final name. Returns undefined if the file is missing, or was corrupt and has been
   * deleted. A follower that loses its leader and finds it again may call this method twice for the same snapshot. Both calls then return
   * the same result.
   */
  completeDownload(id: SnapshotId): Promise<SnapshotContent | undefined> {
    return this.#finishing.join(() => this.#verifyDownload(id), snapshotFileName(id));
  }

  async #verifyDownload(id: SnapshotId): Promise<SnapshotContent | undefined> {
    const path = `${this.#path(id)}.part`;
    try {
      const content = await this.#decode(id, await readLargeFile(this.#disk, path));
      const file = this.#disk.open(path, 'write');
      try {
        await file.sync();
      } finally {
        file.close();
      }
      await this.#renameToFinalName(path, id);
      return content;
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ENOENT') return undefined;
      if (!(error instanceof KafkaError)) throw error;
      this.#log.warn({ snapshot: snapshotFileName(id), error: error.message }, 'a fetched metadata snapshot is corrupt; fetching it again');
      this.#disk.remove(path);
      return undefined;
    }
  }

  /**
   * Reads a chunk of a snapshot for a follower. Verifies the whole snapshot before it returns the first chunk. If the snapshot is corrupt,
   * renames the file, so that followers fetch the previous snapshot instead.
   * @throws KafkaError SNAPSHOT_NOT_FOUND, POSITION_OUT_OF_RANGE
   */
  async readChunk(id: SnapshotId, position: number, maxBytes: number): Promise<{ readonly size: number; readonly bytes: Buffer }> {
    const known = this.#find(id);
    if (known !== undefined && position === 0) await this.#verify(known);
    if (this.#find(id) === undefined) throw new KafkaError('SNAPSHOT_NOT_FOUND');
    const file = this.#disk.open(this.#path(id), 'read');
    try {
      const { size } = file;
      if (position < 0 || position > size) throw new KafkaError('POSITION_OUT_OF_RANGE');
      return { size, bytes: await file.read(position, Math.min(maxBytes, size - position)) };
    } finally {
      file.close();
    }
  }

  /**
   * Deletes old snapshots and partial downloads. Returns the oldest remaining snapshot. The caller can delete the log records below the end
   * offset of this snapshot.
   */
  async deleteOldSnapshots(): Promise<SnapshotId | undefined> {
    const outdated = this.#ids.splice(0, Math.max(0, this.#ids.length - retainedSnapshots));
    for (const id of outdated) this.#disk.remove(this.#path(id));
    const latest = this.latest;
    for (const name of this.#disk.list(this.#directory)) {
      if (partialFilePattern.test(name) && latest !== undefined && name <= snapshotFileName(latest))
        this.#disk.remove(`${this.#directory}/${name}`);
    }
    if (outdated.length > 0) await this.#disk.syncDirectory(this.#directory);
    return this.#ids[0];
  }

  async #verify(id: SnapshotId): Promise<void> {
    try {
      await this.read(id);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (this.#find(id) !== undefined) await this.#quarantine(id, error.message);
    }
  }

  #find({ endOffset, epoch }: SnapshotId): SnapshotId | undefined {
    return this.#ids.find((id) => id.endOffset === endOffset && id.epoch === epoch);
  }

  #path(id: SnapshotId): string {
    return `${this.#directory}/${snapshotFileName(id)}`;
  }

  async #renameToFinalName(path: string, id: SnapshotId): Promise<void> {
    this.#disk.rename(path, this.#path(id));
    await this.#disk.syncDirectory(this.#directory);
    if (this.#find(id) !== undefined) return;
    this.#ids = [...this.#ids, id].sort((a, b) => (a.endOffset < b.endOffset ? -1 : a.endOffset > b.endOffset ? 1 : a.epoch - b.epoch));
  }

  async #decode(id: SnapshotId, bytes: Buffer): Promise<SnapshotContent> {
    const steps = decodeSnapshot(id, bytes);
    return this.#clock === undefined ? finishSteps(steps) : this.#clock.scheduler.run(steps);
  }
}

/**
 * Encodes a snapshot file, one record per step. Each step yields a batch if the record has completed one, and undefined otherwise. Offsets
 * start at 0, as in Kafka.
 */
function* encodeSnapshot(
  id: SnapshotId,
  lastContainedLogTimestamp: number,
  voters: readonly Voter[],
  records: Iterable<Buffer>,
): Generator<Buffer | undefined> {
  const leaderEpoch = id.epoch;
  const timestamp = lastContainedLogTimestamp;
  const head = [snapshotHeader(lastContainedLogTimestamp)];
  if (voters.length > 0) {
    head.push(encodeControlRecord({ type: 'kRaftVersion', version: 1 }), encodeControlRecord({ type: 'voters', voters }));
  }
  yield buildRaftBatch(head, timestamp, leaderEpoch);
  let baseOffset = BigInt(head.length);
  let batch: { value: Buffer }[] = [];
  let bytes = 0;
  const flush = () => {
    const built = buildRecordBatch({ records: batch, baseOffset, leaderEpoch, timestamp });
    baseOffset += BigInt(batch.length);
    batch = [];
    bytes = 0;
    return built;
  };
  for (const value of records) {
    batch.push({ value });
    bytes += value.length;
    yield bytes >= batchBytes ? flush() : undefined;
  }
  if (batch.length > 0) yield flush();
  yield buildRaftBatch([snapshotFooter()], timestamp, leaderEpoch, baseOffset);
}

/** Decodes a snapshot file. @throws KafkaError CORRUPT_MESSAGE if a checksum does not match, or the header or footer is missing */
function* decodeSnapshot(id: SnapshotId, bytes: Buffer): Steps<SnapshotContent> {
  const corrupt = (why: string) => new KafkaError('CORRUPT_MESSAGE', `${snapshotFileName(id)}: ${why}`);
  let timestamp: number | undefined;
  let voters: readonly Voter[] = [];
  let hasFooter = false;
  let size = 0;
  let nextOffset = 0n;
  const records: Buffer[] = [];
  const check = (batch: RecordBatch) => {
    if (!batch.isValidCrc()) throw corrupt(`the batch at byte ${size} has a checksum that does not match`);
    if (batch.baseOffset !== nextOffset)
      throw corrupt(`the batch at byte ${size} has base offset ${batch.baseOffset}, expected ${nextOffset}`);
    if (hasFooter) throw corrupt('there is data after the footer');
    if (size > 0 && timestamp === undefined) throw corrupt('the header is missing');
  };
  try {
    for (const batch of batchesIn(bytes)) {
      check(batch);
      if (batch.isControl) {
        const content = readControlBatch(batch);
        timestamp ??= content.lastContainedLogTimestamp;
        voters = content.voters?.voters ?? voters;
        hasFooter = content.isFooter;
      } else {
        for (const { value } of batch.records()) {
          if (value !== null) records.push(value);
          yield;
        }
      }
      size += batch.sizeInBytes;
      nextOffset = batch.lastOffset + 1n;
    }
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE') throw error;
    throw corrupt(`malformed: ${(error as Error).message}`);
  }
  if (size !== bytes.length || !hasFooter || timestamp === undefined) throw corrupt('the file is incomplete');
  return { id, lastContainedLogTimestamp: timestamp, voters, records };
}
