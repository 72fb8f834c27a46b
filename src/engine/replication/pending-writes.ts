import type { KafkaError } from '#protocol';
import type { ReplicaLog } from '#storage';
import { CommitWaiters } from './commit-waiters.ts';
import { TransactionalAppends } from './transactional-appends.ts';

/** The writes of a partition leader that wait for the disk, for followers or for a transaction coordinator. */
export class PendingWrites {
  /** Produce requests. */
  readonly producers = new CommitWaiters();
  /** DeleteRecords requests. */
  readonly deletions = new CommitWaiters(
    (offset) => `records up to offset ${offset} are deleted on the leader, but not yet on all in-sync replicas`,
  );
  /** Batches whose transactions are being verified. */
  readonly transactional: TransactionalAppends;

  constructor(log: ReplicaLog) {
    this.transactional = new TransactionalAppends(log);
  }

  /** Whether a produce or DeleteRecords request is waiting. */
  get hasWaitingRequests(): boolean {
    return this.producers.size + this.deletions.size > 0;
  }

  /** Fails requests whose deadline has passed. */
  expire(now: number): void {
    this.producers.expire(now);
    this.deletions.expire(now);
    this.transactional.expire(now);
  }

  /**
   * Fails all waiting requests. Creates the error only if a request is waiting, because creating thousands of errors would block the event
   * loop.
   */
  fail(createError: () => KafkaError): void {
    if (!this.hasWaitingRequests && this.transactional.isEmpty) return;
    const error = createError();
    this.transactional.clear(error);
    this.producers.fail(error);
    this.deletions.fail(error);
  }
}
