import { sleep } from '#platform';
import { KafkaError } from '#protocol';
import { type Cluster, ifAvailable } from '../cluster.ts';
import { describeTransaction, isOpenTransaction } from '../transactions/describe-transactions.ts';
import { Transactions } from './transactions.ts';

const pollIntervalMs = 50;
/** How long a producer waits for the open transaction of its predecessor, which may have crashed. */
const maxWaitMs = 5_000;

/** Gives the open transaction of a transactional id some time to end. Fencing its producer now would abort its records. */
export async function waitForOpenTransaction(cluster: Cluster, transactionalId: string): Promise<void> {
  for (const deadline = cluster.clock.monotonic() + maxWaitMs; cluster.clock.monotonic() < deadline;) {
    const last = await ifAvailable(() => describeTransaction(cluster, transactionalId));
    if (last === undefined || !isOpenTransaction(last)) return;
    await sleep(cluster.clock, pollIntervalMs);
  }
}

/** The transactions of a producer that lets a successor take over between two of them. */
export interface Turn {
  readonly transactions: Transactions;
  /** Call this after opening a transaction, and before writing its records. @throws KafkaError PRODUCER_FENCED if a successor waits */
  check(): Promise<void>;
}

/**
 * Fences the previous producer of a transactional id without aborting its records, which read_uncommitted consumers would get twice.
 *
 * The new producer first bumps the epoch of a second id, `ID:turn`, and then waits for the open transaction. The previous producer opens a
 * transaction first, and then checks that epoch. So at least one of them sees the other. Without access to the second id, or after the
 * wait, the previous producer is fenced as usual.
 */
export async function takeTurn(cluster: Cluster, transactionalId: string, timeoutMs: number): Promise<Turn> {
  const turn = await ifAvailable(() => Transactions.start(cluster, `${transactionalId}:turn`));
  const check = async () => {
    const latest = turn && (await ifAvailable(() => describeTransaction(cluster, turn.transactionalId)));
    if (turn && latest && latest.producerEpoch !== turn.identity.producerEpoch) throw new KafkaError('PRODUCER_FENCED');
  };
  await waitForOpenTransaction(cluster, transactionalId);
  await check();
  return { transactions: await Transactions.start(cluster, transactionalId, timeoutMs), check };
}
