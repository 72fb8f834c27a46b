import type { JSX } from 'preact';
import type { PageProps } from '../../router.tsx';
import { TransactionList } from './transaction-list.tsx';
import { TransactionPage } from './transaction-page.tsx';

/** `/transactions`: the list of transactions. `/transactions/{transactionalId}`: one transaction. */
export default function TransactionsPage({ parts: [id] }: PageProps): JSX.Element {
  return id === undefined ? <TransactionList /> : <TransactionPage key={id} transactionalId={id} />;
}
