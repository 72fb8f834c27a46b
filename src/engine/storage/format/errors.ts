import { KafkaError } from '#protocol';

/** A data directory cannot be opened. The message contains its path, the reason, and how to fix the problem. */
export class LogDirectoryError extends Error {
  readonly code = 'UNUSABLE_DIRECTORY';
  readonly path: string;

  constructor(path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'LogDirectoryError';
    this.path = path;
  }
}

/** A write or fsync has failed, so data may be lost. Takes the data directory offline, even if the cause is ENOSPC. */
export class FailedWriteError extends Error {
  constructor(path: string, cause: unknown) {
    super(`could not write ${path} to the disk: ${cause}`, { cause });
    this.name = 'FailedWriteError';
  }
}

/**
 * Runs an fsync. Its error takes the data directory offline, even if it is ENOSPC, because a failed fsync may have lost data. Only a write that
 * fails with ENOSPC can be repeated.
 * @throws FailedWriteError
 */
export async function fsync(path: string, sync: () => Promise<void>): Promise<void> {
  try {
    await sync();
  } catch (error) {
    throw new FailedWriteError(path, error);
  }
}

/**
 * The disk is full. The failed write was rolled back, so no data is lost. A retry succeeds when there is free space.
 *
 * Clients get the retriable error KAFKA_STORAGE_ERROR, which means that nothing was appended. Before they retry, clients refresh their
 * metadata, so they can find a new leader. The error is not NOT_ENOUGH_REPLICAS, because operators would look for missing brokers instead
 * of a full disk.
 */
export class NoSpaceError extends KafkaError {
  constructor(path: string, options?: ErrorOptions) {
    super('KAFKA_STORAGE_ERROR', `The disk of ${path} is full. Writes will succeed again when there is space`, options);
    this.name = 'NoSpaceError';
  }
}

/**
 * Thrown if a disk cannot store a partition, because the file system rejects its name or confuses it with another partition's name. The
 * disks of other brokers may still accept the partition.
 */
export class PartitionNameError extends KafkaError {
  constructor(message: string) {
    super('KAFKA_STORAGE_ERROR', message);
    this.name = 'PartitionNameError';
  }
}

/** A log file is corrupt, so the broker cannot use its replica of the partition. */
export class CorruptLogError extends KafkaError {
  readonly path: string;

  constructor(path: string, message: string) {
    super('KAFKA_STORAGE_ERROR', message);
    this.name = 'CorruptLogError';
    this.path = path;
  }
}

/**
 * The records of a log are intact, but their leader epoch is higher than the cluster metadata allows. The metadata may be stale after a
 * restore.
 */
export class LaterEpochError extends CorruptLogError {}

/**
 * The leader's log start offset is in the middle of a batch, which can happen after DeleteRecords. An empty follower log that starts at
 * this offset cannot accept the batch, because the batch starts at a lower offset. To recover, call `truncateFullyAndStartAt(baseOffset)`
 * and append the batch again.
 */
export class LogStartWithinBatchError extends KafkaError {
  readonly baseOffset: bigint;

  constructor(baseOffset: bigint, logStartOffset: bigint) {
    super(
      'CORRUPT_MESSAGE',
      `The first batch from the leader has base offset ${baseOffset}, below this replica's log start offset ${logStartOffset}`,
    );
    this.name = 'LogStartWithinBatchError';
    this.baseOffset = baseOffset;
  }
}

/**
 * The leader sent batches with an offset gap, and this log has had no gaps so far. To recover, call `compaction.allowOffsetGaps()` and
 * append the batches again.
 */
export class OffsetGapError extends KafkaError {
  constructor(expectedOffset: bigint, baseOffset: bigint) {
    super('CORRUPT_MESSAGE', `The leader sent a batch with base offset ${baseOffset}, expected ${expectedOffset}`);
    this.name = 'OffsetGapError';
  }
}
