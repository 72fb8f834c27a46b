import type { RecordBatch } from '#protocol';
import { PartitionLog } from '#storage';
import { GroupOffsetStore } from '../../src/engine/coordinators/group/offsets.ts';
import type { MarkersToWrite } from '../../src/engine/coordinators/transaction/decision.ts';
import type { EndTxnOptions } from '../../src/engine/coordinators/transaction/end-txn.ts';
import type { InitProducerIdOptions } from '../../src/engine/coordinators/transaction/init-producer-id.ts';
import { MarkerSender } from '../../src/engine/coordinators/transaction/marker-sender.ts';
import type { TransactionRecord } from '../../src/engine/coordinators/transaction/transaction.ts';
import { TransactionCoordinator } from '../../src/engine/coordinators/transaction/transaction-coordinator.ts';
import { TransactionalAppends } from '../../src/engine/replication/transactional-appends.ts';
import { ProducerStates } from '../../src/engine/storage/producers/producer-state.ts';
import { Segments } from '../../src/engine/storage/segment/segments.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

export const transactionMutants: Readonly<Record<string, Mutant>> = {
  'open-transactions-are-stable': {
    breaks: 'read_committed consumers receive records of open transactions',
    plant() {
      replaceMethod(ProducerStates.prototype, 'firstUnstableOffset', () => () => undefined);
    },
  },
  'last-stable-offset-off-by-one': {
    breaks: 'the last stable offset includes the first record of an open transaction (KAFKA-9807)',
    plant() {
      replaceGetter(
        PartitionLog.prototype,
        'lastStableOffset',
        (stable) =>
          function (this: PartitionLog) {
            const offset: bigint = stable.call(this);
            return offset < this.highWatermark ? offset + 1n : offset;
          },
      );
    },
  },
  'no-aborted-list': {
    breaks: 'fetch responses do not list aborted transactions',
    plant() {
      replaceMethod(Segments.prototype, 'abortedTransactions', () => () => []);
    },
  },
  'aborted-list-of-the-last-only': {
    breaks: 'fetch responses list only the last aborted transaction (KAFKA-5376)',
    plant() {
      replaceMethod(
        Segments.prototype,
        'abortedTransactions',
        (aborted) =>
          function (this: Segments, ...args: unknown[]) {
            return (aborted.apply(this, args) as unknown[]).slice(-1);
          },
      );
    },
  },
  'zombies-are-not-fenced': {
    breaks: 'InitProducerId returns the same producer epoch again, so the previous producer is not fenced',
    plant() {
      replaceMethod(
        TransactionCoordinator.prototype,
        'initProducerId',
        (init) =>
          function (this: TransactionCoordinator, request: InitProducerIdOptions, ...rest: unknown[]) {
            const before = this.get(request.transactionalId);
            const decision = init.call(this, request, ...rest);
            const [record] = decision.records as TransactionRecord[];
            if (before === undefined || record?.transaction?.status !== 'Empty') return decision;
            const { producerId, producerEpoch } = before;
            const transaction = { ...record.transaction, producerId, producerEpoch };
            return {
              ...decision,
              records: [{ ...record, transaction }],
              response: { errorCode: 'NONE', producer: { producerId, producerEpoch } },
            };
          },
      );
    },
  },
  'open-transactions-survive-a-start': {
    breaks: 'a new producer does not abort the open transaction of the previous producer of its transactional id',
    plant() {
      replaceMethod(
        TransactionCoordinator.prototype,
        'initProducerId',
        (init) =>
          function (this: TransactionCoordinator, request: InitProducerIdOptions, ...rest: unknown[]) {
            const before = this.get(request.transactionalId);
            if (before?.status === 'Ongoing')
              this.replay({ transactionalId: before.transactionalId, transaction: { ...before, status: 'Empty' } });
            return init.call(this, request, ...rest);
          },
      );
    },
  },
  'end-without-epoch': {
    breaks: 'the end of a version 2 transaction does not bump the producer epoch (KAFKA-17754)',
    plant() {
      replaceMethod(
        TransactionCoordinator.prototype,
        'endTxn',
        (end) =>
          function (this: TransactionCoordinator, request: EndTxnOptions, ...rest: unknown[]) {
            return end.call(this, { ...request, clientVersion: 0 }, ...rest);
          },
      );
    },
  },
  'older-epochs-accepted': {
    breaks: 'a partition accepts batches with a producer epoch that is too low',
    plant() {
      replaceMethod(
        ProducerStates.prototype,
        'check',
        (check) =>
          function (this: ProducerStates, batch: RecordBatch, ...rest: unknown[]) {
            const known = this.get(batch.producerId);
            if (!batch.isControl && known !== undefined && batch.producerEpoch < known.producerEpoch) return;
            check.call(this, batch, ...rest);
          },
      );
      replaceMethod(
        TransactionalAppends.prototype,
        'appendWhenVerified',
        () => (_p: unknown, _v: unknown, _n: unknown, append: () => unknown) => append(),
      );
    },
  },
  'partitions-not-asked-for': {
    breaks: 'a partition accepts transactional records without asking the coordinator whether the transaction is open (KAFKA-14884)',
    plant() {
      replaceMethod(
        TransactionalAppends.prototype,
        'appendWhenVerified',
        () => (_p: unknown, _v: unknown, _n: unknown, append: () => unknown) => append(),
      );
    },
  },
  'markers-of-any-coordinator': {
    breaks: 'a partition accepts transaction markers with any coordinator epoch (KAFKA-9144)',
    plant() {
      let markersWritten = 0;
      replaceMethod(
        MarkerSender.prototype,
        'write',
        (write) =>
          function (this: MarkerSender, partition: number, _epoch: number, effects: readonly MarkersToWrite[]) {
            return write.call(this, partition, (markersWritten = (markersWritten + 7) % 10), effects);
          },
      );
      replaceMethod(
        ProducerStates.prototype,
        'check',
        (check) =>
          function (this: ProducerStates, batch: RecordBatch, ...rest: unknown[]) {
            if (!batch.isControl) check.call(this, batch, ...rest);
          },
      );
    },
  },
  'one-marker-is-enough': {
    breaks: 'only the first partition of a transaction receives the transaction marker',
    plant() {
      replaceMethod(
        MarkerSender.prototype,
        'write',
        (write) =>
          function (this: MarkerSender, partition: number, epoch: number, effects: readonly MarkersToWrite[]) {
            const fewer = effects.map((markers) => ({ ...markers, partitions: new Map([...markers.partitions].slice(0, 1)) }));
            return write.call(this, partition, epoch, fewer);
          },
      );
    },
  },
  'prepared-is-forgotten': {
    breaks: 'a new coordinator does not complete prepared transactions (KAFKA-16352)',
    plant() {
      replaceMethod(
        TransactionCoordinator.prototype,
        'onLoaded',
        (loaded) =>
          function (this: TransactionCoordinator, ...args: unknown[]) {
            loaded.apply(this, args);
            return { records: [] };
          },
      );
    },
  },
  'no-timeouts': {
    breaks: 'transactions never time out',
    plant() {
      replaceMethod(
        TransactionCoordinator.prototype,
        'tick',
        () =>
          function (this: TransactionCoordinator & { now?: never }, scope: { now: { monotonic: number } }) {
            nextDeadlines.set(this, scope.now.monotonic + 1000);
            return { records: [] };
          },
      );
      replaceGetter(
        TransactionCoordinator.prototype,
        'nextDeadline',
        (next) =>
          function (this: TransactionCoordinator) {
            return nextDeadlines.get(this) ?? next.call(this);
          },
      );
    },
  },
  'aborted-offsets-count': {
    breaks: 'offsets of an aborted transaction are committed',
    plant: () => ignoreTransactionOutcome({ committed: true }),
  },
  'committed-offsets-dropped': {
    breaks: 'offsets of a committed transaction are dropped',
    plant: () => ignoreTransactionOutcome({ committed: false }),
  },
  'offsets-outside-of-the-transaction': {
    breaks: 'offsets of a transaction are committed before the transaction ends',
    plant() {
      replaceMethod(
        GroupOffsetStore.prototype,
        'replay',
        (replay) =>
          function (this: GroupOffsetStore, record: object, partitionKey: object) {
            return replay.call(this, record, { ...partitionKey, producerId: -1n });
          },
      );
    },
  },
  'unstable-offsets-are-final': {
    breaks: 'OffsetFetch returns an offset while an open transaction may change it (KIP-447)',
    plant() {
      replaceMethod(GroupOffsetStore.prototype, 'isUnstable', () => () => false);
    },
  },
};

const nextDeadlines = new WeakMap<TransactionCoordinator, number>();

/**
 * Adds a bug: with `committed: true`, coordinators also commit the offsets of aborted transactions. With `committed: false`, they also drop
 * the offsets of committed transactions.
 */
function ignoreTransactionOutcome(outcome: { committed: boolean }): void {
  replaceMethod(
    GroupOffsetStore.prototype,
    'replayEndTransactionMarker',
    (replay) =>
      function (this: GroupOffsetStore, end: object) {
        return replay.call(this, { ...end, ...outcome });
      },
  );
}
