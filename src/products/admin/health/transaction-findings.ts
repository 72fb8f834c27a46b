import { type Cluster, ClusterWithTimeouts, nameOf } from '#client';
import type { TransactionStart } from '../transactions/abort-transaction.ts';
import { findHangingTransactions } from '../transactions/hanging-transactions.ts';
import { hangingTransactionAsJson } from '../transactions/transaction-json.ts';
import { type Finding, notChecked } from './finding.ts';

const timeoutMs = 3_000;

/** Reports hanging transactions. Other checks report the partitions that have no leader. */
export async function transactionFindings(cluster: Cluster, abortCommandOf: (start: TransactionStart) => string): Promise<Finding[]> {
  const what = 'Transactions';
  try {
    const { hanging } = await findHangingTransactions(new ClusterWithTimeouts(cluster, timeoutMs));
    const [first, ...others] = hanging.map(hangingTransactionAsJson);
    if (first === undefined) return [];
    const more = others.length === 0 ? '' : `, and ${others.length} more elsewhere`;
    const seen = `a transaction hangs at offset ${first.startOffset} of ${nameOf(first)}${more}. Consumers with read_committed stop there`;
    const command = others.length === 0 ? abortCommandOf(first) : 'kafka-lite-cluster transaction find-hanging';
    return [{ what, level: 'warn', seen, advice: `It never times out, so abort it. Run: ${command}` }];
  } catch (error) {
    return notChecked(what, error);
  }
}
