import { addClusterOptions, examplesHelp, yesOption } from '../common/command-help.ts';
import type { Command } from '../parser.ts';

const load = () => import('./transactions.ts');

/** Adds the `transaction` commands. They work with any Kafka cluster since version 3.0. */
export function addTransactionCommands(program: Command): void {
  const transaction = program.command('transaction').description('list, describe and abort transactions, and find hanging ones');
  transaction.addHelpText(
    'after',
    examplesHelp('transaction list', 'transaction describe billing-1', 'transaction find-hanging', 'transaction abort billing-1'),
  );
  addClusterOptions(transaction.command('list').description('list all transactional ids, the oldest open transaction first'))
    .option('--open', 'list only open transactions')
    .addHelpText('after', examplesHelp('transaction list', 'transaction list --open'))
    .runs(async () => (await load()).transactionList);
  addClusterOptions(transaction.command('describe <id>').description('show a transaction, its partitions and the groups that it blocks'))
    .addHelpText('after', examplesHelp('transaction describe billing-1'))
    .runs(async () => (await load()).transactionDescribe);
  addClusterOptions(transaction.command('find-hanging').description('find open transactions that no coordinator will end'))
    .option('--topic <name>', 'search only this topic')
    .addHelpText(
      'after',
      `
A hanging transaction never times out. It blocks consumers with read_committed until you abort it.
${examplesHelp('transaction find-hanging', 'transaction find-hanging --topic=orders')}`,
    )
    .runs(async () => (await load()).transactionFindHanging);
  addClusterOptions(transaction.command('abort [id]').description('abort an ongoing transaction by its id, or a hanging one by its offset'))
    .option('--topic <name>', 'topic of a hanging transaction')
    .option('-p, --partition <N>', 'partition of a hanging transaction')
    .option('--start-offset <offset>', 'first offset of a hanging transaction')
    .option(...yesOption)
    .addHelpText(
      'after',
      `
An abort by id fences the producer: its next request fails, and the application must create a new producer.
${examplesHelp('transaction abort billing-1', 'transaction abort --topic=orders --partition=0 --start-offset=1042')}`,
    )
    .runs(async () => (await load()).transactionAbort);
}
