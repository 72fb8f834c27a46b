import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { useLazyRows } from '../../components/lazy-table/use-lazy-rows.ts';
import { LoadResult, NoneYet } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { SearchField } from '../../components/search-field.tsx';
import { formatCountOf } from '../../format.ts';
import { Link, pathOf, useParameter } from '../../router.tsx';
import { HangingTransactions } from './hanging-transactions.tsx';
import { formatMs, StateBadge, type Transaction } from './transaction-format.tsx';

const refreshMs = 5_000;

/** Lists the hanging transactions, and below them all transactional ids. Ids with an open transaction come first. */
export function TransactionList(): JSX.Element {
  const [search, setSearch] = useParameter('search');
  const rows = useLazyRows<Transaction>(
    [
      async (part, signal) => {
        const { transactions, total } = await api.listTransactions({ search, ...part }, { signal });
        return { rows: transactions, total };
      },
    ],
    [search],
    { everyMs: refreshMs },
  );
  return (
    <>
      <PageHeader title="Transactions" />
      <HangingTransactions />
      <div class="toolbar">
        <SearchField things="transactional ids" value={search} onChange={setSearch} />
        <span class="muted" role="status">
          {rows.total !== undefined && formatCountOf(rows.total, 'transactional id')}
        </span>
      </div>
      <LoadResult
        data={rows.total}
        error={rows.error}
        retry={rows.reload}
        what="transactions"
        empty={
          rows.total === 0 &&
          (search === '' ? (
            <NoneYet what="transactional ids">No transactions yet. A producer with a transactional.id appears here.</NoneYet>
          ) : (
            'No transactional id matches the search.'
          ))
        }
      />
      {rows.total !== 0 && (
        <LazyTable<Transaction>
          label="Transactions"
          rows={rows}
          keyOf={({ transactionalId }) => transactionalId}
          columns={[
            {
              title: 'Transactional id',
              render: ({ transactionalId }) => (
                <Link to={pathOf('transactions', transactionalId)} aria-label={transactionalId}>
                  <LongName name={transactionalId} />
                </Link>
              ),
            },
            { title: 'State', width: 160, render: (transaction) => <StateBadge {...transaction} /> },
            { title: 'Open for', isNumber: true, width: 115, render: ({ ageMs }) => formatMs(ageMs) },
            { title: 'Timeout', isNumber: true, width: 100, render: ({ timeoutMs }) => formatMs(timeoutMs) },
            { title: 'Topics', width: 260, render: ({ topics }) => <LongName name={topics.join(', ')} /> },
          ]}
        />
      )}
    </>
  );
}
