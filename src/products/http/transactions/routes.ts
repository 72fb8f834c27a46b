import Type from 'typebox';
import {
  abortHangingTransaction,
  abortTransaction,
  findHangingTransactions,
  hangingTransactionAsJson,
  inspectTransaction,
  planAbort,
  planHangingAbort,
  transactionAsJson,
} from '#admin';
import { describeListedTransactions, describeTransaction, isOpenTransaction, listAllTransactions } from '#client';
import { pageOf, pageParameters, pageProperties } from '../route/page.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, Int64, nullable, text } from '../route/schemas.ts';

const properties = {
  transactionalId: Type.String(),
  state: Type.String({ description: 'State of the current or last transaction, such as `Ongoing` or `CompleteCommit`' }),
  open: Type.Boolean({ description: 'True until all partitions have the commit or abort marker' }),
  coordinator: Type.Integer({ description: 'Id of the broker that coordinates the transaction' }),
  producerId: Int64,
  producerEpoch: Type.Integer(),
  startedAt: nullable(Type.Number(), 'Milliseconds since 1970. `null` before the first transaction of the producer'),
  ageMs: nullable(Type.Number(), '`null` unless the transaction is open'),
  timeoutMs: Type.Integer({ description: 'The coordinator aborts the transaction at this age' }),
  topics: Type.Array(Type.String()),
};
const Transaction = Type.Object(properties, { title: 'Transaction' });

const place = { topic: Type.String(), partition: Type.Integer() };

const HangingTransaction = Type.Object(
  {
    ...place,
    startOffset: Int64,
    producerId: Int64,
    producerEpoch: Type.Integer(),
    lastTimestamp: Type.Number({ description: 'Timestamp of the last record, in milliseconds since 1970' }),
    transactionalId: nullable(Type.String(), '`null` if no coordinator knows the producer id'),
    fencesProducer: Type.Boolean({ description: 'True if an abort also fences the producer, and aborts its current transaction' }),
  },
  { title: 'HangingTransaction' },
);

export const transactionRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listTransactions',
    method: 'GET',
    path: '/v1/transactions',
    tag: 'Transactions',
    summary: 'List transactional ids, first those with an open transaction',
    query: Type.Object({
      search: Type.Optional(text('text', { description: 'Text that the transactional id contains (not case-sensitive)' })),
      open: Type.Optional(Type.Boolean({ description: 'Only those with an open transaction, or only those without' })),
      ...pageParameters,
    }),
    response: Type.Object({ transactions: Type.Array(Transaction), ...pageProperties }),
    async handle({ headers, query }, { clock, cluster }) {
      const searched = query.search?.toLowerCase() ?? '';
      const { page, total, next } = await pageOf(await listAllTransactions(cluster), {
        clock,
        path: '/v1/transactions',
        headers,
        query,
        matches: (each) => each.transactionalId.toLowerCase().includes(searched) && query.open !== !isOpenTransaction(each),
        nameOf: ({ transactionalId }) => transactionalId,
        rankOf: (each) => (isOpenTransaction(each) ? 0 : 1),
      });
      const described = await describeListedTransactions(cluster, page);
      return { transactions: described.map((each) => transactionAsJson(each, clock.now())), total, next };
    },
  }),
  jsonRoute({
    id: 'getTransaction',
    method: 'GET',
    path: '/v1/transactions/{transactionalId}',
    tag: 'Transactions',
    summary: 'Describe a transaction with its partitions, and the groups that it blocks',
    response: Type.Object({
      ...properties,
      partitions: Type.Array(
        Type.Object({
          ...place,
          startOffset: nullable(Int64, 'Offset of the first record. `null` if there is none yet, or if it is unknown'),
          blockedGroups: Type.Array(Type.String(), { description: 'Groups whose committed offset is not past `startOffset`' }),
        }),
      ),
    }),
    handle: ({ params }, { cluster }) => inspectTransaction(cluster, params['transactionalId']!),
  }),
  jsonRoute({
    id: 'abortTransaction',
    method: 'POST',
    path: '/v1/transactions/{transactionalId}/abort',
    tag: 'Transactions',
    summary: 'Abort an ongoing transaction, and fence its producer',
    description: 'Returns the transaction as it was before. Fails with 409 unless its state is `Ongoing`.',
    query: Type.Object({ dryRun }),
    response: Transaction,
    target: {
      noun: 'transaction',
      facts: '`producerId`, `producerEpoch` and `startedAt`',
      async read({ params }, { cluster }) {
        const { state, producerId, producerEpoch, startedAt } = await describeTransaction(cluster, params['transactionalId']!);
        return state === 'Ongoing' ? { producerId, producerEpoch, startedAt } : undefined;
      },
      changed: 'has ended in the meantime',
    },
    async handle({ params, query, confirmed }, { clock, cluster }) {
      const id = params['transactionalId']!;
      return transactionAsJson(await (query.dryRun ? planAbort : abortTransaction)(cluster, id, confirmed), clock.now());
    },
  }),
  jsonRoute({
    id: 'findHangingTransactions',
    method: 'GET',
    path: '/v1/hanging-transactions',
    tag: 'Transactions',
    summary: 'Find transactions that are open in a partition, although no coordinator runs them',
    query: Type.Object({ topic: Type.Optional(text('topicName', { description: 'Search only this topic' })) }),
    response: Type.Object({
      hanging: Type.Array(HangingTransaction),
      unchecked: Type.Array(Type.Object({ ...place, reason: Type.String() }), {
        description: 'Partitions that have no leader, or that the client may not read',
      }),
    }),
    async handle({ query }, { cluster }) {
      const { hanging, unchecked } = await findHangingTransactions(cluster, query.topic);
      return { hanging: hanging.map(hangingTransactionAsJson), unchecked };
    },
  }),
  jsonRoute({
    id: 'abortHangingTransaction',
    method: 'POST',
    path: '/v1/hanging-transactions/abort',
    tag: 'Transactions',
    summary: 'Abort a hanging transaction in one partition',
    description: 'Fails with 409 if no transaction starts at this offset, or if a coordinator still runs it.',
    query: Type.Object({ dryRun }),
    body: Type.Object({
      topic: text('topicName'),
      partition: Type.Integer({ minimum: 0, maximum: 2 ** 31 - 1 }),
      startOffset: Type.Union([
        Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
        text('identifier', { pattern: '^[0-9]{1,19}$' }),
      ]),
    }),
    response: HangingTransaction,
    async handle({ body, query }, { cluster }) {
      const start = { ...body, startOffset: BigInt(body.startOffset) };
      return hangingTransactionAsJson(await (query.dryRun ? planHangingAbort : abortHangingTransaction)(cluster, start));
    },
  }),
];
