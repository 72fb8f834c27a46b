import { addClusterOptions, examplesHelp } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the `quorum` commands. */
export function addQuorumCommands(program: Command): void {
  const quorum = program.command('quorum').description('show the metadata quorum, or recover it after the loss of a majority');
  quorum.addHelpText('after', examplesHelp('quorum describe'));
  addClusterOptions(quorum.command('describe').description('show the leader, voters and observers of the metadata log, and their lag'))
    .addHelpText('after', examplesHelp('quorum describe'))
    .runs(async () => (await import('./describe.ts')).quorumDescribe);
  quorum
    .command('recover')
    .description('recover a cluster that has lost a majority of its voters, from the data directory of a stopped broker')
    .requiredOption('--data <dir>', 'the data directory of the broker')
    .changesOnlyWithExecute('make this broker the only voter')
    .option('--json', 'print one line of JSON, for scripts')
    .addHelpText(
      'after',
      `
This can lose data: use it only if the disks of a majority are permanently lost. See docs/operating/lost-disks.md for all steps.

Examples:
  kafka-lite-cluster quorum recover --data=./kafka-lite-data/1
  kafka-lite-cluster quorum recover --data=./kafka-lite-data/1 --execute
${exitCodesHelp({ 3: null, 4: null })}`,
    )
    .runs(async () => (await import('./recover.ts')).quorumRecover);
}
