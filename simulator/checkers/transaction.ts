import type { ProducerIncarnation } from './producer-incarnations.ts';

/**
 * The outcome of a transaction, as far as its client knows it. With 'commit-requested', the client has received no successful response yet,
 * so the transaction may be committed or aborted.
 */
export type TransactionOutcome = 'open' | 'commit-requested' | 'committed' | 'aborted';

/**
 * A transaction, as far as its client knows it. A record that was sent outside a transaction is treated as a transaction with one record,
 * which is committed when the record is acknowledged.
 */
export interface Transaction {
  readonly id: string;
  readonly incarnation: ProducerIncarnation | undefined;
  readonly begunAt: number;
  outcome: TransactionOutcome;
  /** Logical time at which the commit succeeded, or at which a consumer first received a record of the transaction. */
  endedAt: number | undefined;
  readonly values: Set<string>;
  /** The outcome that responses from brokers have shown, with a description of the first such response. */
  observed: { readonly outcome: 'committed' | 'aborted'; readonly how: string } | undefined;
}
