import { type Cluster, ClusterWithTimeouts, findHangingTransactions, hangingTransactionAsJson, nameOf } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { abortCommandOf } from '../transaction/transactions.ts';
import type { Finding } from './finding.ts';

const timeoutMs = 3_000;

/** Reports hanging transactions. Other checks report the partitions that have no leader. */
export async function transactionFindings(cluster: Cluster): Promise<Finding[]> {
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
    if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
    return [{ what, level: 'warn', seen: `not checked: ${error.message}` }];
  }
}
