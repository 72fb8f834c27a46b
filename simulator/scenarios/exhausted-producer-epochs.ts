import { TransactionCoordinator } from '../../src/engine/coordinators/transaction/transaction-coordinator.ts';

const firstProducerEpoch = 32_763;

/**
 * Makes the transaction coordinators assign producer epochs that start close to the maximum. Returns a function that restores the normal
 * behavior.
 */
export function startNearLastProducerEpoch(): () => void {
  const original = TransactionCoordinator.prototype.initProducerId;
  TransactionCoordinator.prototype.initProducerId = function (this: TransactionCoordinator, request, scope) {
    const decision = original.call(this, request, scope);
    const [record] = decision.records;
    const { response } = decision;
    const isFirst = this.get(request.transactionalId) === undefined && record?.transaction?.producerEpoch === 0;
    if (!isFirst || typeof response !== 'object' || response.producer === undefined) return decision;
    return {
      ...decision,
      records: [{ ...record, transaction: { ...record.transaction!, producerEpoch: firstProducerEpoch } }],
      response: { ...response, producer: { ...response.producer, producerEpoch: firstProducerEpoch } },
    };
  };
  return () => {
    TransactionCoordinator.prototype.initProducerId = original;
  };
}
