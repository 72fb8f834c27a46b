import { type DeliveryBatch, type DeliveryConfig, ShareCoordinator, SharePartition, type StoredShareState } from '#coordinators';
import { DeadLetterTopics } from '../../src/engine/broker/apis/share/dead-letter-topics.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

/** Bugs in share groups. */
export const queueMutants: Readonly<Record<string, Mutant>> = {
  'locked-records-are-free': {
    breaks: 'a fetch also returns records that another member has locked',
    plant() {
      replaceMethod(
        SharePartition.prototype,
        'nextOffset',
        (nextOffset) =>
          function (this: SharePartition, config: DeliveryConfig) {
            this.expireLocks(config, Number.POSITIVE_INFINITY);
            this.finishStoring(true);
            return nextOffset.call(this, config);
          },
      );
    },
  },
  'locks-never-end': {
    breaks: 'the records of a member that has crashed stay locked',
    plant() {
      replaceMethod(SharePartition.prototype, 'expireLocks', () => () => {});
    },
  },
  'progress-is-not-stored': {
    breaks: 'the share coordinator confirms some writes without storing them',
    plant() {
      let writes = 0;
      replaceMethod(
        ShareCoordinator.prototype,
        'write',
        (write) =>
          function (this: ShareCoordinator, ...args: unknown[]) {
            const decision = write.apply(this, args);
            return ++writes % 4 === 0 ? { ...decision, records: [] } : decision;
          },
      );
    },
  },
  'gaps-are-complete': {
    breaks: 'after a failover, records that were delivered but not acknowledged are skipped (KAFKA-18494)',
    plant() {
      replaceMethod(
        ShareCoordinator.prototype,
        'read',
        (read) =>
          function (this: ShareCoordinator, ...args: unknown[]) {
            const decision = read.apply(this, args);
            return { ...decision, response: fillGaps(decision.response) };
          },
      );
    },
  },
  'delivery-counts-are-forgotten': {
    breaks: 'the share coordinator does not store how often a released record was delivered',
    plant() {
      replaceMethod(
        ShareCoordinator.prototype,
        'write',
        (write) =>
          function (this: ShareCoordinator, key: unknown, state: StoredShareState, ...rest: unknown[]) {
            const batches = state.batches.map((batch) => (batch.state === 'available' ? { ...batch, deliveryCount: 0 } : batch));
            return write.call(this, key, { ...state, batches }, ...rest);
          },
      );
    },
  },
  'releases-do-not-wait': {
    breaks: 'a released record is delivered again before the end of its backoff',
    plant() {
      replaceMethod(
        SharePartition.prototype,
        'acknowledge',
        (acknowledge) =>
          function (this: SharePartition, member: unknown, batches: unknown, config: DeliveryConfig, now: unknown) {
            return acknowledge.call(this, member, batches, { ...config, retryBackoff: { initialMs: 0, maxMs: 0 } }, now);
          },
      );
    },
  },
  'dead-letters-are-dropped': {
    breaks: 'records that fail are archived without a dead letter',
    plant() {
      replaceMethod(DeadLetterTopics.prototype, 'write', () => () => Promise.resolve());
    },
  },
};

function fillGaps(state: StoredShareState): StoredShareState {
  const batches: DeliveryBatch[] = [];
  let next = state.startOffset;
  for (const batch of state.batches) {
    if (batch.firstOffset > next)
      batches.push({ firstOffset: next, lastOffset: batch.firstOffset - 1n, state: 'archived', deliveryCount: 1 });
    batches.push(batch);
    next = batch.lastOffset + 1n;
  }
  return { ...state, batches };
}
