import {
  abortHangingTransaction,
  abortTransaction,
  findHangingTransactions,
  hangingTransactionAsJson,
  inspectTransaction,
  planAbort,
  planHangingAbort,
  type TransactionStart,
  transactionAsJson,
} from '#admin';
import { type Cluster, describeListedTransactions, exactJson, isOpenTransaction, listAllTransactions, nameOf } from '#client';
import { KafkaError } from '#protocol';
import { formatDuration, pluralize } from '#text';
import { commandLine, escapeControlCharacters } from '#util';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { notFoundMessage } from '../common/did-you-mean.ts';
import { requireTopic } from '../common/require-topic.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { confirm } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseInt64Flag } from '../integer-flag.ts';
import { print, printExplanation, printNotice } from '../print.ts';

export interface TransactionListFlags extends AdminFlags {
  open?: boolean;
}

export interface FindHangingFlags extends AdminFlags {
  topic?: string;
}

export interface AbortFlags extends FindHangingFlags {
  partition?: string;
  startOffset?: string;
  yes?: boolean;
}

const formatMs = (ms: number | null) => formatDuration(ms === null ? null : ms / 1000);
const quote = (transactionalId: string) => escapeControlCharacters(JSON.stringify(transactionalId));

/** `transaction list`: lists the transactional ids. Open transactions come first, the oldest at the top. */
export async function transactionList(flags: TransactionListFlags): Promise<ExitCode> {
  const transactions = await withCluster(flags, async (cluster) => {
    const listed = (await listAllTransactions(cluster)).filter((each) => !flags.open || isOpenTransaction(each));
    const described = await describeListedTransactions(cluster, listed);
    const now = cluster.clock.now();
    return described.map((each) => transactionAsJson(each, now));
  });
  transactions.sort((a, b) => (b.ageMs ?? -1) - (a.ageMs ?? -1) || (a.transactionalId < b.transactionalId ? -1 : 1));
  if (flags.json) print(`${exactJson(transactions)}\n`);
  else if (transactions.length === 0) print(flags.open ? 'No open transactions.\n' : 'No transactions.\n');
  else print(formatTransactions(transactions));
  return exitCodes.ok;
}

function formatTransactions(transactions: readonly ReturnType<typeof transactionAsJson>[]): string {
  const rows = transactions.map(({ transactionalId, state, ageMs, timeoutMs, producerId, producerEpoch, coordinator, topics }) => [
    transactionalId,
    state,
    formatMs(ageMs),
    formatMs(timeoutMs),
    ...[producerId, producerEpoch, coordinator].map(String),
    topics.join(',') || '-',
  ]);
  return formatTable(['TRANSACTIONAL-ID', 'STATE', 'AGE', 'TIMEOUT', 'PRODUCER-ID', 'EPOCH', 'COORDINATOR', 'TOPICS'], rows);
}

/** `transaction describe`: shows a transaction, its partitions, and the groups that it blocks. */
export async function transactionDescribe(id: string, flags: AdminFlags): Promise<ExitCode> {
  const transaction = await withTransactionalId(id, flags, (cluster) => inspectTransaction(cluster, id));
  if (flags.json) {
    print(`${exactJson(transaction)}\n`);
    return exitCodes.ok;
  }
  print(formatTransactions([transaction]));
  const rows = transaction.partitions.map(({ topic, partition, startOffset, blockedGroups }) => [
    topic,
    String(partition),
    String(startOffset ?? '-'),
    blockedGroups.join(',') || '-',
  ]);
  if (rows.length > 0) print(`\n${formatTable(['TOPIC', 'PARTITION', 'START-OFFSET', 'BLOCKED-GROUPS'], rows)}`);
  if (transaction.state === 'Ongoing') {
    const remaining = formatMs(Math.max(0, transaction.timeoutMs - (transaction.ageMs ?? 0)));
    const command = escapeControlCharacters(commandLine`transaction abort ${id}`);
    printExplanation(`\nIt times out in ${remaining}. To abort it now and fence its producer, run: ${command}\n`);
  }
  return exitCodes.ok;
}

/** `transaction find-hanging`: lists the hanging transactions, each with the command that aborts it. */
export async function transactionFindHanging(flags: FindHangingFlags): Promise<ExitCode> {
  const { hanging, unchecked, now } = await withCluster(flags, async (cluster) => {
    if (flags.topic !== undefined) await requireTopic(cluster, flags.topic);
    const { hanging, unchecked } = await findHangingTransactions(cluster, flags.topic);
    return { hanging: hanging.map(hangingTransactionAsJson), unchecked, now: cluster.clock.now() };
  });
  if (unchecked.length > 0)
    printNotice(`Could not check ${pluralize(unchecked.length, 'partition')}. First reason: ${unchecked[0]!.reason}`);
  if (flags.json) print(`${exactJson({ hanging, unchecked })}\n`);
  else if (hanging.length === 0) print('No hanging transactions found.\n');
  else {
    const rows = hanging.map(({ topic, partition, startOffset, producerId, producerEpoch, lastTimestamp, transactionalId }) => [
      ...[topic, partition, startOffset, producerId, producerEpoch].map(String),
      formatMs(lastTimestamp < 0 ? null : Math.max(0, now - lastTimestamp)),
      transactionalId ?? '-',
    ]);
    print(formatTable(['TOPIC', 'PARTITION', 'START-OFFSET', 'PRODUCER-ID', 'EPOCH', 'IDLE', 'TRANSACTIONAL-ID'], rows));
    printExplanation(`\nTo abort, run:\n${hanging.map((each) => `  ${abortCommandOf(each)}\n`).join('')}`);
  }
  return exitCodes.ok;
}

/** The command that aborts a hanging transaction. */
export function abortCommandOf({ topic, partition, startOffset }: TransactionStart): string {
  return commandLine`transaction abort --topic=${topic} --partition=${partition} --start-offset=${startOffset}`;
}

/** `transaction abort`: aborts a transaction through its coordinator. Aborts a hanging transaction by writing an abort marker. */
export async function transactionAbort(id: string | undefined, flags: AbortFlags): Promise<ExitCode> {
  const { topic, partition, startOffset } = flags;
  if (id !== undefined && (topic ?? partition ?? startOffset) === undefined) await abortById(id, flags);
  else if (id === undefined && topic !== undefined && partition !== undefined && startOffset !== undefined) {
    const start = {
      partition: Number(parseInt64Flag('--partition', partition, 0)),
      startOffset: parseInt64Flag('--start-offset', startOffset, 0),
    };
    await abortByOffset({ topic, ...start }, flags);
  } else
    throw new CliError(
      'Give either a transactional id, or --topic, --partition and --start-offset of a hanging transaction.',
      exitCodes.usage,
    );
  return exitCodes.ok;
}

async function abortById(id: string, flags: AbortFlags): Promise<void> {
  const aborted = await withTransactionalId(id, flags, async (cluster) => {
    const shown = flags.yes ? undefined : await planAbort(cluster, id);
    if (shown !== undefined) {
      const { partitions } = shown;
      await ask(
        `This discards the records of transaction ${quote(id)} in ${pluralize(partitions.length, 'partition')}, and fences its producer.`,
      );
    }
    return transactionAsJson(await abortTransaction(cluster, id, shown), cluster.clock.now());
  });
  print(flags.json ? `${exactJson(aborted)}\n` : `Aborted the transaction of ${quote(id)}. ${fencedAdvice}\n`);
}

const fencedAdvice = 'Its producer is fenced, so the application must create a new one.';

async function abortByOffset(start: TransactionStart, flags: AbortFlags): Promise<void> {
  const name = `the hanging transaction at offset ${start.startOffset} of ${nameOf(start)}`;
  const aborted = await withCluster(flags, async (cluster) => {
    await requireTopic(cluster, start.topic);
    if (!flags.yes) {
      const { fencesProducer, transactionalId } = hangingTransactionAsJson(await planHangingAbort(cluster, start));
      const fencing = fencesProducer
        ? ` It also fences the producer of ${quote(transactionalId!)}, and aborts its current transaction.`
        : '';
      await ask(`This discards the records of ${name}.${fencing}`);
    }
    return hangingTransactionAsJson(await abortHangingTransaction(cluster, start));
  });
  print(flags.json ? `${exactJson(aborted)}\n` : `Aborted ${name}.${aborted.fencesProducer ? ` ${fencedAdvice}` : ''}\n`);
}

function ask(consequence: string): Promise<void> {
  return confirm(`${consequence} Abort it?`, consequence);
}

/** Like {@link withCluster}, but suggests similar ids if the transactional id does not exist. */
function withTransactionalId<T>(id: string, flags: AdminFlags, run: (cluster: Cluster) => Promise<T>): Promise<T> {
  return withCluster(flags, (cluster) =>
    run(cluster).catch(async (error: unknown) => {
      if (!(error instanceof KafkaError && error.errorName === 'TRANSACTIONAL_ID_NOT_FOUND')) throw error;
      const ids = (await listAllTransactions(cluster)).map(({ transactionalId }) => transactionalId);
      throw new CliError(notFoundMessage('transactional id', id, ids.sort()), exitCodes.notFound, { cause: error });
    }),
  );
}
