import type { JSX } from 'preact';
import type { KafkaRecord } from '#http/client/index.ts';

type Transaction = KafkaRecord['transaction'];

const badges = {
  committed: { title: 'Committed', tone: 'good', meaning: 'The transaction was committed.' },
  open: { title: 'Open', tone: 'warning', meaning: 'The transaction is still open. Consumers with read_committed wait for it.' },
  aborted: { title: 'Aborted', tone: 'bad', meaning: 'The transaction was aborted. Consumers with read_committed skip this record.' },
  unknown: { title: 'Ended', tone: '', meaning: 'The transaction has ended, but its marker is too far ahead to tell how.' },
  commitMarker: { title: 'Commit marker', tone: '', meaning: 'This marker commits a transaction. Consumers do not receive it.' },
  abortMarker: { title: 'Abort marker', tone: '', meaning: 'This marker aborts a transaction. Consumers do not receive it.' },
};

/** Whether a record is a commit or abort marker, which has no content. */
export function isMarker({ transaction }: { readonly transaction?: Transaction }): boolean {
  return transaction?.state === 'commitMarker' || transaction?.state === 'abortMarker';
}

/** The state of a record's transaction. Nothing for a record without one. */
export function StateBadge({ transaction }: { transaction: Transaction }): JSX.Element | null {
  if (!transaction) return null;
  const { title, tone, meaning } = badges[transaction.state];
  return (
    <span class={`badge ${tone}`} title={`Producer ${transaction.producerId}. ${meaning}`}>
      {title}
    </span>
  );
}

/** The state of a record's transaction, with its meaning and its producer. */
export function StateDetails({ transaction }: { transaction: Transaction }): JSX.Element | null {
  if (!transaction) return null;
  return (
    <p>
      <StateBadge transaction={transaction} /> Producer {transaction.producerId}. {badges[transaction.state].meaning}
    </p>
  );
}
