import './transactions.css';
import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { type Column, DataTable } from '../../components/data-table.tsx';
import { Dialog, type Submit } from '../../components/dialog.tsx';
import { isForbidden } from '../../components/load-result.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { formatMs, TopicLink } from './transaction-format.tsx';

type Hanging = Awaited<ReturnType<typeof api.findHangingTransactions>>['hanging'][number];

/** Refresh interval. It is long, because the search requests the offsets of all partitions. */
const refreshMs = 30_000;

const placeOf = ({ topic, partition, startOffset }: Hanging) => `offset ${startOffset} of ${topic}-${partition}`;

const columns: readonly Column<Hanging>[] = [
  { title: 'Topic', class: 'long', render: ({ topic }) => <TopicLink topic={topic} /> },
  { title: 'Partition', isNumber: true, render: ({ partition }) => partition },
  { title: 'Start offset', isNumber: true, render: ({ startOffset }) => formatCount(startOffset) },
  { title: 'Idle for', isNumber: true, render: ({ lastTimestamp }) => formatMs(lastTimestamp < 0 ? null : Date.now() - lastTimestamp) },
  {
    title: 'Producer',
    class: 'long',
    render: ({ transactionalId, producerId }) =>
      transactionalId === null ? `Producer id ${producerId}` : <Link to={pathOf('transactions', transactionalId)}>{transactionalId}</Link>,
  },
];

/**
 * Shows the hanging transactions, which no coordinator will ever end. Shows nothing if all partitions were checked and no transaction
 * hangs.
 */
export function HangingTransactions(): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.findHangingTransactions({}, { signal }), [], { everyMs: refreshMs });
  const { hanging = [], unchecked = [] } = data ?? {};
  const mayChange = useMayChange();
  const action: Column<Hanging> = {
    title: 'Action',
    isTitleHidden: true,
    render: (each) => (
      <button
        type="button"
        class="danger"
        aria-label={`Abort the transaction at ${placeOf(each)}`}
        onClick={() => openDialog(<AbortHangingDialog hanging={each} />, reload)}
      >
        Abort
      </button>
    ),
  };
  return (
    <>
      {error !== undefined && (
        <p class="notice">
          {isForbidden(error) ? 'You may not search for hanging transactions.' : 'The search for hanging transactions has failed.'}{' '}
          {error.message}
        </p>
      )}
      {unchecked.length > 0 && (
        <p class="notice">
          The search for hanging transactions has skipped {formatCountOf(unchecked.length, 'partition')}. First reason:{' '}
          {unchecked[0]!.reason}
        </p>
      )}
      {hanging.length > 0 && (
        <div class="hanging-transactions">
          <p class="notice bad">
            <strong>{formatCountOf(hanging.length, 'hanging transaction')}.</strong> A hanging transaction never times out, because no
            coordinator runs it. Consumers with read_committed stop at its start offset until you abort it.
          </p>
          <DataTable label="Hanging transactions" rows={hanging} keyOf={placeOf} columns={mayChange ? [...columns, action] : columns} />
        </div>
      )}
    </>
  );
}

function AbortHangingDialog({ hanging }: { hanging: Hanging }): JSX.Element {
  const { topic, partition, startOffset, transactionalId, fencesProducer } = hanging;
  const submit: Submit = async (_, attempt) => {
    await attempt(api.abortHangingTransaction({ topic, partition, startOffset }), async () => {
      const now = await api.findHangingTransactions({ topic });
      return now.unchecked.length === 0 && now.hanging.every((each) => placeOf(each) !== placeOf(hanging));
    });
    notify(`Aborted the transaction at ${placeOf(hanging)}.`);
  };
  return (
    <Dialog title="Abort the hanging transaction" action="Abort transaction" isDangerous submit={submit}>
      <p>
        This aborts the transaction at {placeOf(hanging)}. Consumers with read_committed skip its records, and continue. This cannot be
        undone.
      </p>
      {fencesProducer && (
        <p>
          It also fences the producer of {transactionalId}, and aborts its current transaction. The application must create a new producer.
        </p>
      )}
    </Dialog>
  );
}
