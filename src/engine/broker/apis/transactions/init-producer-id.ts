import { KafkaError, type ResponseInput } from '#protocol';
import { type InitProducerIdRequest, initProducerId } from '#protocol/apis/init-producer-id.ts';
import { auditChanges } from '../../requests/audited-changes.ts';
import { abortByFencing } from '../../requests/change-descriptions.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { TransactionDependencies } from './dependencies.ts';

type ProducerIdResponse = ResponseInput<typeof initProducerId>;

const noProducerId = { producerId: -1n, producerEpoch: -1 };

/** InitProducerId: assigns a producer id and epoch to an idempotent or transactional producer. */
export const handleInitProducerId = handler(
  initProducerId,
  { versions: '0-5', access: 'per resource', failed: (_, error) => ({ throttleTimeMs: 0, errorCode: error.errorName, ...noProducerId }) },
  async (request, context, dependencies: TransactionDependencies): Promise<ProducerIdResponse> => {
    const { caller } = context;
    const { transactionalId, producerId, producerEpoch } = request;
    if (transactionalId !== null) caller.authorize('write', { transactionalId });
    // Every client that may write to a topic may do so idempotently (KIP-679).
    else if (!caller.mayOnAny('write', 'topic')) caller.authorize('idempotent-write', 'cluster');
    if (producerId >= 0n !== producerEpoch >= 0) {
      throw new KafkaError(
        'INVALID_REQUEST',
        `producer id ${producerId} and producer epoch ${producerEpoch} must both be set or both be -1`,
      );
    }
    if (transactionalId !== null) return initTransactionalProducer(transactionalId, request, context, dependencies);
    // Ignore the producer id in the request (KIP-360), because it may belong to another producer. Kafka also assigns a new id (I5).
    return { throttleTimeMs: 0, errorCode: 'NONE', producerId: await dependencies.producerIds.next(), producerEpoch: 0 };
  },
);

async function initTransactionalProducer(
  transactionalId: string,
  request: InitProducerIdRequest,
  context: Context,
  { audit, clock, transactions }: TransactionDependencies,
): Promise<ProducerIdResponse> {
  if (transactionalId === '') throw new KafkaError('INVALID_REQUEST', 'the transactional id of InitProducerId is empty');
  const { producerId, producerEpoch, transactionTimeoutMs: timeoutMs } = request;
  const known = producerId >= 0n ? { producerId, producerEpoch } : undefined;
  const { errorCode, producer = noProducerId } = await transactions.initProducerId({ transactionalId, timeoutMs, currentProducer: known });
  // Audit the abort. The coordinator returns CONCURRENT_TRANSACTIONS only if it has aborted a transaction. If the coordinator is merely
  // busy, it throws the error instead.
  if (errorCode === 'CONCURRENT_TRANSACTIONS' && known === undefined)
    await clock.scheduler.run(auditChanges(initProducerId, abortByFencing(transactionalId), context.caller, audit));
  return { throttleTimeMs: 0, errorCode, ...producer };
}
