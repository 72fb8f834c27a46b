import { backoffMs, backoffs, type Clock, type Logger, sleep } from '#platform';
import { buildRecordBatch } from '#protocol';
import { type Log, NoSpaceError } from '#storage';
import { buildRaftBatch, encodeControlRecord } from './control-records.ts';
import { isFullDisk, retryWhileDiskFull } from './full-disk.ts';
import type { ControlRecord, RaftEffect } from './types.ts';

export interface MetadataLogWriterOptions {
  readonly log: Log;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether this node has left the quorum. If so, a write that failed because the disk was full is no longer retried. */
  readonly isClosed: () => boolean;
  readonly onFlushed: () => void;
  /** Called when a flush has failed for a reason other than a full disk. This node must leave the quorum. */
  readonly onFlushFailed: (error: unknown) => void;
}

/**
 * Appends to, truncates and flushes the metadata log. If a method returns a promise, the caller must wait for the promise before the next
 * operation. For example, the method may be waiting for free disk space.
 */
export class MetadataLogWriter {
  readonly #options: MetadataLogWriterOptions;
  readonly #log: Log;
  #isFlushing = false;
  #isFlushQueued = false;

  constructor(options: MetadataLogWriterOptions) {
    this.#options = options;
    this.#log = options.log;
  }

  /** Appends control records as the leader. Retries while the disk is full. */
  appendControl(epoch: number, records: readonly ControlRecord[]): Promise<void> | undefined {
    const batch = buildRaftBatch(records.map(encodeControlRecord), this.#options.clock.now(), epoch);
    const append = () => void this.#log.append(batch, { leaderEpoch: epoch, origin: 'raft-leader' });
    try {
      append();
      return undefined;
    } catch (error) {
      if (!isFullDisk(error)) throw error;
      return this.#retryWhileDiskFull(async () => append());
    }
  }

  /**
   * Appends metadata records as the leader.
   * @throws NoSpaceError if the disk is full; in this case, nothing was appended
   */
  appendData(epoch: number, values: readonly Buffer[]): void {
    const records = values.map((value) => ({ value }));
    this.#log.append(buildRecordBatch({ records, timestamp: this.#options.clock.now() }), { leaderEpoch: epoch, origin: 'raft-leader' });
  }

  /**
   * Appends batches fetched from the leader. If the disk is full, appends nothing, and the follower fetches the same batches again later.
   * If the batches contain a VotersRecord, throws NoSpaceError instead, because RaftNode already uses the new voter set.
   */
  appendFetched({ batches, bytes }: Extract<RaftEffect, { type: 'appendFetched' }>): Promise<void> | undefined {
    try {
      this.#log.appendAsFollower(bytes);
      return undefined;
    } catch (error) {
      if (!(error instanceof NoSpaceError) || batches.some(({ voters }) => voters !== undefined)) throw error;
      this.#options.logger.warn({ error: error.message }, 'cannot append to the metadata log because the disk is full; will retry');
      return sleep(this.#options.clock, backoffMs(backoffs.storage));
    }
  }

  truncate(offset: bigint): Promise<void> {
    this.#options.logger.info({ offset }, 'the metadata log diverged from the leader, truncating it');
    return this.#retryWhileDiskFull(() => this.#log.truncateTo(offset));
  }

  /** Starts to flush the log. If a flush is already running, the log is flushed again afterwards. */
  flush(): void {
    if (this.#isFlushing) {
      this.#isFlushQueued = true;
      return;
    }
    this.#isFlushing = true;
    this.#isFlushQueued = false;
    this.#log.flush().then(
      () => {
        this.#isFlushing = false;
        if (this.#isFlushQueued) this.flush();
        this.#options.onFlushed();
      },
      (error: unknown) => {
        if (!isFullDisk(error)) return this.#options.onFlushFailed(error);
        this.#options.clock.after(backoffMs(backoffs.storage), () => {
          this.#isFlushing = false;
          if (!this.#options.isClosed()) this.flush();
        });
      },
    );
  }

  #retryWhileDiskFull(write: () => Promise<void>): Promise<void> {
    const { clock, isClosed, logger } = this.#options;
    return retryWhileDiskFull(write, { clock, logger, shouldRetry: () => !isClosed() });
  }
}
