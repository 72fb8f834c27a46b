import { AssertionError } from 'node:assert/strict';
import { DiskError, type Logger } from '#platform';
import { KafkaError } from '#protocol';
import { isError } from '#util';
import { CorruptLogError, FailedWriteError, NoSpaceError } from '../format/errors.ts';

export interface DirectoryHealthOptions {
  readonly path: string;
  readonly logger: Logger;
  /** Called when a write fails because the disk is full (ENOSPC). */
  readonly full: () => void;
  /** Called once when the data directory goes offline, before the callbacks of {@link DirectoryHealth.onOffline}. */
  readonly failed: (failure: KafkaError) => void;
}

/**
 * Takes a data directory offline after the first failed write or fsync, until the broker restarts. A full disk, a busy file and too many open
 * files do not count as failures. See DiskMonitor for full and hung disks.
 */
export class DirectoryHealth {
  readonly #options: DirectoryHealthOptions;
  readonly #callbacks: ((failure: KafkaError) => void)[] = [];
  #failure: KafkaError | undefined;

  constructor(options: DirectoryHealthOptions) {
    this.#options = options;
  }

  /** The error that took the data directory offline; undefined while it is online. */
  get failure(): KafkaError | undefined {
    return this.#failure;
  }

  /** Registers a callback for when the data directory goes offline. It is called at most once. */
  onOffline(callback: (failure: KafkaError) => void): void {
    this.#callbacks.push(callback);
  }

  /** @throws KafkaError KAFKA_STORAGE_ERROR if the data directory is offline */
  assertOnline(): void {
    if (this.#failure) throw this.#failure;
  }

  /** Rejects all further disk operations after a shutdown. Does not call the callbacks of {@link onOffline}. */
  close(reason: KafkaError): void {
    this.#failure ??= reason;
  }

  /**
   * Call this when a disk operation has failed. Takes the data directory offline, unless the disk is full or the error is transient.
   * @returns the error to throw: a {@link NoSpaceError} if the disk is full, otherwise an error with the reason
   */
  handleDiskError(error: unknown, path: string): KafkaError {
    if (this.#failure) return this.#failure;
    // A KafkaError means that this method has already handled the error.
    if (error instanceof KafkaError) return error;
    if (error instanceof DiskError && error.isDiskFull) {
      this.#options.full();
      return new NoSpaceError(path, { cause: error });
    }
    if (error instanceof DiskError && error.isTransient) {
      const fix = error.isBusy ? 'exclude the data directory from virus scans and backups' : 'raise the limit of open files (ulimit -n)';
      return new KafkaError('KAFKA_STORAGE_ERROR', `${error.message}. Try again later, or ${fix}`, { cause: error });
    }
    const reason = isError(error) ? error.message : String(error);
    const failure = new KafkaError('KAFKA_STORAGE_ERROR', `The data directory ${this.#options.path} is offline: ${reason}`, {
      cause: error,
    });
    this.#failure = failure;
    this.#options.logger.error({ error: reason }, 'a disk operation failed: the data directory is offline until the broker restarts');
    this.#options.failed(failure);
    for (const callback of this.#callbacks) callback(failure);
    return failure;
  }

  /** Runs synchronous disk operations. @throws KafkaError the error that {@link handleDiskError} returns for the failure */
  runNow<Result>(path: string, act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      throw error instanceof DiskError ? this.handleDiskError(error, path) : error;
    }
  }

  /** Runs disk operations that cannot be rolled back. Even ENOSPC takes the directory offline, because memory and files no longer match. */
  runOrGoOffline<Result>(path: string, act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      if (error instanceof CorruptLogError || error instanceof AssertionError) throw error;
      throw this.handleDiskError(new FailedWriteError(path, error), path);
    }
  }

  /** Runs a disk operation. @throws KafkaError if it fails, or if the data directory goes offline during the operation */
  async runDiskOperation(act: () => Promise<void>): Promise<void> {
    this.assertOnline();
    try {
      await act();
    } catch (error) {
      throw error instanceof KafkaError ? error : this.handleDiskError(error, this.#options.path);
    }
    this.assertOnline();
  }
}
