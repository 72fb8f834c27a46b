import { addClusterOptions, collectValues, examplesHelp, yesOption } from '../common/command-help.ts';
import type { Command } from '../parser.ts';

/** Adds the `group` commands. They work with any Kafka cluster. */
export function addGroupCommands(program: Command): void {
  const group = program.command('group').description('list, describe, reset and delete consumer groups of a running cluster');
  group.addHelpText(
    'after',
    examplesHelp('group list', 'group describe readers', 'group reset readers --topic=orders --to-earliest', 'group delete readers'),
  );
  addClusterOptions(group.command('list').description('list all groups with their type, state and number of members'))
    .addHelpText('after', examplesHelp('group list'))
    .runs(async () => (await import('./list.ts')).groupList);
  addClusterOptions(group.command('describe <name...>').description('show the committed offsets, lag and members of a group'))
    .option('--members', 'show members and their assignments instead of offsets')
    .option('--state', 'show only the state')
    .addHelpText(
      'after',
      `
LAG: the log end offset minus the committed offset. LAG-SECONDS: the age of the oldest record that the group has not consumed; 0 if there is
none. Records of open or aborted transactions do not count. A question mark means that the value is currently unavailable.
${examplesHelp('group describe readers', 'group describe readers --members')}`,
    )
    .runs(async () => (await import('./describe.ts')).groupDescribe);
  addGroupResetCommand(group);
  addClusterOptions(group.command('delete <name...>').description('delete groups and their committed offsets'))
    .option(...yesOption)
    .addHelpText('after', examplesHelp('group delete readers'))
    .runs(async () => (await import('./delete.ts')).groupDelete);
  addPartitionOptions(
    addClusterOptions(group.command('delete-offsets <name>').description('delete the committed offsets of a group for some topics')),
  )
    .option(...yesOption)
    .addHelpText('after', examplesHelp('group delete-offsets readers --topic=orders'))
    .runs(async () => (await import('./delete-offsets.ts')).groupDeleteOffsets);
}

function addGroupResetCommand(group: Command): void {
  addPartitionOptions(
    addClusterOptions(group.command('reset <name>').description('reset the offsets of a group; dry run unless --execute is given')),
  )
    .option('--to-earliest', 'to the earliest offset')
    .option('--to-latest', 'to the log end offset, to read only new records')
    .option('--to-offset <offset>', 'to this offset, or the nearest available one')
    .option('--shift-by <N>', 'by N offsets forward, or back if N is negative')
    .option(
      '--to-datetime <datetime>',
      'to the first record at or after this time: 2026-11-25T08:30:00.000, in UTC unless it has a time zone',
    )
    .option('--by-duration <duration>', 'to the first record of the last 90s, 1h30m, P1D or another duration')
    .option('--to-current', 'to the committed offset, or the end if there is none')
    .option('--from-file <file>', 'to the offsets in a file with lines of topic,partition,offset')
    .changesOnlyWithExecute('commit the new offsets')
    .option('--export', 'print the plan as lines of topic,partition,offset for --from-file')
    .addHelpText(
      'after',
      `
The group must have no members: stop its consumers first.
${examplesHelp('group reset readers --topic=orders --to-earliest', 'group reset readers --topic=orders:0,1 --shift-by=-10 --execute', 'group reset readers --all-topics --by-duration=PT1H --execute')}`,
    )
    .runs(async () => (await import('./reset.ts')).groupReset);
}

function addPartitionOptions(command: Command): Command {
  return command
    .option('--topic <name[:partition,...]>', 'topic, or some of its partitions, for example orders:0,1 (repeatable)', collectValues)
    .option('--all-topics', 'all topics with committed offsets of the group');
}
